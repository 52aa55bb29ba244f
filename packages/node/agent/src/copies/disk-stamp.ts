/**
 * Notices that the disk of a node with volumes or guests went back in time. The log cannot show that, because a
 * database writes while the log stands still.
 *
 * The node writes a rising stamp to its disk, and only then publishes it as a host fact. So a disk with a lower stamp
 * than the voters know is an older copy, whatever crashed in between. The stamp follows the clock only to tell people
 * which period is lost.
 */
import { existsSync, readFileSync } from 'node:fs'
import type { NodeId } from '@hivemind/base'
import { dataOn, hasData } from '@hivemind/control'
import { factsOf } from '@hivemind/feed'
import type { Input, Kernel } from '@hivemind/kernel'
import { replaceFile } from '@hivemind/system'
import type { Logger } from '../os/logging.ts'
import type { DataDirectory } from '../storage/data-directory.ts'

/** The name of the file, and of the fact. */
const STAMP = 'disk-stamp'
/** Has the lost period. The problem lasts until an admin deletes it. */
const RECORD_FILE = 'rolled-back'
/** A disk that goes back by less than this may pass unnoticed. */
const STAMP_MS = 15_000

const parseStamp = (text: string): number => (/^\d{1,15}$/.test(text) ? Number(text) : 0)
const timeOf = (stamp: number): string => new Date(stamp).toISOString().replace(/\.\d+/, '')

/** @returns 0 if this node knows no stamp of the member */
export const publishedStamp = ({ feed }: Kernel, member: NodeId): number =>
  parseStamp(Buffer.from(factsOf(feed, member)?.facts.get(STAMP) ?? []).toString())

export interface Rollback {
  /** The volumes and guests of the node. */
  readonly names: readonly string[]
  /** When the lost writes were made, in words. */
  readonly period: string
  /** The path of the file that keeps the period. */
  readonly record: string
}

interface DiskStampContext {
  readonly kernel: Kernel
  readonly runtime: { readonly feed: (input: Input) => void }
  readonly log: Pick<Logger, 'warn'>
}

export class DiskStamp {
  readonly #context: DiskStampContext
  readonly #directory: DataDirectory
  #stamp: number
  #timer: NodeJS.Timeout | undefined
  #isWriting = false

  constructor(context: DiskStampContext, directory: DataDirectory) {
    this.#context = context
    this.#directory = directory
    this.#stamp = parseStamp(this.#read(STAMP) ?? '')
  }

  /** Call this before the node publishes any fact, which makes the voters forget the stamp that they know. */
  compare(known: number): void {
    if (known <= this.#stamp) return
    const period = `${this.#stamp === 0 ? '' : `from ${timeOf(this.#stamp)} `}until about ${timeOf(known + STAMP_MS)}`
    this.#directory.writeFile(RECORD_FILE, `${period}\n`)
    this.#context.log.warn({ lost: period }, "this node's disk was rolled back to an older copy")
    this.#stamp = known
  }

  start(): void {
    this.#timer = setInterval(() => void this.#advance(), STAMP_MS).unref()
    void this.#advance()
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  /** @returns null unless the disk went back in time, and no admin has accepted that */
  rollback(): Rollback | null {
    const { control, self } = this.#context.kernel
    const period = this.#read(RECORD_FILE)
    if (period === null) return null
    const names = [...dataOn(control, self)].map(({ name }) => name)
    return { names, period, record: this.#directory.file(RECORD_FILE) }
  }

  async #advance(): Promise<void> {
    const { kernel, runtime, log } = this.#context
    if (this.#isWriting || !hasData(kernel.control, kernel.self)) return
    this.#isWriting = true
    this.#stamp = Math.max(this.#stamp + 1, Date.now())
    const value = new TextEncoder().encode(String(this.#stamp))
    try {
      await replaceFile(this.#directory.file(STAMP), value)
      if (this.#timer !== undefined) runtime.feed({ type: 'publish', facts: [{ key: STAMP, value }] })
    } catch (error) {
      log.warn({ error: String(error) }, "cannot write the disk's timestamp file; trying again later")
    } finally {
      this.#isWriting = false
    }
  }

  #read(name: string): string | null {
    const path = this.#directory.file(name)
    return existsSync(path) ? readFileSync(path, 'utf8').trim() : null
  }
}
