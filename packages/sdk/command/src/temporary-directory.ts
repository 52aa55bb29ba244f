/** A directory for temporary files, also on a system whose /tmp is read-only or full. Writes to the disk. */
import { mkdtempSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { errorOf } from './errors.ts'

/**
 * Create a directory in the first place where that is possible. The caller removes it.
 *
 * @param command - becomes part of its name
 * @param beside - a place to try after the system's
 * @throws {HivemindError} HIVE_CLI_TEMPORARY
 */
export function temporaryDirectory(command: string, beside: string): string {
  const failures: string[] = []
  for (const place of [tmpdir(), beside, process.cwd(), homedir()]) {
    try {
      return mkdtempSync(join(place, `hivemind-${command}-`))
    } catch (error) {
      failures.push((error as Error).message)
    }
  }
  throw new HivemindError(errorOf('HIVE_CLI_TEMPORARY', failures.join('; ')))
}
