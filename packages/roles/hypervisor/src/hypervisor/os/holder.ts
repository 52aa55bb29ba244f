/**
 * Holds a state that must not outlive this process, such as a frozen file system or a paused container.
 *
 * A shell of its own sets the state up, prints a line, reads its input to the end, and undoes the state. That input
 * also ends when this process is killed.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Socket } from 'node:net'
import { text } from 'node:stream/consumers'

export interface Holder {
  /** Resolves when the state is set up. */
  readonly ready: Promise<void>
  /** Whether the script has exited with 0. */
  readonly ended: Promise<boolean>
  /** Undo the state. @returns as `ended` */
  readonly release: () => Promise<boolean>
  /** Let this process end without a release. */
  readonly unref: () => void
}

/** @param failure - begins the error for a script that ends before its line */
export function startHolder(script: string, args: readonly string[], failure: string): Holder {
  const child = spawn('sh', ['-c', `trap '' HUP INT PIPE TERM\n${script}`, 'holder', ...args], { detached: true })
  const complaint = text(child.stderr).catch(() => '')
  const ended = once(child, 'close').then(
    ([code]) => code === 0,
    () => false
  )
  child.stdin.on('error', () => {})
  const failed = ended.then(async () => {
    throw new Error(`${failure}: ${(await complaint).trim()}`)
  })
  return {
    ready: Promise.race([once(child.stdout, 'data').then(() => {}), failed]),
    ended,
    async release() {
      child.stdin.end()
      return await ended
    },
    unref() {
      child.unref()
      for (const pipe of child.stdio) if (pipe instanceof Socket) pipe.unref()
    }
  }
}
