/** The instances of services that this node knows from the feeds. A voter knows those of all nodes. Pure. */
import type { ServiceInstance } from '@hivemind/api'
import { parsePeerAddress } from '@hivemind/base'
import { type Control, isUnreachable, type Member } from '@hivemind/control'
import type { StoredContents } from '@hivemind/feed'
import { publishedServices } from '@hivemind/role/protocol'
import { parseFacts } from '../../facts/observations.ts'

/** The facts on the topic `services`, by the ID of their node. */
export type Published = ReadonlyMap<string, StoredContents>
type Services = ReturnType<typeof publishedServices>['services']

/** A voter reads all instances at each check for problems, and they rarely change. */
const parsed = new WeakMap<StoredContents, Services>()

export function servicesIn(stored: StoredContents | undefined): Services {
  if (stored === undefined) return []
  const services = parsed.get(stored) ?? publishedServices({ facts: parseFacts(stored.contents.facts) }).services
  parsed.set(stored, services)
  return services
}

export const hostOf = ({ addresses: [first = '127.0.0.1'] }: Member): string => parsePeerAddress(first, 1).host

export const instancesIn = (control: Pick<Control, 'members' | 'failures'>, published: Published): ServiceInstance[] =>
  [...control.members.values()].flatMap(member =>
    servicesIn(published.get(member.id)).map(
      ({ name, address, ...rest }): ServiceInstance => ({
        service: name,
        node: member.name,
        address: address ?? hostOf(member),
        ...rest,
        ...(isUnreachable(control, member.id) && { health: 'unknown', reason: 'its node is unreachable' })
      })
    )
  )
