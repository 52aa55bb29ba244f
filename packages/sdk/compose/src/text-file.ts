/** Reads the files of a project, up to a size. */
import { decodeText } from '@hivemind/base'
import { readAtMost } from '@hivemind/system'
import { type Place, refuse } from './remarks.ts'

const CAUSES: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  ENOTDIR: 'there is no such file',
  EISDIR: 'it is a folder',
  EACCES: 'permission denied'
}

/** @returns the content, or why it cannot be read */
export function readBytes(path: string, bytesMax: number): Buffer | string {
  try {
    return readAtMost(path === '-' ? 0 : path, bytesMax)
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    return CAUSES[code] ?? message
  }
}

/**
 * Read UTF-8 or UTF-16; `-` is stdin.
 *
 * @param shown - its name in messages
 * @param from - the place that names it
 * @throws {RefusedFile}
 */
export function readText(path: string, bytesMax: number, shown = path, from?: Place): string {
  const whole = { file: shown, line: 0 }
  const bytes = readBytes(path, bytesMax)
  if (typeof bytes === 'string') refuse(from ?? whole, from === undefined ? bytes : `cannot read ${shown}: ${bytes}`)
  try {
    return decodeText(bytes)
  } catch (error) {
    return refuse(whole, (error as Error).message)
  }
}
