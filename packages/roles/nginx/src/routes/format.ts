/** Which routes the balancers of an earlier release can read. Pure. */
import { isStream, isUdp } from '@hivemind/contracts'
import type { View } from '../view.ts'
import type { Route } from './route.ts'

/** Each balancer publishes it; those of 0.1.1 publish none, and those of 0.1.2, without `adminTargets`, 2. */
export const ROUTE_FORMAT = 3

const NEW_OPTIONS = {
  protocol: 'protocol', allow: 'allow', auth: 'auth', hsts: 'hsts', requestHeaders: 'request-header',
  responseHeaders: 'response-header', spread: 'spread', groups: 'weights', slowPaths: 'slow-paths',
  clusters: 'clusters', capacity: 'capacity'
}

/** What a route has that release 0.1.1 does not know; null for nothing. */
function novelty (route: Route): string | null {
  if (isStream(route)) return isUdp(route) ? 'a UDP route' : 'a TCP route'
  if (route.targets.some(({ type }) => type === 'socket' || type === 'redirect')) return `the target ${route.to[0]}`
  if (/[^ -~]/.test(route.path)) return 'a path with letters beyond ASCII'
  const [, option] = Object.entries(NEW_OPTIONS).find(([field]) => field in route) ?? []
  return option === undefined ? null : `--${option}`
}

/** Why some balancer would leave a route out; null when all read it. */
export function formatProblem (route: Route, { balancers }: Pick<View, 'balancers'>): string | null {
  const behind = balancers.filter(({ isOld }) => isOld).map(({ name }) => name).sort()
  const what = behind.length === 0 ? null : novelty(route)
  return what === null ? null
    : `${what} needs release 0.1.2 on every node with the role nginx; upgrade ${behind.slice(0, 5).join(', ')} first`
}
