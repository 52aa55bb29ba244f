/**
 * The services of the cluster that replicas offer, and that routes lead to. Pure.
 *
 * A route leads to one, and balancers test only the instances of that. So the replicas of a renamed service also offer
 * the former name: the route keeps it during the rollout, and treats them like those of any new revision.
 */
import { isUdp } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { listOf, type Replica } from '../cluster.ts'
import { type Entrance, entrancesOf } from '../names.ts'
import type { Situation, Version } from '../situation.ts'

interface Offer { readonly name: string, readonly port: number, readonly protocol?: 'udp' }

/** What a guest can have. */
const OFFERS_MAX = 40

const offerAt = (name: string, { port, match }: Entrance): Offer =>
  ({ name, port, ...isUdp(match) && { protocol: 'udp' } })

export function offersOf (version: Version, at: Situation): readonly Offer[] {
  const entrances = entrancesOf(at.name, version)
  const own = entrances.map(entrance => offerAt(entrance.offer, entrance))
  const inherited = entrances.flatMap(entrance => inheritedBy(entrance, entrances, at) ?? [])
  return [...new Map([...own, ...inherited].map(offer => [offer.name, offer])).values()].slice(0, OFFERS_MAX)
}

/** An instance must pass the tests of all routes to its service, so only one that gets all of them can inherit it. */
function inheritedBy (entrance: Entrance, entrances: readonly Entrance[], at: Situation): Offer | undefined {
  const { key, port } = entrance
  const former = at.formerOf(key)
  if (former === undefined) return undefined
  const { version, entrance: { offer } } = former
  const withOffer = (one: Version | undefined): readonly Entrance[] =>
    one === undefined ? [] : entrancesOf(at.name, one).filter(other => other.offer === offer)
  const getsAll = withOffer(version).every(old => entrances.some(one => one.key === old.key && one.port === port))
  return getsAll && withOffer(at.target.get(version.name)).length === 0 ? offerAt(offer, entrance) : undefined
}

/** Whether a route, as it is, would reach a replica at the port that its revision means. */
export const leadsTo = ({ definition }: ResourceRow, { row }: Replica, { port }: Entrance): boolean =>
  listOf<Offer>(row.definition['services'])
    .some(offer => offer.port === port && listOf(definition['to'])[0] === `service:${offer.name}`)
