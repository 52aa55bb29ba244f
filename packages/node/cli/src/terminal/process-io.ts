/** Connects a command to this process: its streams, signals and exit code. */

import { NODE_REMEDY, nodeEndOfLife, warningLine } from '@hivemind/base'
import type { CommandIo } from '@hivemind/command'
import { warningOf } from '../warning-types.ts'

/** The first Ctrl-C asks the command to stop. Another one, at least a second later, ends the process. */
export function processIo(): CommandIo {
  const stop = new AbortController()
  let askedAt = 0
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      // The terminal and the launcher may both deliver the same Ctrl-C.
      // A closed terminal may fail a write before it hangs up, which is no second request.
      if (signal !== 'SIGHUP' && stop.signal.aborted && performance.now() - askedAt > 1_000) process.exit(130)
      if (!stop.signal.aborted) askedAt = performance.now()
      stop.abort(signal)
    })
  }
  const { stdout, stderr, env } = process
  const io: CommandIo = {
    stdout,
    stderr,
    get stdin() {
      return process.stdin
    }, // Node creates it on first use, and few commands need it.
    env,
    stop: stop.signal
  }
  // A reader such as `head` may close the pipe early.
  for (const stream of [stdout, stderr]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (io.cleansUp === true) return stop.abort('the output was closed')
      if (stream === stdout && error.code !== 'EPIPE') stderr.write(`error: cannot write to stdout: ${error.message}\n`)
      process.exit(error.code === 'EPIPE' ? 0 : 1)
    })
  }
  return io
}

/** Only on a terminal, because a script or a cron job may take any text on stderr for a failure. */
export function warnOfOldNode(): void {
  const found = process.stderr.isTTY ? nodeEndOfLife(process.versions.node, new Date().toISOString()) : null
  if (found !== null) process.stderr.write(`${warningLine(warningOf('old-runtime', `${found}. ${NODE_REMEDY}`))}\n`)
}

/** Exit when all output is written. */
export function exitWith(code: number): void {
  process.exitCode = code
  process.stdout.write('', () => {
    process.stderr.write('', () => {
      process.exit(code)
    })
  })
}
