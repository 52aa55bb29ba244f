/**
 * Connects the networks of this node with the role: what they need to know, and what others learn about them.
 *
 * Disabling the role removes only the networks that no guest uses.
 */

import { GUEST_NETWORKS, isMoving, nodesOf, publishFacts } from '@hivemind/contracts'
import { type Problem, SERVICES } from '@hivemind/role'
import { findProgram } from '@hivemind/system'
import { NETWORKS_FEATURE, type NodePorts, WIREGUARD_FEATURE } from '../../shared/exposure.ts'
import { type Declared, declared, readVm } from '../../shared/vm.ts'
import type { LookupSources } from '../guests/lookup.ts'
import { type NetworkState, NodeNetworks } from '../networks/node-networks.ts'
import { offeredPorts, readNodePorts } from '../networks/node-ports.ts'
import { nodesBesideNat } from '../networks/node-tunnel.ts'
import {
  type KnownGuest,
  namedGuests,
  type PresentGuest,
  presentGuests,
  serviceFacts,
  withDyingWriters
} from '../networks/presence.ts'
import { closedPorts, type Forwards, planForwards } from '../networks/published-ports.ts'
import { applicationsHere, chosenServers, nameRecords } from '../networks/resolver/records.ts'
import { forwardingProblem, impairedGuestProblem, networkProblem, refusedPortProblem } from '../problems.ts'
import { NetworkWatch } from './network-watch.ts'

export interface NetworkSources extends Pick<LookupSources, 'context' | 'guests' | 'changed'> {
  /** The cluster that devices are named after, if that is not the present one. */
  readonly firstCluster?: (present: string) => string
  readonly transferPort: () => number
}

const NO_FORWARDS: Forwards = { forwards: [], refused: new Map() }

export class GuestNetworks {
  readonly node = new NodeNetworks(() => this.#state)
  readonly watch = new NetworkWatch(this.node, {
    context: () => this.#sources.context(),
    changed: () => this.#sources.changed(),
    repair: async () => await this.#repair()
  })
  readonly #sources: NetworkSources
  /** Why the last repair has failed. */
  #failure: string | null = null
  #forwards = NO_FORWARDS
  /** The inputs from which `#forwards` was planned, as JSON. */
  #plannedFor = ''
  /** The guests whose services were published last. */
  #offered: readonly PresentGuest[] = []

  constructor(sources: NetworkSources) {
    this.#sources = sources
  }

  get #state(): NetworkState {
    const { cluster, self, view } = this.#sources.context()
    const { networks, networkNodes, net } = view
    return {
      cluster: this.#sources.firstCluster?.(cluster.id) ?? cluster.id,
      self: self.id,
      networks,
      hasResolvers: net.isUpgraded,
      forwards: this.#forwards.forwards,
      networkNodes: networkNodes.map(one => ({ ...one, publicKey: net.reports.get(one.node)?.publicKey })),
      besideNat: nodesBesideNat(net),
      transferPort: this.#sources.transferPort(),
      names: () => nameRecords(view, self),
      dns: () => chosenServers(view),
      applications: () => applicationsHere(view)
    }
  }

  get known(): readonly KnownGuest[] {
    const { view } = this.#sources.context()
    return [...(this.#sources.guests()?.all ?? [])].flatMap(worker => {
      const { id, fact, move } = worker
      const row = view.vms.get(id)
      const vm = row === undefined ? 'removed' : readVm(row)
      const startedWith = worker.isRecordReadable ? worker.startedWith : (row?.definition ?? {})
      return typeof vm === 'string' ? [] : [{ vm: declared(vm), fact, move, startedWith }]
    })
  }

  get present(): readonly PresentGuest[] {
    return presentGuests(this.known, this.#sources.context().self.id)
  }

  /** The guests that run here and stay, with the networks that they were started with. */
  get running(): readonly Declared[] {
    return this.present.flatMap(({ vm, isConfirmed }) => (isConfirmed && !isMoving(vm) ? vm : []))
  }

  /** The network features that this node offers to `placement`. */
  get features(): readonly string[] {
    if (!this.#sources.context().view.net.isUpgraded) return []
    return [NETWORKS_FEATURE, ...(findProgram('wg') === undefined ? [] : [WIREGUARD_FEATURE])]
  }

  get ports(): NodePorts {
    return offeredPorts(readNodePorts(this.#sources.context().config.lowPorts ?? []))
  }

  /**
   * A failure is not thrown: guests without networks must still run, and the others report it when they start.
   *
   * @param isRepair - check and repair everything, even if nothing has changed in the cluster
   */
  async update(isRepair: boolean): Promise<void> {
    const { view, log } = this.#sources.context()
    const guests = this.#sources.guests()
    if (guests === null) return // All devices and ports of guests would seem to be left over.
    const formerFailure = this.node.tunnel.failure
    try {
      this.#planForwards(isRepair)
      await this.node.update(isRepair)
      if (isRepair) await this.node.keepOnly(() => [...(this.#sources.guests() ?? guests).all].map(({ id }) => id))
      if (isRepair) this.#failure = null
    } catch (error) {
      const { message } = error as Error
      if (view.networks.length > 0 && message !== this.#failure) log('warn', message)
      this.#failure = message
    }
    // Without an encrypted network, no problem has this cause.
    const { failure } = this.node.tunnel
    if (failure !== null && failure !== formerFailure) log('warn', `the tunnel to other hypervisors failed: ${failure}`)
    this.watch.follow()
  }

  /** Repeat a failed update soon if guests depend on it, so that only a lasting failure becomes a problem. */
  async retry(): Promise<void> {
    if (this.#failure !== null && this.#usedNetworks.length > 0) await this.watch.check(true)
  }

  async #repair(): Promise<boolean> {
    await this.update(true)
    this.#sources.changed() // A new tunnel has a new key.
    return this.#failure === null && this.node.failures.size === 0
  }

  get #usedNetworks(): readonly string[] {
    return [...new Set(this.running.flatMap(({ networks }) => networks.map(({ network }) => network)))]
  }

  /**
   * The port of a guest that has just ended, or whose start was cut short, would keep its network here for good.
   *
   * @param remaining - ids of the guests that keep their ports; by default those not reported as stopped
   */
  async leave(remaining?: readonly string[]): Promise<void> {
    const guests = this.#sources.guests()
    try {
      if (remaining !== undefined) await this.node.keepOnly(() => remaining)
      else if (guests !== null)
        await this.node.keepOnly(() => [...guests.all].flatMap(({ id, fact }) => (fact?.state === 'stopped' ? [] : id)))
    } finally {
      await this.node.leave()
    }
  }

  /** Plan again only when the inputs have changed, because listing the sockets of a busy node is slow. */
  #planForwards(isRepair: boolean): void {
    const {
      self,
      view: { networks },
      config: { lowPorts = [] }
    } = this.#sources.context()
    const withPorts = (guests: ReadonlyArray<{ readonly vm: Declared }>): readonly Declared[] =>
      guests.map(({ vm }) => vm).filter(({ ports = [] }) => ports.length > 0)
    const known = this.known
    const publishing = withPorts(presentGuests(known, self.id))
    const idle = withPorts(known).filter(
      one => nodesOf(one).includes(self.id) && !publishing.some(vm => vm.id === one.id)
    )
    const text = JSON.stringify([publishing, idle, networks, lowPorts])
    if (!isRepair && text === this.#plannedFor) return
    if (publishing.length + idle.length === 0) this.#forwards = NO_FORWARDS
    else {
      const node = readNodePorts(lowPorts)
      const { forwards, refused } = planForwards(publishing, networks, node)
      this.#forwards = { forwards: [...forwards, ...closedPorts(idle, networks, node, forwards)], refused }
    }
    this.#plannedFor = text
  }

  /** This node watches its own report, so a guest that starts or ends also leads to `update`. */
  publish(): void {
    const context = this.#sources.context()
    if (!context.view.net.isUpgraded) return
    const guests = this.present
    const {
      publicKey,
      tunnel: { observedPorts }
    } = this.node
    publishFacts(context, GUEST_NETWORKS, { guests: namedGuests(guests), publicKey, observedPorts })
    const isDying = (id: string): boolean => !context.view.vms.has(id) && this.#sources.guests()?.get(id) !== undefined
    this.#offered = withDyingWriters(guests, this.#offered, isDying)
    context.publish(SERVICES, serviceFacts(this.#offered))
  }

  problems(): readonly Problem[] {
    const { name: node } = this.#sources.context().self
    const vms = new Map(this.known.map(({ vm }) => [vm.name, vm]))
    const failure = this.#failure
    return [
      ...this.watch.problems(),
      ...this.running.flatMap(vm => {
        const why = this.node.failureOf(vm)
        return why === undefined ? [] : impairedGuestProblem(vm, node, why)
      }),
      ...(failure === null ? [] : this.#usedNetworks.map(name => networkProblem(name, node, failure))),
      ...(this.node.forwarding.isUnfiltered ? [forwardingProblem(node)] : []),
      ...[...this.node.failures].map(([name, why]) => networkProblem(name, node, why)),
      ...[...this.#forwards.refused].map(([name, why]) => refusedPortProblem(vms.get(name) ?? { name }, node, why))
    ]
  }
}
