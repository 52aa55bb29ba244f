/** Programs that a demo needs besides hivemind. */
import { existsSync } from 'node:fs'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '@hivemind/command'

/** A file, and the Debian package with it. */
export type Program = readonly [path: string, name: string]

/** @throws {HivemindError} HIVE_CLI_PROGRAM */
export function requirePrograms (programs: readonly Program[]): void {
  const missing = programs.filter(([path]) => !existsSync(path))
  const [first] = missing
  if (first === undefined) return
  const names = [...new Set(missing.map(([, name]) => name))]
  throw new HivemindError(errorOf('HIVE_CLI_PROGRAM', `${first[0]} does not exist`, {
    hint: names.length === 1 ? `Install the package ${names[0]}.` : `Install the packages ${names.join(' ')}.`
  }))
}
