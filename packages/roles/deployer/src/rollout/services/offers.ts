/**
 * The *offers* of a replica: the names and ports under which it registers in the cluster's service discovery. Pure.
 *
 * A route leads to one such name, and the balancers test only the instances of that name. So the replicas of a renamed
 * service also offer the former name. The route keeps that name during the rollout, and treats them like the replicas
 * of any new revision.
 */
import { isUdp } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { ServiceVersion } from '../../state/applications.ts'
import { type Ingress, ingressesOf } from '../../state/names.ts'
import { listOf, type Replica } from '../../state/snapshot.ts'
import type { RolloutState } from '../model/rollout-state.ts'

interface Offer {
  readonly name: string
  readonly port: number
  readonly protocol?: 'udp'
}

/** The definition of a guest allows no more. */
const OFFERS_MAX = 40

const offerAt = (name: string, { port, match }: Ingress): Offer => ({
  name,
  port,
  ...(isUdp(match) && { protocol: 'udp' })
})

export function offersOf(version: ServiceVersion, rollout: RolloutState): readonly Offer[] {
  const ingresses = ingressesOf(rollout.name, version)
  const own = ingresses.map(ingress => offerAt(ingress.offer, ingress))
  const inherited = ingresses.flatMap(ingress => inheritedBy(ingress, ingresses, rollout) ?? [])
  return [...new Map([...own, ...inherited].map(offer => [offer.name, offer])).values()].slice(0, OFFERS_MAX)
}

/**
 * An instance must pass the tests of all routes that lead to its name. So a service inherits a former name only if it
 * takes over all of those routes, and the former owner no longer uses the name.
 */
function inheritedBy(ingress: Ingress, ingresses: readonly Ingress[], rollout: RolloutState): Offer | undefined {
  const { key, port } = ingress
  const former = rollout.formerOwnerOf(key)
  if (former === undefined) return undefined
  const {
    version,
    ingress: { offer }
  } = former
  const withOffer = (one: ServiceVersion | undefined): readonly Ingress[] =>
    one === undefined ? [] : ingressesOf(rollout.name, one).filter(other => other.offer === offer)
  const getsAll = withOffer(version).every(old => ingresses.some(one => one.key === old.key && one.port === port))
  return getsAll && withOffer(rollout.target.get(version.name)).length === 0 ? offerAt(offer, ingress) : undefined
}

/** Whether a route, as it is, would reach a replica at the port that its revision means. */
export const leadsTo = ({ definition }: ResourceRow, { row }: Replica, { port }: Ingress): boolean =>
  listOf<Offer>(row.definition['services']).some(
    offer => offer.port === port && listOf(definition['to'])[0] === `service:${offer.name}`
  )
