/** All log transfers of this node: the one that it receives, and those that it serves or relays. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Index, type NodeId, index as toIndex } from '@hivemind/base'
import type { Db } from '@hivemind/db'
import type { ClusterStatus, Effect, PullFrame, RelayedPull } from '@hivemind/kernel'
import type { BulkWriter, Identity, Net } from '@hivemind/net'
import { decodePull, decodePullFrame, encodePull } from '@hivemind/wire'
import type { PeerCalls } from '../calls/peer-calls.ts'
import type { Output } from '../calls/table.ts'
import type { Logger } from '../os/logging.ts'
import type { AppliedIndex } from '../storage/applied-index.ts'
import { LogClient, type LogClientOptions } from './log-client.ts'
import { EntryFrames, type LogServerOptions, logStatus, refuseRelay, serveLog } from './log-server.ts'
import { signingWriter } from './signed-frames.ts'
import { followStatus } from './waiting-transfer.ts'

/** A signed stream sends new entries at most this often, so that a busy cluster needs no signature for each write. */
const SIGNED_PAUSE_MS = 100

/** A relay that lags for longer tells its follower to look for another. */
const RELAY_LAG_MS_MAX = 5_000

/** Snapshots on their way to one peer. Each is in memory until the peer has read it. */
const SNAPSHOTS_PER_PEER_MAX = 4

export interface LogTransfersOptions extends Omit<LogClientOptions, 'net'> {
  readonly net: () => Net
  readonly calls: Pick<PeerCalls, 'ask'>
  readonly db: Db
  readonly log: Logger
  readonly appliedIndex: AppliedIndex
  readonly clusterStatus: () => ClusterStatus
  readonly history: LogServerOptions['history']
  readonly identity: Identity
  /** Who gets a relayed request next; null if there is no way. */
  readonly nextHop: (asker: NodeId, relayed: RelayedPull) => NodeId | null
}

export class LogTransfers {
  readonly #options: LogTransfersOptions
  #client: LogClient | null = null
  /** Id of the last transfer that was cancelled. */
  #cancelled = 0
  #isStopped = false
  readonly #streams = new Set<BulkWriter>()
  readonly #frames: EntryFrames
  /** The receiver of each snapshot that is being sent. */
  readonly #snapshotReceivers: NodeId[] = []

  constructor(options: LogTransfersOptions) {
    this.#options = options
    this.#frames = new EntryFrames(options.wal)
  }

  /** Call it when a start effect enters the log lane. Only a voter's status is believed without a signature. */
  expect(effect: Effect & { type: 'pull' }): void {
    if (effect.through !== 0 || effect.signers !== null) return
    const { calls, feed, stamp } = this.#options
    const isWaiting = (): boolean => !this.#isStopped && effect.pull > Math.max(this.#cancelled, this.#client?.id ?? 0)
    void followStatus(effect, { calls, feed, epoch: () => stamp().epoch, isWaiting })
  }

  /** Answer `log-status`. */
  status(): Output<'log-status'> {
    return logStatus(this.#options.appliedIndex.value, this.#options.clusterStatus())
  }

  /** Start to receive, unless the transfer was cancelled. The previous one ends first, so that only one writes. */
  start(effect: Effect & { type: 'pull' }): void {
    if (effect.pull <= this.#cancelled) return
    const before = this.#client
    before?.stop()
    this.#client = new LogClient({ ...this.#options, net: this.#options.net() }, effect, before?.ended)
  }

  /** Cancel a transfer that runs, or whose start effect still waits in the log lane. */
  cancel(pull: number): void {
    this.#cancelled = pull
    if (this.#client?.id === pull) this.#client.stop()
  }

  /** Resolves when this node receives nothing any more. Transfers that it serves end with the network. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#client?.stop()
    await this.#client?.ended
  }

  /** Number of peers that follow the log through this node. */
  get followers(): number {
    return this.#streams.size
  }

  async serve(from: NodeId, frame: Uint8Array, stream: BulkWriter): Promise<void> {
    const message = decodePull(frame)
    const { after, through, relayed } = message
    const { log, identity, nextHop } = this.#options
    log.debug({ from, after, through }, 'a peer follows the log through this node')
    this.#streams.add(stream)
    try {
      if (relayed === undefined) return await serveLog(this.#server(from), message, stream)
      const next = nextHop(from, relayed)
      if (next === null) return await refuseRelay(this.#server(from), message, stream)
      if (next === identity.id)
        return await serveLog(this.#server(from, SIGNED_PAUSE_MS), message, signingWriter(identity, message, stream))
      const request = encodePull({ ...message, relayed: { ...relayed, hops: relayed.hops + 1 } })
      for await (const answer of this.#options.net().pull(next, request, stream.signal)) {
        // The follower would attribute an unsigned refusal to this relay, so the refusals of other nodes are not
        // forwarded.
        const decoded = decodePullFrame(answer)
        if (decoded.type === 'refused' || !(await this.#hasApplied(decoded, stream.signal)))
          return await refuseRelay(this.#server(from), message, stream)
        await stream.write(answer)
      }
    } finally {
      this.#streams.delete(stream)
    }
  }

  /**
   * A relay passes on only entries that it has applied itself. One of them may shut the follower out or remove it, and
   * the voter does not know for whom it signs.
   */
  async #hasApplied(frame: PullFrame, signal: AbortSignal): Promise<boolean> {
    const last = lastIndexIn(frame.type === 'signed' ? decodePullFrame(frame.frame) : frame)
    return last === undefined || (await this.#options.appliedIndex.waitFor(last, RELAY_LAG_MS_MAX, signal))
  }

  #reserveSnapshot(peer: NodeId): ReturnType<LogServerOptions['reserveSnapshot']> {
    const receivers = this.#snapshotReceivers
    if (receivers.filter(id => id === peer).length >= SNAPSHOTS_PER_PEER_MAX) return null
    receivers.push(peer)
    return () => {
      receivers.splice(receivers.indexOf(peer), 1)
    }
  }

  /** @param pauseMs - before it looks for new entries */
  #server(peer: NodeId, pauseMs = 0): LogServerOptions {
    const { wal, db, clusterStatus, history, appliedIndex } = this.#options
    return {
      wal,
      db,
      clusterStatus,
      history,
      frames: this.#frames,
      applied: () => appliedIndex.value,
      reserveSnapshot: () => this.#reserveSnapshot(peer),
      waitForEntries: async (after, ms, signal) => {
        if (pauseMs > 0) await delay(pauseMs, undefined, { signal })
        await appliedIndex.waitFor(toIndex(after + 1), Math.max(0, ms - pauseMs), signal)
      }
    }
  }
}

/** The last entry that a frame contains, or announces as a snapshot. */
function lastIndexIn(frame: PullFrame): Index | undefined {
  if (frame.type === 'start') return frame.state?.index
  return frame.type === 'entries' ? frame.entries.at(-1)?.index : undefined
}
