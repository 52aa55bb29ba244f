/**
 * Services in the state of a role: which instances get traffic now. The name server answers with the same ones.
 *
 * Each node publishes its instances as facts on the topic `services`: `service/NAME`, or `service/NAME/INSTANCE` if it
 * may have several. Facts come from other nodes, so they are checked.
 */
import { ipFamily, NAMES, parseHostPort } from '@hivemind/base'
import * as z from 'zod'
import type { FeedRow, MemberRow, RoleState } from './state.ts'

/** The feed topic of services. */
export const SERVICES = 'services'

/** Names of services are labels of DNS names (RFC 1035 2.3.1). */
export const SERVICE_NAME = NAMES.label.pattern

const serviceFact = z.object({
  port: z.int().min(1).max(65_535),
  protocol: z.enum(['tcp', 'udp']),
  tags: z.array(z.string().regex(SERVICE_NAME)).max(16),
  address: z
    .string()
    .refine(text => ipFamily(text) !== 0)
    .optional(),
  health: z.enum(['unknown', 'passing', 'failing']),
  reason: z.string().max(256).default(''),
  standby: z.boolean().default(false),
  /** Set if it comes from `hivemind service register`. */
  registered: z.boolean().optional()
})

/** A service as one node publishes it. */
export interface PublishedService extends Omit<z.output<typeof serviceFact>, 'address'> {
  readonly name: string
  /** Tells apart several instances on one node: the ID of a guest, or of a registration. It is a label of DNS. */
  readonly instance?: string
  /** Null for the addresses of the node. */
  readonly address: string | null
}

/** The services that a node publishes on the topic `services`, and the keys of facts that are none. */
export function publishedServices({ facts }: Pick<FeedRow, 'facts'>): {
  readonly services: readonly PublishedService[]
  readonly invalidKeys: readonly string[]
} {
  const services: PublishedService[] = []
  const invalidKeys: string[] = []
  for (const [key, value] of Object.entries(facts)) {
    const [, name = '', instance] = /^service\/([^/]*)(?:\/(.*))?$/.exec(key) ?? []
    const { data: read } = serviceFact.safeParse(value)
    if (read !== undefined && SERVICE_NAME.test(name) && SERVICE_NAME.test(instance ?? name))
      services.push({ ...read, name, ...(instance === undefined ? {} : { instance }), address: read.address ?? null })
    else invalidKeys.push(key.slice(0, 80))
  }
  return { services, invalidKeys }
}

/** The IP addresses of a node, without ports, sorted. */
export const addressesOf = ({ addresses }: Pick<MemberRow, 'addresses'>): readonly string[] =>
  [...new Set(addresses.flatMap(ipAddressIn))].sort()

/** The IP address of `10.0.0.5:7946` or `[fd00::5]:7946`; none for host names and multiaddresses. */
function ipAddressIn(text: string): readonly string[] {
  try {
    const { host } = parseHostPort(text)
    return ipFamily(host) === 0 || host === '0.0.0.0' || host === '::' ? [] : [host]
  } catch {
    return []
  }
}

type Node = Pick<MemberRow, 'reachable' | 'addresses' | 'isDraining'>

/** Addresses at which a node offers a service. */
export const serviceAddresses = (
  { addresses }: Pick<Node, 'addresses'>,
  { address }: Pick<PublishedService, 'address'>
): readonly string[] => (address === null ? addresses : [address])

/** Whether an instance can get traffic: always, only while no other instance can (`standby`), or not (null). */
export function availabilityOf(node: Node, service: PublishedService): 'active' | 'standby' | null {
  if (!node.reachable || service.health !== 'passing' || serviceAddresses(node, service).length === 0) return null
  return service.standby ? 'standby' : 'active'
}

/**
 * The instances of a service with the lowest rank get its traffic: the active ones, or else the standbys, and those of
 * drained nodes only if they are the last. Null for one that cannot get any.
 */
export function rankOf(node: Node, service: PublishedService): number | null {
  if (availabilityOf(node, service) === null) return null
  return (node.isDraining === true ? 2 : 0) + (service.standby ? 1 : 0)
}

/** An instance of a service that gets traffic. */
export interface ServiceInstance {
  /** Name and id of its node. */
  readonly node: string
  readonly member: string
  /** IP addresses; at least one. */
  readonly addresses: readonly string[]
  readonly port: number
  readonly protocol: 'tcp' | 'udp'
  readonly tags: readonly string[]
}

type ServiceState = Pick<RoleState, 'members' | 'feeds' | 'self'>

/**
 * The instances that get traffic now, by service, and by the name of their node: the same as in DNS. The role must have
 * `members: true` and `feeds: ['services']` in `watches`.
 */
export function instancesByService({
  members,
  feeds,
  self
}: ServiceState): ReadonlyMap<string, readonly ServiceInstance[]> {
  const published = new Map(feeds.filter(({ topic }) => topic === SERVICES).map(row => [row.origin, row]))
  const all = members.flatMap(({ id, name, addresses, reachable, isDraining }) => {
    const row = published.get(id)
    if (row === undefined) return []
    // This node can reach itself, whatever others observe.
    const node = { addresses: addressesOf({ addresses }), reachable: reachable || id === self.id, isDraining }
    return publishedServices(row).services.map(found => {
      const { port, protocol, tags } = found
      const instance = { node: name, member: id, addresses: serviceAddresses(node, found), port, protocol, tags }
      return { service: found.name, instance, rank: rankOf(node, found) }
    })
  })
  return new Map(
    [...Map.groupBy(all, ({ service }) => service)].map(([service, found]) => {
      const best = Math.min(...new Set(found.flatMap(({ rank }) => rank ?? [])))
      const instances = found.filter(({ rank }) => rank === best).map(({ instance }) => instance)
      return [service, instances.sort((one, other) => (one.node < other.node ? -1 : 1))]
    })
  )
}

/** The instances of one service that get traffic now, as `instancesByService`. */
export const instancesOf = (state: ServiceState, service: string): readonly ServiceInstance[] =>
  instancesByService(state).get(service) ?? []
