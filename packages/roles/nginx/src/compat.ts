/**
 * What the role needs only to work beside balancers of earlier releases. A balancer leaves out every route that has a
 * field which it does not know, so such fields must not be written until all balancers are upgraded. Pure.
 */
import { isStream, isUdp, publishersOf, ROUTES, readFacts } from '@hivemind/contracts'
import type { MemberRow, PublishedService, RoleState } from '@hivemind/role'
import { addressOf, type Config, portOf } from './config.ts'
import type { Route } from './routes/route.ts'
import { TARGET_RULE, type TargetRule } from './routes/target-rule.ts'

/**
 * The version of routes that a balancer can read, which each one publishes. Release 0.1.1 publishes no version, and
 * 0.1.2, which does not know `adminTargets`, publishes 2.
 */
export const ROUTE_FORMAT = 3

const NEW_OPTIONS = {
  protocol: 'protocol', allow: 'allow', auth: 'auth', hsts: 'hsts', requestHeaders: 'request-header',
  responseHeaders: 'response-header', spread: 'spread', groups: 'weights', slowPaths: 'slow-paths',
  clusters: 'clusters', capacity: 'capacity'
}

/** What a route has that release 0.1.1 does not know; null for nothing. */
function newFeatureOf (route: Route): string | null {
  if (isStream(route)) return isUdp(route) ? 'a UDP route' : 'a TCP route'
  if (route.targets.some(({ type }) => type === 'socket' || type === 'redirect')) return `the target ${route.to[0]}`
  if (/[^ -~]/.test(route.path)) return 'a path with letters beyond ASCII'
  const [, option] = Object.entries(NEW_OPTIONS).find(([field]) => field in route) ?? []
  return option === undefined ? null : `--${option}`
}

/** Why some balancer would leave a route out; null when all read it. */
export function formatProblem (
  route: Route, { balancers }: { readonly balancers: ReadonlyArray<{ readonly name: string, readonly isOld: boolean }> }
): string | null {
  const behind = balancers.filter(({ isOld }) => isOld).map(({ name }) => name).sort()
  const what = behind.length === 0 ? null : newFeatureOf(route)
  return what === null ? null
    : `${what} needs release 0.1.2 on every node with the role nginx; upgrade ${behind.slice(0, 5).join(', ')} first`
}

/** Balancers of release 0.1.1 do not tag their own service, so it is recognised by its name, port and address. */
export const isOldBalancer = (
  { name, port, address }: PublishedService, member: MemberRow, config: Pick<Config, 'service' | 'port' | 'address'>
): boolean =>
  name === config.service && port === portOf(config) && address === (addressOf(config, member.name) ?? null)

/** What keeps the target rule, which came with release 0.1.3, from taking effect; null if nothing does. */
export function pendingUpgrade (state: RoleState): TargetRule['behind'] {
  const [balancers, published] = [publishersOf(ROUTES, state.members), readFacts(ROUTES, state.feeds)]
  if (balancers.length > 0 && state.capabilities?.includes(TARGET_RULE) !== true) return 'manifest'
  const isOld = (id: string): boolean =>
    published.has(id) && (published.get(id)?.facts.routes?.format ?? 1) < ROUTE_FORMAT
  // What this node has published may be from before its upgrade.
  return balancers.some(({ id }) => id !== state.self.id && isOld(id)) ? 'balancers' : null
}
