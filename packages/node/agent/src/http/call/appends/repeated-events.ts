/**
 * Finds an event that reuses the session and sequence number of a different one. A session remembers only where its
 * commands were applied, so the agent compares the event with the entry there.
 */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { type Draft, eventIn } from '@hivemind/control'
import type { ProposeResult } from '@hivemind/kernel'
import { mapInSlices } from '../../../os/slices.ts'
import type { AnyCall } from '../call.ts'
import { propose } from '../write-commands.ts'

type Applied = ProposeResult & { readonly type: 'applied' }
/** `unverified` marks a repetition whose entry was compacted. Only its sender knows whether it has sent it before. */
export type EventResult = ProposeResult & { readonly unverified?: true }

/**
 * As `propose`, but together with the events of other calls, and a repetition that differs is refused. A first attempt
 * neither waits nor reads for this.
 *
 * @param bytes - the size of the payloads
 */
export async function proposeEvents(
  call: AnyCall,
  drafts: readonly Draft[],
  bytes: number
): Promise<readonly EventResult[]> {
  const appliedBefore = call.node.readableIndex()
  const endMs = performance.now() + call.deadlineMs
  const results = await propose(call, drafts, () => call.batcher.append({ drafts, bytes, deadlineMs: call.deadlineMs }))
  // An entry that was here before the request must be a repetition, even if the leader has not marked it.
  const isRepeated = (result: ProposeResult): result is Applied =>
    result.type === 'applied' && (result.repeated === true || result.index <= appliedBefore)
  if (!results.some(isRepeated)) return results
  const checked: EventResult[] = []
  for (const [nth, result] of results.entries())
    checked.push(isRepeated(result) ? await compare(call, drafts[nth] as Draft, result, endMs) : result)
  return checked
}

/** The answer of the session stands if the entry has the same event, or was compacted. */
async function compare({ node }: AnyCall, draft: Draft, result: Applied, endMs: number): Promise<EventResult> {
  const { index } = result
  const used = `sequence ${draft.sequence} of session ${draft.session} was used for entry ${index}`
  try {
    await node.waitForApplied(index, Math.max(1, endMs - performance.now()))
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return { type: 'refused', error: errorOf('HIVE_UNKNOWN_OUTCOME', `${used}, which has not reached this node yet`) }
  }
  if (index < node.firstIndex()) return { ...result, unverified: true }
  const [isSame] = await mapInSlices(
    await node.readLog(index, 1),
    ({ envelope }) => envelope?.type === draft.type && isSameJson(contentOf(envelope), contentOf(draft))
  )
  if (isSame === true) return result
  return { type: 'refused', error: errorOf('HIVE_SESSION_REUSED', `${used}, which has a different type or payload`) }
}

function contentOf(entry: Draft): unknown {
  const { event, payload } = eventIn(entry) ?? {}
  return [event, payload]
}

/** `isDeepStrictEqual` is several times slower, and tells -0 from the 0 that it has become in the entry. */
function isSameJson(one: unknown, other: unknown): boolean {
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return one === other
  if (Array.isArray(one))
    return Array.isArray(other) && one.length === other.length && one.every((item, at) => isSameJson(item, other[at]))
  const keys = Object.keys(one)
  return (
    !Array.isArray(other) &&
    keys.length === Object.keys(other).length &&
    keys.every(key => Object.hasOwn(other, key) && isSameJson(Reflect.get(one, key), Reflect.get(other, key)))
  )
}
