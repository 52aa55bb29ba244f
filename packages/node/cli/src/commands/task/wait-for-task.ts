/** Waits until a task completes, by long polling. */
import type { TaskShown } from '@hivemind/api'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause } from '@hivemind/command'
import { type Envelope, resultOf } from '@hivemind/command/output'
import { countsText, exitOf, taskText } from './task-text.ts'

/** Timeout of one long poll. */
const LONG_POLL_MS = 20_000
const POLL_MS = 500

/**
 * Wait until a task completes, and show it.
 *
 * @param waitMs - no limit when undefined
 * @throws {HivemindError} HIVE_CLI_WAIT_OVER, HIVE_CLI_INTERRUPTED
 */
export async function waitForTask (context: Context, id: string, waitMs: number | undefined): Promise<ExitCode> {
  const end = performance.now() + (waitMs ?? Number.POSITIVE_INFINITY)
  let open: number | undefined
  for (;;) {
    const reply = await ask(context, id, open, end)
    if (reply !== null) {
      const { item } = reply
      if (item.state !== 'open') return ended(context, reply, item)
      open = item.open
      context.progress.step(`${id}: ${countsText(item)}${item.waitsFor === '' ? '' : `; waiting for ${item.waitsFor}`}`)
    }
    throwIfOver(context, id, end)
  }
}

async function ask (context: Context, id: string, open: number | undefined, end: number) {
  const { globals: { timeout }, io: { stop } } = context
  const left = Math.max(1_100, Math.min(Math.max(timeout, LONG_POLL_MS), end - performance.now() + 1_000))
  try {
    const client = await context.client()
    return await client.call('task-show', { params: { id }, query: { open } }, { deadlineMs: left, signal: stop })
  } catch (error) {
    if (stop.aborted) return null
    if (!(error instanceof HivemindError) || error.details.retry === 'no') throw error
    context.progress.step(`${id}: ${error.message}; retrying`)
    await pause(POLL_MS, stop)
    return null
  }
}

function throwIfOver ({ io: { stop } }: Context, id: string, end: number): void {
  const hint = `Wait again with: hivemind task wait ${id}; or cancel it with: hivemind task cancel ${id}`
  if (stop.aborted) throw new HivemindError(errorOf('HIVE_CLI_INTERRUPTED', `stopped waiting for ${id}`, { hint }))
  if (performance.now() >= end)
    throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', `${id} has not completed yet`, { hint }))
}

function ended (context: Context, reply: Envelope, task: TaskShown): ExitCode {
  const { progress, output } = context
  if (task.state === 'done') progress.done(`${task.id}: ${countsText(task)}`)
  else progress.failed(`${task.id} ${task.state}: ${countsText(task)}`)
  output.show(resultOf(reply, style => taskText(style, task)))
  return exitOf(task)
}
