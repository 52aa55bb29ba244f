/**
 * Closes the gaps in this node's record of outcomes with the records of the voters. It does not wait until a reader
 * needs them, because by then every voter that applied those entries may have been replaced.
 */
import { index as toIndex } from '@hivemind/base'
import type { Wal } from '@hivemind/wal'
import type { OutcomeStore } from '../history/outcome-store.ts'
import type { Logger } from '../os/logging.ts'
import type { VoterLogs } from './voter-logs.ts'

const RETRY = { firstMs: 250, maxMs: 60_000 } as const

interface GapFillerOptions {
  readonly outcomes: OutcomeStore
  readonly voters: Pick<VoterLogs, 'outcomes'>
  readonly wal: Pick<Wal, 'first'>
  readonly log: Pick<Logger, 'warn'>
}

export class GapFiller {
  readonly #options: GapFillerOptions
  #round: Promise<void> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined
  #isStopped = false

  constructor(options: GapFillerOptions) {
    this.#options = options
  }

  /** Ask the voters, and again with backoff while one that could help is silent. */
  start(retryMs: number = RETRY.firstMs): void {
    this.#round = this.#round.then(async () => {
      clearTimeout(this.#timer)
      if (this.#isStopped || (await this.#askVoters())) return
      this.#timer = setTimeout(() => this.start(Math.min(2 * retryMs, RETRY.maxMs)), retryMs).unref()
    })
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
  }

  /** Resolves when the present round has ended. */
  async settled(): Promise<void> {
    await this.#round
  }

  /** @returns whether there is nothing more to learn */
  async #askVoters(): Promise<boolean> {
    const { outcomes, voters, wal, log } = this.#options
    const through = toIndex(outcomes.record.lastUnknown())
    if (through < wal.first()) return true
    let haveAllAnswered = true
    for await (const reply of voters.outcomes(through)) {
      if (this.#isStopped) return true
      if (reply === 'lacks') continue
      if (reply === 'silent' || reply.through < through) haveAllAnswered = false
      if (reply === 'silent') continue
      outcomes.record.fill(reply)
      // The next snapshot saves the record again, and the next start asks again.
      await outcomes.save().catch(error => log.warn({ error: String(error) }, 'could not save the event outcomes'))
      if (outcomes.record.lastUnknown() < wal.first()) return true
    }
    return haveAllAnswered
  }
}
