/** Copies a protected volume for a shadow. Its writes wait only for the snapshot, and not for the copy. */
import { statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { Readable } from 'node:stream'
import type { GuestPlace } from '../../drivers/driver.ts'
import { pointOf, volumeFile } from '../driver.ts'
import { makeFileSystem, reserveFor, sizeMiBOf } from '../file-system.ts'
import type { VolumeSnapshot } from './snapshots.ts'
import { receiveSnapshot, sendSnapshot } from './streams.ts'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'

/** The copy appears when it is complete. */
export class SnapshotCopy {
  readonly snapshot: VolumeSnapshot
  readonly place: GuestPlace

  /** @param snapshot - of the original. @param place - of the copy */
  constructor (snapshot: VolumeSnapshot, place: GuestPlace) {
    this.snapshot = snapshot
    this.place = place
  }

  /** @throws when it does not fit the disk */
  async reserve (): Promise<void> {
    await reserveFor(volumeFile(this.place), statSync(this.snapshot.file).size)
    await this.snapshot.flush()
  }

  /** After the snapshot was taken. */
  async complete (signal: AbortSignal): Promise<void> {
    const { snapshot, place } = this
    const format = { sizeMiB: sizeMiBOf(snapshot.file), isProtected: true }
    await makeFileSystem(volumeFile(place), format, pointOf(place), async root =>
      await receiveSnapshot(Readable.from(sendSnapshot(snapshot, signal)), root, signal))
    await snapshot.release()
  }

  async discard (): Promise<void> {
    await this.snapshot.release()
    await rm(`${volumeFile(this.place)}${PARTIAL_SUFFIX}`, { force: true })
  }
}
