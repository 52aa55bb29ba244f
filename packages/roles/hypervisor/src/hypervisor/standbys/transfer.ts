/** One transfer for the standbys of a group. All of them get their new copies, or none does. */

import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { linkOf } from '@hivemind/contracts'
import { ProgramError } from '@hivemind/system'
import { earliestNow } from '../clock.ts'
import { UnpackError } from '../os/tar.ts'
import { ChangedDiskError } from '../os/untrusted-paths.ts'
import type { DiskPlace } from '../own-driver.ts'
import type { StandbyRequest } from '../transfer/standby-protocol.ts'
import { volumeFile } from '../volumes/driver.ts'
import { type Journal, type Renames, readStandby } from '../volumes/standby-record.ts'
import { removeStaged, StandbyFile } from './standby-file.ts'

export interface TransferOrder {
  readonly places: readonly DiskPlace[]
  readonly journal: Journal
  /** Whether all data is fetched again, into new files beside the present ones. */
  readonly needsNewFiles: boolean
  readonly ask: (request: Omit<StandbyRequest, 'ticket'>) => Promise<Readable>
  readonly committed: () => void
  readonly signal: AbortSignal
}

interface Target {
  readonly place: DiskPlace
  readonly file: StandbyFile
  readonly asked: StandbyRequest['standbys'][number]
}

/** Whether a transfer may have failed because a standby's file is too full for it, or is damaged. */
export const isFaultOfFile = (error: unknown): boolean =>
  [UnpackError, ChangedDiskError, ProgramError].some(kind => error instanceof kind)

export class Transfer {
  readonly #id = randomUUID()
  readonly #order: TransferOrder
  readonly #targets: Target[] = []
  #growthFailure = ''

  constructor(order: TransferOrder) {
    this.#order = order
  }

  /** Call this with the locks of all files. @returns why one of them cannot grow; empty if all can */
  async run(): Promise<string> {
    const { places, journal, committed, signal } = this.#order
    await using cleanup = new AsyncDisposableStack()
    await this.#removeStaged()
    cleanup.defer(async () => await this.#removeStaged())
    for (const place of places) await this.#prepare(place, cleanup)
    const renames = await this.#receive()
    signal.throwIfAborted()
    await journal.commit(renames, committed)
    await this.#request('confirm').catch(() => {}) // The next `take` deletes the old parents too.
    for (const { file, asked } of this.#targets) {
      // During a handover, the service may be waiting for the next transfer.
      if ((await file.prune()) && asked.handover === undefined) await file.awaitFreeBlocks(signal)
    }
    return this.#growthFailure
  }

  async #prepare(place: DiskPlace, cleanup: AsyncDisposableStack): Promise<void> {
    const { id } = place.vm
    const link = linkOf(place.vm)
    const record = readStandby(place)
    const isNew = this.#order.needsNewFiles || record === undefined || !existsSync(volumeFile(place))
    const file = cleanup.use(await StandbyFile.open(place, this.#id, isNew))
    if (await file.prune()) await file.awaitFreeBlocks(this.#order.signal)
    this.#growthFailure = (await file.grow()) || this.#growthFailure
    const handover = link?.handover === record?.received.handover ? undefined : link?.handover
    this.#targets.push({ place, file, asked: { id, parent: isNew ? undefined : record.transfer, handover } })
  }

  async #receive(): Promise<Renames> {
    const { ask, signal } = this.#order
    const at = earliestNow()
    await this.#request('take')
    const renames: Renames = []
    for (const { place, file, asked } of this.#targets) {
      const open = async (): Promise<Readable> => await ask({ step: 'send', transfer: this.#id, standbys: [asked] })
      const received = { at, handover: linkOf(place.vm)?.handover }
      renames.push(...(await file.receive(open, received, signal)))
    }
    return renames
  }

  /** Request a step whose answer must be empty. */
  async #request(step: 'take' | 'confirm'): Promise<void> {
    const answer = await this.#order.ask({ step, transfer: this.#id, standbys: this.#targets.map(one => one.asked) })
    await finished(answer.once('data', () => answer.destroy(new Error(`the answer to "${step}" is not empty`))))
  }

  async #removeStaged(): Promise<void> {
    await this.#order.journal.replay()
    for (const place of this.#order.places) await removeStaged(place)
  }
}
