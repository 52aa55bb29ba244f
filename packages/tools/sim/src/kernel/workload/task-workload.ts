/**
 * State of the simulated tasks, and how members write to the log.
 *
 * Pure. It has its own random generator, so that seeds without tasks keep their meaning.
 */
import { type ErrorDetails, type NodeId, prng, type RandomSource } from '@hivemind/base'
import type { Answer } from '@hivemind/kernel'
import { deliver, type KernelNode } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'
import type { Storage } from '../storage.ts'
import type { PendingTicks } from './cron-jobs.ts'
import type { NodeAttempts, Outcome } from './task-execution.ts'

/** Longer than any answer takes. */
export const TIMEOUT_TICKS = 150

export interface TaskWorkload extends RandomSource {
  readonly attempts: Map<NodeId, NodeAttempts>
  /** Outcomes that members wrote to their disks. */
  readonly savedOutcomes: WeakMap<Storage, Map<string, Outcome>>
  readonly pendingTicks: Map<NodeId, PendingTicks>
  /** Pending writes of role holders, by request number. */
  readonly holderWrites: Set<number>
  /** The last node that proposed a tick. */
  lastTicker: NodeId | null
  added: number
  /** Add nothing new; cron jobs stop as well. */
  over: boolean
}

export const newTaskWorkload = (seed: number): TaskWorkload => ({
  prng: prng(Math.imul(seed, 0x85ebca6b)),
  attempts: new Map(),
  savedOutcomes: new WeakMap(),
  pendingTicks: new Map(),
  holderWrites: new Set(),
  lastTicker: null,
  added: 0,
  over: false
})

/** @param expect - gets the request number first, because a busy kernel answers before this function returns */
export function propose(
  sim: KernelSimulation,
  node: KernelNode,
  type: string,
  body: unknown,
  expect: (request: number) => void,
  deadlineTicks = TIMEOUT_TICKS
): void {
  const id = sim.nextNumber++
  expect(id)
  const draft = {
    type,
    version: 1,
    txid: `work-${id}`,
    actor: `node:${node.id}`,
    cause: '',
    reason: '',
    trace: '',
    session: '',
    sequence: 0,
    body
  }
  deliver(sim, node, { type: 'request', id, deadlineTicks, request: { type: 'propose', drafts: [draft] } })
}

/** The error of a request for one entry; null if the entry was applied. */
export function errorIn(answer: Answer): ErrorDetails | null {
  const [result] = answer.type === 'proposed' ? answer.results : []
  return result?.type === 'refused' ? result.error : answer.type === 'refused' ? answer.error : null
}
