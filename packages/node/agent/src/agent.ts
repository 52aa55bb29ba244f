/**
 * The agent: opens its data directory, starts the parts of a node in order, and shuts them down.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { type ErrorDetails, EXIT, HivemindError, NODE_REMEDY, type NodeId, nodeEndOfLife } from '@hivemind/base'
import type { Effect } from '@hivemind/kernel'
import { libp2pNet } from '@hivemind/net'
import { AddressMonitor, listenWhenPossible } from './addresses/address-monitor.ts'
import { NatDiscovery } from './addresses/nat-discovery.ts'
import { chooseAddresses, type NodeAddresses } from './addresses/node-addresses.ts'
import { PeerSearch } from './addresses/peer-search.ts'
import { ReachabilityCheck } from './addresses/reachability.ts'
import { Broadcasts } from './calls/broadcasts.ts'
import { unknownCall } from './calls/dispatcher.ts'
import { PeerCalls } from './calls/peer-calls.ts'
import { DiskStamp } from './copies/disk-stamp.ts'
import { StartCheck } from './copies/start-check.ts'
import { CronLoader } from './cron/loader.ts'
import { debugHandlers } from './debug/debug-calls.ts'
import { DebugSwitches } from './debug/debug-switches.ts'
import { FactCollector } from './facts/fact-collector.ts'
import { NodeUsage } from './facts/node-usage.ts'
import { OutcomeStore } from './history/outcome-store.ts'
import { currentAuthority } from './http/auth/current-authority.ts'
import { type HttpServer, startHttp } from './http/server.ts'
import { LiteSockets, liteSocketOf } from './lite/lite-socket.ts'
import { createLocalNode } from './local-node.ts'
import { LastWords } from './membership/last-words.ts'
import { timeOf } from './monitoring/host/clock.ts'
import { Monitor } from './monitoring/monitor.ts'
import { type Logger, makeLog, standardOutput } from './os/logging.ts'
import { endProcess, printError } from './os/process-exit.ts'
import { notifySupervisor } from './os/readiness.ts'
import { ProcessLoader } from './processes/loader.ts'
import type { Development } from './roles/development.ts'
import { RoleLoader } from './roles/loader.ts'
import { type BootstrappedNode, bootstrap, persistMembership } from './runtime/bootstrap.ts'
import { type AgentContext, Runtime } from './runtime/runtime.ts'
import { SecretService } from './secrets/service.ts'
import { readSettings, type Settings } from './settings.ts'
import { closeAll, closeStorage, isFrozen, isRemoval, recordRemoval, SHUTDOWN_MS, stopRoles } from './shutdown.ts'
import type { LocalNode } from './status/local-node.ts'
import { StateAge } from './status/state-age.ts'
import { CommitSaver } from './storage/commit-saver.ts'
import type { DataDirectory } from './storage/data-directory.ts'
import type { UnreadEntries } from './storage/log-retention.ts'
import { openStorage, type Storage, writeCommitted } from './storage/startup-recovery.ts'
import { VERSION } from './version.ts'

/** When each phase of the startup ended, in milliseconds since the process began. */
interface StartupTimes {
  readonly loaded: number
  readonly opened: number
  readonly applied: number
}

interface AgentParts {
  readonly directory: DataDirectory
  readonly settings: Settings
  readonly addresses: NodeAddresses
  readonly log: Logger
  readonly storage: Storage
  readonly outcomes: OutcomeStore
  readonly node: BootstrappedNode
  readonly switches: DebugSwitches
  readonly startupTimes: StartupTimes
  readonly development: Development | null
}

const sinceStartMs = (): number => Math.round(performance.now())

export class Agent {
  readonly #parts: AgentParts
  readonly #runtime: Runtime
  readonly #addresses: AddressMonitor
  readonly #factCollector: FactCollector
  readonly #diskStamp: DiskStamp
  readonly #roles: RoleLoader
  readonly #secrets: SecretService
  readonly #processes: ProcessLoader
  readonly #cron: CronLoader
  readonly #monitor: Monitor
  readonly #lastWords: LastWords
  readonly #stateAge: StateAge
  readonly #commitSaver: CommitSaver
  readonly #usage: NodeUsage
  readonly #node: LocalNode
  readonly #lite: LiteSockets
  #http: HttpServer | null = null
  /** Aborted when the agent stops before its addresses can be used. */
  readonly #stopping = new AbortController()
  #isAborted = false
  #starting: Promise<void> | null = null
  #ending: Promise<void> | null = null
  #handedOver: () => void = () => {}
  readonly #ended: (code: number) => void
  /** Resolves to the exit code once everything is closed. */
  readonly ended: Promise<number>
  /** Set before `ended` resolves when the node has to rejoin: through `peers`, without following those in `avoid`. */
  rejoins: { readonly peers: readonly string[]; readonly avoid: readonly NodeId[] } | null = null
  isQuarantined = false // Set before `ended` resolves when the node has to start again in quarantine.

  private constructor(parts: AgentParts) {
    this.#parts = parts
    const {
      directory,
      settings,
      addresses,
      log,
      switches,
      storage: { wal, db, identity }
    } = parts
    const { kernel } = parts.node.started
    const ending = Promise.withResolvers<number>()
    this.ended = ending.promise
    this.#ended = ending.resolve
    const calls: PeerCalls = new PeerCalls(kernel, to => nat.table.has(to) || nat.table.has(kernel.self))
    const broadcasts = new Broadcasts(kernel)
    this.#runtime = this.#createRuntime(calls, broadcasts)
    switches.onTracing = on => this.#runtime.feed({ type: 'tracing', on })
    const context = {
      kernel,
      runtime: this.#runtime,
      dataDirectory: directory.path,
      tickMs: settings.tickMs,
      log,
      calls
    }
    const search = new PeerSearch({ ...context, directory, net: this.#runtime.net })
    const nat = new NatDiscovery({ ...context, directory, net: this.#runtime.net })
    const reachability = new ReachabilityCheck(kernel, this.#runtime.net)
    this.#diskStamp = new DiskStamp(context, directory)
    const startCheck = new StartCheck({ kernel, identity, directory, diskStamp: this.#diskStamp })
    this.#addresses = new AddressMonitor(
      { ...context, settings, directory, search, nat, reachability, startCheck },
      addresses
    )
    this.#secrets = new SecretService(context, directory)
    this.#lastWords = new LastWords(kernel, calls)
    this.#monitor = this.#createMonitor(context)
    const problems = this.#monitor.problems.bind(this.#monitor)
    this.#roles = new RoleLoader({
      ...context,
      secrets: this.#secrets,
      broadcasts,
      problems,
      storage: { wal, db },
      behindNat: () => nat.table,
      stateAge: () => this.#stateAge.present(this.#runtime.clusterStatus().lagTicks),
      events: this.#runtime.events,
      development: parts.development,
      saveApplied: () => this.#commitSaver.saveThrough(kernel.control.appliedIndex),
      runsProcesses: () => this.#processes.mayRun,
      backup: { create: ms => this.#node.backup(ms), recoveryKeys: () => this.#secrets.recoveryKeys() }
    })
    this.#processes = new ProcessLoader(context)
    this.#cron = new CronLoader(context)
    this.#factCollector = new FactCollector({ log, publish: facts => this.#runtime.feed({ type: 'publish', facts }) })
    this.#usage = new NodeUsage(directory.path)
    this.#stateAge = new StateAge(context)
    this.#commitSaver = new CommitSaver(directory.path, parts.storage, this.#runtime.appliedIndex)
    this.#node = createLocalNode({
      ...parts,
      kernel,
      runtime: this.#runtime,
      feed: kernel.feed,
      addresses: this.#addresses,
      monitor: this.#monitor,
      roles: this.#roles,
      processes: this.#processes,
      cron: this.#cron,
      secrets: this.#secrets,
      calls,
      nat,
      stateAge: this.#stateAge,
      stop: reason => void this.stop(reason)
    })
    this.#lite = new LiteSockets(this.#node, log)
    this.#serveCalls(context, nat)
  }

  #createRuntime(calls: PeerCalls, broadcasts: Broadcasts): Runtime {
    const { directory, settings, addresses, log, switches, outcomes, storage, node } = this.#parts
    const { wal, flushes, db, identity } = storage
    return new Runtime({
      kernel: node.started.kernel,
      identity,
      wal,
      flushes,
      db,
      log,
      directory,
      calls,
      outcomes,
      trace: switches,
      tickMs: settings.tickMs,
      retainEntries: settings.retainEntries,
      snapshotIndex: storage.snapshotIndex,
      unreadEntries: () => this.#unreadEntries(),
      makeNet: calls.connect(broadcasts.connect(libp2pNet({ identity, listen: addresses.listen }))),
      onFenced: effect => {
        void this.#fenced(effect)
      },
      onDiskFailure: error => this.#diskFailed(error),
      onInternalError: error => this.stopOnInternalError(error),
      onHandedOver: () => this.#handedOver()
    })
  }

  /** Most clusters have no consumers, and never load their code. */
  async #unreadEntries(): Promise<readonly UnreadEntries[]> {
    const { node, storage, directory } = this.#parts
    const { kernel } = node.started
    if (kernel.control.consumers.size === 0) return []
    const { findUnreadEntries } = await import('./roles/unread-entries.ts')
    const { events } = this.#runtime
    return await findUnreadEntries({ kernel, wal: storage.wal, events, dataDirectory: directory.path })
  }

  #createMonitor(context: AgentContext): Monitor {
    const { storage, switches } = this.#parts
    return new Monitor({
      ...context,
      roleReports: () => this.#roles.reports,
      https: () => this.#http?.https.view() ?? null,
      roleStatus: role => this.#roles.status(role),
      boundAddresses: () => this.#addresses.bound,
      restoreSockets: () => Promise.all([this.#http?.restoreSocket(), this.#lite.restore()]),
      history: () => this.#node,
      wal: storage.wal,
      flushes: storage.flushes,
      retention: this.#runtime.retention,
      whenWritten: () => this.#runtime.whenWritten(),
      notices: () => switches.notices(context.kernel.name),
      lastWords: () => this.#lastWords.current(),
      snapshotFails: () => this.#runtime.snapshotFails,
      refusedCopies: () => this.#runtime.copyGuard.refused,
      rollback: () => this.#diskStamp.rollback()
    })
  }

  /** Give each call of calls/table.ts its handler. */
  #serveCalls(context: AgentContext, nat: NatDiscovery): void {
    const { kernel, calls, runtime, tickMs } = context
    const source = { node: this.#node, tickMs }
    const report = async () => await (await import('./status/debug-report.ts')).reportOf(source)
    const http = (name: string): HttpServer['handlers'] => {
      if (this.#http === null) throw unknownCall(name) // The API opens a moment after the network.
      return this.#http.handlers
    }
    calls.serve(
      {
        ...nat.handlers,
        ...this.#runtime.events.handlers,
        ...this.#secrets.handlers,
        ...this.#roles.handlers(kernel),
        ...this.#monitor.records.handlers,
        ...debugHandlers(context, this.#parts.switches, report),
        api: (...call) => http('api').api(...call),
        'https-port': (...call) => http('https-port')['https-port'](...call),
        'roll-call': () => true,
        'token-authority': async token => await currentAuthority(context, token),
        'log-status': () => this.#runtime.transfers.status(),
        'last-words': (text, from) => this.#lastWords.hear(text, from),
        time: kind => timeOf(runtime.wallClock, kind),
        usage: count => this.#usage.latest(count),
        problems: async () => await this.#monitor.knownProblems(),
        metrics: async () => await (await import('./status/metrics.ts')).exposition(source)
      },
      this.#secrets.audit
    )
  }

  /**
   * Open a data directory and create its agent, which does not run yet.
   *
   * @param tracePath - file for the Raft trace; null for none
   * @param development - only for the agent of `hivemind role dev`
   * @throws {HivemindError} HIVE_AGENT_*, HIVE_WAL_*, HIVE_DB_*: nothing was started
   */
  static async open(
    directory: DataDirectory,
    tracePath: string | null,
    development: Development | null = null
  ): Promise<Agent> {
    const loaded = sinceStartMs()
    const settings = readSettings(directory.path)
    const log = makeLog(settings.logLevel, settings.name)
    const rotation = { bytesMax: settings.logFileMiB * 1024 * 1024, files: settings.logFiles }
    standardOutput.rotate(directory.file('agent.log'), rotation)
    const storage = await openStorage(directory, full => {
      if (full === null) log.info('the disk has free space again; the log accepts writes')
      else log.error({ code: full.code, hint: full.hint }, full.message)
    })
    const opened = sinceStartMs()
    try {
      directory.markStarted()
      for (const note of storage.notes) log.warn({ dataDir: directory.path }, note)
      const switches = new DebugSwitches(log, directory.path, tracePath)
      const addresses = await chooseAddresses(settings, [])
      const node = bootstrap(directory, settings, storage, addresses.advertise, tracePath !== null)
      const outcomes = await OutcomeStore.open(storage, storage.snapshotIndex)
      // The API opens before the runtime performs these effects, and its readers need the outcomes.
      for (const effect of node.started.effects) outcomes.observe(effect)
      const startupTimes = { loaded, opened, applied: sinceStartMs() }
      return new Agent({
        directory,
        settings,
        addresses,
        log,
        storage,
        outcomes,
        node,
        switches,
        startupTimes,
        development
      })
    } catch (error) {
      await closeStorage(directory, storage)
      throw error
    }
  }

  /**
   * Run the node.
   *
   * @throws {HivemindError} HIVE_NET_LISTEN, HIVE_API_LISTEN, HIVE_AGENT_CLONED; everything is closed again
   */
  async start(): Promise<void> {
    this.#starting = this.#start()
    try {
      await this.#starting
    } catch (error) {
      this.#ending ??= this.#close()
      await this.#ending
      throw error
    }
  }

  async #start(): Promise<void> {
    const {
      directory,
      log,
      storage,
      node: {
        started: { kernel, effects }
      },
      startupTimes
    } = this.#parts
    const node = this.#node
    await listenWhenPossible(() => this.#addresses.listen(), directory, log, this.#stopping.signal)
    await this.#lite.start(liteSocketOf(directory.path))
    this.#http = await startHttp({ node, directory, log, peers: this.#secrets.peers, audit: this.#secrets.audit })
    await persistMembership(directory, storage.wal, this.#parts.node)
    this.#runtime.start(effects)
    this.#addresses.start()
    if (kernel.quarantine === null) this.#startServices()
    log.info(
      {
        version: VERSION,
        id: kernel.self,
        listen: this.#runtime.net.addresses(),
        advertise: this.#addresses.advertise,
        dataDir: directory.path,
        tookMs: { ...startupTimes, started: sinceStartMs() }
      },
      'agent started'
    )
    const endOfLife = nodeEndOfLife(process.versions.node, new Date().toISOString())
    if (endOfLife !== null) log.warn({ hint: NODE_REMEDY }, endOfLife)
    notifySupervisor('READY=1', 'STATUS=running')
  }

  /** Start the services of a working member. A node in quarantine runs none of them. */
  #startServices(): void {
    this.#monitor.start()
    this.#usage.start()
    this.#commitSaver.start()
    this.#stateAge.start()
    this.#factCollector.start()
    this.#diskStamp.start()
    this.#roles.start()
    this.#processes.start()
    this.#cron.start()
  }

  /**
   * Shut down: transfer leadership, flush, close. The node stays a member. Later calls wait for the first.
   */
  stop(reason: string): Promise<void> {
    this.#ending ??= this.#stop(reason)
    return this.#ending
  }

  async #stop(reason: string): Promise<void> {
    this.#parts.log.info({ reason }, 'agent stops')
    this.#stopping.abort()
    const running = await this.#starting?.then(
      () => true,
      () => false
    )
    await this.#roles.stopConsumers()
    if (this.#parts.development !== null) await this.#removeWork()
    if (running === true) await this.#transferLeadership()
    if (await isFrozen(this.#parts.directory)) await this.#disconnect()
    await this.#close()
    this.#ended(EXIT.ok)
  }

  /** The cluster of `role dev` never comes back, so its roles clean up for good, and no program outlives it. */
  async #removeWork(): Promise<void> {
    await stopRoles(this.#parts.log, () => this.#roles.stop('removed'))
    await this.#processes.endAll()
  }

  async #transferLeadership(): Promise<void> {
    await new Promise<void>(resolve => {
      this.#handedOver = resolve
      this.#runtime.feed({ type: 'stopping' })
    })
  }

  async #close(): Promise<void> {
    const { directory, log, switches, storage } = this.#parts
    await closeAll(log, [
      ['socket of hivemind-lite', () => this.#lite.stop()],
      ['HTTP', () => this.#http?.stop()],
      [
        'host facts and jobs',
        () => {
          this.#addresses.stop()
          this.#factCollector.stop()
          this.#cron.stop()
        }
      ],
      ['monitor', () => this.#monitor.stop()],
      ['disk stamp', () => this.#diskStamp.stop()],
      ['state age', () => this.#stateAge.stop()],
      ['usage', () => this.#usage.stop()],
      [
        'roles',
        () => {
          this.#secrets.stop()
          return this.#roles.stop('stopping')
        }
      ],
      ['processes', () => this.#processes.stop()],
      ['network and kernel', () => this.#runtime.stop()],
      ['commit saver', () => this.#commitSaver.stop()],
      ['commit index', () => writeCommitted(storage, this.#runtime.appliedIndex.value)],
      ['storage', () => closeStorage(directory, storage, { reopens: this.isQuarantined || this.rejoins !== null })],
      ['trace', () => switches.close()]
    ])
  }

  /** After a bug the state in memory cannot be trusted: end the process without another write. */
  stopOnInternalError(error: unknown): void {
    if (error instanceof HivemindError && error.code === 'HIVE_AGENT_DISK') return this.#diskFailed(error)
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    void this.#abort('internal error; the agent stops at once', {
      code: 'HIVE_API_INTERNAL',
      message: text,
      hint: 'start the agent again, and report this with its log'
    })
  }

  /** An agent that cannot persist its state must stop: it could vote twice in a term. */
  #diskFailed(error: unknown): void {
    void this.#abort('the disk failed; the agent stops at once', {
      code: 'HIVE_AGENT_DISK',
      message: `the disk failed: ${String(error)}`,
      hint: 'repair the disk or free some space, then start the agent again'
    })
  }

  /** Take no further input, close all connections, and end the process without another write to the data directory. */
  async #abort(event: string, error: Pick<ErrorDetails, 'code' | 'message' | 'hint'>): Promise<void> {
    if (this.#isAborted) return
    this.#isAborted = true
    this.#runtime.halt()
    this.#stateAge.stop()
    void this.#commitSaver.stop()
    this.#parts.log.fatal({ error: error.message }, event)
    printError(error)
    // The text of a bug may contain anything, and an alert would carry it outside.
    await this.#lastWords.say(error.code === 'HIVE_AGENT_DISK' ? error.message : 'an internal error')
    await this.#disconnect()
    const { db } = this.#parts.storage
    const isClosed = await Promise.race([
      db.close().then(
        () => true,
        () => true
      ),
      delay(SHUTDOWN_MS.disconnect, false)
    ])
    await endProcess(EXIT.failure, !isClosed)
  }

  /**
   * Close all connections of peers and clients. A clean stop of the API removes its socket file, which would block on a
   * frozen disk, so the clients are only cut off then.
   */
  async #disconnect(): Promise<void> {
    const network = this.#runtime.net.stop()
    const frozen = await isFrozen(this.#parts.directory)
    const clients = frozen ? this.#http?.cut() : this.#http?.stop(SHUTDOWN_MS.disconnect / 2)
    const closed = Promise.allSettled([network, clients])
    await Promise.race([closed, delay(frozen ? SHUTDOWN_MS.disconnectFrozen : SHUTDOWN_MS.disconnect)])
  }

  /** The cluster does not accept this agent any more: disconnect, report why, close, and exit or rejoin. */
  async #fenced(effect: Effect & { type: 'fence' }): Promise<void> {
    this.#ending ??= this.#closeAfterRemoval(effect)
    await this.#ending
  }

  /**
   * Connections close before anything is written, since a disk may be slow. A node that is no member runs no processes
   * for the cluster. Its roles end first, because they would start their programs again.
   */
  async #closeAfterRemoval(effect: Effect & { type: 'fence' }): Promise<void> {
    const { error, rejoin, avoid = [], quarantine } = effect
    const hasLeft = error.code === 'HIVE_MEMBER_LEFT'
    const endAfter = (ms: number): NodeJS.Timeout => setTimeout(() => void endProcess(EXIT.failure, true), ms)
    let deadline = endAfter(SHUTDOWN_MS.endProcesses)
    await this.#disconnect()
    recordRemoval(effect, this.#parts.directory, this.#parts.log, this.#secrets)
    this.isQuarantined = quarantine === 'now'
    if (rejoin !== undefined) this.rejoins = { peers: rejoin, avoid }
    clearTimeout(deadline)
    await stopRoles(this.#parts.log, () => this.#roles.stop(isRemoval(error) ? 'removed' : 'stopping'))
    deadline = endAfter(SHUTDOWN_MS.endProcesses)
    try {
      await this.#processes.endAll()
    } finally {
      clearTimeout(deadline)
      const isUrgent = rejoin === undefined && !this.isQuarantined && !hasLeft
      deadline = endAfter(isUrgent ? SHUTDOWN_MS.close : SHUTDOWN_MS.closeFully)
      await this.#close()
    }
    clearTimeout(deadline)
    this.#ended(hasLeft ? EXIT.ok : error.exit)
  }
}
