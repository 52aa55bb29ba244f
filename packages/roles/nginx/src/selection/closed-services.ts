/** Finds the services of admin-only applications, which are closed targets like the addresses behind them. Pure. */
import {
  APPLICATION_TAG,
  GUEST_KINDS,
  isMarked,
  loggedGuest,
  needsAdmin,
  ROUTE,
  replicaFields
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { isDeployed } from '../routes/protection.ts'
import { validRoute } from '../routes/route.ts'
import type { ClosedService } from '../routes/target-rule.ts'

const ofKind = (rows: readonly ResourceRow[], wanted: string): ResourceRow[] =>
  rows.filter(({ kind }) => kind === wanted)

/**
 * A balancer sees no releases. It recognises such an application as a hypervisor does, by the mark on its networks and
 * by the rights of its replicas. A stopped service has no replicas, so its name is taken from its own routes.
 */
export function selectClosedServices(resources: readonly ResourceRow[]): readonly ClosedService[] {
  const replicas = ofKind(resources, GUEST_KINDS.guest).flatMap(({ definition }) => {
    const replica = replicaFields.safeParse(definition['replica']).data
    return replica === undefined ? [] : { definition, replica }
  })
  const closed = new Set([
    ...ofKind(resources, GUEST_KINDS.network)
      .filter(isMarked)
      .flatMap(({ tags }) => tags[APPLICATION_TAG] ?? []),
    ...replicas.flatMap(({ replica }) => (needsAdmin({ ...replica, volumes: [] }) ? replica.application : []))
  ])
  const offered = replicas.flatMap(({ definition, replica: { application } }) => {
    const services = closed.has(application) ? (loggedGuest.safeParse(definition).data?.services ?? []) : []
    return services.map(({ name }) => [name, application] as const)
  })
  const routed = ofKind(resources, ROUTE.name)
    .filter(isDeployed)
    .flatMap(row => {
      const application = row.tags[APPLICATION_TAG] ?? ''
      const [target] = closed.has(application) ? (validRoute(row)?.targets ?? []) : []
      return target?.type === 'service' ? [[target.service, application] as const] : []
    })
  return [...new Map([...routed, ...offered])]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([service, application]) => ({ service, application }))
}
