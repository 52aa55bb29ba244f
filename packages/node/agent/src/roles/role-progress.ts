/** What a role last reported about its work on this node. */
import type { FromRole } from '@hivemind/role/protocol'

type ProgressReport = FromRole & { readonly type: 'reconciled' | 'failed' | 'health' | 'report' | 'ran' }

export class RoleProgress {
  /** Whether it is ready, as of its last `reconcile`. */
  ready = false
  report = ''
  reconciledIndex = 0
  /** What went wrong in `reconcile` or the health check; empty when they work. */
  #problem = ''
  /** What went wrong last in things that run at times, by their place in the definition. */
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

  /** Another version of the role may not have them. */
  forgetRuns (): void { this.#failedRuns.clear() }
}

const locatedProblem = (problem: string, at: string | undefined): string =>
  at === undefined ? problem : `${problem} (${at})`
