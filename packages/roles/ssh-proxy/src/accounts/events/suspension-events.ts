/** Appends the events `hivemind.ssh-suspension`. `suspension-records.ts` makes the decisions. */
import { SSH_SUSPENSION } from '@hivemind/contracts'
import type { AccountsContext } from '../view.ts'
import { RETRY_MS } from './announcer.ts'
import type { SuspensionRecords } from './suspension-records.ts'

const REASON = { reason: 'suspensions are announced' }

type Writer = Pick<AccountsContext, 'append' | 'lastSequence' | 'propose' | 'progress'>

export class SuspensionEvents {
  readonly #records: SuspensionRecords
  readonly #isOn: boolean
  readonly #isDeclared: () => boolean
  #retryAtMs = 0
  /** Why the last attempt has failed; null if it has not. */
  failure: string | null = null

  /** @param isDeclared - whether the role's manifest in the log has these events */
  constructor(records: SuspensionRecords, isOn: boolean, isDeclared: () => boolean) {
    this.#records = records
    this.#isOn = isOn
    this.#isDeclared = isDeclared
  }

  /** Take the steps that are due. Calls must not overlap. @param nowMs - of a monotonic clock */
  async announce(writer: Writer, nowMs: number = performance.now()): Promise<void> {
    if (nowMs < this.#retryAtMs || !this.#isDeclared()) return
    try {
      if (this.#isOn) await this.#catchUp(writer)
      else for (const removal of this.#records.removals()) await writer.propose(removal, REASON)
      this.failure = null
    } catch (error) {
      this.#retryAtMs = nowMs + RETRY_MS
      this.failure = (error as Error).message
    }
  }

  async #catchUp(writer: Writer): Promise<void> {
    const records = this.#records
    if (!records.hasBegun) {
      for (const write of [...records.baseline()]) await writer.propose(write, REASON)
      await writer.propose(records.begin(await writer.lastSequence(SSH_SUSPENSION)), REASON)
    }
    for (let step = records.next(); step !== null; step = records.next()) {
      const { event, write } = step
      if (event !== undefined)
        await writer.append(SSH_SUSPENSION, event.change, { ...REASON, sequence: event.sequence })
      await writer.propose(write, REASON)
      writer.progress()
    }
  }
}
