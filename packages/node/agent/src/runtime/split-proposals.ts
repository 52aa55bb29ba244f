/**
 * Proposals that are too large for the frame in which a follower forwards them to the leader. They are sent in halves,
 * one after the other. The leader decides about each draft by itself, so splitting changes no result.
 *
 * Only a proposal that the encoder has refused is split, so that no other write pays for measuring its size.
 */
import { invariant } from '@hivemind/base'
import type { Draft } from '@hivemind/control'
import type { Answer, ProposeResult, Request } from '@hivemind/kernel'
import type { Submit } from '../calls/drafts.ts'

/** A request that an earlier leader may have received is not split, because its drafts could be written twice. */
export const isOversized = (request: Request, answer: Answer): request is Request & { readonly type: 'propose' } =>
  answer.type === 'refused' &&
  answer.error.code === 'HIVE_WIRE_TOO_LARGE' &&
  answer.error.changed === 'no' &&
  request.type === 'propose' &&
  request.drafts.length > 1

/** Once the first half is written, a refusal of the second one becomes the result of each of its drafts. */
export async function proposeInHalves(
  node: { readonly request: Submit },
  drafts: readonly Draft[],
  endMs: number
): Promise<Answer> {
  const middle = Math.ceil(drafts.length / 2)
  const first = await node.request({ type: 'propose', drafts: drafts.slice(0, middle) }, endMs - performance.now())
  if (first.type !== 'proposed') return first
  const rest = drafts.slice(middle)
  const second = await node.request({ type: 'propose', drafts: rest }, endMs - performance.now())
  if (second.type === 'proposed') return { type: 'proposed', results: [...first.results, ...second.results] }
  invariant(second.type === 'refused', 'a proposal has results, or is refused')
  return { type: 'proposed', results: [...first.results, ...rest.map((): ProposeResult => second)] }
}
