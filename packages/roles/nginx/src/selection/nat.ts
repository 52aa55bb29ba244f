/** What NAT means for the way from a balancer to an instance. Pure. */
import { separatedByNat } from '@hivemind/contracts'
import { addressesOf, type MemberRow, type PublishedService } from '@hivemind/role'
import type { Instance } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'

/** An instance whose node is behind NAT, with the names of the balancers that do not share its router. */
export interface SeparatedOffer {
  readonly service: string
  readonly node: string
  readonly balancers: readonly string[]
}

/** How a balancer must treat an instance; undefined if NAT is not in the way. */
export function natOf(
  { instance, address, protocol }: PublishedService,
  node: MemberRow,
  balancer: MemberRow | undefined
): Instance['nat'] {
  if (!separatedByNat(balancer ?? {}, node)) return undefined
  // A guest is reached through a tunnel, which only a second router can prevent.
  if (instance !== undefined) return balancer?.isBehindNat === true && protocol === 'tcp' ? 'tunnelled' : undefined
  const isPrivate = address === null || addressesOf(node).includes(address)
  if (protocol === 'udp') return isPrivate ? 'unusable' : undefined
  return isPrivate && balancer?.isBehindNat === true ? 'unusable' : 'unproven'
}

/** Two homes may use one address. For this balancer it means the instance in its own, so the other is left out. */
export function withoutNamesakes<Offer extends Pick<Instance, 'nat' | 'port'> & { readonly host: string }>(
  offers: readonly Offer[]
): readonly Offer[] {
  const near = new Set(offers.filter(({ nat }) => nat === undefined).map(({ host, port }) => `${host} ${port}`))
  return offers.filter(({ nat, host, port }) => nat !== 'unusable' || !near.has(`${host} ${port}`))
}

export function separatedOffers(
  offers: ReadonlyArray<Readonly<Record<'service' | 'node' | 'host', string>>>,
  members: readonly MemberRow[],
  balancers: readonly MemberRow[]
): readonly SeparatedOffer[] {
  const behindNat = new Map(members.filter(({ isBehindNat }) => isBehindNat).map(member => [member.name, member]))
  return offers.flatMap(({ service, node, host }) => {
    const member = behindNat.get(node)
    if (member === undefined || !addressesOf(member).includes(host)) return []
    const names = balancers
      .filter(balancer => separatedByNat(balancer, member))
      .map(({ name }) => name)
      .sort()
    return names.length === 0 ? [] : { service, node, balancers: names }
  })
}

/** What somebody who gives a route these targets must know. */
export const natNotes = (to: Route['to'], separated: readonly SeparatedOffer[]): readonly string[] =>
  separated
    .filter(({ service }) => to.some(target => `${target}/`.startsWith(`service:${service}/`)))
    .map(
      ({ service, node, balancers }) =>
        `${node} is behind NAT, so balancers outside its network (${balancers.join(', ')}) cannot reach ${service} there`
    )
