/** `--watch`: shows a result again when it changes. */
import type { Meta } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, pause } from '../framework/context.ts'
import type { Result } from './output.ts'
import { warnIfStale } from './reply.ts'

const POLL_MS = 500

/**
 * Show a result once, or with `-w` until Ctrl-C, even while the agent is unreachable.
 *
 * @param exit - returns the exit code for the latest result
 */
export async function showOrWatch (
  context: Context,
  ask: () => Promise<Result>,
  exit: () => ExitCode = () => EXIT.ok
): Promise<ExitCode> {
  const { globals, output, progress, io } = context
  if (!globals.watch) {
    const shown = await ask()
    output.show(shown)
    if (shown.meta !== undefined) warnIfStale(context, shown.meta as Meta)
    return exit()
  }
  let silent = false
  while (!io.stop.aborted) {
    try {
      output.redraw(await ask())
      silent = false
    } catch (error) {
      if (!(error instanceof HivemindError) || error.details.retry === 'no') throw error
      if (!silent) progress.hint(`(${error.code}: ${error.message}; retrying)`)
      silent = true
    }
    await pause(POLL_MS, io.stop)
  }
  return EXIT.ok
}
