/** Reads the files of a project, up to a size. */
import { closeSync, openSync, readSync } from 'node:fs'
import { decodeText } from '@hivemind/base'
import { type Place, refuse } from './remarks.ts'

const CHUNK_BYTES = 65_536
const CAUSES: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  ENOTDIR: 'there is no such file',
  EISDIR: 'it is a folder',
  EACCES: 'permission denied'
}

/**
 * Read up to a limit, so that an endless pipe or device does no harm.
 *
 * @returns the content, or why it cannot be read
 */
export function readBytes(path: string, bytesMax: number): Buffer | string {
  let descriptor: number | undefined
  try {
    descriptor = path === '-' ? 0 : openSync(path, 'r')
    const chunks: Buffer[] = []
    for (let total = 0; total <= bytesMax;) {
      const chunk = Buffer.allocUnsafe(CHUNK_BYTES)
      const length = readSync(descriptor, chunk)
      if (length === 0) return Buffer.concat(chunks)
      chunks.push(chunk.subarray(0, length))
      total += length
    }
    return `it is too large; expected at most ${bytesMax} bytes`
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    return CAUSES[code] ?? message
  } finally {
    if (descriptor !== undefined && path !== '-') closeSync(descriptor)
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
