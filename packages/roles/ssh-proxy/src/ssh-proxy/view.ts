/** What the role needs from the state of the cluster: users, what other nodes have applied, and this machine. Pure. */
import { isDeepStrictEqual } from 'node:util'
import {
  type AdminNetwork,
  adminNetworksIn,
  type DefinitionOf,
  isLeaving,
  isUnreached,
  type Kind,
  MACHINE,
  NAME_SERVERS,
  POOL,
  pickFields,
  readRows,
  USER
} from '@hivemind/contracts'
import {
  addressesOf,
  type FeedRow,
  type MemberRow,
  missing,
  type ResourceRow,
  type RoleState,
  type StateChanges,
  type StateTracker
} from '@hivemind/role'
import { KEPT_COUNTS, type KeptCount, keptIn } from '../shared/kept-counts.ts'
import { USERS, type User, userOf } from '../shared/user.ts'
import { type Candidate, candidatesOf, type Load, loadOf, SESSIONS } from './discovery/candidates.ts'
import { bestHostOf, isOpenToAll, type Place, proxyOf, type RunningProxy } from './discovery/endpoints.ts'

const MACHINE_STATE = pickFields(MACHINE, 'pool', 'state', 'reached', 'spare')
const POOL_CAPACITY = pickFields(POOL, 'connections', 'freeLow')

/** What a node has applied. */
export interface SyncFacts {
  /** Log index up to which it has applied users. */
  readonly index: number
  /** Equal on nodes that allow the same. */
  readonly digest: string
  readonly users: number
  readonly allowed: number
  /** Why it could not apply later ones; empty when it could. */
  readonly problem: string
}

/** What a node has applied; null when that is unknown. */
export interface NodeRow {
  readonly name: string
  readonly reachable: boolean
  readonly facts: SyncFacts | null
}

export interface View extends Place {
  readonly users: readonly User[]
  /** The present resources of the users by id, to change them. */
  readonly rows: ReadonlyMap<string, ResourceRow>
  /** What each proxy has applied. It is a function, so that the reports of other nodes do not produce a new view. */
  readonly nodes: () => readonly NodeRow[]
  /** Part of the view, so that the users are applied as soon as a quorum has confirmed them. */
  readonly degraded: boolean
  /**
   * The nodes with room for new clients, without those behind NAT if there is a better one. It is a function for the
   * same reason as `nodes`, and so are the next ones.
   */
  readonly candidates: (own: Load) => readonly Candidate[]
  readonly proxies: () => readonly RunningProxy[]
  /** Whether some proxy is neither behind NAT nor drained. */
  readonly hasOpenProxy: () => boolean
  /** The zone in which the cluster's name servers have services, if any runs. */
  readonly zone: () => string | undefined
  /** The pool that adds proxies, if any proxy is a machine of one. */
  readonly proxyPool: () => string | undefined
  readonly isVoter: (node: string) => boolean
  /** What this node has reported earlier and has lost. Only the holder of `accounts` is trusted with that. */
  readonly keptCounts: () => readonly KeptCount[]
  /** The node is drained, or the role `fleet` deletes this machine or has not reached it. So it gets no new clients. */
  readonly isDraining: boolean
  /** It is a spare of its pool, and gets clients only while no other node has room. */
  readonly isSpare?: true
  /** The free connections that this node's pool keeps for a burst, if it has a pool. */
  readonly poolRoom?: number
  /** Connections that a machine of this node's pool carries, if it has a pool. */
  readonly poolCapacity?: number
  readonly adminNetworks: readonly AdminNetwork[]
}

/**
 * The view is updated incrementally. Unchanged users stay the same objects, on which the caches of `access.ts` rely.
 */
export const trackView = (): StateTracker<View> => new ViewTracker()

class ViewTracker implements StateTracker<View> {
  readonly #members = new Map<string, MemberRow>()
  readonly #feeds = new Map<string, FeedRow>()
  readonly #users = new Map<string, User>()
  readonly #rows = new Map<string, ResourceRow>()
  readonly #loads = new Map<string, FeedRow>()
  readonly #nameServers = new Map<string, FeedRow>()
  readonly #kept = new Map<string, FeedRow>()
  /** Machines, pools and networks. */
  readonly #others = new Map<string, ResourceRow>()
  #view: View | null = null

  apply({ members, resources, feeds }: StateChanges): void {
    for (const { topic, origin } of feeds.drop) this.#rowsOf(topic).delete(origin)
    for (const row of feeds.put) this.#rowsOf(row.topic).set(row.origin, row)
    for (const id of members.drop) this.#members.delete(id)
    for (const row of members.put) this.#members.set(row.id, row)
    for (const id of resources.drop) {
      if (this.#users.delete(id)) this.#view = null
      this.#rows.delete(id)
      this.#others.delete(id)
    }
    for (const row of resources.put) {
      if (row.kind === USER.name) {
        this.#users.set(row.id, userOf(row))
        this.#rows.set(row.id, row)
        this.#view = null
      } else this.#others.set(row.id, row)
    }
  }

  view({ self, degraded }: Pick<RoleState, 'self' | 'degraded'>): View {
    const own = this.#members.get(self.id)
    const machine = this.#definition(MACHINE_STATE, self.name)
    const pool = this.#definition(POOL_CAPACITY, machine?.pool)
    const isDraining =
      own?.isDraining === true || (machine !== undefined && (isLeaving(machine) || isUnreached(machine)))
    const [address] = own?.addresses.flatMap(one => addressesOf({ addresses: [one] })) ?? [] // In the node's own order.
    const host = own && bestHostOf(own)
    const before = this.#view
    const fields = {
      degraded,
      isDraining,
      adminNetworks: adminNetworksIn([...this.#others.values()]),
      ...(address === undefined ? {} : { address }),
      ...(host === undefined ? {} : { host }),
      ...(own?.isBehindNat === true && { isBehindNat: true as const }),
      ...(pool && { poolCapacity: pool.connections, poolRoom: pool.freeLow }),
      ...(machine?.spare && { isSpare: true as const })
    }
    const isSame =
      before?.degraded === degraded &&
      before.isDraining === isDraining &&
      before.address === address &&
      before.host === host &&
      before.isBehindNat === fields.isBehindNat &&
      before.poolCapacity === fields.poolCapacity &&
      before.poolRoom === fields.poolRoom &&
      before.isSpare === fields.isSpare &&
      isDeepStrictEqual(before.adminNetworks, fields.adminNetworks)
    if (isSame) return before
    const users = before?.users ?? [...this.#users.values()]
    this.#view = {
      ...fields,
      users,
      rows: this.#rows,
      nodes: () => this.#nodes(),
      isVoter: node => this.#members.get(node)?.isVoter === true,
      keptCounts: () => this.#keptCounts(self.id),
      proxyPool: () => this.#proxyPool(),
      proxies: () => this.#proxies(self.id),
      hasOpenProxy: () => this.#proxies(self.id).some(isOpenToAll),
      zone: () => this.#zone(),
      candidates: load => this.#candidates(self.id, load)
    }
    return this.#view
  }

  #rowsOf(topic: string): Map<string, FeedRow> {
    if (topic === KEPT_COUNTS) return this.#kept
    return topic === SESSIONS ? this.#loads : topic === NAME_SERVERS.name ? this.#nameServers : this.#feeds
  }

  #keptCounts(self: string): readonly KeptCount[] {
    return [...this.#kept.values()]
      .filter(({ origin }) => this.#members.get(origin)?.publishes?.includes(KEPT_COUNTS) === true)
      .flatMap(keptIn)
      .filter(({ node }) => node === self)
  }

  #proxies(self: string): readonly RunningProxy[] {
    return [...this.#loads.values()].flatMap(row => {
      const [member, load] = [this.#members.get(row.origin), loadOf(row)] // A role that stops leaves an empty row.
      if (member === undefined || load === undefined || !(member.reachable || member.id === self)) return []
      return [proxyOf(member, this.#feeds.get(member.id), load.accepting)]
    })
  }

  #candidates(self: string, own: Load): readonly Candidate[] {
    const members = [...this.#members.values()]
    const all = candidatesOf(members, this.#loads, self, own)
    if (!members.some(({ isBehindNat }) => isBehindNat)) return all
    const proxies = this.#proxies(self)
    const hidden = new Set(proxies.filter(({ isHidden }) => isHidden).map(({ id }) => id))
    return proxies.some(isOpenToAll) ? all.filter(({ id }) => !hidden.has(id)) : all
  }

  /** A name server names its main zone first. All must agree, because this role cannot read their settings. */
  #zone(): string | undefined {
    const zones = [...this.#nameServers.values()]
      .filter(({ origin }) => this.#members.get(origin)?.reachable)
      .flatMap(({ facts }) => NAME_SERVERS.schema.safeParse(facts).data?.zones?.[0] ?? [])
    return new Set(zones).size === 1 ? zones.find(zone => /^[\w.-]{1,253}$/.test(zone)) : undefined
  }

  #definition<Of extends Kind>(kind: Of, name: string | undefined): DefinitionOf<Of> | undefined {
    return readRows(
      kind,
      [...this.#others.values()].filter(row => row.name === name)
    )[0]?.definition
  }

  #proxyPool(): string | undefined {
    const proxies = new Set(this.#nodes().map(({ name }) => name))
    return readRows(
      MACHINE_STATE,
      [...this.#others.values()].filter(({ name }) => proxies.has(name))
    )
      .map(({ definition }) => definition.pool)
      .sort()
      .find(pool => pool !== '')
  }

  #nodes(): readonly NodeRow[] {
    const members = [...this.#members.values()]
    const unknown = new Set(missing({ members, feeds: [...this.#feeds.values()] }, USERS).map(({ id }) => id))
    return members
      .filter(({ id }) => this.#feeds.has(id) || unknown.has(id))
      .map(({ id, name, reachable }) => ({
        name,
        reachable,
        facts: (this.#feeds.get(id)?.facts['users'] ?? null) as SyncFacts | null
      }))
  }
}
