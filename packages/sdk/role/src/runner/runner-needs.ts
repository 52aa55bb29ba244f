/** What the runner needs from the role's process or the test harness, and what it gets with each state. */
import type { Origin } from '../protocol.ts'
import type { Cluster, LogPosition, RoleFact, Self } from '../state/state.ts'
import type { LastRuns } from './last-runs.ts'
import type { Lease } from './lease.ts'

export type RunnerEvent =
  | { readonly type: 'reconciled', readonly index: number, readonly ready: boolean }
  /** `at`: the line of the role's code that threw. */
  | { readonly type: 'failed', readonly message: string, readonly tries: number, readonly at?: string }
  | { readonly type: 'health', readonly problem: string | null }
  /** Something that runs at times has failed, or succeeded after that. */
  | { readonly type: 'ran', readonly name: string, readonly problem: string | null, readonly at?: string }
  /** An ask that changes something begins. */
  | Origin & { readonly type: 'asked', readonly ask: string, readonly about: string }
  | { readonly type: 'report', readonly text: string }
  | {
      readonly type: 'log'
      readonly level: 'debug' | 'info' | 'warn' | 'error'
      readonly message: string
      readonly fields: Readonly<Record<string, unknown>>
    }

export interface RunnerNeeds {
  readonly self: Self
  readonly cluster: Cluster
  readonly config: unknown
  readonly lease: Pick<Lease, 'leftMs' | 'waitFor' | 'guard'>
  /** Write to the log. @returns when `apply` and `update` were called with what was written */
  readonly propose: (fact: RoleFact, fence: number, cause: string, origin?: Origin) => Promise<LogPosition>
  readonly publish: (topic: string, facts: Readonly<Record<string, unknown>>) => void
  readonly observe: (seen: Readonly<Record<string, unknown>>) => void
  /** Send a request to the agent. @throws {HivemindError} the error that it answers with */
  readonly request: (name: string, input: unknown, fence: number, origin?: Origin) => Promise<unknown>
  readonly emit: (said: RunnerEvent) => void
  /** Absent where nothing runs at its times, but only when it is called. */
  readonly lastRuns?: LastRuns
  /** Backoff: the first retry comes after this time, each further one after twice as long, up to `retryMsMax`. */
  readonly retryMs?: number
  readonly retryMsMax?: number
}

/** Which state is complete, and the fence of the role. */
export interface RunnerInput {
  readonly index: number
  readonly fence: number
  readonly degraded: boolean
}
