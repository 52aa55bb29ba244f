/** Waits until a node is set up, and shows what its preparing roles report meanwhile. */
import type { Client, RoleHere } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause, throwIfInterrupted } from '@hivemind/command'
import { formatDuration, printable } from '@hivemind/command/output'

const POLL_MS = 200

export interface Patience {
  /** The time that the command has in all, and when it ends, by `performance.now()`. */
  readonly waitMs: number
  readonly untilMs: number
}

/** @throws {HivemindError} HIVE_CLI_WAIT_OVER with the error of the role, HIVE_CLI_INTERRUPTED */
export async function waitForSetup(
  { progress, io: { stop } }: Context,
  client: Client,
  { id, name }: { readonly id: string; readonly name: string },
  { waitMs, untilMs }: Patience
): Promise<void> {
  const told = new Map<string, string>()
  for (let before: readonly string[] = []; ; await pause(POLL_MS, stop)) {
    const { preparing = [] } = (await client.call('member-show', { params: { name: id } })).item
    for (const role of before) if (!preparing.includes(role)) progress.done(`set up by ${role}`)
    if (preparing.length === 0) return
    before = preparing
    for (const role of preparing) {
      const text = await stateOf(client, role, id)
      if (text !== '') told.set(role, text)
    }
    const states = preparing.map(role => printable(told.has(role) ? `${role}: ${told.get(role)}` : role)).join('; ')
    const hint = `${name} is a member, and serves by itself once its setup succeeds. See: hivemind role logs ${preparing[0]} --on ${name}`
    throwIfInterrupted(stop, hint)
    if (performance.now() > untilMs) {
      const message = `${name} is not set up after ${formatDuration(waitMs)}, so it serves nothing. Role ${states}`
      throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', message, { hint, retry: 'no' }))
    }
    progress.step(`waiting for ${states}`)
  }
}

/** The error of a role on a node, or else its report; empty if it has neither, or the node does not answer. */
async function stateOf(client: Client, role: string, on: string): Promise<string> {
  try {
    const { items } = await client.call('role-nodes', { params: { name: role }, query: { on } })
    return textOf(items[0]?.here)
  } catch (error) {
    if (error instanceof HivemindError) return ''
    throw error
  }
}

const textOf = (here: RoleHere | null | undefined): string =>
  here == null
    ? ''
    : here.problem || (here.crashes > 0 && [here.lastEnd, ...here.words.slice(-1)].join('; ')) || here.report
