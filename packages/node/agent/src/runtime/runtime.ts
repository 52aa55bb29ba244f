/**
 * The runtime of a node: gives inputs to the kernel and performs the effects that it returns. It contains no protocol
 * logic.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { HivemindError, type Index, invariant, type NodeId, ticks } from '@hivemind/base'
import { type Control, type ControlSnapshot, exportState } from '@hivemind/control'
import type { Db } from '@hivemind/db'
import {
  type Answer,
  type AppliedRow,
  type ClusterStatus,
  clusterStatus,
  type Effect,
  failureAges,
  type Input,
  idleTicks,
  type Kernel,
  type NodeView,
  nextHop,
  type Request,
  stamp,
  step,
  view,
  withOwnHash
} from '@hivemind/kernel'
import type { FrameProtocol, Identity, Net, NetEvents } from '@hivemind/net'
import type { Wal } from '@hivemind/wal'
import { decodeFrame, decodeIdentityCheck } from '@hivemind/wire'
import { dialBack } from '../addresses/reachability.ts'
import type { PeerCalls } from '../calls/peer-calls.ts'
import { CopyGuard } from '../copies/copy-guard.ts'
import { errorOf } from '../errors.ts'
import { EventReader } from '../events/event-reader.ts'
import { LogIndexes } from '../history/log-indexes.ts'
import type { OutcomeStore } from '../history/outcome-store.ts'
import { FailureAgeFile } from '../membership/failure-age-file.ts'
import { JoinProtocol } from '../membership/join-protocol.ts'
import type { Logger } from '../os/logging.ts'
import { WallClock } from '../os/time.ts'
import { LogTransfers } from '../replication/log-transfers.ts'
import { AppliedIndex } from '../storage/applied-index.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { diskFullError } from '../storage/disk-full.ts'
import type { FlushTimes } from '../storage/flush-times.ts'
import { LogLane } from '../storage/log-lane.ts'
import { LogRetention, type LogRetentionOptions } from '../storage/log-retention.ts'
import { encodeSnapshot, SnapshotStore } from '../storage/snapshot-store.ts'
import { Clock } from './clock.ts'
import { FrameCache } from './frame-cache.ts'
import { PauseDetector } from './pause-detector.ts'
import { isOversized, proposeInHalves } from './split-proposals.ts'
import type { TraceFile } from './trace-file.ts'

export interface RuntimeOptions extends Pick<LogRetentionOptions, 'retainEntries' | 'snapshotIndex' | 'unreadEntries'> {
  readonly kernel: Kernel
  readonly identity: Identity
  readonly wal: Wal
  readonly flushes: Pick<FlushTimes, 'onFlush'>
  readonly db: Db
  readonly outcomes: OutcomeStore
  readonly calls: PeerCalls
  readonly log: Logger
  readonly tickMs: number
  readonly makeNet: (events: Omit<NetEvents, 'onCall'>) => Net
  readonly directory: DataDirectory
  /** The cluster does not accept this node any more. */
  readonly onFenced: (effect: Effect & { type: 'fence' }) => void
  /** The disk failed; the process must stop at once. */
  readonly onDiskFailure: (error: unknown) => void
  /** The kernel threw an error, so its state cannot be trusted; the process must stop at once. */
  readonly onInternalError: (error: unknown) => void
  /** Leadership is transferred, or there was none. */
  readonly onHandedOver: () => void
  /** Takes the Raft trace, while the kernel traces. */
  readonly trace: Pick<TraceFile, 'write'>
}

/** A stopping node waits this long for writes in progress, then disconnects: the disk may hang. */
const FLUSH_MS = 500
/** No write needs so many flushes that shorter ones could add up to the leader's timeout for its disk. */
const REPORTED_FLUSH_MS = 100

export class Runtime {
  readonly net: Net
  readonly appliedIndex: AppliedIndex
  readonly clock: Clock
  readonly wallClock: WallClock
  readonly transfers: LogTransfers
  readonly copyGuard: CopyGuard
  /** Whether the last snapshot could not be encoded. */
  snapshotFails = false
  readonly #options: RuntimeOptions
  readonly #lane: LogLane
  readonly #inputs: Input[] = []
  readonly #answers = new Map<number, (answer: Answer) => void>()
  readonly #frameCache: FrameCache
  readonly #joinProtocol = new JoinProtocol(input => this.feed(input))
  readonly #snapshots: SnapshotStore
  readonly indexes: LogIndexes
  readonly events: EventReader
  readonly retention: LogRetention
  readonly #changeListeners = new Set<() => void>()
  readonly #pauseDetector: PauseDetector
  readonly #failureAges: FailureAgeFile
  #nextId = 1
  #isHalted = false
  #isStopped = false
  /** Inputs wait while a step runs, and until the first effects are performed. */
  #stepping = true
  /** The last snapshot; a clean stop waits until it is written. */
  #snapshotWrite: Promise<void> = Promise.resolve()
  #phase: NodeView['phase']

  constructor(options: RuntimeOptions) {
    this.#options = options
    this.#phase = options.kernel.phase
    this.#frameCache = new FrameCache(this.#hashAt)
    this.#pauseDetector = new PauseDetector(options.tickMs)
    this.wallClock = new WallClock(options.log)
    this.clock = new Clock(options.tickMs, (idle, missed) => {
      this.#passIdleTicks(idle)
      this.feed({ type: 'tick', now: this.wallClock.now(), missed })
    })
    this.#failureAges = new FailureAgeFile(options.directory.path, () => failureAges(options.kernel))
    this.appliedIndex = new AppliedIndex(options.kernel.control.appliedIndex)
    this.#lane = new LogLane({
      wal: options.wal,
      perform: effect => this.#perform(effect),
      onPersisted: (index, term) => this.feed({ type: 'persisted', index, term }),
      onFailure: error => options.onDiskFailure(error)
    })
    const { wal, db, log } = options
    options.flushes.onFlush(ms => {
      if (ms >= REPORTED_FLUSH_MS && wal.full() === null && !this.#isStopped) this.feed({ type: 'flushed' })
    })
    this.#snapshots = new SnapshotStore(db, full => log.warn({ code: full.code }, full.message))
    this.indexes = new LogIndexes(options)
    this.events = new EventReader({
      ...options,
      applied: () => this.appliedIndex.value,
      catchUp: deadlineMs => this.#catchUp(deadlineMs)
    })
    this.retention = new LogRetention(options)
    this.transfers = new LogTransfers({
      wal,
      db,
      log,
      snapshots: this.#snapshots,
      lane: this.#lane,
      appliedIndex: this.appliedIndex,
      net: () => this.net,
      calls: options.calls,
      clusterStatus: () => this.clusterStatus(),
      stamp: () => stamp(options.kernel),
      feed: input => this.feed(input),
      history: () => options.kernel.control,
      identity: options.identity,
      nextHop: (asker, relayed) => nextHop(options.kernel, asker, relayed)
    })
    this.net = options.makeNet(this.#netEvents())
    this.copyGuard = new CopyGuard({ ...options, net: this.net, feed: input => this.feed(input) })
  }

  /**
   * Listen for peers. Their messages wait until `start`.
   *
   * @throws {HivemindError} HIVE_NET_LISTEN, HIVE_NET_ADDRESS; nothing listens then
   */
  async listen(): Promise<void> {
    await this.net.start()
  }

  /** Perform the first effects of the kernel and start the clock. */
  start(effects: readonly Effect[]): void {
    for (const effect of effects) this.#dispatch(effect)
    this.indexes.skipTo(this.appliedIndex.value)
    this.#stepping = false
    this.#drain()
    this.clock.start()
    this.#failureAges.start()
    this.events.gaps.start()
  }

  /** Perform the remaining effects and stop the network. Log and database are not used afterwards. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.clock.stop()
    this.events.gaps.stop()
    await this.#failureAges.stop()
    this.#snapshots.stop()
    await this.transfers.stop()
    if (this.#options.wal.full() === null) await Promise.race([this.#lane.flushed(), delay(FLUSH_MS)])
    this.#lane.stop()
    this.#joinProtocol.stop()
    await this.net.stop()
    await this.#snapshotWrite
    await this.indexes.stop()
  }

  /** Ignore all further inputs, and perform no more effects: the process ends. */
  halt(): void {
    this.#isHalted = true
    this.events.gaps.stop()
    this.clock.stop()
    this.#lane.stop()
  }

  view(): NodeView {
    const idle = this.#stepping ? 0 : this.clock.takeIdleTicks()
    this.#passIdleTicks(idle)
    if (idle > 0) this.#drain()
    return view(this.#options.kernel)
  }

  /** After a pause of the process, a request can be served before the tick that tells the kernel of the pause. */
  clusterStatus(): ClusterStatus {
    const status = clusterStatus(this.#options.kernel)
    return { ...status, lagTicks: ticks(status.lagTicks + this.clock.uncountedTicks) }
  }

  /** Resolves when the present writes of the log are durable. */
  whenWritten(): Promise<void> {
    return this.#lane.flushed()
  }

  /** A copy of the applied state. */
  copyState(): ControlSnapshot {
    return exportState(this.#options.kernel.control)
  }

  /** The applied state itself, which callers must not modify. */
  control(): Readonly<Control> {
    return this.#options.kernel.control
  }

  /** Give the kernel an input. Inputs that arise while it runs are queued. */
  feed(input: Input): void {
    if (this.#isHalted) return
    if (input.type !== 'tick' && !this.#stepping) this.#passIdleTicks(this.clock.takeIdleTicks())
    // The kernel must know of a pause before it handles the next input: a leader lease may have expired.
    if (this.#options.kernel.leaseReads && this.#pauseDetector.checkPause()) this.#inputs.push({ type: 'clock-jumped' })
    if (input.type === 'tick') this.#pauseDetector.countTicks()
    this.#inputs.push(input)
    if (!this.#stepping) this.#drain()
  }

  #passIdleTicks(ticks: number): void {
    if (ticks === 0) return
    this.#pauseDetector.countTicks(ticks)
    this.#inputs.push({ type: 'idle', ticks, now: this.wallClock.now() })
  }

  #drain(): void {
    this.#stepping = true
    try {
      for (let next = this.#inputs.shift(); next !== undefined && !this.#isHalted; next = this.#inputs.shift()) {
        const { control } = this.#options.kernel
        const input = withOwnHash(next, this.#hashAt)
        for (const effect of step(this.#options.kernel, input)) this.#dispatch(effect)
        if (this.#options.kernel.control !== control) this.#appliedSnapshot(this.#options.kernel.control.appliedIndex)
      }
    } catch (error) {
      return this.#options.onInternalError(error) // The caller could treat it as its own failure and continue.
    }
    this.#stepping = false
    this.clock.setIdleTicks(idleTicks(this.#options.kernel))
    this.#notifyChange()
  }

  readonly #hashAt = (index: Index): number => this.#options.wal.hashAt(index)

  /** Handle the request of a local client. Never rejects. */
  request(request: Request, deadlineMs: number): Promise<Answer> {
    const full = diskFullError(request, this.#options.wal, () => this.view())
    if (full !== null) return Promise.resolve({ type: 'refused', error: full })
    const id = this.#nextId++
    const endMs = performance.now() + deadlineMs
    const deadlineTicks = Math.max(1, Math.ceil(deadlineMs / this.#options.tickMs))
    return new Promise(resolve => {
      this.#answers.set(id, answer =>
        resolve(isOversized(request, answer) ? proposeInHalves(this, request.drafts, endMs) : answer)
      )
      this.feed({ type: 'request', id, deadlineTicks, request })
    })
  }

  /** @throws {HivemindError} HIVE_READ_TIMEOUT; HIVE_WAL_FULL at once if the entry cannot be stored here */
  async waitForApplied(index: Index, deadlineMs: number): Promise<void> {
    const full = this.#options.wal.full()
    if (full !== null && index > this.appliedIndex.value) throw full
    if (await this.appliedIndex.waitFor(index, deadlineMs)) return
    const found = `entry ${index} is not applied on this node yet; the last applied entry is ${this.appliedIndex.value}`
    throw new HivemindError(errorOf('HIVE_READ_TIMEOUT', found))
  }

  /** Wait until everything that was committed before the call is applied here. @returns whether it is */
  tryCatchUp(deadlineMs: number): Promise<boolean> {
    return this.#catchUp(deadlineMs).then(
      () => true,
      () => false
    )
  }

  async #catchUp(deadlineMs: number): Promise<void> {
    const answer = await this.request({ type: 'read-index' }, deadlineMs)
    if (answer.type === 'refused') throw new HivemindError(answer.error)
    invariant(answer.type === 'read-index', 'a read is answered with its index')
    await this.waitForApplied(answer.index, deadlineMs)
  }

  onChanged(listener: () => void): () => void {
    this.#changeListeners.add(listener)
    return () => {
      this.#changeListeners.delete(listener)
    }
  }

  #notifyChange(): void {
    const {
      self,
      phase,
      control: { cluster }
    } = this.#options.kernel
    // Only when the log is durable: after a power failure, a member without a log would count as one that lost it.
    if (phase === 'member' && this.#phase !== 'member' && cluster !== null)
      this.#lane.afterWrites(() => this.#options.directory.becomeMember(cluster.id, self))
    this.#phase = phase
    for (const listener of this.#changeListeners) listener()
  }

  #dispatch(effect: Effect): void {
    this.#options.outcomes.observe(effect)
    if (effect.type === 'pull') this.transfers.expect(effect)
    if (effect.lane === 'log') this.#lane.push(effect)
    else this.#perform(effect)
  }

  #perform(effect: Effect): void {
    switch (effect.type) {
      case 'persist':
        return // Performed by the log lane itself.
      case 'send':
        return this.#send(effect)
      case 'answer':
        return this.#answer(effect.id, effect.answer)
      case 'applied':
        return this.#applied(effect.rows)
      case 'take-snapshot':
        this.#snapshotWrite = this.#takeSnapshot(effect)
        return
      case 'peers':
        return this.#peers(effect)
      case 'join-request':
        return void this.#joinProtocol.send(this.net, effect)
      case 'join-reply':
        return this.#joinProtocol.reply(effect)
      case 'pull':
        return this.transfers.start(effect)
      case 'stop-pull':
        return this.transfers.cancel(effect.pull)
      case 'repaired':
        return void this.#repaired()
      case 'fence':
        return this.#options.onFenced(effect)
      case 'handed-over':
        return this.#options.onHandedOver()
      case 'trace':
        return this.#options.trace.write(effect.rows)
      case 'note':
        return this.#options.log[effect.level](effect.fields, effect.message)
    }
  }

  #send({ to, framed }: Effect & { type: 'send' }): void {
    try {
      this.net.send(to, framed.protocol, this.#frameCache.encode(stamp(this.#options.kernel), framed))
    } catch (error) {
      // The frame exceeds a limit of the receivers.
      if (!(error instanceof HivemindError)) throw error
      if (framed.protocol === 'ask' && framed.message.type === 'ask')
        return this.feed({ type: 'ask-unsendable', id: framed.message.id, error: error.details })
      const { code, message: reason } = error
      this.#options.log.warn({ to, protocol: framed.protocol, code, reason }, 'a frame could not be sent')
    }
  }

  #answer(id: number, answer: Answer): void {
    this.#answers.get(id)?.(answer)
    this.#answers.delete(id)
  }

  #applied(rows: readonly AppliedRow[]): void {
    this.indexes.add(rows)
    this.appliedIndex.add(rows)
  }

  /** A snapshot from a peer replaced the applied state. Earlier entries become durable first. */
  #appliedSnapshot(applied: Index): void {
    this.#options.outcomes.noteSnapshot(applied)
    this.events.gaps.start()
    this.#lane.afterWrites(() => {
      this.indexes.skipTo(applied)
      this.appliedIndex.advance(applied)
    })
  }

  async #takeSnapshot({ index, term, snapshot }: Effect & { type: 'take-snapshot' }): Promise<void> {
    const { wal, log, outcomes } = this.#options
    const bytes = await this.#encodeSnapshot(snapshot)
    // The log on disk keeps all entries, so those in memory can go.
    if (bytes === null) return this.feed({ type: 'snapshot-taken', index })
    try {
      outcomes.noteSnapshot(index)
      const saved = await this.#snapshots.save({ index, term, bytes }, () => outcomes.save())
      this.feed({ type: 'snapshot-taken', index }) // Also when a newer one from a peer replaces it.
      if (!saved) return log.info({ index }, 'the snapshot was not saved, because a peer sent a newer one')
      await this.retention.afterSnapshot(index)
      log.info({ index, bytes: bytes.length, first: wal.first() }, 'snapshot taken')
    } catch (error) {
      this.#options.onDiskFailure(error)
    }
  }

  /** All nodes have the same state, so none may stop because of it. @returns null if it cannot be encoded */
  async #encodeSnapshot(snapshot: ControlSnapshot): Promise<Uint8Array | null> {
    try {
      const bytes = await encodeSnapshot(snapshot)
      this.snapshotFails = false
      return bytes
    } catch (error) {
      this.#options.log.error({ err: error, index: snapshot.appliedIndex }, 'the state cannot be saved as a snapshot')
      this.snapshotFails = true
      return null
    }
  }

  #peers({ peers }: Effect & { type: 'peers' }): void {
    this.net.setPeers(
      peers.map(({ id, addresses, keep, kept = true, watched = true }) => ({
        id,
        addresses,
        keepConnected: keep,
        peerKeepsConnected: kept,
        watched,
        admitted: true
      }))
    )
    const {
      control: { cluster },
      raft: { repair }
    } = this.#options.kernel
    if (cluster !== null && repair === null) this.#options.directory.savePeers(cluster.id, peers)
  }

  async #repaired(): Promise<void> {
    const { wal, directory, onDiskFailure } = this.#options
    await wal
      .setRepaired()
      .then(() => directory.writeRepair(null))
      .catch(onDiskFailure)
  }

  #netEvents(): Parameters<RuntimeOptions['makeNet']>[0] {
    const { log } = this.#options
    return {
      onFrame: (from, protocol, frame) => this.#frame(from, protocol, frame),
      onOpened: peer => this.feed({ type: 'opened', peer }),
      onClosed: peer => this.feed({ type: 'closed', peer }),
      onGone: peer => this.feed({ type: 'gone', peer }),
      onJoinRequest: async (from, frame, at) => {
        const check = decodeIdentityCheck(frame)
        if (check !== null) return await this.copyGuard.answer(from, check)
        return await this.#joinProtocol.receive(from, frame, dialBack(this.net, from, at), this.net.self)
      },
      onPull: (from, frame, stream) => this.transfers.serve(from, frame, stream),
      onLog: (level, message, fields) => log[level](fields, message)
    }
  }

  #frame(from: NodeId, protocol: FrameProtocol, frame: Uint8Array): void {
    try {
      this.copyGuard.receive({ type: 'frame', from, ...decodeFrame(protocol, frame) })
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      const { code, message: reason } = error
      this.#options.log.warn({ from, protocol, code, reason }, 'an invalid frame was ignored')
    }
  }
}

/** What the agent gives each service that runs on top of the runtime, such as cron, secrets and roles. */
export interface AgentContext {
  readonly kernel: Kernel
  readonly runtime: Pick<Runtime, 'feed' | 'request' | 'tryCatchUp' | 'onChanged' | 'appliedIndex' | 'wallClock'>
  readonly calls: PeerCalls
  readonly dataDirectory: string
  readonly tickMs: number
  readonly log: Pick<Logger, 'info' | 'warn'>
}
