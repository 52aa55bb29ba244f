/** Tells beforehand what the networks that a release adds will take away. Pure. */
import { GUEST_KINDS, HYPERVISOR_OFFERS, networkDefinition, newNetworkLosses, readFacts } from '@hivemind/contracts'
import type { NamedSpec } from '../../state/applications.ts'
import { networkName } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'

/** Further networks would repeat the same warnings. */
const NETWORKS_MAX = 4

export function networkLosses(app: string, services: readonly NamedSpec[], snapshot: Snapshot): string[] {
  const { view } = snapshot
  const names = services
    .flatMap(({ spec }) => spec.networks.filter(({ external }) => !external).map(one => networkName(app, one, spec)))
    .filter(name => snapshot.find(GUEST_KINDS.network, name) === undefined)
  const offers = readFacts(HYPERVISOR_OFFERS, view.feeds)
  const hosts = view.members.flatMap(({ id, name, observedAddress }) => {
    const facts = offers.get(id)?.facts
    return facts === undefined ? [] : { name, observedAddress, features: facts.node.features, routes: facts.routes }
  })
  const networks = snapshot.networks.map(({ definition }) => definition)
  return [...new Set(names)].slice(0, NETWORKS_MAX).flatMap(name => {
    const definition = networkDefinition({ ...view, networks }, false)
    if (definition === null) return []
    networks.push(definition)
    return newNetworkLosses(name, definition, hosts)
  })
}
