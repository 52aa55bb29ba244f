/** Starts the child processes of the agent. They inherit none of its files, such as its database. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { closeSync, constants, openSync } from 'node:fs'
import { devNull } from 'node:os'
import { inheritedFiles } from './inherited-files.ts'

interface ChildOptions extends SpawnOptions {
  /** What the child gets on purpose, by file descriptor. */
  stdio: Array<'ignore' | 'pipe' | number>
}

/** Like `spawn` of node:child_process. Node can close no other file in a child, so /dev/null takes its place. */
export function spawnChild (program: string, args: readonly string[], options: ChildOptions): ChildProcess {
  const empty = openSync(devNull, constants.O_RDWR)
  try {
    const inherited = inheritedFiles()
    const length = Math.max(options.stdio.length, ...inherited.map(file => file + 1))
    const stdio = Array.from({ length }, (_, file) =>
      options.stdio[file] ?? (inherited.includes(file) ? empty : 'ignore'))
    return spawn(program, args, { ...options, stdio })
  } finally { closeSync(empty) }
}
