/**
 * Saves the commit index when the state has stopped changing. The log stores it only with the next write, so a voter
 * that crashed and restarted without a quorum would otherwise undo the last change, however old that is.
 */
import type { Index } from '@hivemind/base'
import { SerialQueue } from '@hivemind/system'
import type { AppliedIndex } from './applied-index.ts'
import { diskShortage } from './disk-full.ts'
import { type Storage, writeCommitted } from './startup-recovery.ts'

const QUIET_MS = 1_000
/** The longest wait until an entry is written to the log. */
const WRITTEN_MS = 60_000

export class CommitSaver {
  readonly #directory: string
  readonly #storage: Storage
  readonly #applied: AppliedIndex
  #timer: NodeJS.Timeout | undefined
  readonly #saves = new SerialQueue()

  constructor(directory: string, storage: Storage, applied: AppliedIndex) {
    this.#directory = directory
    this.#storage = storage
    this.#applied = applied
  }

  start(): void {
    this.#timer = setTimeout(() => this.#save(), QUIET_MS).unref()
    this.#applied.onStateChanged(() => this.#timer?.refresh())
  }

  /** Save the index as soon as it has reached an entry, without waiting for a quiet moment. Never rejects. */
  async saveThrough(index: Index): Promise<void> {
    await this.#applied.waitFor(index, WRITTEN_MS)
    if (this.#timer !== undefined) this.#save()
    await this.#saves.settled()
  }

  /** Begin no more writes. Resolves when the last one has ended. */
  async stop(): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    await this.#saves.settled()
  }

  /** The index is only a hint, and the monitor reports a disk that does not accept it. */
  #save(): void {
    this.#saves
      .run(async () => {
        // A write to a full disk would force the database to reopen, which needs space too.
        if ((await diskShortage(this.#directory)) === null) await writeCommitted(this.#storage, this.#applied.value)
      })
      .catch(() => {})
  }
}
