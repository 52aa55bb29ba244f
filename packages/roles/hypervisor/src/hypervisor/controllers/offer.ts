/** The *offer* tells `placement` what this node has for guests. */

import { availableParallelism, totalmem } from 'node:os'
import { isDeepStrictEqual } from 'node:util'
import { fitToTopic, goArchitecture, type NodeTunnels } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { EXPECTED_FEATURES } from '../../previous.ts'
import { HYPERVISORS, type HypervisorFact, storageProblemKey } from '../../shared/facts.ts'
import { replicaFeatures } from '../../stored.ts'
import type { Config } from '../config.ts'
import type { RuncProgram } from '../drivers/container/runc.ts'
import type { Drivers } from '../drivers/drivers.ts'
import type { GuestWorker } from '../guests/guest-worker.ts'
import { countKept } from '../guests/kept-guests.ts'
import type { ImageStore } from '../images/image-store.ts'
import { routedSubnets, routesOf } from '../networks/routes.ts'
import { MIB } from '../os/files.ts'
import type { View } from '../view.ts'
import type { GuestNetworks } from './guest-networks.ts'
import { noteDrain, wasDrained } from './last-drain.ts'
import type { NodeStorages } from './node-storages.ts'

/** The offer must fit into one fact. It may omit images, because `placement` only prefers nodes that have one. */
const OFFERED_IMAGES_MAX = 80

const runsReplicas = ({ here }: View): boolean =>
  [...here.values()].some(({ definition }) => 'replica' in definition && definition['wanted'] === 'running')

const isDraining = ({ net }: View, self: string): boolean =>
  net.members.some(member => member.id === self && member.isDraining === true)

/** The base is for the system, the agent, the roles of a deployment and restic. The share is for their growth. */
const RESERVE = { baseMiB: 512, share: 1 / 8, mostMiB: 1_024 } as const

export const fittingReserveMiB = (totalMiB: number): number =>
  Math.min(RESERVE.mostMiB, RESERVE.baseMiB + Math.floor(totalMiB * RESERVE.share))

const totalMiB = (): number => Math.floor(totalmem() / MIB)
const reserveMiB = ({ reservedMiB }: Config): number => reservedMiB ?? fittingReserveMiB(totalMiB())
export const offeredMiB = (config: Config): number => Math.max(0, totalMiB() - reserveMiB(config))

export interface OfferSources {
  readonly view: () => View
  readonly workers: () => Iterable<GuestWorker>
  readonly keptFiles: () => readonly string[]
  readonly storages: NodeStorages
  readonly drivers: Drivers
  readonly runc: RuncProgram
  readonly images: ImageStore
  readonly networks: GuestNetworks
}

export class Offer {
  readonly #node: OfferSources
  #storageProblems: ReadonlyMap<string, string> = new Map()
  #storages: HypervisorFact['storages'] = {}
  #keptCount = 0
  #keptFiles: readonly string[] = []
  #runsReplicas = false
  #isDraining = false
  #tunnels: NodeTunnels

  constructor(node: OfferSources) {
    this.#node = node
  }

  /** Why storages were left out of the last offer, by their names. */
  get storageProblems(): ReadonlyMap<string, string> {
    return this.#storageProblems
  }

  /** Publish again if a change of the cluster has outdated the offer. */
  followView(view: View, context: Context<Config, View>): void {
    const isUpgradeNews = view.net.isUpgraded !== context.before?.net.isUpgraded
    const isDrainNews = isDraining(view, context.self.id) !== this.#isDraining
    if (isUpgradeNews || isDrainNews || runsReplicas(view) !== this.#runsReplicas) this.publish(context)
  }

  /** Publish again if the number of kept disks has changed, the tunnels that work, or the free space. */
  followNode(context: Context<Config, View>): void {
    const { workers, view, networks } = this.#node
    const hasSameTunnels = isDeepStrictEqual(networks.node.tunnel.probes.fact, this.#tunnels)
    if (!hasSameTunnels || countKept(workers(), view()) !== this.#keptCount) this.publish(context)
    else this.followSpace(context)
  }

  /** Releases are refused by the free space in the offer, and removals by its kept files, so neither may lag. */
  followSpace(context: Context<Config, View>): void {
    const { storages, keptFiles } = this.#node
    if (!isDeepStrictEqual([storages.measure().storages, keptFiles()], [this.#storages, this.#keptFiles]))
      this.publish(context)
  }

  publish({ config, publish, self }: Context<Config, View>): void {
    const { view, workers, drivers, runc, images, networks } = this.#node
    const { storages, failures } = this.#node.storages.measure()
    this.#storages = storages
    this.#storageProblems = failures
    this.#keptCount = countKept(workers(), view())
    this.#keptFiles = this.#node.keptFiles()
    this.#runsReplicas = runsReplicas(view())
    this.#tunnels = networks.node.tunnel.probes.fact
    this.#isDraining = isDraining(view(), self.id)
    const { directory } = this.#node.storages
    if (this.#isDraining) noteDrain(directory)
    const replicas = replicaFeatures(view().net.isUpgraded)
    const offer: Omit<HypervisorFact, 'images'> = {
      cpus: availableParallelism(),
      architecture: goArchitecture(process.arch),
      memoryMiB: offeredMiB(config),
      reservedMiB: reserveMiB(config),
      storages,
      drivers: [...drivers.working],
      features: [...EXPECTED_FEATURES, ...replicas, ...drivers.features, ...networks.features],
      problems: {
        ...drivers.problems,
        ...Object.fromEntries([...failures].map(([name, why]) => [storageProblemKey(name), why]))
      },
      ports: networks.ports,
      adopts: config.unknownGuests === 'adopt',
      runc: runc.fact,
      keepRemovedDays: config.keepRemovedDays,
      keptDisks: this.#keptCount,
      ...(this.#keptFiles.length > 0 && { keptFiles: this.#keptFiles }),
      runsReplicas: this.#runsReplicas,
      wasDrained: wasDrained(directory, Date.now()),
      receipts: [...images.receipts]
    }
    const routes = routedSubnets(routesOf(process.pid) ?? [])
    // The images take most of the fact, and give way to many storages or long problems.
    const facts = fitToTopic(OFFERED_IMAGES_MAX, count => ({
      node: { ...offer, images: [...images.announced(count)] },
      routes,
      ...(this.#tunnels && { tunnels: this.#tunnels })
    }))
    publish(HYPERVISORS, facts)
  }
}
