/** `hivemind route test`: explains which route and instance a request or connection would get on this node. */

import { isStream, matchText } from '@hivemind/contracts'
import { askNginx } from '../control/client.ts'
import { balancingJsonOf, detectsSlowPaths } from '../nginx/upstreams.ts'
import type { TcpRoutes } from '../proxy.ts'
import { balancedPool, tcpWeights } from '../routes/groups.ts'
import { findRoute } from '../routes/match.ts'
import { isProxied } from '../routes/target.ts'
import type { ProxyContext } from '../view.ts'

const SIDES = { slow: 'the instances for slow paths', others: 'the instances that get no slow paths' }

/** Which instance nginx would choose now, and what each one costs. */
interface Choice {
  readonly chosen: string | null
  /** If slow paths have instances of their own: the side from which the instance was chosen. */
  readonly side?: keyof typeof SIDES
  readonly instances: ReadonlyArray<{
    readonly id: string
    readonly node: string
    readonly cost: number
    readonly ejected?: true
    readonly group?: string
  }>
}

/**
 * Explain a TCP or UDP route. Only nginx knows which instance has the fewest connections, so this gives the rule.
 *
 * @param host - such as `tcp:5432`
 */
export function explainConnection(host: string, { view, self: { name: node } }: ProxyContext, tcp: TcpRoutes) {
  const route = view.routes.filter(isStream).find(one => one.host === host)
  if (route === undefined) return { node, route: null, reason: `no route matches ${host.slice(0, 80)}`, instance: null }
  const found = { node, route: route.name, instance: null }
  const refusal = tcp.refusal(route)
  if (refusal !== null) return { ...found, reason: `it is left out: ${refusal}` }
  const instances = tcp.instancesOf(route).map(({ id, node }) => ({ id, node }))
  const rule =
    route.sticky === 'address'
      ? 'the instance is chosen by client address'
      : tcpWeights(route, tcp.instancesOf(route)) !== undefined
        ? 'instances are chosen round-robin, by group weight'
        : 'the instance with the fewest connections is chosen'
  return {
    ...found,
    reason: instances.length === 0 ? 'there is no instance' : rule,
    instance: instances.length === 1 ? instances[0]?.id : null,
    sticky: route.sticky,
    instances
  }
}

/** @throws when the text is no address */
export async function explainRequest(text: string, { view, self }: ProxyContext) {
  const address = /^https?:\/\//i.test(text) ? text : `http://${text}`
  if (!URL.canParse(address)) throw new Error(`"${text.slice(0, 80)}" is not a valid URL; expected http://HOST/PATH`)
  const { hostname, pathname } = new URL(address)
  const path = decodeURIComponent(pathname).replace(/\/+/g, '/')
  const route = findRoute(view.routes, hostname, path)
  const node = self.name
  if (route === null) return { node, route: null, reason: `no route matches ${hostname}${path}`, instance: null }
  const found = { node, route: route.name, reason: `${matchText(route)} is the most specific match` }
  if (route.maintenance !== '') return { ...found, reason: `${found.reason}; it is in maintenance`, instance: null }
  const proxied = route.targets.filter(isProxied)
  const [target] = route.targets
  if (proxied.length === 0) return { ...found, instance: null, [target?.type ?? 'files']: route.to[0] }
  const query = new URLSearchParams({ route: route.name, pool: balancedPool(route), slots: String(route.slots) })
  if (route.groups !== undefined) query.set('grouped', 'true')
  // Lua needs the balancing settings of the route to tell whether the path counts as slow.
  if (detectsSlowPaths(route)) query.set('plan', balancingJsonOf(route))
  query.set('path', pathname.slice(0, 1_024))
  const { chosen, side, instances } = JSON.parse((await askNginx('GET', `/choice?${query}`)).text) as Choice
  // Lua has no order of fields, and gives an empty list as an object.
  const costs = Object.values(instances).map(({ id, node, group, cost, ejected = false }) => ({
    id,
    node,
    ...(group !== undefined && { group }),
    cost: Math.round(cost * 100) / 100,
    ejected
  }))
  const among =
    side !== undefined
      ? SIDES[side]
      : route.groups === undefined
        ? costs.length
        : 'its group, chosen at random by weight'
  const reason = chosen === null ? 'there is no instance' : `${chosen} has the lowest cost of ${among}`
  return { ...found, reason: `${found.reason}; ${reason}`, instance: chosen, sticky: route.sticky, instances: costs }
}
