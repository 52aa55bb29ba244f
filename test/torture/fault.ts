/**
 * The interface of a fault: each cycle injects it once into a cluster and checks the result.
 *
 * Pure.
 */
import type { RandomSource } from '@hivemind/base'
import type { Cleanup } from '../rig/cleanup.ts'
import type { Ledger } from '../rig/clients/writers.ts'

export interface Cycle {
  /** What happened, in a few words. */
  readonly summary: string
  /** Violations, one sentence each. */
  readonly errors: readonly string[]
}

/** A cluster into which a fault is injected repeatedly. */
export interface FaultCluster {
  readonly ledger: Ledger
  /** @param nth - counts from 0 over all clusters of a fault */
  cycle(nth: number): Promise<Cycle>
  /** What was measured over all its cycles, one sentence each. */
  figures?: () => readonly string[]
  stop(): Promise<void>
}

export interface Fault {
  readonly name: string
  /** Why the fault cannot be injected on this machine; false if it can. */
  readonly unavailable: () => string | false
  /** Number of cycles before a new cluster is started. */
  readonly cyclesMax: number
  readonly start: (cleanup: Cleanup, chance: RandomSource) => Promise<FaultCluster>
}
