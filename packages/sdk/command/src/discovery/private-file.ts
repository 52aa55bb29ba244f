/** JSON files in `~/.hivemind` that only their owner can read. */
import { mkdirSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { replaceFileSync } from '@hivemind/system'
import { errorOf } from '../errors.ts'

type Environment = Readonly<Record<string, string | undefined>>

const pathOf = (env: Environment, name: string): string => join(env['HOME'] || homedir(), '.hivemind', name)

/** @returns `missing` when there is no file. @throws {HivemindError} HIVE_CLI_USAGE when it cannot be read */
export function readPrivate<Content extends object>(env: Environment, name: string, missing: Content): Content {
  const path = pathOf(env, name)
  try {
    const found: unknown = JSON.parse(readFileSync(path, 'utf8'))
    if (typeof found === 'object' && found !== null) return found as Content
    throw new SyntaxError('it contains no JSON object')
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return missing
    const message = `${path} cannot be read: ${(cause as Error).message}`
    throw new HivemindError(errorOf('HIVE_CLI_USAGE', message, { hint: 'Repair or delete the file.' }), { cause })
  }
}

export function writePrivate(env: Environment, name: string, content: object): void {
  const path = pathOf(env, name)
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  replaceFileSync(path, `${JSON.stringify(content, null, 2)}\n`)
}
