/**
 * Which transfer a standby has. That record is beside its file, from the first complete copy until the promotion.
 *
 * The records of a group change together. A transfer prepares them under other names, and then writes a journal of the
 * renames that put them in place. After a crash, the journal is replayed before anything reads a record.
 */
import { existsSync, renameSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { receivedFact } from '@hivemind/contracts'
import { readIfAny, replaceFile, syncFile } from '@hivemind/system'
import * as z from 'zod'
import { withFileLock } from '../os/file-lock.ts'
import type { DiskPlace } from '../own-driver.ts'

type Place = Pick<DiskPlace, 'disks'>

const standbyRecord = z.object({ transfer: z.uuid(), received: receivedFact })
export type StandbyRecord = z.output<typeof standbyRecord>

const renames = z.array(z.object({ from: z.string(), to: z.string() }))
/** No `from` is used twice, so a journal that reappears after a power cut does nothing. */
export type Renames = z.output<typeof renames>

export const recordFile = ({ disks }: Place): string => join(disks, 'standby.json')

/** @returns undefined for an ordinary volume, and for a standby without a complete copy */
export function readStandby(place: Place): StandbyRecord | undefined {
  const text = readIfAny(recordFile(place))
  return text === null ? undefined : standbyRecord.parse(JSON.parse(text))
}

export class Journal {
  readonly #file: string

  /** @param directory - of the role */
  constructor(directory: string) {
    this.#file = join(directory, 'standby-journal.json')
  }

  /** @param renamed - is called at the moment at which the records change */
  async commit(all: Renames, renamed: () => void): Promise<void> {
    await withFileLock(this.#file, async () => {
      await this.#apply()
      await replaceFile(this.#file, JSON.stringify(all))
      await this.#apply(renamed)
    })
  }

  /** Finish a commit that was interrupted. */
  async replay(): Promise<void> {
    await withFileLock(this.#file, async () => await this.#apply())
  }

  async #apply(renamed = (): void => {}): Promise<void> {
    const text = readIfAny(this.#file)
    if (text === null) return
    const all = renames.parse(JSON.parse(text))
    for (const { from, to } of all) if (existsSync(from)) renameSync(from, to)
    renamed()
    // Not the program `sync`: that of uutils flushes all disks instead of these, and reports no error.
    for (const path of [this.#file, ...new Set(all.map(({ to }) => dirname(to)).filter(existsSync))])
      await syncFile(path)
    await rm(this.#file)
  }
}
