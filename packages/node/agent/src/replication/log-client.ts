/**
 * Log replication client: fetches the log from a peer, and a snapshot when the node is far behind.
 *
 * It trusts nothing that the peer sends: it checks the order and the hash chain of entries, and the digest of a
 * snapshot, before it uses them. From a relay it takes only frames that a voter signed.
 *
 * A member changes its voter after two seconds of silence, or up to 16 if several voters fall silent in a row.
 */
import { hash, randomBytes } from 'node:crypto'
import {
  type ErrorDetails,
  HivemindError,
  type Index,
  LIMITS,
  type NodeId,
  type Term,
  index as toIndex
} from '@hivemind/base'
import type { ControlSnapshot } from '@hivemind/control'
import type { Effect, Input, PulledEntry, PullFrame, Stamp } from '@hivemind/kernel'
import type { Net } from '@hivemind/net'
import type { Entry } from '@hivemind/raft'
import { CHAIN_BYTES, type ChainedEntries, chainsAfter, NO_CHAIN, sameChain, type Wal } from '@hivemind/wal'
import { BOUNDS, decodePullFrame, decodeState, encodePull, entryOf } from '@hivemind/wire'
import { errorOf } from '../errors.ts'
import type { LogLane } from '../storage/log-lane.ts'
import type { SnapshotStore } from '../storage/snapshot-store.ts'
import { FrameVerifier } from './signed-frames.ts'

export interface LogClientOptions {
  readonly net: Net
  readonly wal: Wal
  readonly snapshots: SnapshotStore
  readonly lane: LogLane
  readonly stamp: () => Stamp
  readonly feed: (input: Input) => void
}

/** A snapshot that is being received. */
interface IncomingSnapshot {
  readonly index: Index
  readonly term: Term
  readonly bytes: number
  readonly sha256: Uint8Array
  readonly chunks: Uint8Array[]
  received: number
}

const UNWRITTEN_BYTES_MAX = 1024 * 1024

export class LogClient {
  readonly id: number
  readonly #options: LogClientOptions
  readonly #abort = new AbortController()
  #position: Index
  #chain: Uint8Array = new Uint8Array(0)
  #incoming: IncomingSnapshot | null = null
  #snapshot: ControlSnapshot | null = null
  #started = false
  #hasGap = false
  #unwrittenBytes = 0
  /** Resolves when the last part of the history is durable. */
  #historyWrite: Promise<void> = Promise.resolve()
  /** Resolves when this transfer uses neither log nor network any more. Never rejects. */
  readonly ended: Promise<void>

  /** @param before - end of the previous transfer, which may still write to the log */
  constructor(options: LogClientOptions, effect: Effect & { type: 'pull' }, before: Promise<void> = Promise.resolve()) {
    this.#options = options
    this.id = effect.pull
    this.#position = effect.after
    this.ended = before.then(() => this.#run(effect))
  }

  stop(): void {
    this.#abort.abort()
  }

  async #run({ from, after, wantState, through, little, signers }: Effect & { type: 'pull' }): Promise<void> {
    if (this.#abort.signal.aborted) return
    let problem: ErrorDetails | null = null
    try {
      await this.#findPosition(after)
      const request = {
        stamp: this.#options.stamp(),
        after: this.#position,
        chain: this.#chain,
        wantState,
        through,
        ...(signers !== null && { relayed: { nonce: randomBytes(BOUNDS.nonceBytes), signers, hops: 0 } })
      }
      const verifier = signers === null ? null : new FrameVerifier(request)
      for await (const bytes of this.#options.net.pull(from, encodePull(request), this.#abort.signal, little)) {
        const frame = decodePullFrame(bytes)
        await this.#receive(verifier === null ? frame : verifier.open(frame), from)
      }
    } catch (error) {
      problem =
        error instanceof HivemindError
          ? error.details
          : errorOf('HIVE_PULL_ORDER', `the log transfer from ${from} failed: ${String(error)}`)
    }
    await this.#historyWrite
    if (!this.#abort.signal.aborted) this.#options.feed({ type: 'pull-ended', pull: this.id, error: problem })
  }

  /**
   * Find the entry after which to continue. An interrupted transfer may leave a gap between the applied state and the
   * stored log. The node then asks for everything, like a new one, and needs a snapshot to close the gap.
   */
  async #findPosition(after: Index): Promise<void> {
    const chain = await this.#chainAt(after)
    this.#hasGap = chain === null
    this.#position = chain === null ? toIndex(0) : after
    this.#chain = chain ?? NO_CHAIN
  }

  /** Hash chain of the stored log through an index; null when the log does not have that entry. */
  async #chainAt(index: Index): Promise<Uint8Array | null> {
    const { wal } = this.#options
    const last = wal.last()
    if (index === last.index) return last.chain
    if (index > last.index) return null
    if (index < wal.first()) {
      const { base } = wal.restored
      return index === wal.first() - 1 && index === base.index ? base.chain : null
    }
    const [entry] = await wal.read(index, index, 1)
    return entry?.chain ?? null
  }

  async #receive(frame: PullFrame, from: NodeId): Promise<void> {
    if (this.#abort.signal.aborted) return
    if (frame.type === 'refused')
      throw new HivemindError({
        ...errorOf('HIVE_PULL_ORDER', `${from} refused to send its log: ${frame.message}`),
        code: frame.code
      })
    if (!this.#started && frame.type !== 'start') throw this.#protocolError(`"${frame.type}" before "start"`)
    switch (frame.type) {
      case 'start':
        return this.#onStart(frame)
      case 'state-chunk':
        return this.#onSnapshotChunk(frame.bytes)
      case 'entries':
        return this.#onEntries(frame.entries, frame.chain)
      case 'signed':
        throw this.#protocolError('a signed frame that was not requested')
      case 'beat':
        return this.#options.feed({
          type: 'upstream-status',
          pull: this.id,
          commit: frame.commit,
          leader: frame.leader,
          ageTicks: frame.ageTicks,
          degraded: frame.degraded,
          lagTicks: frame.lagTicks,
          stalled: frame.stalled
        })
    }
  }

  async #onStart({ baseIndex, baseTerm, baseChain, state }: PullFrame & { type: 'start' }): Promise<void> {
    if (this.#started || baseIndex < this.#position)
      throw this.#protocolError(`a start after entry ${baseIndex}, expected ${this.#position}`)
    this.#started = true
    if (state !== null) {
      if (state.bytes > LIMITS.stateBytesMax || state.index < baseIndex)
        throw this.#protocolError(`a snapshot of ${state.bytes} bytes at ${state.index}`)
      this.#incoming = { ...state, chunks: [], received: 0 }
    }
    if (baseIndex === this.#position && !this.#hasGap) return
    // The peer no longer has the next entries, so the log restarts at its base, and the snapshot covers the gap.
    if (state === null) throw this.#protocolError(`a log that starts after ${baseIndex}, without a snapshot`)
    const ownChain = await this.#chainAt(baseIndex)
    await this.#options.lane.flushed()
    if (this.#abort.signal.aborted) return
    if (ownChain === null || !sameChain(ownChain, baseChain))
      await this.#options.wal.startAt({ index: baseIndex, term: baseTerm, chain: baseChain })
    this.#position = baseIndex
    this.#chain = baseChain
  }

  async #onSnapshotChunk(bytes: Uint8Array): Promise<void> {
    const state = this.#incoming
    if (state === null || state.received + bytes.length > state.bytes)
      throw this.#protocolError('a snapshot larger than the announced size')
    state.chunks.push(bytes)
    state.received += bytes.length
    if (state.received < state.bytes) return this.#reportProgress()
    const whole = Buffer.concat(state.chunks)
    if (!Buffer.from(state.sha256).equals(hash('sha256', whole, 'buffer')))
      throw this.#protocolError(`a snapshot at ${state.index} with a wrong SHA-256`)
    this.#snapshot = decodeState(whole)
    state.chunks.splice(0, state.chunks.length, whole)
    if (this.#position >= state.index) await this.#installSnapshot()
  }

  async #onEntries(rows: readonly PulledEntry[], chain: Uint8Array): Promise<void> {
    const chained = this.#checkEntries(rows, chain)
    const { entries } = chained
    const state = this.#incoming
    if (state !== null && this.#snapshot === null) throw this.#protocolError('entries before its snapshot')
    const below = state === null ? 0 : Math.max(0, entries.findLastIndex(({ index }) => index <= state.index) + 1)
    if (below > 0) {
      await this.#writeHistory(slice(chained, 0, below))
      this.#reportProgress()
    }
    if (state !== null && this.#position >= state.index) await this.#installSnapshot()
    const remaining = entries.slice(below)
    if (remaining.length === 0) return
    this.#options.feed({ type: 'pulled', pull: this.id, entries: remaining })
    await this.#limitUnwritten(remaining)
  }

  /** Apply backpressure when the disk is slower than the peer. */
  async #limitUnwritten(entries: readonly Entry[]): Promise<void> {
    const bytes = entries.reduce((sum, { payload }) => sum + payload.length, 0)
    this.#unwrittenBytes += bytes
    const written = this.#options.lane.flushed().then(() => {
      this.#unwrittenBytes -= bytes
    })
    if (this.#unwrittenBytes > UNWRITTEN_BYTES_MAX) await written
  }

  #checkEntries(
    rows: readonly PulledEntry[],
    chain: Uint8Array
  ): ChainedEntries & { readonly entries: readonly Entry[] } {
    const entries = rows.map(({ index, term, kind, payload }, nth) => {
      const before = this.#position + nth
      if (index !== before + 1) throw this.#protocolError(`entry ${index} after entry ${before}`)
      return entryOf(index, term, kind, payload)
    })
    const chains = chainsAfter(this.#chain, entries)
    this.#position = toIndex(this.#position + entries.length)
    if (entries.length > 0) this.#chain = Uint8Array.from(chains.subarray(-CHAIN_BYTES))
    if (!sameChain(this.#chain, chain)) throw this.#protocolError(`a wrong hash chain through ${this.#position}`)
    return { entries, chains }
  }

  /** Tell the kernel that the peer is alive, although there is nothing to apply yet. */
  #reportProgress(): void {
    const { received: bytes = 1, bytes: all = 1 } = this.#incoming ?? {}
    const received = { statePercent: Math.floor((100 * bytes) / all), index: this.#position }
    if (!this.#abort.signal.aborted) this.#options.feed({ type: 'pull-heard', pull: this.id, received })
  }

  /**
   * Write entries that the snapshot covers, without applying them. Entries that are already on the disk are skipped.
   * One frame is written while the next one arrives.
   */
  async #writeHistory(history: ChainedEntries): Promise<void> {
    const { wal, lane } = this.#options
    const { entries } = history
    const last = wal.last().index
    const first = entries[0]?.index ?? toIndex(0)
    const end = toIndex(Math.min(last, this.#position))
    const stored = first <= last ? await wal.read(first, end, Number.MAX_SAFE_INTEGER) : []
    const differs = entries.findIndex((entry, at) => stored[at]?.term !== entry.term)
    await this.#historyWrite
    if (differs === -1 || this.#abort.signal.aborted) return
    const missing = slice(history, differs, entries.length)
    const begin = toIndex(first + differs)
    const commit = toIndex(first - 1)
    // Behind existing entries the log computes the hashes itself, since their hashes were not compared here.
    this.#historyWrite = lane.write(
      first > last
        ? { hard: null, truncateFrom: null, ...missing, commit }
        : { hard: null, truncateFrom: begin <= last ? begin : null, entries: missing.entries, commit }
    )
  }

  async #installSnapshot(): Promise<void> {
    const state = this.#incoming
    const snapshot = this.#snapshot
    await this.#historyWrite
    if (state === null || snapshot === null || this.#abort.signal.aborted) return
    await this.#options.snapshots.install({
      index: state.index,
      term: state.term,
      bytes: state.chunks[0] ?? new Uint8Array(0)
    })
    this.#incoming = null
    this.#snapshot = null
    this.#hasGap = false
    this.#options.feed({ type: 'state-installed', pull: this.id, snapshot, index: state.index, term: state.term })
  }

  #protocolError(found: string): HivemindError {
    return new HivemindError(errorOf('HIVE_PULL_ORDER', `the peer sent ${found}`))
  }
}

const slice = ({ entries, chains }: ChainedEntries, from: number, end: number): ChainedEntries => ({
  entries: entries.slice(from, end),
  chains: chains.subarray(from * CHAIN_BYTES, end * CHAIN_BYTES)
})
