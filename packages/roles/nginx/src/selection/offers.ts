/**
 * Selects the offers from the state of the cluster. An offer is an instance of a service as its node has published it.
 * Pure.
 *
 * The balancers publish themselves as a service too. Their offers are left out, so an application may use the same
 * name, and a route never leads back to a balancer. DNS returns both; on a node that has both, it returns the
 * application.
 */
import { closedRangeOf, GUEST_KINDS, guestLabel, loggedGuest, RETEST_TAG } from '@hivemind/contracts'
import {
  addressesOf,
  availabilityOf,
  didYouMean,
  ipFamily,
  type PublishedService,
  publishedServices,
  type RoleState,
  SERVICES,
  serviceAddresses
} from '@hivemind/role'
import { canonicalAddress } from '@hivemind/system/sockets'
import type { Instance } from '../routes/instance.ts'
import { closedProblem, type TargetRule } from '../routes/target-rule.ts'
import { natOf } from './nat.ts'

/** The tag by which balancers recognise their own service. */
export const BALANCER_TAG = 'hivemind-balancer'

/** A service on one node. */
export interface Offer extends Pick<Instance, 'nat'> {
  readonly service: string
  readonly node: string
  /** The ID of its guest, or `ID.NODE` if it was registered with an ID, or else the name of its node. */
  readonly name: string
  readonly isGuest: boolean
  readonly tags: readonly string[]
  /** The round of tests that the deployer asks for. */
  readonly round?: string
  readonly host: string
  readonly port: number
  readonly udp: boolean
  /** `unconfirmed` while its agent is away, or has not checked it yet; null when it fails. */
  readonly state: 'active' | 'standby' | 'unconfirmed' | null
  /** Why the target rule forbids this address; null if it does not. That takes effect when the upgrade is finished. */
  readonly refusal: string | null
}

/** The offers of all nodes, sorted by the name of the node. */
export function selectOffers({ members, feeds, resources, self }: RoleState, rule: TargetRule): readonly Offer[] {
  const rows = new Map(feeds.filter(({ topic }) => topic === SERVICES).map(row => [row.origin, row]))
  const isForged = forgedReplicaTest(resources)
  const rounds = new Map(
    resources
      .filter(({ kind, tags }) => kind === GUEST_KINDS.guest && RETEST_TAG in tags)
      .map(({ id, tags }) => [guestLabel(id), tags[RETEST_TAG]])
  )
  const balancer = members.find(({ id }) => id === self.id)
  return members
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
    .flatMap(member => {
      // This node can reach itself, whatever others observe.
      const node = { addresses: addressesOf(member), reachable: member.reachable || member.id === self.id }
      return publishedServices(rows.get(member.id) ?? { facts: {} })
        .services.map(one => named(one, member.name))
        .filter(
          service => !service.tags.includes(BALANCER_TAG) && (member.id === self.id || !isForged(service, member.id))
        )
        .flatMap((service): readonly Offer[] => {
          const addresses = serviceAddresses(node, service)
          const host = addresses.find(one => ipFamily(one) === 4) ?? addresses[0]
          const state = availabilityOf(node, service) ?? (service.health === 'failing' ? null : 'unconfirmed')
          const { port, tags, offerName: name } = service
          const offer = {
            service: service.name,
            node: member.name,
            udp: service.protocol === 'udp',
            isGuest: service.instance !== undefined
          }
          if (host === undefined) return []
          const isOwn = service.address === null || ownsAddress(service, node.addresses, member.id === self.id, rule)
          const refusal = isOwn ? null : closedProblem({ host, port }, rule)
          const round = rounds.get(name)
          const nat = natOf(service, member, balancer)
          return [{ ...offer, name, tags, host, port, state, refusal, ...(round && { round }), ...(nat && { nat }) }]
        })
    })
}

/**
 * Name an instance, and leave the field `instance` to guests. An operator chooses the ID of a registration, so that ID
 * must never pass for a guest's, which opens the networks and routes of applications. Groups select it like a tag.
 */
function named(service: PublishedService, node: string): PublishedService & { readonly offerName: string } {
  const { instance, ...plain } = service
  if (instance === undefined || service.registered !== true) return { ...service, offerName: instance ?? node }
  return { ...plain, tags: [...plain.tags, instance], offerName: `${instance}.${node}` }
}

/**
 * Routes admit the replicas of an application by their IDs, which every node can read. So an instance with the ID or an
 * address of a replica counts only if the log has that replica on the publishing node, with that address and service.
 */
function forgedReplicaTest(resources: RoleState['resources']): (service: PublishedService, node: string) => boolean {
  const replicas = resources
    .filter(({ kind }) => kind === GUEST_KINDS.guest)
    .flatMap(({ id, parent, definition }) => {
      const guest = loggedGuest.safeParse(definition).data
      return guest?.replica === undefined ? [] : { ...guest, id, parent }
    })
  const byId = new Map(replicas.map(one => [guestLabel(one.id), one]))
  const addresses = new Set(replicas.flatMap(({ networks }) => networks.map(card => card.address)))
  return ({ instance, address, name, port }, node) => {
    if (instance === undefined) return false
    const replica = byId.get(instance)
    if (replica === undefined) return address !== null && addresses.has(canonicalAddress(address))
    const { parent, networks, services } = replica
    return (
      parent !== node ||
      !networks.some(card => card.address === address) ||
      !services.some(one => one.name === name && one.port === port)
    )
  }
}

/**
 * Whether a node may offer a service at a closed address. An address in an application's network is accepted only for a
 * guest. Any other closed address leads to this machine or its link. It is accepted from this node, where only an admin
 * can register it, and from a node whose own address is of the same kind, as in a lab.
 */
function ownsAddress(
  { address, instance }: PublishedService,
  ofNode: readonly string[],
  isSelf: boolean,
  { networks }: TargetRule
): boolean {
  const closed = closedRangeOf(address ?? '', networks)
  if (closed?.kind === 'application') return instance !== undefined
  return isSelf || ofNode.some(one => closedRangeOf(one)?.what === closed?.what)
}

/** Warn of targets that no node offers. They are accepted, because a route may come before its service. */
export const unknownServiceNotes = (to: readonly string[], offered: readonly string[]): readonly string[] =>
  to
    .flatMap(target => /^service:([^/]+)/.exec(target)?.[1] ?? [])
    .filter(service => !offered.includes(service))
    .map(service => `no node currently offers a service "${service}"${didYouMean(service, offered)}`)
