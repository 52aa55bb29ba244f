/**
 * Keeps the reports of the nodes in `reports.json`, because the agent has them only in memory. The modification time of
 * the file tells until when the server was running.
 */
import { readFileSync, statSync } from 'node:fs'
import { utimes } from 'node:fs/promises'
import { GUEST_NETWORKS } from '@hivemind/contracts'
import type { Context, FeedRow } from '@hivemind/role'
import { bootId, replaceFile } from '@hivemind/system'
import * as z from 'zod'
import type { Reports } from './reports.ts'

const FILE = 'reports.json'
/** After a longer downtime, too many instances may have moved. */
const DOWNTIME_MS_MAX = 15 * 60_000
/** Changes are saved at most this often. */
const PAUSE_MS = 1_000
export const RENEW_MS = 30_000

const saved = z.object({
  bootId: z.string(),
  rows: z.array(
    z.object({
      topic: z.string(),
      origin: z.string(),
      boot: z.number(),
      seq: z.number(),
      at: z.number(),
      facts: z.record(z.string(), z.unknown())
    })
  )
})

/**
 * Of this node's own reports only its guests are returned, unless the machine has booted. The agent restores its
 * services, and the server announces itself.
 *
 * @returns nothing if the file is missing, damaged or too old
 */
export function readReports(self: string): readonly FeedRow[] {
  try {
    if (Math.abs(Date.now() - statSync(FILE).mtimeMs) > DOWNTIME_MS_MAX) return []
    const file = saved.parse(JSON.parse(readFileSync(FILE, 'utf8')))
    const isSameBoot = file.bootId === bootId()
    return file.rows.filter(({ origin, topic }) => origin !== self || (isSameBoot && topic === GUEST_NETWORKS.name))
  } catch {
    return []
  }
}

export class ReportsFile {
  readonly #reports: Reports
  readonly #log: Context<unknown>['log']
  #savedVersion: number | null = null
  #hasFailed = false
  #writing: Promise<void> | null = null
  #pause: NodeJS.Timeout | undefined

  constructor(reports: Reports, log: Context<unknown>['log']) {
    this.#reports = reports
    this.#log = log
  }

  /** Save the reports if they have changed. A write that fails is repeated. */
  save(): void {
    if (this.#pause !== undefined || this.#savedVersion === this.#reports.version) return
    this.#pause = setTimeout(() => {
      this.#pause = undefined
      this.save()
    }, PAUSE_MS).unref()
    this.#begin(async () => await this.#write())
  }

  /** Record that the server still runs. A file that lacks changes is left to grow old. */
  renew(): void {
    if (this.#savedVersion !== this.#reports.version) return
    this.#begin(async () => await utimes(FILE, new Date(), new Date()).catch(async () => await this.#write()))
  }

  async close(): Promise<void> {
    clearTimeout(this.#pause)
    await this.#writing
    if (this.#savedVersion !== this.#reports.version) await this.#write()
  }

  /** Writes do not pile up on a disk that hangs. */
  #begin(write: () => Promise<void>): void {
    this.#writing ??= write().finally(() => {
      this.#writing = null
    })
  }

  async #write(): Promise<void> {
    const { version, all: rows } = this.#reports
    try {
      await replaceFile(FILE, JSON.stringify({ bootId: bootId(), rows }), { durable: false })
      this.#savedVersion = version
      this.#hasFailed = false
    } catch (error) {
      if (!this.#hasFailed) this.#log('warn', 'the reports of the nodes cannot be saved', { error: String(error) })
      this.#hasFailed = true
    }
  }
}
