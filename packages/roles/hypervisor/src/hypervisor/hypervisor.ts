/** Builds the parts of the role, connects them, and passes them each change of the cluster. */

import { join } from 'node:path'
import { BACKUP_JOBS, RELEASE_SNAPSHOTS } from '@hivemind/contracts'
import type { Context, Metric, Problem } from '@hivemind/role'
import { TRANSFER_SECRET } from '../shared/transfer-secret.ts'
import { isReplica, readVm, type Vm } from '../shared/vm.ts'
import { DamageSightings } from './backups/sightings.ts'
import type { Config } from './config.ts'
import { Archives, type NodeAccess } from './controllers/archives.ts'
import { Confinement } from './controllers/confinement.ts'
import { ContainerWatch } from './controllers/container-watch.ts'
import { FactPublisher } from './controllers/fact-publisher.ts'
import { GuestNetworks } from './controllers/guest-networks.ts'
import { NodeStorages } from './controllers/node-storages.ts'
import { Offer, offeredMiB } from './controllers/offer.ts'
import { CatchUp, isCurrent, StartGate } from './controllers/start-rules.ts'
import { VolumeConfirmations } from './controllers/volumes/confirmations.ts'
import { NodeVolumes } from './controllers/volumes/node-volumes.ts'
import { RuncProgram } from './drivers/container/runc.ts'
import { Drivers } from './drivers/drivers.ts'
import { Guests } from './guests/guests.ts'
import { keptImages, logAccess } from './guests/kept-guests.ts'
import { GuestLookup } from './guests/lookup.ts'
import type { BaseServices, NodeServices } from './guests/services.ts'
import { KeptFiles } from './guests/written/kept-files.ts'
import { ImageStore } from './images/image-store.ts'
import { NodeLogs } from './logs/node-logs.ts'
import { SharedMemory } from './memory/shared-memory.ts'
import { guestMetrics, replicaMetrics } from './metrics.ts'
import { remainingGuests, saveSettings, shutDownReplicas } from './power/shut-down.ts'
import { driverProblems, fullStorageProblems, hypervisorProblems, keptFilesProblem } from './problems.ts'
import { PeerTransfer } from './transfer/peer-transfer.ts'
import { type Source, sourceOf } from './transfer/sources.ts'
import type { OtherNode, View } from './view.ts'
import { keepReservations } from './volumes/file-system.ts'
import { Journal } from './volumes/standby-record.ts'

export type HypervisorContext = Context<Config, View>

/** The parts that last for one run of the role. After an update of the role, this process begins another run. */
interface Run {
  readonly signal: AbortSignal
  readonly guests: Guests
  readonly volumes: NodeVolumes
}

function expectStarted<Part>(part: Part | null): Part {
  if (part === null) throw new Error('the role has not started yet')
  return part
}

export class Hypervisor {
  readonly #drivers = new Drivers()
  readonly #runc = new RuncProgram()
  readonly #storages = new NodeStorages(() => this.#context.config)
  readonly images = new ImageStore({
    self: () => this.#context.self.id,
    directory: () => join(this.#storages.directory, 'images'),
    images: () => [...this.#context.view.images, ...keptImages(this.#guests?.all ?? [])],
    others: () => this.#context.view.others,
    isBehindNat: () => this.#context.view.observedAddress !== undefined,
    disks: () => this.#storages.names.map(name => this.#storages.open(name).path),
    fetch: async request => await this.#transfer.fetchImage(request),
    log: (level, message) => this.#context.log(level, message),
    changed: () => {
      this.#offer.publish(this.#context)
      this.#facts.schedule()
    }
  })
  readonly #sightings = new DamageSightings()
  readonly #transfer: PeerTransfer = new PeerTransfer({
    self: () => this.#context.self.id,
    secret: async () => await this.#context.secretBytes(TRANSFER_SECRET),
    imageFile: sha256 => this.images.fileOf(sha256),
    imageSources: sha256 =>
      this.#context.view.others
        .filter(({ reachable, images }) => reachable && images.includes(sha256))
        .flatMap(other => this.#sourceOf(other) ?? []),
    disksOf: copy => this.lookup.disksOf(copy),
    answerStandby: async (...request) => await this.#run?.volumes.answerStandby(...request),
    log: (level, message) => this.#context.log(level, message),
    changed: () => this.#facts.schedule()
  })
  readonly #networks = new GuestNetworks({
    context: () => this.#context,
    guests: () => this.#guests,
    changed: () => this.#facts.schedule(),
    firstCluster: id => this.#storages.firstCluster(id),
    transferPort: (): number => this.#transfer.port
  })
  readonly lookup: GuestLookup = new GuestLookup({
    context: () => this.#context,
    guests: () => this.#guests,
    sourceOf: other => this.#sourceOf(other),
    driver: name => this.#drivers.get(name),
    storage: name => this.#storages.open(name),
    changed: () => this.#facts.schedule()
  })
  readonly #access: NodeAccess = {
    directory: () => this.#storages.directory,
    view: () => this.#context.view,
    worker: id => this.#guests?.get(id),
    services: () => this.#services(),
    lookup: this.lookup,
    images: this.images,
    volume: name => expectStarted(this.#run).volumes.find(name)
  }
  readonly archives = new Archives(this.#access)
  readonly logs = new NodeLogs(() => this.#storages.directory)
  readonly #keptFiles = new KeptFiles(
    () => join(this.#storages.directory, 'kept-files'),
    () => this.#services().keepMs()
  )
  readonly #memory = new SharedMemory({
    directory: () => this.#guestsDirectory,
    lowsFile: () => join(this.#storages.directory, 'memory-lows.json'),
    offeredMiB: () => offeredMiB(this.#context.config),
    measures: () => this.#context.view.measuresMemory === true,
    countsPresentUse: () => this.#context.view.countsPresentMemory === true,
    vms: () => this.#vms,
    workers: () => this.#guests?.all ?? [],
    warn: message => this.#context.log('warn', message)
  })
  readonly #containerWatch = new ContainerWatch()
  readonly #confinement = new Confinement(message => this.#context.log('warn', message))
  readonly #catchUp = new CatchUp()
  readonly confirmations = new VolumeConfirmations({
    view: () => this.#context.view,
    storages: () => this.#context.config.storages,
    hasCaughtUp: () => this.#catchUp.isDone
  })
  readonly #offer: Offer = new Offer({
    view: () => this.#context.view,
    workers: () => this.#guests?.all ?? [],
    keptFiles: () => (this.#run === null ? [] : this.#keptFiles.lossNames()),
    storages: this.#storages,
    drivers: this.#drivers,
    runc: this.#runc,
    images: this.images,
    networks: this.#networks
  })
  readonly #facts: FactPublisher = new FactPublisher({
    context: () => this.#context,
    run: () => this.#run,
    vms: () => this.#vms,
    memory: this.#memory,
    transfer: this.#transfer,
    images: this.images,
    networks: this.#networks,
    lookup: this.lookup,
    offer: this.#offer
  })
  #run: Run | null = null
  #lastContext: HypervisorContext | null = null

  async reconcile(view: View, context: HypervisorContext): Promise<void> {
    this.#lastContext = context
    const isNew = this.#run?.signal !== context.signal
    if (isNew) await this.#begin(view, context)
    const { guests, volumes } = expectStarted(this.#run)
    this.#serveFiles(context)
    void this.#transfer.refreshKey() // A change of the secret leads here too.
    if (isNew || view.here !== context.before?.here) {
      volumes.update(this.#vms)
      await this.#memory.adjust() // This comes first, so that a starting guest with a limit finds its memory free.
    }
    guests.update(view, context.before)
    volumes.updateBackups(view.backupJobs)
    this.#offer.followView(view, context)
    await this.#networks.update(isNew)
    this.#serveInTunnel()
    if (view.others !== context.before?.others) void this.images.fetchFromBehindNat(context.signal)
    this.#facts.schedule()
  }

  /** Find the guests of this node again. If something fails, all of it is repeated. */
  async #begin(view: View, context: HypervisorContext): Promise<void> {
    const { config, signal } = context
    // The previous run must end before a new one uses the same files.
    await Promise.all([this.#run?.guests.ended(), this.#run?.volumes.ended()])
    this.#storages.findDirectory(view, context)
    saveSettings(config)
    await this.#runc.check(config.runc)
    await this.#drivers.load(config.drivers)
    this.images.clean()
    const journal = new Journal(this.#storages.directory)
    await journal.replay()
    this.#run = this.#startRun(view, journal, signal)
    this.#offer.publish(context)
    signal.addEventListener('abort', () => this.#transfer.close(), { once: true })
    this.#networks.watch.begin(signal)
    void this.#catchUp.run(context)
    this.#keepReservations()
  }

  /** Nothing waits for this, because a storage may hang. */
  #keepReservations(): void {
    keepReservations(this.#guestsDirectory).catch((error: Error) =>
      this.#context.log('warn', `a mounted disk is not fully reserved: ${error.message}`)
    )
  }

  /** Guests and volumes refer to each other, so the workers begin only when all parts exist. */
  #startRun(view: View, journal: Journal, signal: AbortSignal): Run {
    const services: NodeServices = {
      ...this.#services(),
      get volumes() {
        return volumes
      },
      keptFiles: this.#keptFiles,
      fillFrom: async (predecessor, successor) => await guests.fillFrom(predecessor, successor),
      mayStart: vm => gate.mayStart(vm),
      noteRunning: vm => this.confirmations.noteRunning(vm)
    }
    const guests: Guests = new Guests(this.#guestsDirectory, services, signal)
    const volumes = new NodeVolumes(
      {
        access: this.#access,
        guests,
        journal,
        transfer: this.#transfer,
        publishSnapshots: facts => this.#context.publish(RELEASE_SNAPSHOTS, facts),
        publishBackups: facts => this.#context.publish(BACKUP_JOBS, facts)
      },
      signal,
      this.#run?.volumes
    )
    const gate = new StartGate(
      {
        context: () => this.#context,
        catchUp: this.#catchUp,
        guests,
        volumes,
        memory: this.#memory,
        networks: this.#networks,
        confirmations: this.confirmations
      },
      view
    )
    guests.begin()
    return { signal, guests, volumes }
  }

  /** Collect the problems of all parts. */
  problems({ self }: HypervisorContext): readonly Problem[] {
    const vms = new Map(this.#vms.map(vm => [vm.id, vm]))
    const guests = [...(this.#guests?.all ?? [])].map(({ id, report: { name, failure, fact } }) => ({
      name,
      failure,
      code: fact?.problemCode,
      vm: vms.get(id),
      shouldRun: this.#context.view.vms.get(id)?.definition['wanted'] === 'running'
    }))
    const { full } = this.#storages.measure()
    const { running } = this.#networks
    return [
      ...(running.length === 0
        ? []
        : this.#containerWatch.problems(running, [...vms.values()], this.#guestsDirectory, self.name)),
      ...driverProblems(running, this.#drivers.problems, self.name),
      ...this.#storages.problems(self.name),
      ...hypervisorProblems(guests, this.#offer.storageProblems, self.name),
      ...this.#memory.problems(self.name),
      ...(this.#run?.volumes.problems(self.name) ?? []),
      ...this.confirmations.problems(self.name),
      ...(this.#run === null ? [] : this.#keptFiles.list()).map(kept => keptFilesProblem(kept, self.name)),
      ...fullStorageProblems(full, self.name),
      ...this.#networks.problems(),
      ...this.#runc.problems(self.name)
    ]
  }

  /** Delete the expired output and files of replicas. */
  async prune(): Promise<void> {
    if (this.#guests === null) return
    await this.logs.prune()
    await this.#keptFiles.prune()
  }
  async watchNetworks(): Promise<void> {
    if (this.#guests !== null) await this.#networks.watch.round()
  }
  async retryNetworks(): Promise<void> {
    await this.#networks.retry()
  }

  async adjustMemory(): Promise<void> {
    if (this.#guests === null) return
    await this.#memory.adjust()
    this.#memory.watchPressure()
  }

  measure(): void {
    if (this.#guests === null) return
    this.#guests.measure()
    if (this.#memory.measure()) this.#facts.schedule()
    this.#offer.followSpace(this.#context)
  }

  async confine(): Promise<void> {
    if (this.#guests === null) return
    await this.#confinement.restore(this.#networks.running, this.#guestsDirectory)
  }

  metrics(): readonly Metric[] {
    const replicas = this.#networks.known.filter(({ vm }) => isReplica(vm))
    return [...guestMetrics(this.#guests?.usage() ?? []), ...replicaMetrics(replicas)]
  }

  async checkDrivers(context: HypervisorContext): Promise<void> {
    await this.#runc.check(context.config.runc)
    await this.#drivers.check()
    this.#offer.publish(context)
    this.#serveFiles(context)
    await this.#networks.watch.check(true)
    await this.#transfer.refreshKey()
    this.#facts.schedule()
  }

  /**
   * The role is removed from this node. Running guests continue, and keep their networks. But if the node is out of the
   * cluster, its replicas shut down: others take their place, and nobody could ever update or stop them.
   */
  async leave(context: HypervisorContext, isNodeRemoved: boolean): Promise<void> {
    this.#lastContext = context
    if (!isNodeRemoved) return await this.#networks.leave()
    await this.#guests?.ended() // A worker may still be starting its guest.
    for (const { name, problem } of await shutDownReplicas())
      context.log(
        'warn',
        `replica ${name} is stopping because this node was removed${problem === '' ? '' : `: ${problem}`}`
      )
    await this.#networks.leave(await remainingGuests())
  }

  #serveFiles({
    view: {
      addresses: [address]
    },
    config
  }: HypervisorContext): void {
    if (address !== undefined) void this.#transfer.serve(address, config.port).then(() => this.#serveInTunnel())
  }

  #serveInTunnel(): void {
    const { self, view } = this.#context
    const isBehindNat = view.observedAddress !== undefined
    this.#transfer.serveInTunnel(isBehindNat ? this.#networks.node.tunnelAddressOf(self.id) : undefined)
    void this.#networks.node.admitTransfers()
  }

  #sourceOf(other: OtherNode): Source | undefined {
    return sourceOf(other, this.#context.view, this.#networks.node.tunnelAddressOf(other.id))
  }

  get #context(): HypervisorContext {
    return expectStarted(this.#lastContext)
  }
  get #guests(): Guests | null {
    return this.#run?.guests ?? null
  }
  get #guestsDirectory(): string {
    return join(this.#storages.directory, 'guests')
  }

  /** The guests that are on this node, or move to it. */
  get #vms(): readonly Vm[] {
    return [...(this.#lastContext?.view.here.values() ?? [])].map(readVm).filter(vm => typeof vm !== 'string')
  }

  #services(): BaseServices {
    return {
      self: this.#context.self.id,
      images: this.images,
      networks: this.#networks.node,
      transfer: this.#transfer,
      driver: name => this.#drivers.get(name),
      storage: name => this.#storages.open(name),
      find: id => this.lookup.find(id),
      clusterLog: logAccess(
        () => this.#context,
        () => this.#catchUp.isDone
      ),
      orders: () => [this.#context.view, this.#context.config, this.#catchUp.isDone],
      sourceOf: other => this.#sourceOf(other),
      peerOf: vm => this.lookup.peerOf(vm),
      isCurrent: vm => isCurrent(this.#storages.open(vm.storage), this.#catchUp, this.#context.view),
      secret: async name => await this.#context.secret(name),
      reportDamage: secret => this.#sightings.report(this.#context, secret),
      unknownGuests: () => this.#context.config.unknownGuests,
      shutdownMs: () => this.#context.config.shutdownSeconds * 1_000,
      keepMs: () => this.#context.config.keepRemovedDays * 86_400_000,
      log: (level, message) => this.#context.log(level, message),
      changed: () => this.#facts.schedule()
    }
  }
}
