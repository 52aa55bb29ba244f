/** Waits until a node starts or stops voting, and describes how far that change has come. */

import type { Client, Member } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause, throwIfInterrupted } from '@hivemind/command'
import { formatCount, formatDuration } from '@hivemind/command/output'
import { warningOf } from '../warning-types.ts'

const POLL_MS = 150

/**
 * Wait until the Raft configuration has the node as a voter, or no longer has it.
 *
 * @throws {HivemindError} HIVE_CLI_WAIT_OVER or HIVE_CLI_INTERRUPTED; the change continues
 */
export async function waitForVoterChange(
  context: Context,
  client: Client,
  member: { id: string; name: string },
  wanted: 'voter' | 'none',
  waitMs: number,
  hint = 'The change continues. Watch it with: hivemind cp peers -w'
): Promise<void> {
  const until = performance.now() + waitMs
  const began = performance.now()
  for (;;) {
    const part = await readVoterState(client, member.id)
    if (part !== null && part.raft === wanted) break
    context.progress.step(`${member.name}: ${progressText(part, wanted)}`)
    if (performance.now() > until)
      throw new HivemindError(
        errorOf('HIVE_CLI_WAIT_OVER', `${member.name} is not ready after ${formatDuration(waitMs)}`, { hint })
      )
    await pause(POLL_MS, context.io.stop)
    throwIfInterrupted(context.io.stop, hint)
  }
  context.progress.done(
    `${member.name} ${wanted === 'voter' ? 'is a voter' : 'is no longer a voter'}, after ` +
      `${formatDuration(performance.now() - began)}`
  )
}

/** A former voter deletes its keys only if it is running and honest, and a copy of its disk keeps them anyway. */
export function adviseRotation({ progress }: Context, formerVoter: string): void {
  progress.warn(
    warningOf(
      'key-copied',
      `${formerVoter} may still have the encryption key for secrets. Create a new key, and save its recovery ` +
        'key: hivemind secret rotate'
    )
  )
}

interface VoterState {
  readonly raft: 'voter' | 'learner' | 'none'
  readonly lag: number | null
}

/** Null when the agent has no answer now, such as during an election. */
async function readVoterState(client: Client, id: string): Promise<VoterState | null> {
  try {
    const { items } = await client.call('control-plane-list')
    const peer = items.find(each => each.id === id)
    return peer === undefined ? { raft: 'none', lag: null } : { raft: peer.raft, lag: peer.lag }
  } catch (error) {
    if (error instanceof HivemindError && error.details.retry === 'yes') return null
    throw error
  }
}

function progressText(part: VoterState | null, wanted: 'voter' | 'none'): string {
  if (part === null) return 'no answer'
  if (wanted === 'none') return `still ${part.raft === 'none' ? 'listed' : `a ${part.raft}`}`
  if (part.raft === 'learner') return `catching up${part.lag === null ? '' : `, ${formatCount(part.lag)} entries left`}`
  return 'waiting to be added'
}

/** Whether a node votes: `voter`, `learner` or `member`, with its next state. */
export function membershipText({ raft, wanted }: Pick<Member, 'raft' | 'wanted'>): string {
  if (raft === 'voter') return wanted === 'voter' ? 'voter' : 'voter, leaving'
  if (raft === 'learner') return wanted === 'voter' ? 'learner, becoming voter' : 'learner, leaving'
  return wanted === 'voter' ? 'member, becoming voter' : 'member'
}
