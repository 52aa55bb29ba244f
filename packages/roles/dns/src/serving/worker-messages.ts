/** Messages between the main thread of the name server and its workers. */
import type { Config } from '../config.ts'
import type { CounterArray } from '../queries/counters.ts'
import type { StatusChange, StatusTable } from '../queries/status-records.ts'
import type { Key } from '../tsig.ts'
import type { RecordSet } from '../wire/response-writer.ts'
import type { ZoneChange } from '../zone/builder.ts'
import type { RecordChanges, Zone } from '../zone/zone.ts'

/** The change of one zone to its next version. Each worker has zones of its own, since threads share no objects. */
export interface ZoneUpdate extends RecordChanges {
  readonly soa: RecordSet
}

export const updateOf = ({ difference: { removed, added, to } }: ZoneChange): ZoneUpdate => ({
  removed,
  added,
  soa: to
})

/** Sent to a worker. */
export type WorkerRequest =
  | { readonly type: 'change'; readonly zones: readonly ZoneUpdate[]; readonly status: StatusChange }
  /** The zones are complete: listen. */
  | { readonly type: 'open' }
  | { readonly type: 'close' }

/** Record sets in one message. */
const SETS_MAX = 5_000

/** The requests that give a new worker all zones. */
export function* wholeZones(zones: Iterable<Zone>, status: StatusTable): Generator<WorkerRequest> {
  const none = status.unchanged
  yield { type: 'change', zones: [], status: { ...none, versions: [...status.hosts] } }
  for (const zone of zones) {
    let added: RecordSet[] = []
    for (const { sets } of zone.nodes.values()) {
      added.push(...sets.filter(set => set !== zone.soa))
      if (added.length < SETS_MAX) continue
      yield { type: 'change', zones: [{ removed: [], added, soa: zone.soa }], status: none }
      added = []
    }
    yield { type: 'change', zones: [{ removed: [], added, soa: zone.soa }], status: none }
  }
}

/** Sent by a worker: first whether it has started, later errors. */
export type WorkerReport =
  | { readonly type: 'open' }
  /** Batches do not work on this computer. */
  | { readonly type: 'unsupported'; readonly reason: string }
  | { readonly type: 'listen-failed'; readonly error: Error }
  | { readonly type: 'failed'; readonly error: Error }

export interface WorkerOptions {
  readonly host: string
  readonly port: number
  /** Whether other workers listen on the same address. */
  readonly sharesAddress: boolean
  readonly config: Config
  readonly key: Key | null
  readonly seed: number
  readonly counts: CounterArray
  readonly limits: Int32Array
  /** Shared memory: the number of requests sent to the worker, and whether its socket is closed. */
  readonly signals: Int32Array
}

export const SIGNAL = { requests: 0, closed: 1 } as const
