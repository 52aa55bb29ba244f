/** Builds the parts of the role, passes them each change of the cluster, and publishes their facts. */

import { availableParallelism, totalmem } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { BACKUP_JOBS } from '@hivemind/contracts'
import type { Context, Metric, Problem } from '@hivemind/role'
import { replicaFeatures } from '../compat.ts'
import { factName, GUESTS, HYPERVISORS, type HypervisorFact, MOVES, storageProblemKey } from '../shared/facts.ts'
import { LAYERS_FEATURE } from '../shared/image.ts'
import { RUN_OPTIONS } from '../shared/run-options.ts'
import { TRANSFER_SECRET } from '../shared/transfer-secret.ts'
import { isMoving, isReplica, readVm, type Vm } from '../shared/vm.ts'
import type { Config } from './config.ts'
import { Archives, type NodeAccess } from './controllers/archives.ts'
import { BackupJobs } from './controllers/backup-queue.ts'
import { ContainerWatch } from './controllers/container-watch.ts'
import { GuestNetworks } from './controllers/guest-networks.ts'
import { SharedMemory } from './controllers/shared-memory.ts'
import { areDependenciesUp, runningGuests, StartPace } from './controllers/start-order.ts'
import { Conversions } from './controllers/volume-conversions.ts'
import { VolumeCopies } from './controllers/volume-copies.ts'
import { GrowthWatch } from './controllers/volume-growth.ts'
import { RuncProgram } from './drivers/container/runc.ts'
import { Drivers } from './drivers/drivers.ts'
import { Guests } from './guests/guests.ts'
import { adoptionFacts, countKept, keptData, keptImages, logAccess } from './guests/kept-guests.ts'
import { areVolumesPrepared, expectLocalVolume, type PauseUsers, pauseUsers, usersOf } from './guests/local-volumes.ts'
import { GuestLookup } from './guests/lookup.ts'
import type { NodeServices } from './guests/services.ts'
import { ImageStore } from './images/image-store.ts'
import { NodeLogs } from './logs/node-logs.ts'
import { guestMetrics, replicaMetrics } from './metrics.ts'
import { Directories } from './os/directories.ts'
import { MIB } from './os/files.ts'
import { ensureDirectory } from './os/polled-files.ts'
import { StorageWatch } from './os/storage-watch.ts'
import { measureStorages, type Storage } from './os/storages.ts'
import { saveSettings } from './power/shut-down.ts'
import { driverProblems, fullStorageProblems, hypervisorProblems } from './problems.ts'
import { Receiver } from './standbys/receiver.ts'
import { Sender } from './standbys/sender.ts'
import { PeerTransfer } from './transfer/peer-transfer.ts'
import { hashFacts, PORT_FACT, PROBES_FACT, type View } from './view.ts'
import { Journal } from './volumes/standby-record.ts'

export type HypervisorContext = Context<Config, View>

/** Changes within this time are published together. */
const PUBLISH_MS = 20
/** Each report costs its readers time for every guest in it, so a node with more guests pauses longer between two. */
const REPORT_PAUSE_MS = { aGuest: 15, most: 1_000 } as const
const RETRY_MS = 1_000
/** After this time without a quorum, guests with data start by the log that this node has. */
const CATCH_UP_MS = 30_000
/** The offer must fit into one fact. It may omit images, because `placement` only prefers nodes that have one. */
const OFFERED_IMAGES_MAX = 80
/**
 * How many images other hypervisors learn of. It is more than the log can have, and leaves a third of the topic for
 * moves.
 */
const SHARED_IMAGES_MAX = 320

const runsReplicas = ({ here }: View): boolean =>
  [...here.values()].some(({ definition }) => 'replica' in definition && definition['wanted'] === 'running')

const offeredMiB = ({ reservedMiB }: Config): number => Math.max(0, Math.floor(totalmem() / MIB) - reservedMiB)

export class Hypervisor {
  readonly #drivers = new Drivers()
  readonly #runc = new RuncProgram()
  readonly images = new ImageStore({
    self: () => this.#context.self.id,
    directory: () => join(this.#directory, 'images'),
    images: () => [...this.#context.view.images, ...keptImages(this.#guests?.all ?? [])],
    others: () => this.#context.view.others,
    disks: () => this.#storageNames.map(name => this.#storage(name).path),
    fetch: async request => await this.#transfer.fetchImage(request),
    log: (level, message) => this.#context.log(level, message),
    changed: () => {
      this.publishOffer(this.#context)
      this.#publishFacts()
    }
  })
  readonly #transfer: PeerTransfer = new PeerTransfer({
    self: () => this.#context.self.id,
    secret: async () => await this.#context.secretBytes(TRANSFER_SECRET),
    imageFile: sha256 => this.images.fileOf(sha256),
    imageSources: sha256 => this.#context.view.others
      .filter(({ reachable, images }) => reachable && images.includes(sha256))
      .flatMap(({ name, port, addresses }) => addresses.slice(0, 1).map(host => ({ name, host, port }))),
    disksOf: copy => this.lookup.disksOf(copy),
    answerStandby: async (...request) => await this.#sender?.answer(...request),
    log: (level, message) => this.#context.log(level, message),
    changed: () => this.#publishFacts()
  })
  readonly #networks = new GuestNetworks({
    context: () => this.#context, guests: () => this.#guests, changed: () => this.#publishFacts(),
    firstCluster: id => this.#directories?.firstCluster(id) ?? id
  })
  readonly lookup: GuestLookup = new GuestLookup({
    context: () => this.#context,
    guests: () => this.#guests,
    driver: name => this.#drivers.get(name),
    storage: name => this.#storage(name),
    changed: () => this.#publishFacts()
  })
  readonly #access: NodeAccess = {
    directory: () => this.#directory, view: () => this.#context.view, worker: id => this.#guests?.get(id),
    services: () => this.#services(), lookup: this.lookup, images: this.images
  }
  readonly archives = new Archives(this.#access)
  readonly logs = new NodeLogs(() => this.#directory)
  readonly #pauseUsers: PauseUsers = async (names, seconds, work) =>
    await pauseUsers(usersOf(names, this.#context.view, id => this.#guests?.get(id)), seconds, work)
  readonly #copies = new VolumeCopies({
    view: () => this.#context.view, volume: name => this.#services().volume(name), changed: () => this.#publishFacts(),
    pauseUsers: this.#pauseUsers
  })
  readonly #memory = new SharedMemory({
    directory: () => join(this.#directory, 'guests'), offeredMiB: () => offeredMiB(this.#context.config),
    vms: () => this.#vms, workers: () => this.#guests?.all ?? []
  })
  readonly #containerWatch = new ContainerWatch()
  readonly #storageWatch = new StorageWatch()
  #storageProblems: ReadonlyMap<string, string> = new Map()
  #directories: Directories | null = null
  #guests: Guests | null = null
  #growth: GrowthWatch | null = null
  #conversions: Conversions | null = null
  #backups: BackupJobs | null = null
  #sender: Sender | null = null
  #receiver: Receiver | null = null
  /** Ends the work of `#guests`. */
  #signal: AbortSignal | null = null
  /** Whether the log was read since this process has begun. */
  #hasCaughtUp = false
  readonly #beganMs = performance.now()
  #guestsAtBegin: ReadonlySet<string> = new Set()
  #keptCount = 0
  #runsReplicas = false
  #lastContext: HypervisorContext | null = null
  #publishTimer: NodeJS.Timeout | null = null
  #publishedMs = -Infinity

  async reconcile (view: View, context: HypervisorContext): Promise<void> {
    this.#lastContext = context
    const isNew = this.#signal !== context.signal
    const guests = this.#guests === null || isNew ? await this.#begin(view, context) : this.#guests
    this.#serveFiles(context)
    if (isNew || view.here !== context.before?.here) {
      this.#growth?.update(this.#vms)
      this.#conversions?.update(this.#vms)
      this.#receiver?.update(this.#vms)
      await this.#memory.adjust() // This comes first, so that a starting guest with a limit finds its memory free.
    }
    guests.update(view, context.before)
    this.#backups?.update(view.backupJobs)
    const isUpgradeNews = view.net.isUpgraded !== context.before?.net.isUpgraded
    if (isUpgradeNews || runsReplicas(view) !== this.#runsReplicas) this.publishOffer(context)
    await this.#networks.update(isNew)
    this.#publishFacts()
  }

  /** Find the guests of this node again. If something fails, all of it is repeated. */
  async #begin (view: View, context: HypervisorContext): Promise<Guests> {
    const { config, signal } = context
    // After an update of the role on all nodes, this process continues with a new signal. The old workers must end
    // before new ones use the same files.
    await Promise.all([this.#guests, this.#conversions, this.#backups, this.#receiver].map(one => one?.ended()))
    this.#findDirectory(view, context)
    saveSettings(config)
    await this.#runc.check(config.runc)
    await this.#drivers.load(config.drivers)
    this.images.clean()
    const journal = new Journal(this.#directory)
    await journal.replay()
    this.#guestsAtBegin = new Set(view.vms.keys())
    this.#guests = new Guests(join(this.#directory, 'guests'), this.#services(), signal)
    const standbyOptions = { ...this.#services(), guests: this.#guests, others: () => this.#context.view.others }
    this.#sender = new Sender({ ...standbyOptions, pauseUsers: this.#pauseUsers })
    this.#receiver = new Receiver({ ...standbyOptions, journal, transfer: this.#transfer }, signal)
    this.#growth = new GrowthWatch(this.#services(), this.#guests, signal)
    const conversions = new Conversions(this.#services(), this.#guests, signal)
    this.#conversions = conversions
    this.#backups = new BackupJobs(
      { ...this.#access, pauseUsers: this.#pauseUsers, conversionFailure: one => conversions.failureOf(one) },
      facts => this.#context.publish(BACKUP_JOBS, facts), signal
    )
    this.#signal = signal
    this.publishOffer(context)
    signal.addEventListener('abort', () => this.#transfer.close(), { once: true })
    this.#networks.watch.begin(signal)
    void this.#catchUp(context)
    return this.#guests
  }

  /** @throws when the directory has lost its content, as when its disk is not mounted */
  #findDirectory ({ here }: View, { config: { directory }, publish, report }: HypervisorContext): void {
    try {
      this.#directories ??= new Directories()
      if (!this.#directories.change(directory))
        report(`the setting "directory" is not used yet: this node has guests in ${this.#directory}`)
    } catch (error) {
      const unknown = { state: 'unknown', problem: (error as Error).message.slice(0, 500) }
      publish(GUESTS, Object.fromEntries([...here.keys()].map(id => [factName(id), unknown])))
      throw error
    }
  }

  /** Retry until the log is up to date, because a node that was off starts with its old copy. */
  async #catchUp ({ refresh, signal }: HypervisorContext): Promise<void> {
    while (!this.#hasCaughtUp && !signal.aborted) {
      try {
        await refresh()
        this.#hasCaughtUp = true
      } catch { await delay(RETRY_MS, undefined, { signal }).catch(() => {}) }
    }
  }

  /** A node that returns has the log that it left with, and its data may have been restored elsewhere since. */
  #mayBeRestored ({ volumes = [], backup }: Vm): boolean {
    const hasData = volumes.length > 0 || backup !== undefined
    return hasData && !this.#hasCaughtUp && performance.now() - this.#beganMs < CATCH_UP_MS
  }

  #areDependenciesUp (vm: Vm): boolean {
    const { view, self } = this.#context
    return areDependenciesUp(
      vm, view.vms.values(), this.#guestsAtBegin, () => runningGuests(view.net, self.id, this.#networks.present))
  }

  /** Tell `placement` what this node has for guests. */
  publishOffer ({ config, publish }: HypervisorContext): void {
    const { storages, failures } = measureStorages(this.#storageNames, name => this.#storage(name))
    this.#storageProblems = failures
    this.#keptCount = countKept(this.#guests?.all ?? [], this.#context.view)
    this.#runsReplicas = runsReplicas(this.#context.view)
    const replicas = replicaFeatures(this.#context.view.net.isUpgraded)
    const offer: HypervisorFact = {
      cpus: availableParallelism(),
      memoryMiB: offeredMiB(config),
      storages,
      drivers: [...this.#drivers.working],
      features: [LAYERS_FEATURE, RUN_OPTIONS, ...replicas, ...this.#drivers.features, ...this.#networks.features],
      problems: {
        ...this.#drivers.problems,
        ...Object.fromEntries([...failures].map(([name, why]) => [storageProblemKey(name), why]))
      },
      ports: this.#networks.ports, adopts: config.unknownGuests === 'adopt', runc: this.#runc.fact,
      keepRemovedDays: config.keepRemovedDays, keptDisks: this.#keptCount, runsReplicas: this.#runsReplicas,
      images: [...this.images.announced(OFFERED_IMAGES_MAX)], receipts: [...this.images.receipts]
    }
    publish(HYPERVISORS, { node: offer })
  }

  /** Collect the problems of all parts. */
  problems ({ self }: HypervisorContext): readonly Problem[] {
    const vms = new Map(this.#vms.map(vm => [vm.id, vm]))
    const guests = [...this.#guests?.all ?? []].map(({ id, report: { name, failure } }) => ({
      name, failure, vm: vms.get(id), shouldRun: this.#context.view.vms.get(id)?.definition['wanted'] === 'running'
    }))
    const { full } = measureStorages(this.#storageNames, name => this.#storage(name))
    const { running } = this.#networks
    return [
      ...running.length === 0
        ? []
        : this.#containerWatch.problems(running, [...vms.values()], join(this.#directory, 'guests'), self.name),
      ...driverProblems(running, this.#drivers.problems, self.name),
      ...hypervisorProblems(guests, this.#storageProblems, self.name), ...this.#memory.problems(self.name),
      ...this.#growth?.problems(self.name) ?? [], ...this.#conversions?.problems(self.name) ?? [],
      ...fullStorageProblems(full, self.name), ...this.#networks.problems(), ...this.#runc.problems(self.name)
    ]
  }

  async pruneLogs (): Promise<void> { if (this.#guests !== null) await this.logs.prune() }
  async adjustMemory (): Promise<void> { if (this.#guests !== null) await this.#memory.adjust() }
  async watchNetworks (): Promise<void> { if (this.#guests !== null) await this.#networks.watch.round() }
  async retryNetworks (): Promise<void> { await this.#networks.retry() }
  measure (): void { this.#guests?.measure() }

  metrics (): readonly Metric[] {
    const replicas = this.#networks.known.filter(({ vm }) => isReplica(vm))
    return [...guestMetrics(this.#guests?.usage() ?? []), ...replicaMetrics(replicas)]
  }

  async checkDrivers (context: HypervisorContext): Promise<void> {
    await this.#runc.check(context.config.runc)
    await this.#drivers.check()
    this.publishOffer(context)
    this.#serveFiles(context)
    await this.#networks.watch.check(true)
    await this.#transfer.refreshKey()
    this.#publishFacts()
  }

  /** The role is removed from this node. Running guests continue, and keep their networks. */
  async leave (context: HypervisorContext): Promise<void> {
    this.#lastContext = context
    await this.#networks.leave()
  }

  #serveFiles ({ view: { addresses: [address] }, config }: HypervisorContext): void {
    if (address !== undefined) void this.#transfer.serve(address, config.port)
  }

  get #context (): HypervisorContext {
    if (this.#lastContext === null) throw new Error('the role has not started yet')
    return this.#lastContext
  }

  get #directory (): string {
    if (this.#directories === null) throw new Error('the role has not started yet')
    return this.#directories.main
  }

  /** The guests that are on this node, or move to it. */
  get #vms (): readonly Vm[] {
    return [...this.#lastContext?.view.here.values() ?? []].map(readVm).filter(vm => typeof vm !== 'string')
  }

  get #storageNames (): readonly string[] { return ['local', ...Object.keys(this.#context.config.storages)] }

  #storage (name: string): Storage {
    const { storages } = this.#context.config
    const given = storages[name]
    if (given === undefined && name !== 'local') throw new Error(`this node has no storage "${name}"`)
    const path = given?.path ?? join(this.#directory, 'disks')
    if (given !== undefined) this.#storageWatch.expectAnswer(path)
    this.#directories?.use(given?.path ?? this.#directory)
    ensureDirectory(path)
    return { path, isShared: given?.shared ?? false }
  }

  #services (): NodeServices {
    const pace = new StartPace(this.#context.view.here.values(), availableParallelism(), performance.now())
    const mustUnmount = (vm: Vm): boolean => [this.#growth, this.#conversions].some(one => one?.needsStopped(vm))
    return {
      self: this.#context.self.id,
      images: this.images, networks: this.#networks.node, transfer: this.#transfer,
      driver: name => this.#drivers.get(name),
      storage: name => this.#storage(name),
      volume: name => expectLocalVolume(name, this.#context.view.vms.values(), this.#guests, this.#services()),
      copyVolume: async (place, signal) => await this.#copies.take(place, signal),
      tendStandbys: async place => {
        await this.#receiver?.promoteIfOrdered(place)
        await this.#sender?.dropParents(place)
      },
      standbyFailure: id => this.#receiver?.failureOf(id) ?? '',
      areVolumesPrepared: vm =>
        areVolumesPrepared(vm, this.#context.view.vms.values(), this.#guests, this.#context.self.id),
      find: id => this.lookup.find(id),
      clusterLog: logAccess(() => this.#context, () => this.#hasCaughtUp),
      peerOf: vm => this.lookup.peerOf(vm),
      // With an old log, any guest on a shared storage may have another node by now, even with `whenLost: wait`.
      isCurrent: vm => !this.#storage(vm.storage).isShared || (this.#hasCaughtUp && !this.#context.view.isFenced),
      mustUnmount,
      mayStart: vm => this.#guests?.isVolumeHeld(vm) !== true && this.#memory.mayStart(vm) && !mustUnmount(vm) &&
        !this.#mayBeRestored(vm) && pace.mayStart(vm, performance.now(), () => this.#areDependenciesUp(vm)),
      isUpgradeFinished: () => this.#context.view.movesFiles,
      secret: async name => await this.#context.secret(name),
      unknownGuests: () => this.#context.config.unknownGuests,
      shutdownMs: () => this.#context.config.shutdownSeconds * 1_000,
      keepMs: () => this.#context.config.keepRemovedDays * 86_400_000,
      log: (level, message) => this.#context.log(level, message),
      changed: () => this.#publishFacts()
    }
  }

  #publishFacts (): void {
    this.#publishTimer ??= setTimeout(() => {
      this.#publishTimer = null
      this.#publishedMs = performance.now()
      if (this.#guests === null || this.#signal?.aborted === true) return
      const { publish, observe, log, self } = this.#context
      try {
        publish(MOVES, {
          [PORT_FACT]: this.#transfer.port, ...hashFacts('images', this.images.announced(SHARED_IMAGES_MAX)),
          [PROBES_FACT]: this.#networks.watch.answering, ...hashFacts('tickets', this.#receiver?.ticketHashes ?? []),
          ...this.#guests.moves(this.lookup.snapshotting), ...this.#copies.facts()
        })
        publish(GUESTS, { ...this.#guests.facts(), ...adoptionFacts(this.#guests.all) })
        if (countKept(this.#guests.all, this.#context.view) !== this.#keptCount) this.publishOffer(this.#context)
        observe({ ...this.#guests.observations(), ...keptData(this.#guests.all, self.id) })
        this.#networks.publish()
      } catch (error) { log('error', `cannot tell others about guests: ${(error as Error).message}`) }
    }, this.#nextReportMs())
  }

  #nextReportMs (): number {
    const vms = this.#vms
    // A moving guest may be paused until the other node has read the report.
    if (vms.some(isMoving)) return PUBLISH_MS
    const pauseMs = Math.min(REPORT_PAUSE_MS.most, vms.length * REPORT_PAUSE_MS.aGuest)
    return Math.max(PUBLISH_MS, this.#publishedMs + pauseMs - performance.now())
  }
}
