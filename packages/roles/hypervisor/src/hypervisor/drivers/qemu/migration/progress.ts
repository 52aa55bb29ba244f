/** Decides when to give up a migration. It may take any time, for as long as it makes progress. Pure. */

/** After this long without progress, the target or the network has failed. The guest's writes may wait so long. */
const SILENT_MS = 15_000
/** How many rounds through the memory are tried once QEMU throttles the guest's processors as far as it can. */
const SLOWED_ROUNDS_MAX = 10
const SLOWEST_PERCENT = 99

/** What QEMU says while it copies memory. */
export interface MemoryState {
  /** Number of rounds through the memory. */
  readonly rounds: number
  /** How much of their time the processors of the guest do not get. */
  readonly slowedPercent: number
}

export class MigrationProgress {
  #sent = -1
  #sinceMs = 0
  #firstSlowRound: number | null = null

  /** @throws when nothing has moved for a while. @param sent - bytes that have left until now */
  noteSent (sent: number, nowMs: number): void {
    if (sent !== this.#sent) {
      this.#sent = sent
      this.#sinceMs = nowMs
    } else if (nowMs - this.#sinceMs > SILENT_MS)
      throw new Error(`the other node has taken nothing for ${SILENT_MS / 1_000} seconds`)
  }

  /** @returns whether the guest changes its memory faster than the network carries it */
  isHopeless ({ rounds, slowedPercent }: MemoryState): boolean {
    if (slowedPercent < SLOWEST_PERCENT) return false
    this.#firstSlowRound ??= rounds
    return rounds - this.#firstSlowRound > SLOWED_ROUNDS_MAX
  }
}
