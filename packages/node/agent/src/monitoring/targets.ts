/** The agents and the instances of services, as targets for Prometheus and as dependencies for `why`. Pure. */
import type { TargetGroup } from '@hivemind/api'
import { type NodeId, parseHostPort, withPort } from '@hivemind/base'
import { type Control, isUnreachable, type Member } from '@hivemind/control'
import type { StoredContents } from '@hivemind/feed'
import type { Kernel } from '@hivemind/kernel'
import { SERVICES } from '@hivemind/role/protocol'
import { hostOf, servicesIn } from './services/instances.ts'

export interface Registration {
  readonly service: string
  readonly node: string
  readonly id?: string
}

type Members = Pick<Control, 'members' | 'voters' | 'failures'>

const ANY_ADDRESS: ReadonlySet<string> = new Set(['0.0.0.0', '::'])

/**
 * Every member, also one that is down. A voter whose HTTPS port is open is scraped there. Any other node is
 * scraped through this agent: it needs no open port and no trusted certificate, and never gets the token of Prometheus.
 *
 * @param httpsOf - where the port of a node listens
 * @param relay - the address at which Prometheus has reached this agent
 */
export const nodeTargets = (control: Members, httpsOf: (id: NodeId) => string | null, relay: string): TargetGroup[] =>
  [...control.members.values()].map(member => {
    const address = control.voters.includes(member.id) ? httpsAddress(member, httpsOf(member.id)) : null
    return {
      targets: [address ?? relay],
      labels: {
        instance: member.name,
        ...(address === null && { __param_node: member.name }),
        ...labelsOf(control, member)
      }
    }
  })

function httpsAddress(member: Member, listen: string | null): string | null {
  if (listen === null) return null
  const { host, port } = parseHostPort(listen)
  return withPort(ANY_ADDRESS.has(host) ? hostOf(member) : host, port)
}

/** Every instance, whatever its health: Prometheus finds out by itself which ones are down. */
export const serviceTargets = (
  control: Members,
  published: ReadonlyMap<string, StoredContents>,
  wanted: string | undefined
): TargetGroup[] =>
  [...control.members.values()].flatMap(member => {
    const services = servicesIn(published.get(member.id))
    return services
      .filter(({ name }) => wanted === undefined || name === wanted)
      .map(service => ({
        targets: [withPort(service.address ?? hostOf(member), service.port)],
        labels: {
          ...labelsOf(control, member),
          __meta_hivemind_service: service.name,
          ...(service.registered && service.instance !== undefined && { __meta_hivemind_service_id: service.instance }),
          __meta_hivemind_health: isUnreachable(control, member.id) ? 'unknown' : service.health,
          __meta_hivemind_service_tags: `,${service.tags.join(',')},`
        }
      }))
  })

/**
 * The nodes that have registered each service. Guests are left out: the log tells where those are now, while
 * the facts of a dead node still list instances that have moved.
 */
export const registrationsIn = ({ control, topics }: Pick<Kernel, 'control' | 'topics'>): readonly Registration[] =>
  [...control.members.values()].flatMap(({ id, name: node }) =>
    servicesIn(topics.get(SERVICES)?.stored.get(id))
      .filter(({ instance, registered }) => instance === undefined || registered === true)
      .map(({ name, instance }) => ({ service: name, node, ...(instance !== undefined && { id: instance }) }))
  )

const labelsOf = ({ voters }: Members, { id, name, tags = {} }: Member): Record<string, string> => ({
  __meta_hivemind_node: name,
  __meta_hivemind_voter: String(voters.includes(id)),
  ...Object.fromEntries(
    Object.entries(tags).map(([key, value]) => [`__meta_hivemind_tag_${key.replace(/[^a-z0-9]/g, '_')}`, value])
  )
})
