/** Sends the applied state to one process of a role: the rows that it lacks, then which state they complete. */
import type { DesiredState } from './desired-state.ts'
import type { RoleProcess } from './role-process.ts'
import { type Rows, StateUpdates, type Topics } from './state-updates.ts'

type Told = Pick<DesiredState, 'fence' | 'degraded'>

export class StateSender {
  readonly #updates = new StateUpdates()
  readonly #notice: (rows: Rows) => void
  /** Whether it was sent rows since the last `now`. */
  #sentRows = false
  /** What the last `now` message told it; null while it does not work. */
  #told: Told | null = null

  /** @param notice - sees all rows that have changed */
  constructor (notice: (rows: Rows) => void) { this.#notice = notice }

  /** The fence under which it works. */
  get fence (): Told['fence'] { return this.#told?.fence ?? null }

  /** @returns whether it has all rows. While it lags nothing is sent */
  sendRows (
    process: Pick<RoleProcess, 'keepsUp' | 'send'>, topics: Topics, { control, role }: DesiredState
  ): boolean {
    while (process.keepsUp) {
      const rows = this.#updates.next(control, topics, role.watches)
      if (rows === null) return true
      this.#notice(rows)
      process.send(rows)
      this.#sentRows = true
    }
    return false
  }

  /** Whether it must be told to work on the state. */
  isNew (desired: DesiredState): boolean { return this.#sentRows || !this.wasTold(desired) }

  /** Whether it knows its fence, and whether there is a quorum. */
  wasTold ({ fence, degraded }: Told): boolean {
    return this.#told?.fence === fence && this.#told.degraded === degraded
  }

  /** Tell it that the state is complete. */
  sendNow (process: Pick<RoleProcess, 'send'>, { fence, degraded, control }: DesiredState): void {
    if (fence === null) return
    this.#sentRows = false
    process.send({ type: 'now', index: control.appliedIndex, fence, degraded })
    this.#told = { fence, degraded }
  }

  /** It was revoked, and must be told again. */
  forget (): void { this.#told = null }
}
