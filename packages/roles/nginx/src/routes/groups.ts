/**
 * Groups divide the requests of a route among its instances by weight, for example 10 % to a canary. A group selects
 * its instances by a tag, or lists them by name. This file finds the group and the weight of each instance. Pure.
 */
import { OTHERS, type RouteGroup } from '@hivemind/contracts'
import { type Instance, type Pools, streamServerOf } from './instance.ts'
import type { Route } from './route.ts'
import { isProxied, poolNameOf } from './target.ts'

type Grouped = Pick<Route, 'groups'>

/** An instance as `groups.lua` takes it. */
export interface Member extends Instance {
  readonly group: string
  readonly weight: number
}

/** The pool with all instances that the targets of a route have. */
export const targetPool = ({ targets }: Pick<Route, 'targets'>): string => poolNameOf(targets.filter(isProxied))

/** The pool from which nginx chooses for a route. */
export const balancedPool = (route: Route): string =>
  route.groups === undefined ? targetPool(route) : `groups:${route.name}`

/** Whether all groups list their instances by name, as the deployer does. A new instance then needs to be admitted. */
export const admitsByName = ({ groups }: Grouped): boolean =>
  groups?.every(({ instances }) => instances !== undefined) === true

function groupOf(groups: readonly RouteGroup[], { node, name = node, tags = [] }: Instance): RouteGroup | undefined {
  // The name of a node also stands for its registered instances with an ID, which are named `ID.NODE`.
  const listedAs = name.includes('.') ? node : name
  return (
    groups.find(group => group.instances?.includes(listedAs) ?? tags.includes(group.name)) ??
    groups.find(group => group.name === OTHERS && group.instances === undefined)
  )
}

/** The instances that get requests, each with its group. */
export const membersOf = ({ groups = [] }: Grouped, instances: readonly Instance[]): readonly Member[] =>
  instances.flatMap(instance => {
    const { name = '', weight = 0 } = groupOf(groups, instance) ?? {}
    return weight === 0 ? [] : [{ ...instance, group: name, weight }]
  })

/** Add the pools of routes with groups to those of their services. */
export function withGroups(pools: Pools, routes: readonly Route[]): Pools {
  const grouped = routes
    .filter(({ groups }) => groups !== undefined)
    .map(route => [balancedPool(route), membersOf(route, pools[targetPool(route)] ?? [])])
  return { ...pools, ...Object.fromEntries(grouped) }
}

/**
 * An instance that the deployer has not admitted must get no requests through another route either. So a route without
 * groups inherits those of a route that admits the same service's instances by name.
 */
export function inheritGroups(routes: readonly Route[]): readonly Route[] {
  const named = new Map(routes.filter(admitsByName).map(route => [targetPool(route), route]))
  return named.size === 0
    ? routes
    : routes.map(route => {
        const other = route.groups === undefined ? named.get(targetPool(route)) : undefined
        return other === undefined ? route : { ...route, groups: other.groups, ...(other.hold && { hold: true }) }
      })
}

/**
 * The sum of the weights. nginx needs integers, and puts 160 points on its hash ring for each unit, so it stays small.
 */
const TCP_WEIGHTS = 1_000

/** The weights of the instances of a TCP route by their ids; undefined while they are all in one group. */
export function tcpWeights(route: Grouped, instances: readonly Instance[]): Record<string, number> | undefined {
  const groups = [...Map.groupBy(membersOf(route, instances), ({ group }) => group).values()]
  const total = groups.reduce((sum, [first]) => sum + (first?.weight ?? 0), 0)
  return groups.length < 2
    ? undefined
    : Object.fromEntries(
        groups.flatMap(members =>
          members.map(one => [
            streamServerOf(one),
            Math.max(1, Math.round((TCP_WEIGHTS * one.weight) / total / members.length))
          ])
        )
      )
}

/** Why the groups of a route cannot be used; null when they can. */
export function groupsProblem({ groups, targets }: Pick<Route, 'groups' | 'targets'>): string | null {
  if (groups === undefined) return null
  if (targets[0]?.type !== 'service') return 'weights: expected a route to a service'
  const twice = groups.find(({ name }, index) => groups.findIndex(other => other.name === name) < index)
  return twice === undefined ? null : `weights: ${twice.name} is named twice`
}

/**
 * Parse `canary=10,*=90`.
 *
 * @returns undefined for an empty text
 * @throws {SyntaxError}
 */
export function parseWeights(text: string): RouteGroup[] | undefined {
  if (text === '') return undefined
  const groups = text.split(',').map(part => {
    const [, name, weight] = /^\s*([a-z0-9-]+|\*)=(\d{1,4})\s*$/.exec(part) ?? []
    if (name === undefined)
      throw new SyntaxError(`weights "${text.slice(0, 80)}": expected tags with weights, such as "canary=10,*=90"`)
    return { name, weight: Number(weight) }
  })
  if (groups.every(({ weight }) => weight === 0))
    throw new SyntaxError('weights: all are 0, so no instance would get a request; * stands for the other instances')
  return groups
}

/** The instances that a route sends requests to. */
export function instancesOf(route: Pick<Route, 'targets' | 'groups'>, pools: Pools): readonly Instance[] {
  const all = route.targets.some(isProxied) ? (pools[targetPool(route)] ?? []) : []
  return route.groups === undefined ? all : membersOf(route, all)
}

/**
 * Whether requests can wait while the route has no instance. With `satisfy any`, nginx would take the end of the wait
 * for a permission, and ask for no password.
 */
export const canHold = (route: Route): boolean =>
  route.groups !== undefined && route.maintenance === '' && !route.directives.some(([name]) => name === 'satisfy')

/** The pools whose requests wait while they are empty. */
export const heldPools = (routes: readonly Route[]): readonly string[] =>
  routes.filter(route => route.hold === true && canHold(route)).map(balancedPool)
