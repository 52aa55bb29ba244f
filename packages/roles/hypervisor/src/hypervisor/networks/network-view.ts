/**
 * What other nodes say about their guests, keys and services. It changes often, and concerns only the networks. Pure.
 */
import { GUEST_NETWORKS, type GuestNetworksReport } from '@hivemind/contracts'
import { type FeedRow, type MemberRow, SERVICES, type StateChanges } from '@hivemind/role'

export interface NetworkView {
  /**
   * Whether the log has the manifest of this release, with these topics. After an upgrade, that is when it was
   * finished, and so every node understands them.
   */
  readonly isUpgraded: boolean
  readonly members: readonly MemberRow[]
  /** By the id of the hypervisor. */
  readonly reports: ReadonlyMap<string, GuestNetworksReport>
  readonly services: readonly FeedRow[]
}

export const NO_NETWORK_VIEW: NetworkView = { isUpgraded: false, members: [], reports: new Map(), services: [] }

export class NetworkTracker {
  readonly #reports = new Map<string, GuestNetworksReport>()
  readonly #services = new Map<string, FeedRow>()
  #view: NetworkView | null = null

  apply ({ members, feeds }: StateChanges): void {
    const isOurs = ({ topic }: Pick<FeedRow, 'topic'>): boolean => topic === SERVICES || topic === GUEST_NETWORKS.name
    const [put, drop] = [feeds.put.filter(isOurs), feeds.drop.filter(isOurs)]
    if (members.put.length + members.drop.length + put.length + drop.length > 0) this.#view = null
    for (const { topic, origin } of [...drop, ...put])
      (topic === SERVICES ? this.#services : this.#reports).delete(origin)
    for (const row of put) {
      if (row.topic === SERVICES) this.#services.set(row.origin, row)
      const report = row.topic === SERVICES ? undefined : GUEST_NETWORKS.schema.safeParse(row.facts).data
      if (report !== undefined) this.#reports.set(row.origin, report)
    }
  }

  /** @returns the same object while nothing has changed */
  view (members: ReadonlyMap<string, MemberRow>, self: string): NetworkView {
    this.#view ??= {
      isUpgraded: members.get(self)?.publishes?.includes(GUEST_NETWORKS.name) === true,
      members: [...members.values()], reports: new Map(this.#reports), services: [...this.#services.values()]
    }
    return this.#view
  }
}
