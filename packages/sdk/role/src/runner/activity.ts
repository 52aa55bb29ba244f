/** Counts what `reconcile` does, so that the agent can tell long work from a call that hangs, or from a loop. */
import { intercept } from '../context/requests.ts'
import { BATCH_REQUEST } from '../context/writes.ts'
import { type Activity, subjectOf } from '../protocol/progress.ts'
import type { RoleFact } from '../state/state.ts'
import type { RunnerHost } from './host.ts'

export class ActivityCounter {
  #steps = 0
  #writingCalls = 0
  /** What the running call has written; null between calls. */
  #written: Set<string> | null = null

  get present(): Activity {
    return { step: this.#written === null ? null : this.#steps, writingCalls: this.#writingCalls }
  }

  /**
   * A call begins. Only what goes through the returned host and function counts, and only until that call ends, because
   * a timer that still works says nothing about `reconcile`.
   */
  begin(host: RunnerHost): { readonly host: RunnerHost; readonly progress: () => void } {
    const written = new Set<string>()
    this.#written = written
    const progress = (): void => {
      if (this.#written === written) this.#steps++
    }
    const wrote = (fact: RoleFact): void => {
      const subject = subjectOf(fact)
      if (this.#written !== written || written.has(subject)) return // A loop that writes one thing gets nowhere.
      written.add(subject)
      progress()
    }
    progress()
    return { progress, host: observedHost(host, wrote) }
  }

  end(): void {
    this.#writingCalls = this.#written?.size ? this.#writingCalls + 1 : 0
    this.#written = null
  }
}

const observedHost = (host: RunnerHost, wrote: (fact: RoleFact) => void): RunnerHost => ({
  ...host,
  async propose(fact, ...terms) {
    const position = await host.propose(fact, ...terms)
    wrote(fact)
    return position
  },
  request: intercept(host.request, {
    async [BATCH_REQUEST](batch, ...terms) {
      const answer = await host.request(BATCH_REQUEST, batch, ...terms)
      for (const [at, fact] of batch.facts.entries()) if ('index' in (answer[at] ?? {})) wrote(fact)
      return answer
    }
  })
})
