/** The shadows of a release: one for each HTTP route that it takes over from the release that serves. Pure. */
import {
  matchText, SHADOW, type ShadowDefinition, type ShadowOrder, type ShadowReport, shadowReport
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { readRow } from '../../applications.ts'
import type { Cluster } from '../cluster.ts'
import { type Entrance, entrancesOf, TAGS } from '../names.ts'
import type { Situation, Version } from '../situation.ts'

export interface Comparison {
  readonly row: ResourceRow
  readonly shadow: ShadowDefinition
  /** The final one, if the resource has it. */
  readonly report: ShadowReport
}

/** A route that gets a shadow. */
export interface ShadowedRoute {
  readonly row: ResourceRow
  readonly entrance: Entrance
  /** Its place among the routes of the release, which gives the shadow its name. */
  readonly number: number
}

/** As people write it, such as `shop.example.com/api`. */
export const routeText = ({ entrance }: ShadowedRoute): string => matchText(entrance.match).replace(/(?<=.)\/$/, '')

/** @param offering - the application whose services the entrances lead to */
export function shadowedRoutes (
  app: string, offering: string, services: Iterable<Pick<Version, 'name' | 'spec' | 'replicas'>>, cluster: Cluster
): readonly ShadowedRoute[] {
  return [...services].filter(({ replicas, spec }) => replicas > 0 && !spec.job)
    .flatMap(service => entrancesOf(offering, service)).filter(({ isHttp }) => isHttp).flatMap((entrance, at) => {
      const row = cluster.routeWith(entrance.key)
      return row?.tags[TAGS.app] === app && row.definition['protocol'] !== 'grpc'
        ? [{ row, entrance, number: at + 1 }]
        : []
    })
}

export function comparisonsOf (app: string, release: number, cluster: Cluster): readonly Comparison[] {
  return cluster
    .ownedBy(app, SHADOW.name)
    .filter(({ tags }) => tags[TAGS.release] === String(release))
    .flatMap(row => {
      const shadow = readRow(SHADOW, row)
      return shadow === undefined
        ? []
        : [{ row, shadow, report: shadowReport({ ...row, definition: shadow }, cluster.balancers) }]
    })
}

/** A route that the order does not name only passes its writes on. */
export const isJudged = ({ shadow }: Comparison): boolean => !shadow.ignorePaths.includes('/')

export const isSlower = ({ report }: Comparison): boolean => report.slowerPaths.length > 0

/** It is held: balancers keep the writes from before the volumes are copied until the clone can take them. */
export function createShadow (route: ShadowedRoute, order: ShadowOrder, until: string, at: Situation): void {
  const { answers, percent, ignorePaths, ignoreFields, routes } = order
  const { wanted: release = 0 } = at.application?.app ?? {}
  const isChosen = routes.length === 0 || routes.includes(routeText(route))
  const definition = {
    route: route.row.name, to: [`service:${route.entrance.offer}`], isolated: true, held: true, until, answers, percent,
    ignoreFields, ignorePaths: isChosen ? ignorePaths : ['/']
  }
  const name = `${at.name}.${release}${route.number === 1 ? '' : `.${route.number}`}`
  const fields = { definition, tags: { [TAGS.app]: at.name, [TAGS.release]: String(release) } }
  at.write({ type: 'create', kind: SHADOW.name, name, fields }, `release ${release} is a shadow`)
}

export function changeShadow (
  { row }: Comparison,
  change: Partial<ShadowDefinition>,
  why: string,
  at: Situation
): void {
  at.write({ type: 'change', row, fields: { definition: { ...row.definition, ...change } } }, why)
}

/** A report stays for as long as its release does. @param running - the release whose shadows go on; 0 for none */
export function endShadows (running: number, at: Situation): void {
  const { application, cluster, name, isRemoving } = at
  const byRelease = Map.groupBy(cluster.ownedBy(name, SHADOW.name), ({ tags }) => Number(tags[TAGS.release]))
  for (const [release, rows] of byRelease) {
    if (isRemoving || application?.releases.has(release) !== true) {
      for (const row of rows) at.write({ type: 'remove', row }, 'its release is gone')
    } else if (release !== running && rows.some(({ definition }) => definition['report'] === undefined)) {
      const { wanted, rollout } = application.app
      const reason = (release === wanted && rollout?.shadow?.reason) || 'a later order has ended it'
      for (const one of comparisonsOf(name, release, cluster).filter(({ shadow }) => shadow.report === undefined))
        changeShadow(one, { report: { ...one.report, verdict: 'too little traffic', reason } }, reason, at)
    }
  }
}
