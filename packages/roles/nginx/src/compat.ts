/**
 * What the role needs only to work beside balancers of earlier releases, and with the routes that they have left. A
 * balancer leaves out every route that has a field which it does not know, so such fields must not be written until all
 * balancers are upgraded.
 */

import { existsSync, rmSync } from 'node:fs'
import { isStream, isUdp, publishersOf, ROUTES, readFacts, SHADOW_TALLIES } from '@hivemind/contracts'
import type { Context, MemberRow, PublishedService, RoleState } from '@hivemind/role'
import { type Endpoint, replaceFileSync } from '@hivemind/system'
import { addressOf, type Config, portOf } from './config.ts'
import { FILES } from './files.ts'
import type { Pools } from './routes/instance.ts'
import { ADMIN_RULES } from './routes/protection.ts'
import type { Route } from './routes/route.ts'
import { SERVERS_PREFIX, serverId } from './routes/target.ts'
import { CLOSED_SERVICES, TARGET_RULE, type TargetRule } from './routes/target-rule.ts'

/**
 * The version of routes that a balancer can read, which each one publishes. Release 0.1.1 publishes no version, and
 * 0.1.2, which does not know `adminTargets`, publishes 2.
 */
export const ROUTE_FORMAT = 3

const NEW_OPTIONS = {
  protocol: 'protocol',
  allow: 'allow',
  auth: 'auth',
  hsts: 'hsts',
  requestHeaders: 'request-header',
  responseHeaders: 'response-header',
  spread: 'spread',
  groups: 'weights',
  slowPaths: 'slow-paths',
  clusters: 'clusters',
  capacity: 'capacity',
  compress: 'compress'
}

/** What a route has that release 0.1.1 does not know; null for nothing. */
function newFeatureOf(route: Route): string | null {
  if (isStream(route)) return isUdp(route) ? 'a UDP route' : 'a TCP route'
  if (route.targets.some(({ type }) => type === 'socket' || type === 'redirect')) return `the target ${route.to[0]}`
  if (/[^ -~]/.test(route.path)) return 'a path with non-ASCII characters'
  const [, option] = Object.entries(NEW_OPTIONS).find(([field]) => field in route) ?? []
  return option === undefined ? null : `--${option}`
}

/** Why some balancer would leave a route out; null when all read it. */
export function formatProblem(
  route: Route,
  { balancers }: { readonly balancers: ReadonlyArray<{ readonly name: string; readonly isOld: boolean }> }
): string | null {
  const behind = balancers
    .filter(({ isOld }) => isOld)
    .map(({ name }) => name)
    .sort()
  const what = behind.length === 0 ? null : newFeatureOf(route)
  return what === null
    ? null
    : `${what} needs release 0.1.2 on every node with the nginx role; upgrade ${behind.slice(0, 5).join(', ')} first`
}

/** The IDs of the balancers that are known to run release 0.1.1, because they have published no format. */
export const legacyBalancerIds = ({ feeds }: Pick<RoleState, 'feeds'>): ReadonlySet<string> =>
  new Set([...readFacts(ROUTES, feeds)].filter(([, { facts }]) => facts.routes?.format === undefined).map(([id]) => id))

/**
 * Balancers of release 0.1.1 do not tag their own service, so it is recognised by its name, port and address. A
 * balancer that has published nothing yet may run that release too.
 */
export function untaggedBalancerTest(
  { members, feeds }: Pick<RoleState, 'members' | 'feeds'>,
  config: Pick<Config, 'service' | 'port' | 'address'>
): (service: PublishedService, member: MemberRow) => boolean {
  const formats = readFacts(ROUTES, feeds)
  const untagged = new Set(
    publishersOf(ROUTES, members).filter(({ id }) => formats.get(id)?.facts.routes?.format === undefined)
  )
  return ({ name, port, address }, member) =>
    untagged.has(member) &&
    name === config.service &&
    port === portOf(config) &&
    address === (addressOf(config, member.name) ?? null)
}

/** The manifest of release 0.1.1 knows neither shadows nor the topic of their tallies. */
export const supportsShadows = ({ members }: Pick<RoleState, 'members'>): boolean =>
  publishersOf(SHADOW_TALLIES, members).length > 0

/** How release 0.1.1 addressed the test of an instance. A test that was written for it may pass only in this way. */
export const legacyTestOrigin = ({ host }: Pick<Route, 'host'>, instanceId: string) => ({
  host: host.includes('*') ? instanceId : host,
  scheme: 'http'
})

/** What keeps the target rule, which came with release 0.1.3, from taking effect; null if nothing does. */
export function pendingUpgrade(state: RoleState): TargetRule['behind'] {
  const balancers = publishersOf(ROUTES, state.members)
  const published = readFacts(ROUTES, state.feeds)
  if (balancers.length > 0 && state.capabilities?.includes(TARGET_RULE) !== true) return 'manifest'
  const isOld = (id: string): boolean =>
    published.has(id) && (published.get(id)?.facts.routes?.format ?? 1) < ROUTE_FORMAT
  // What this node has published may be from before its upgrade.
  return balancers.some(({ id }) => id !== state.self.id && isOld(id)) ? 'balancers' : null
}

/** Whether `adminTargets` may be written. A balancer of release 0.1.2 would leave such a route out. */
export const supportsAdminTargets = ({ behind }: TargetRule): boolean => behind === null

/** Whether `adminRules` may be written. A balancer of release 0.1.5 would leave such a route out. */
export const supportsAdminRules = ({ capabilities }: Pick<RoleState, 'capabilities'>): boolean =>
  capabilities?.includes(ADMIN_RULES) === true

/** A balancer of release 0.1.6 serves a route with a service in `adminTargets`, but drops that entry at a change. */
export const supportsClosedServices = ({ capabilities }: Pick<RoleState, 'capabilities'>): boolean =>
  capabilities?.includes(CLOSED_SERVICES) === true

/** Release 0.1.5 does not record who has set the rules of a route. Only a target that an admin has chosen tells. */
export const isAdminsRoute = ({ adminRules, targets }: Route): boolean =>
  adminRules === true || targets.some(target => 'host' in target && target.isExempt === true)

/** Whether the log still has the manifest of release 0.1.2 or earlier. Until it is replaced, no address is withheld. */
export const hasLegacyManifest = ({ behind }: TargetRule): boolean => behind === 'manifest'

const RETRY_MS = 2_000

/**
 * Introduces the target rule on this node without breaking a route.
 *
 * Routes of release 0.1.2 do not say whether an admin has written them. So nothing is withheld until the upgrade is
 * finished. Then each balancer lists the closed targets that it serves in `inheritedTargets` of their routes, and notes
 * in a file that the rule is in force.
 */
export class TargetRuleMigration {
  #isInForce = existsSync(FILES.targetRule)

  /** Whether a closed address may still be used. @param sent - the instances that nginx has */
  tolerates(endpoint: Endpoint, rule: TargetRule, sent: Pools): boolean {
    if (hasLegacyManifest(rule)) return true
    if (this.#isInForce) return false
    return (
      rule.behind === 'balancers' ||
      Object.entries(sent).some(
        ([pool, instances]) => pool.startsWith(SERVERS_PREFIX) && instances.some(({ id }) => id === serverId(endpoint))
      )
    )
  }

  /**
   * Put the rule in force as soon as all balancers can read `inheritedTargets`.
   *
   * @param toleratedOf - the targets of a route that are served only because of `tolerates`
   */
  async advance(
    routes: readonly Route[],
    rule: TargetRule,
    toleratedOf: (route: Route) => readonly string[],
    { resources, log, again }: Pick<Context<unknown>, 'resources' | 'log' | 'again'>
  ): Promise<void> {
    if (hasLegacyManifest(rule) && this.#isInForce) {
      // A backup of an earlier release was restored.
      rmSync(FILES.targetRule, { force: true })
      this.#isInForce = false
    }
    if (this.#isInForce || !supportsAdminTargets(rule)) return
    const unlisted = routes.flatMap(route => {
      const texts = toleratedOf(route)
      const inheritedTargets = [...new Set([...(route.inheritedTargets ?? []), ...texts])]
      return texts.length === 0 ? [] : [{ id: route.id, inheritedTargets }]
    })
    if (unlisted.length === 0) {
      replaceFileSync(FILES.targetRule, '')
      this.#isInForce = true
    }
    try {
      // Each write changes the view, so the rule begins in a later round, when nginx has the changed routes.
      for (const { id, inheritedTargets } of unlisted) {
        await resources.change({ id }, ({ definition }) => ({ definition: { ...definition, inheritedTargets } }), {
          reason: 'it has served before the upgrade'
        })
      }
    } catch (error) {
      log('warn', `cannot yet record the targets of routes created before the upgrade: ${(error as Error).message}`)
      again(Date.now() + RETRY_MS)
    }
  }
}
