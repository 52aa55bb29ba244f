/**
 * What a token with the permission `deployer` may order for one of its applications. The whole release must be within
 * its scope, also the parts that somebody else has applied, because the token chooses the code that uses them. Pure.
 */

import { appOfImage, matchText, ROUTE, UNKNOWN_IMAGE } from '@hivemind/contracts'
import { coversApp, coversHost, isGranted, type ScopeGrant, type TokenScope } from '@hivemind/role'
import type { Run } from '../../kinds.ts'
import { someOf } from '../../lists.ts'
import { type NamedSpec, ownValue, type ServiceVersion } from '../../state/applications.ts'
import { runningReleases, type ScaledService } from '../../state/history.ts'
import { ingressesOf, TAGS } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { supportsRuntimeOptions } from '../../stored.ts'
import type { View } from '../../view.ts'
import type { Draft } from '../draft.ts'
import { asRun, quotaRefusals, unlimitedRefusals } from './quota.ts'

const unlessGranted = (scope: TokenScope, grant: ScopeGrant, what: string): string[] =>
  isGranted(scope, grant) ? [] : [`${what} needs a token that was created with --grant ${grant}`]

/** An imported image belongs to no application, but it may be the private code of one. */
const grantRefusals = (scope: TokenScope, { spec: { ports, pool, image, filesImage } }: NamedSpec): string[] => [
  ...(ports.length === 0 ? [] : unlessGranted(scope, 'ports', 'a published port')),
  ...(pool === undefined ? [] : unlessGranted(scope, 'pools', 'a pool')),
  ...[image, filesImage]
    .filter(name => name !== undefined && name !== UNKNOWN_IMAGE && appOfImage(name) === undefined)
    .flatMap(name => unlessGranted(scope, 'images', `the imported image ${name}`))
]

/**
 * A token must not get at the traffic of others. A longer path would take requests and cookies away from the owner of a
 * host, and so would a service with a name to which somebody else's route leads.
 */
function routeRefusals(scope: TokenScope, app: string, service: NamedSpec, { resources }: View): string[] {
  const foreign = resources.filter(({ kind, tags }) => kind === ROUTE.name && !coversApp(scope, tags[TAGS.app]))
  const isTaken = (field: string, value: string): boolean =>
    foreign.some(({ definition }) => [definition[field]].flat().includes(value))
  return ingressesOf(app, service).flatMap(({ isHttp, match: { host }, offer }) => {
    if (isHttp && !coversHost(scope, host))
      return `the host ${host} is not allowed for this token (${someOf(scope.hosts) || 'it has none'})`
    if (isHttp && isTaken('host', host)) return `the host ${host} has a route outside this token's applications`
    return isTaken('to', `service:${offer}`) ? `a route outside this token's applications points to ${offer}` : []
  })
}

/**
 * The `*` of a token stands for one label, but that of a route for any number, so such a route reaches beyond every
 * token. A token may only keep those that the application serves already, which gives it no further requests.
 */
function wildcardRefusals(scope: TokenScope, { spec }: NamedSpec, serving: readonly NamedSpec[]): string[] {
  const served = new Set(serving.flatMap(one => one.spec.routes).map(matchText))
  return spec.routes
    .filter(one => one.host.startsWith('*') && coversHost(scope, one.host) && !served.has(matchText(one)))
    .map(
      ({ host }) =>
        `the route ${host} also matches deeper subdomains, which this token does not allow: list each host, or let ` +
        'an operator apply this route once'
    )
}

/** Why these services are beyond the hosts and grants of a token. */
export function scopeRefusals(
  scope: TokenScope,
  { app, shadow }: { readonly app: string; readonly shadow?: object | undefined },
  services: readonly NamedSpec[],
  snapshot: Snapshot
): string[] {
  const { view } = snapshot
  if (!supportsRuntimeOptions(view))
    return ['a deployer needs the hypervisor role; after an upgrade, an admin must run: hivemind upgrade finish']
  const [serving = []] = runningReleases(app, snapshot)
  const refusals = services.flatMap(one =>
    [
      ...grantRefusals(scope, one),
      ...routeRefusals(scope, app, one, view),
      ...wildcardRefusals(scope, one, serving)
    ].map(refusal => `service ${one.name}: ${refusal}`)
  )
  return shadow === undefined ? refusals : [...unlessGranted(scope, 'shadows', 'a shadow'), ...refusals]
}

export function releaseQuotaRefusals(
  scope: TokenScope,
  app: string,
  services: readonly ScaledService[],
  scale: Draft['scale'],
  snapshot: Snapshot
): string[] {
  // If the release fails, the one that serves stays, but without the numbers of `app scale` that this order ends.
  const [serving = []] = runningReleases(app, snapshot, scale)
  return [...unlimitedRefusals(services), ...quotaRefusals(scope, app, [serving, services], snapshot)]
}

/** Why a token may not order `app scale`, whose numbers hold for every release that runs. */
export function scopedScaleRefusals(
  scope: TokenScope,
  app: string,
  scale: Draft['scale'],
  snapshot: Snapshot
): string[] {
  const declared = runningReleases(app, snapshot, {}).flat()
  // A token may undo its own scaling down, also for a service that has had no limit since before the token.
  const isDeclared = (name: string, count: number): boolean =>
    declared.some(one => one.name === name && one.replicas >= count)
  const growing = runningReleases(app, snapshot)
    .flat()
    .filter(({ name, replicas }) => {
      const count = ownValue(scale, name) ?? 0
      return count > replicas && !isDeclared(name, count)
    })
  return [...unlimitedRefusals(growing), ...quotaRefusals(scope, app, runningReleases(app, snapshot, scale), snapshot)]
}

/** Why a token may not order a run, which needs room for one more container unless its release has counted that. */
export function runRefusals(
  scope: TokenScope,
  { app, oneOff }: Run,
  service: ServiceVersion,
  snapshot: Snapshot
): string[] {
  if (oneOff === undefined && service.replicas > 0) return []
  const releases = runningReleases(app, snapshot).map(services => [...services, asRun(service)])
  return [...unlimitedRefusals([service]), ...quotaRefusals(scope, app, releases, snapshot)]
}
