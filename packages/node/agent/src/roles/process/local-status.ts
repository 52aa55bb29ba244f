/** The status of a role on this node, as `hivemind role show` lists it, and the progress reports behind it. */
import type { RoleConsumer } from '@hivemind/api'
import type { Index } from '@hivemind/base'
import type { FromRole, StoreTable } from '@hivemind/role/protocol'

/** A `reconcile` or a consumer without progress is a problem after this time, whatever limit the role declares. */
export const STALLED_MS = 60_000

/** A consumer of a role on this node. */
export interface ConsumerStatus {
  readonly name: string
  /**
   * - `starting`: the role does not work yet, or has not told its position.
   * - `failing`: `resume`, `apply` or the reading of the log fails, and is retried.
   * - `stalled`: a call of the role makes no progress.
   * - `unconfirmed`: it waits for an admin after a restore or a recovery.
   * - `invalid`, `compacted`, `lost`: it has stopped, because a payload fails its schema, because the log no longer has
   *   the next entry, or because its position is not in this history.
   * - `misplaced`: it has stopped, because its position may be in a schema that its store no longer uses.
   * - `pending`: it waits until its predecessor has ended, or until a successor has taken its share of the work.
   * - `replaced`: it waits for an admin, because the place at which its predecessors stopped is unknown.
   * - `unread`, `missing`, `rewound`: it has stopped, because its code no longer reads the next event, because its
   *   store has no row, or because its store has gone back to before a split, a merge or a forgotten skip.
   */
  readonly state: RoleConsumer['state']
  /** The position of the last event that it has applied; null before the first. */
  readonly position: string | null
  /** The last entry that it has applied or passed, and the entries of any type after it; null while unknown. */
  readonly index: number | null
  readonly lag: number | null
  /** The entry that holds it up; null if there is none, or if it is unknown. */
  readonly entry: number | null
  /** What holds it up; empty if nothing does. */
  readonly error: string
  /** Why its checkpoint has been unwritten for long; otherwise empty. */
  readonly checkpointError: string
  /** What its store has lately been found to have lost. Absent if nothing. */
  readonly rewind?: string
  /** The entry after which `role seek --to next` goes on; null if there is nothing to skip. */
  readonly skipTo: number | null
  /** The entry at which an admin can let it go on, if its problem offers one. Since 0.1.8. */
  readonly offer?: number | undefined
  /** While it is `replaced`: the first of the events that it had left, and that no successor has read. */
  readonly unreadFrom?: number | undefined
  /** While it is `replaced`: the work between `skipTo` and `offer` may or may not have been done. Since 0.1.9. */
  readonly mayRepeat?: true | undefined
  /** Where one of the SDK's stores keeps its position. Since 0.1.8. */
  readonly table?: StoreTable | undefined
  /** The last move that it has tried to follow, and the entry after which it went on; null if it could not. */
  readonly move: { readonly index: number; readonly after: number | null }
}

export interface LocalRoleStatus {
  readonly state: 'starting' | 'working' | 'ready' | 'failing' | 'waiting' | 'suspended' | 'stopping' | 'refused'
  readonly pid: number | null
  /** It has nothing to do, and so no process. */
  readonly asleep?: boolean
  readonly fence: Index | null
  /** Exits in a row, since its process last ran for a minute. */
  readonly crashes: number
  readonly lastEnd: string
  /** Milliseconds until the next start; null when no restart is scheduled. */
  readonly againMs: number | null
  readonly reconciledIndex: number
  /** How long the present `reconcile` has been running; 0 for none. */
  readonly reconcilingMs: number
  /** Its `reconcile` makes no progress. */
  readonly stalled?: boolean
  /** The last thing that went wrong; empty when it works. */
  readonly problem: string
  readonly report: string
  readonly rssBytes: number
  /** The revision of the role that its process runs. */
  readonly revision?: number
  /** System packages that it needs and this node lacks. */
  readonly missingPackages?: readonly string[]
  /** Secrets that it asked for and did not get. It may work without them. */
  readonly missingSecrets?: readonly string[]
  /** Absent for a role without consumers. */
  readonly consumers?: readonly ConsumerStatus[]
  /** Its last lines of output. */
  readonly words: readonly string[]
}

/**
 * The phases of a role's process. `starting`: it loads its code. `idle`: it has loaded it, and waits for a lease or a
 * quorum. `revoking`: it was told to stop working, and cleans up. `asleep`: it was ended until there is work.
 */
export type Phase = 'off' | 'starting' | 'idle' | 'working' | 'revoking' | 'asleep'

export function stateOf(phase: Phase, isFailing: boolean, isReady: boolean): LocalRoleStatus['state'] {
  switch (phase) {
    case 'off':
      return 'waiting'
    case 'starting':
      return 'starting'
    case 'idle':
      return 'suspended'
    case 'revoking':
      return 'stopping'
    case 'asleep':
    case 'working':
      return isFailing ? 'failing' : isReady ? 'ready' : 'working'
  }
}

type ProgressReport = FromRole & { readonly type: 'reconciled' | 'failed' | 'health' | 'report' | 'ran' }

/** What a role last reported about its work on this node. */
export class RoleProgress {
  /** Whether it is ready, as of its last `reconcile`. */
  ready = false
  report = ''
  reconciledIndex = 0
  /** What went wrong in `reconcile` or the health check; empty when they work. */
  #problem = ''
  /** The same without what the role has thrown. */
  #summary = ''
  /** The line at which `reconcile` has failed last. */
  #failedAt: string | undefined
  /** The last error of each interval and schedule, by a name such as `schedules.noon`. */
  readonly #failedRuns = new Map<string, string>()

  /** Everything that goes wrong now, with the lines of the role's code; empty when it works. */
  get problem(): string {
    const runs = [...this.#failedRuns].map(([name, problem]) => `${name}: ${problem}`)
    return [...(this.#problem === '' ? [] : [this.#problem]), ...runs].join('; ')
  }

  /** As `problem`, for callers who may not read the errors of the role. */
  get summary(): string {
    const runs = [...this.#failedRuns.keys()].map(name => `${name} threw an error`)
    return [...(this.#problem === '' ? [] : [this.#summary]), ...runs].join('; ')
  }

  /** @returns a warning for the agent's log, or null */
  receive(message: ProgressReport): string | null {
    switch (message.type) {
      case 'reconciled':
        this.reconciledIndex = message.index
        this.ready = message.ready
        this.#problem = ''
        return null
      case 'failed':
        return this.#takeFailure(message)
      case 'ran':
        return this.#takeRun(message)
      case 'health':
        return this.#takeHealth(message)
      case 'report':
        this.report = message.text
        return null
    }
  }

  /** A retry is logged only if it fails at another line. */
  #takeFailure({ message, at, tries }: ProgressReport & { type: 'failed' }): string | null {
    const isKnown = tries > 1 && at === this.#failedAt
    this.#failedAt = at
    this.#problem = locatedProblem(message, at)
    this.#summary = 'reconcile threw an error'
    return isKnown ? null : `reconcile failed and is retried: ${this.#problem}`
  }

  /** Only an error that the health check throws is logged. */
  #takeHealth({ problem, stack }: ProgressReport & { type: 'health' }): string | null {
    const isKnown = problem === this.#problem
    this.#problem = problem ?? ''
    this.#summary = stack === undefined ? this.#problem : 'its health check threw an error'
    return isKnown || stack === undefined ? null : `health failed: ${problem}`
  }

  #takeRun({ name, problem: found, at }: ProgressReport & { type: 'ran' }): string | null {
    const problem = found === null ? null : locatedProblem(found, at)
    const isKnown = this.#failedRuns.get(name) === problem
    if (problem === null) this.#failedRuns.delete(name)
    else this.#failedRuns.set(name, problem)
    return problem === null || isKnown ? null : `${name} failed: ${problem}`
  }

  /** The role begins anew, perhaps in a version that does not have these intervals and schedules. */
  forgetFailures(): void {
    this.#problem = ''
    this.#failedRuns.clear()
  }
}

const locatedProblem = (problem: string, at: string | undefined): string =>
  at === undefined ? problem : `${problem} (${at})`
