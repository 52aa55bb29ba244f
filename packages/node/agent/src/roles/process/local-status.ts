/** The status of a role on this node, as `hivemind role show` lists it, and the progress reports behind it. */
import type { Index } from '@hivemind/base'
import type { FromRole } from '@hivemind/role/protocol'

export interface LocalRoleStatus {
  readonly state: 'starting' | 'working' | 'ready' | 'failing' | 'waiting' | 'suspended' | 'stopping' | 'refused'
  readonly pid: number | null
  /** It has nothing to do, and so no process. Agents up to 0.1.2 do not send this. */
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
  /** Its `reconcile` makes no progress. Agents up to 0.1.3 do not send this. */
  readonly stalled?: boolean
  /** The last thing that went wrong; empty when it works. */
  readonly problem: string
  readonly report: string
  readonly rssBytes: number
  /** The revision of the role that its process runs. Agents of 0.1.1 send neither this nor the next two. */
  readonly revision?: number
  /** System packages that it needs and this node lacks. */
  readonly missingPackages?: readonly string[]
  /** Secrets that it asked for and did not get. It may work without them. */
  readonly missingSecrets?: readonly string[]
  /** Its last lines of output. */
  readonly words: readonly string[]
}

/**
 * The phases of a role's process. `starting`: it loads its code. `idle`: it has loaded it, and waits for a lease or a
 * quorum. `revoking`: it was told to stop working, and cleans up. `asleep`: it was ended until there is work.
 */
export type Phase = 'off' | 'starting' | 'idle' | 'working' | 'revoking' | 'asleep'

export function stateOf (phase: Phase, isFailing: boolean, isReady: boolean): LocalRoleStatus['state'] {
  switch (phase) {
    case 'off': return 'waiting'
    case 'starting': return 'starting'
    case 'idle': return 'suspended'
    case 'revoking': return 'stopping'
    case 'asleep':
    case 'working': return isFailing ? 'failing' : isReady ? 'ready' : 'working'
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
  /** The last error of each interval and schedule, by a name such as `schedules.noon`. */
  readonly #failedRuns = new Map<string, string>()

  /** Everything that goes wrong now, with the lines of the role's code; empty when it works. */
  get problem (): string {
    const runs = [...this.#failedRuns].map(([name, problem]) => `${name}: ${problem}`)
    return [...this.#problem === '' ? [] : [this.#problem], ...runs].join('; ')
  }

  /** @returns a warning for the agent's log, or null */
  receive (message: ProgressReport): string | null {
    switch (message.type) {
      case 'reconciled':
        this.reconciledIndex = message.index
        this.ready = message.ready
        this.#problem = ''
        return null
      case 'failed':
        this.#problem = locatedProblem(message.message, message.at)
        return message.tries === 1 ? `reconcile failed and is retried: ${this.#problem}` : null
      case 'ran': return this.#takeRun(message)
      case 'health': this.#problem = message.problem ?? ''; return null
      case 'report': this.report = message.text; return null
    }
  }

  #takeRun ({ name, problem: found, at }: ProgressReport & { type: 'ran' }): string | null {
    const problem = found === null ? null : locatedProblem(found, at)
    const isKnown = this.#failedRuns.get(name) === problem
    if (problem === null) this.#failedRuns.delete(name)
    else this.#failedRuns.set(name, problem)
    return problem === null || isKnown ? null : `${name} failed: ${problem}`
  }

  /** The role begins anew, perhaps in a version that does not have these intervals and schedules. */
  forgetFailures (): void {
    this.#problem = ''
    this.#failedRuns.clear()
  }
}

const locatedProblem = (problem: string, at: string | undefined): string =>
  at === undefined ? problem : `${problem} (${at})`
