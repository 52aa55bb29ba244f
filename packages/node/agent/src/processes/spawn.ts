/**
 * Starts the child processes of the agent. They inherit none of its open files, such as its database. They also get a
 * nice value of their own, so that their work does not delay the agent's heartbeats; on Linux the priority of disk
 * access follows from it (ioprio_set(2)).
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs'
import { constants, devNull, getPriority, setPriority } from 'node:os'

/** The `PATH` of the agent's children. */
export const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

interface ChildOptions extends SpawnOptions {
  /** What the child gets on purpose, by file descriptor. */
  stdio: Array<'ignore' | 'pipe' | number>
}

/** Like `spawn` of node:child_process. Node can close no other file in a child, so /dev/null takes its place. */
export function spawnChild(program: string, args: readonly string[], options: ChildOptions): ChildProcess {
  const empty = openSync(devNull, 'r+')
  try {
    const inherited = inheritedFiles()
    const length = Math.max(options.stdio.length, ...inherited.map(file => file + 1))
    const stdio = Array.from(
      { length },
      (_, file) => options.stdio[file] ?? (inherited.includes(file) ? empty : 'ignore')
    )
    return spawn(program, args, { ...options, stdio })
  } finally {
    closeSync(empty)
  }
}

/** O_CLOEXEC on x64 and arm64, which Node does not export. */
const CLOSE_ON_EXEC = 0o2_000_000
const FILES = '/proc/self/fdinfo'

/**
 * The file descriptors that a child would inherit, besides its standard streams. Node opens its own files with
 * O_CLOEXEC, but LevelDB (util/env_posix.cc) does not, and neither need the agent's parent. Only Linux lists them.
 */
function inheritedFiles(): readonly number[] {
  let open: readonly string[]
  try {
    open = readdirSync(FILES)
  } catch {
    return []
  }
  return open.map(Number).filter(file => file > 2 && isInherited(file))
}

function isInherited(file: number): boolean {
  try {
    const [, flags = ''] = /^flags:\s*(\d+)$/m.exec(readFileSync(`${FILES}/${file}`, 'latin1')) ?? []
    return flags !== '' && (Number.parseInt(flags, 8) & CLOSE_ON_EXEC) === 0
  } catch {
    return false
  } // It has been closed since.
}

/** Close what a background agent inherited, such as the lock of a script that started it. */
export function closeInheritedFiles(): void {
  for (const file of inheritedFiles()) closeSync(file)
}

/**
 * `background`: below the agent and other services. `normal`: as any service, even if the agent is above that. `nice`:
 * so much below that.
 */
export type ChildPriority = 'background' | 'normal' | { readonly nice: number }

const BACKGROUND_NICE = 5

/** The nice value of a child whose agent has the value `own`. A child never gets a higher priority than its agent. */
export const niceOf = (priority: ChildPriority, own: number): number =>
  Math.min(
    constants.priority.PRIORITY_LOW,
    Math.max(constants.priority.PRIORITY_NORMAL, own) +
      (typeof priority === 'object' ? priority.nice : priority === 'background' ? BACKGROUND_NICE : 0)
  )

/** Call it right after the start, before the process has threads or children of its own: they inherit its priority. */
export function setChildPriority(pid: number | undefined, priority: ChildPriority): void {
  if (pid === undefined) return
  try {
    setPriority(pid, niceOf(priority, getPriority()))
  } catch {} // It has already ended.
}
