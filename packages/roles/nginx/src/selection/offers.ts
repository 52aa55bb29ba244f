/**
 * Selects the offers from the state of the cluster. An offer is an instance of a service as its node has published it.
 * Pure.
 *
 * The balancers publish themselves as a service too. Their offers are left out, so an application may use the same
 * name, and a route never leads back to a balancer. DNS returns both; on a node that has both, it returns the
 * application.
 */
import { closedRangeOf, publishersOf, ROUTES, readFacts } from '@hivemind/contracts'
import {
  addressesOf, availabilityOf, ipFamily, type PublishedService, publishedServices, type RoleState, serviceAddresses,
  SERVICES
} from '@hivemind/role'
import type { Config } from '../config.ts'
import { closedProblem, type TargetRule } from '../routes/target-rule.ts'
import { isOldBalancer } from '../compat.ts'

/** The tag of the instance as which the role offers itself. */
export const BALANCER_TAG = 'hivemind-balancer'

export type OwnOffer = Pick<Config, 'service' | 'port' | 'address'>

/** A service on one node. */
export interface Offer {
  readonly service: string
  readonly node: string
  /** That of its node, unless that may have several. */
  readonly name: string
  readonly tags: readonly string[]
  readonly host: string
  readonly port: number
  readonly udp: boolean
  /** `unconfirmed` while its agent is away, or has not checked it yet; null when it fails. */
  readonly state: 'active' | 'standby' | 'unconfirmed' | null
  /** Why this balancer does not connect to its address once the upgrade is finished; null if it does. */
  readonly refusal: string | null
}

/** By the name of their node. */
export function selectOffers (
  { members, feeds, self }: RoleState, config: OwnOffer, rule: TargetRule
): readonly Offer[] {
  const rows = new Map(feeds.filter(({ topic }) => topic === SERVICES).map(row => [row.origin, row]))
  const formats = readFacts(ROUTES, feeds)
  const untagged = new Set(
    publishersOf(ROUTES, members).filter(({ id }) => formats.get(id)?.facts.routes?.format === undefined)
  )
  return members.toSorted((one, other) => one.name < other.name ? -1 : 1).flatMap(member => {
    const isBalancer = (service: PublishedService): boolean =>
      service.tags.includes(BALANCER_TAG) || (untagged.has(member) && isOldBalancer(service, member, config))
    // This node can reach itself, whatever others observe.
    const node = { addresses: addressesOf(member), reachable: member.reachable || member.id === self.id }
    return publishedServices(rows.get(member.id) ?? { facts: {} }).services
      .filter(service => !isBalancer(service))
      .flatMap((service): readonly Offer[] => {
        const addresses = serviceAddresses(node, service)
        const host = addresses.find(one => ipFamily(one) === 4) ?? addresses[0]
        const state = availabilityOf(node, service) ?? (service.health === 'failing' ? null : 'unconfirmed')
        const { port, tags, instance: name = member.name } = service
        const offer = { service: service.name, node: member.name, udp: service.protocol === 'udp' }
        if (host === undefined) return []
        const isOwn = service.address === null || ownsAddress(service, node.addresses, member.id === self.id, rule)
        const refusal = isOwn ? null : closedProblem({ host, port }, rule)
        return [{ ...offer, name, tags, host, port, state, refusal }]
      })
  })
}

/**
 * Whether a node may offer a service at a closed address. Only a guest is in the network of an application. Any other
 * such address means this machine or its link, so it counts from this node, where only an admin registers it, and from
 * a node that has such an address itself, as in a lab.
 */
function ownsAddress (
  { address, instance }: PublishedService, ofNode: readonly string[], isSelf: boolean, { networks }: TargetRule
): boolean {
  const closed = closedRangeOf(address ?? '', networks)
  if (closed?.kind === 'application') return instance !== undefined
  return isSelf || ofNode.some(one => closedRangeOf(one)?.what === closed?.what)
}
