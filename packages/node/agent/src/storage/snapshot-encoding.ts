/**
 * Encodes a snapshot in slices, so that the event loop is not blocked: a state of 100,000 records takes a second.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { ControlSnapshot } from '@hivemind/control'
import { concatStateSteps, encodeStateSlices } from '@hivemind/wire'

/** Longest time that a slice blocks the event loop. A leader sends a heartbeat every few tens of milliseconds. */
const SLICE_MS = 4

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export async function encodeSnapshot (snapshot: ControlSnapshot): Promise<Uint8Array> {
  const slices: Uint8Array[] = []
  await runInSlices(encodeStateSlices(snapshot), slice => { slices.push(slice) })
  return await runInSlices(concatStateSteps(slices))
}

/** Run a generator and let the event loop continue between its steps. @returns its result */
async function runInSlices<Step, End> (
  steps: Generator<Step, End, void>, take: (step: Step) => void = () => {}
): Promise<End> {
  let sinceMs = performance.now()
  for (;;) {
    const { done, value } = steps.next()
    if (done === true) return value
    take(value)
    if (performance.now() - sinceMs < SLICE_MS) continue
    await nextTurn()
    sinceMs = performance.now()
  }
}
