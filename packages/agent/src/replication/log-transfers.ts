/** All log transfers of this node: the one that it receives, and those that it serves. */
import { type NodeId, index as toIndex } from '@hivemind/base'
import type { Db } from '@hivemind/db'
import type { ClusterStatus, Effect } from '@hivemind/kernel'
import type { BulkWriter, Net } from '@hivemind/net'
import { decodePull } from '@hivemind/wire'
import type { Logger } from '../logging.ts'
import type { AppliedIndex } from '../storage/applied-index.ts'
import { EntryFrames } from './entry-frames.ts'
import { LogClient, type LogClientNeeds } from './log-client.ts'
import { type LogServerNeeds, serveLog } from './log-server.ts'

export interface LogTransfersNeeds extends Omit<LogClientNeeds, 'net'> {
  readonly net: () => Net
  readonly db: Db
  readonly log: Logger
  readonly appliedIndex: AppliedIndex
  readonly clusterStatus: () => ClusterStatus
  readonly history: LogServerNeeds['history']
}

export class LogTransfers {
  readonly #needs: LogTransfersNeeds
  #client: LogClient | null = null
  /** Id of the last transfer that was cancelled. */
  #cancelled = 0
  readonly #streams = new Set<BulkWriter>()
  readonly #frames: EntryFrames

  constructor (needs: LogTransfersNeeds) {
    this.#needs = needs
    this.#frames = new EntryFrames(needs.wal)
  }

  /** Start to receive, unless the transfer was cancelled. The previous one ends first, so that only one writes. */
  start (effect: Effect & { type: 'pull' }): void {
    if (effect.pull <= this.#cancelled) return
    const before = this.#client
    before?.stop()
    this.#client = new LogClient({ ...this.#needs, net: this.#needs.net() }, effect, before?.ended)
  }

  /** Cancel a transfer that runs, or whose start effect still waits in the log lane. */
  cancel (pull: number): void {
    this.#cancelled = pull
    if (this.#client?.id === pull) this.#client.stop()
  }

  /** Resolves when this node receives nothing any more. Transfers that it serves end with the network. */
  async stop (): Promise<void> {
    this.#client?.stop()
    await this.#client?.ended
  }

  /** Number of peers that follow the log through this node. */
  get followers (): number { return this.#streams.size }

  async serve (from: NodeId, frame: Uint8Array, stream: BulkWriter): Promise<void> {
    const message = decodePull(frame)
    const { wal, db, log, clusterStatus, history, appliedIndex } = this.#needs
    log.debug({ from, after: message.after, through: message.through }, 'a peer follows the log through this node')
    this.#streams.add(stream)
    try {
      await serveLog({
        wal, db, clusterStatus, history, frames: this.#frames, applied: () => appliedIndex.value,
        waitForEntries: async (after, ms, signal) => { await appliedIndex.waitFor(toIndex(after + 1), ms, signal) }
      }, message, stream)
    } finally {
      this.#streams.delete(stream)
    }
  }
}
