/** Divides a costly append into parts, and puts their results together. Most appends have only one part. */
import type { AppendResult } from '@hivemind/api'
import { type ErrorDetails, HivemindError, LIMITS } from '@hivemind/base'
import type { CheckedPayload } from '../../../admission/events.ts'
import type { Call } from '../call.ts'

/** Consecutive events of a request that go to the leader together, or one event that is refused here. */
export interface Part {
  /** The request, with only these events. */
  readonly call: Call<'log-append'>
  readonly bytes: number
  readonly weight: number
  readonly error: ErrorDetails | null
}

/** A part is no heavier than the window, so that no agent has to parse or encode more in one step. */
export function partsOf(call: Call<'log-append'>, payloads: readonly CheckedPayload[]): readonly Part[] {
  const runs: Array<{ from: number; count: number; bytes: number; weight: number; error: Part['error'] }> = []
  for (const [from, { bytes, weight, error }] of payloads.entries()) {
    const last = runs.at(-1)
    if (last?.error === null && error === null && last.weight + weight <= LIMITS.eventWindowBytes) {
      last.count++
      last.bytes += bytes
      last.weight += weight
    } else runs.push({ from, count: 1, bytes, weight, error })
  }
  const { body } = call
  const [first] = runs
  const isUnchanged = runs.length === 1 && body.events.every(({ payload }, at) => payload === payloads[at]?.value)
  if (first !== undefined && isUnchanged)
    return [{ call, bytes: first.bytes, weight: first.weight, error: first.error }]
  const events = body.events.map(({ type }, at) => ({ type, payload: payloads[at]?.value }))
  return runs.map(({ from, count, bytes, weight, error }) => {
    const numbers = body.sequence === undefined ? {} : { sequence: body.sequence + from }
    const own = { ...body, ...numbers, events: events.slice(from, from + count) }
    return { call: { ...call, body: own }, bytes, weight, error }
  })
}

/**
 * The results of all parts, in order. If one part fails, the whole request does, because a script may look only at the
 * status. In a session, a retry then appends only what is missing.
 */
export async function resultsOf(parts: ReadonlyArray<Promise<AppendResult[]>>): Promise<AppendResult[]> {
  const settled = await Promise.allSettled(parts)
  const results = settled.flatMap(one => (one.status === 'fulfilled' ? one.value : []))
  const failures: unknown[] = settled.flatMap(one => (one.status === 'rejected' ? [one.reason] : []))
  const [first] = failures
  if (first === undefined) return results
  const mayHaveChanged =
    results.some(one => (one.type === 'appended' ? one.dryRun !== true : one.problem.changed !== 'no')) ||
    failures.some(error => !(error instanceof HivemindError) || error.details.changed !== 'no')
  if (!mayHaveChanged || !(first instanceof HivemindError)) throw first
  throw new HivemindError({ ...first.details, changed: 'unknown' }, { cause: first })
}
