/**
 * Log replication server: sends committed entries from this node's disk to a peer, and a snapshot to a peer that is far
 * behind. It serves only entries that are applied here.
 */
import { createHash } from 'node:crypto'
import { type Index, LIMITS, type Term, index as toIndex, term as toTerm } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import type { Db } from '@hivemind/db'
import type { ClusterStatus, PullFrame, PullMessage } from '@hivemind/kernel'
import type { BulkWriter } from '@hivemind/net'
import { NO_CHAIN, sameChain, type Wal } from '@hivemind/wal'
import { encodePullFrame } from '@hivemind/wire'
import { mapInSlices } from '../os/slices.ts'

const ENTRIES_BYTES = 512 * 1024
/** Send a snapshot when it saves the peer from applying at least this many entries. */
const SNAPSHOT_MIN_ENTRIES = 1_000
/**
 * Heartbeat interval on an idle stream. It tells the peer that the cluster has a leader; without one for
 * TIMES.degradedTicks the peer reports the cluster as degraded. All streams send at the same time, so that a node with
 * many followers wakes up once.
 */
const HEARTBEAT_MS = 600

/** Time until the next heartbeat. A timer may fire early, which must not send the same heartbeat twice. */
export function untilHeartbeatMs(nowMs: number): number {
  const left = HEARTBEAT_MS - (nowMs % HEARTBEAT_MS)
  return left < HEARTBEAT_MS / 10 ? left + HEARTBEAT_MS : left
}

export interface LogServerOptions {
  readonly wal: Wal
  readonly frames: EntryFrames
  readonly db: Db
  readonly clusterStatus: () => ClusterStatus
  readonly applied: () => Index
  readonly history: () => Pick<Control, 'lineage' | 'epochs'>
  /** @returns the function to call when the snapshot is sent; null if the peer is receiving too many */
  readonly reserveSnapshot: () => (() => void) | null
  /** Resolves when an entry after `after` is applied, when the signal aborts, or after `ms`. */
  readonly waitForEntries: (after: Index, ms: number, signal: AbortSignal) => Promise<void>
}

/** Serve one transfer until the peer closes it or has all entries that it asked for. */
export async function serveLog(options: LogServerOptions, message: PullMessage, stream: BulkWriter): Promise<void> {
  const send = (frame: PullFrame): Promise<void> => stream.write(encodePullFrame(frame))
  const refused = await validateRequest(options, message)
  if (refused !== null) return send(refused)
  const release = isSnapshotDue(options, message) ? options.reserveSnapshot() : undefined
  if (release === null)
    return send({
      type: 'refused',
      code: 'HIVE_PULL_ORDER',
      message: 'too many snapshots are being sent to this peer'
    })
  let at = await sendStart(options, message, release !== undefined, send).finally(release)
  const through = message.through === 0 ? toIndex(Number.MAX_SAFE_INTEGER) : message.through
  while (!stream.signal.aborted) {
    at = await sendEntries(options, at, through, stream)
    await send({ type: 'beat', ...logStatus(options.applied(), options.clusterStatus()) })
    if (at >= through) return
    await options.waitForEntries(at, untilHeartbeatMs(performance.now()), stream.signal)
  }
}

/**
 * The answer of a relay that knows no way to a voter. If the two logs have diverged it says so, which the follower
 * believes only when a second member agrees.
 */
export async function refuseRelay(options: LogServerOptions, message: PullMessage, stream: BulkWriter): Promise<void> {
  const own = await validateRequest(options, message)
  await stream.write(
    encodePullFrame(
      own?.type === 'refused' && own.code === 'HIVE_PULL_DIVERGED'
        ? own
        : { type: 'refused', code: 'HIVE_PULL_NO_VOTER', message: 'it cannot reach any of the requested voters' }
    )
  )
}

async function validateRequest(
  options: LogServerOptions,
  { stamp, after, chain }: PullMessage
): Promise<PullFrame | null> {
  const { cluster } = options.clusterStatus()
  if (stamp.cluster !== cluster?.id)
    return {
      type: 'refused',
      code: 'HIVE_JOIN_WRONG_CLUSTER',
      message: `this is cluster ${cluster?.id}, not ${stamp.cluster}`
    }
  const fork = forkError(options.history(), stamp, after)
  if (fork !== null) return fork
  if (after > options.applied())
    return {
      type: 'refused',
      code: 'HIVE_PULL_ORDER',
      message: `entry ${after} is not applied on this node yet; the last applied entry is ${options.applied()}`
    }
  if (after < options.wal.first()) return null
  const [entry] = await options.wal.read(after, after, ENTRIES_BYTES)
  if (entry === undefined || sameChain(entry.chain, chain)) return null
  const [yours, ours] = [chain, entry.chain].map(bytes => Buffer.from(bytes).toString('hex'))
  return {
    type: 'refused',
    code: 'HIVE_PULL_DIVERGED',
    message: `the logs differ at or before entry ${after}: hash chain ${yours} on your node, ${ours} on this one`
  }
}

/**
 * Hash chains show a fork only where this log has the peer's last entry. A recovery shows it also where the peer's log
 * is longer, or ends before the first entry here: a snapshot would replace its entries without a trace.
 */
function forkError(
  { lineage, epochs }: ReturnType<LogServerOptions['history']>,
  stamp: PullMessage['stamp'],
  after: Index
): PullFrame | null {
  if (stamp.lineage === lineage) return null
  if (stamp.lineage > lineage)
    return { type: 'refused', code: 'HIVE_PULL_ORDER', message: 'this node has the log from before a recovery' }
  const next = epochs.find(({ epoch }) => epoch > stamp.epoch) ?? epochs.at(-1)
  if (next === undefined || after < next.index) return null
  const message = `epoch ${next.epoch} began at entry ${next.index}, and your node has other entries through ${after}`
  return { type: 'refused', code: 'HIVE_PULL_DIVERGED', message }
}

const isSnapshotDue = ({ wal, applied }: LogServerOptions, { after, wantState }: PullMessage): boolean =>
  after + 1 < wal.first() || (wantState && applied() - after >= SNAPSHOT_MIN_ENTRIES)

/** Send the start frame, and a snapshot when it helps. @returns index after which entries follow */
async function sendStart(
  options: LogServerOptions,
  { after, chain }: PullMessage,
  withSnapshot: boolean,
  send: (frame: PullFrame) => Promise<void>
): Promise<Index> {
  const { wal } = options
  const gap = after + 1 < wal.first()
  const state = withSnapshot ? await options.db.loadSnapshot() : null
  const isUseful =
    state !== null &&
    state.index <= options.applied() &&
    state.index >= wal.first() &&
    (gap || state.index - after >= SNAPSHOT_MIN_ENTRIES)
  const chunks = isUseful ? chunksOf(state.bytes) : []
  const hash = createHash('sha256')
  if (isUseful) await mapInSlices(chunks, chunk => hash.update(chunk))
  const base = gap ? await firstLogEntry(wal) : { index: after, term: toTerm(0), chain }
  await send({
    type: 'start',
    baseIndex: base.index,
    baseTerm: base.term,
    baseChain: base.chain,
    state: isUseful ? { index: state.index, term: state.term, bytes: state.bytes.length, sha256: hash.digest() } : null
  })
  for (const bytes of chunks) await send({ type: 'state-chunk', bytes })
  return base.index
}

const chunksOf = (bytes: Uint8Array): readonly Uint8Array[] =>
  Array.from({ length: Math.ceil(bytes.length / LIMITS.stateChunkBytes) }, (_, nth) =>
    bytes.subarray(nth * LIMITS.stateChunkBytes, (nth + 1) * LIMITS.stateChunkBytes)
  )

async function firstLogEntry(
  wal: Wal
): Promise<{ readonly index: Index; readonly term: Term; readonly chain: Uint8Array }> {
  const [entry] = await wal.read(wal.first(), wal.first(), ENTRIES_BYTES)
  return { index: entry?.index ?? toIndex(0), term: entry?.term ?? toTerm(0), chain: entry?.chain ?? NO_CHAIN }
}

async function sendEntries(
  options: LogServerOptions,
  after: Index,
  through: Index,
  stream: BulkWriter
): Promise<Index> {
  let at = after
  for (;;) {
    const end = toIndex(Math.min(options.applied(), through, at + LIMITS.appendEntriesMax))
    if (at >= end) return at
    const frame = await options.frames.after(at, end)
    if (frame === null) return at
    await stream.write(frame.bytes)
    at = frame.last
  }
}

/** Number and size of cached frames: at most 256 KiB together. */
const CACHED_MAX = 4
const CACHED_BYTES_MAX = 64 * 1024

export interface EntryFrame {
  readonly bytes: Uint8Array
  readonly last: Index
}

/** Encodes entries as frames. It caches the last few, because followers ask for the same entries at the same time. */
export class EntryFrames {
  readonly #wal: Pick<Wal, 'read'>
  readonly #cache = new Map<string, Promise<EntryFrame | null>>()

  constructor(wal: Pick<Wal, 'read'>) {
    this.#wal = wal
  }

  /**
   * Entries after `at`, through `through` or as many as fit in a frame.
   *
   * @returns null when there are none
   * @throws {HivemindError} as `Wal.read`
   */
  after(at: Index, through: Index): Promise<EntryFrame | null> {
    const key = `${at} ${through}`
    const cached = this.#cache.get(key)
    if (cached !== undefined) return cached
    const frame = this.#read(at, through)
    this.#cache.set(key, frame)
    const [oldest] = this.#cache.keys()
    if (this.#cache.size > CACHED_MAX && oldest !== undefined) this.#cache.delete(oldest)
    const forget = (): void => {
      if (this.#cache.get(key) === frame) this.#cache.delete(key)
    }
    frame.then(made => {
      if (made === null || made.bytes.length > CACHED_BYTES_MAX) forget()
    }, forget)
    return frame
  }

  async #read(at: Index, through: Index): Promise<EntryFrame | null> {
    const rows = await this.#wal.read(toIndex(at + 1), through, ENTRIES_BYTES)
    const last = rows.at(-1)
    if (last === undefined) return null
    return { bytes: encodePullFrame({ type: 'entries', entries: rows, chain: last.chain }), last: last.index }
  }
}

/** What a node tells its followers with each heartbeat. */
export function logStatus(commit: Index, status: ClusterStatus): Required<Omit<PullFrame & { type: 'beat' }, 'type'>> {
  const { leader, ageTicks, epoch, degraded, lagTicks, stalled } = status
  return { commit, leader: leader?.id ?? null, ageTicks, epoch, degraded, lagTicks, stalled }
}
