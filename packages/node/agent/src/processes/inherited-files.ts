/**
 * Open files that a child process would inherit.
 *
 * Node opens its own with O_CLOEXEC. LevelDB (util/env_posix.cc) does not, and neither need the process that started
 * the agent. Only Linux tells which they are.
 */
import { closeSync, readdirSync, readFileSync } from 'node:fs'

/** O_CLOEXEC on x64 and arm64, which Node does not export. */
const CLOSE_ON_EXEC = 0o2_000_000
const FILES = '/proc/self/fdinfo'

/** Their file descriptors, without the standard input, output and error. */
export function inheritedFiles (): readonly number[] {
  let open: readonly string[]
  try {
    open = readdirSync(FILES)
  } catch { return [] }
  return open.map(Number).filter(file => file > 2 && isInherited(file))
}

function isInherited (file: number): boolean {
  try {
    const [, flags = ''] = /^flags:\s*(\d+)$/m.exec(readFileSync(`${FILES}/${file}`, 'latin1')) ?? []
    return flags !== '' && (Number.parseInt(flags, 8) & CLOSE_ON_EXEC) === 0
  } catch { return false } // It has been closed since.
}

/** Close what a background agent inherited, such as the lock of a script that started it. */
export function closeInheritedFiles (): void {
  for (const file of inheritedFiles()) closeSync(file)
}
