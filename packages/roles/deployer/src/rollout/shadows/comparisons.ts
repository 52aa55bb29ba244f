/**
 * The shadow resources of a release, which tell the balancers to copy requests to the clone and compare the answers.
 * There is one for each HTTP route that the release has in common with the release that serves. Pure.
 */
import {
  isRedirect,
  matchText,
  SHADOW,
  type ShadowDefinition,
  type ShadowOrder,
  type ShadowReport,
  shadowReport
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { readRow } from '../../state/applications.ts'
import type { ScaledService } from '../../state/history.ts'
import { type Ingress, ingressesOf, TAGS } from '../../state/names.ts'
import { Snapshot } from '../../state/snapshot.ts'
import type { View } from '../../view.ts'
import { create, type Operation, type Planned, patch, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'

export interface Comparison {
  readonly row: ResourceRow
  readonly shadow: ShadowDefinition
  /** The final report if the resource has one, and otherwise the balancers' figures so far. */
  readonly report: ShadowReport
}

/** A route that gets a shadow. */
export interface ShadowedRoute {
  readonly row: ResourceRow
  readonly ingress: Ingress
  /** Its place among the routes of the release, which gives the shadow its name. */
  readonly number: number
}

/** A route as people write it, such as `shop.example.com/api`. */
const routeText = ({ ingress }: ShadowedRoute): string => matchText(ingress.match).replace(/(?<=.)\/$/, '')

/** @param offering - the application whose services get the requests: the clone, or for a dry run `app` itself */
export function shadowedRoutes(
  app: string,
  offering: string,
  services: Iterable<ScaledService>,
  snapshot: Snapshot
): readonly ShadowedRoute[] {
  return [...services]
    .filter(({ replicas, spec }) => replicas > 0 && !spec.job)
    .flatMap(service => ingressesOf(offering, service))
    .filter(({ isHttp }) => isHttp)
    .flatMap((ingress, index) => {
      const row = snapshot.routeWith(ingress.key)
      const redirects = ingress.redirect !== undefined || isRedirect(row?.definition ?? {})
      return row?.tags[TAGS.app] === app && !redirects && row.definition['protocol'] !== 'grpc'
        ? [{ row, ingress, number: index + 1 }]
        : []
    })
}

/** The routes that would get a shadow if these services were applied with `--shadow`. */
export const routesToShadow = (view: View, app: string, services: readonly ScaledService[]): readonly string[] =>
  shadowedRoutes(app, app, services, new Snapshot(view)).map(routeText)

export function comparisonsOf(app: string, release: number, snapshot: Snapshot): readonly Comparison[] {
  return snapshot
    .ownedBy(app, SHADOW.name)
    .filter(({ tags }) => tags[TAGS.release] === String(release))
    .flatMap(row => {
      const shadow = readRow(SHADOW, row)
      return shadow === undefined
        ? []
        : [{ row, shadow, report: shadowReport({ ...row, definition: shadow }, snapshot.balancers) }]
    })
}

/** Whether a route counts for the verdict. A route that the order does not name only passes its writes on. */
export const isJudged = ({ shadow }: Comparison): boolean => !shadow.ignorePaths.includes('/')

export const isSlower = ({ report }: Comparison): boolean => report.slowerPaths.length > 0

/**
 * A new shadow is `held`: the balancers buffer the writing requests from before the volumes are copied until the clone
 * runs, so that the clone misses none.
 */
export function createShadow(
  route: ShadowedRoute,
  order: ShadowOrder,
  until: string,
  rollout: RolloutState
): Operation {
  const { answers, percent, ignorePaths, ignoreFields, routes } = order
  const { wanted: release = 0 } = rollout.application?.app ?? {}
  const isChosen = routes.length === 0 || routes.includes(routeText(route))
  const definition = {
    route: route.row.name,
    to: [`service:${route.ingress.offer}`],
    isolated: true,
    held: true,
    until,
    answers,
    percent,
    ignoreFields,
    ignorePaths: isChosen ? ignorePaths : ['/']
  }
  const name = `${rollout.name}.${release}${route.number === 1 ? '' : `.${route.number}`}`
  const fields = { definition, tags: { [TAGS.app]: rollout.name, [TAGS.release]: String(release) } }
  return create(SHADOW.name, name, fields, `release ${release} is a shadow`)
}

export const changeShadow = ({ row }: Comparison, values: Partial<ShadowDefinition>, reason: string): Operation =>
  patch(row, values, reason)

/**
 * Give the shadows of other releases their final report. A report is removed together with its release.
 *
 * @param running - the release whose shadows go on; 0 for none
 */
export function endShadows(running: number, { application, snapshot, name, isRemoving }: RolloutState): Planned {
  const byRelease = Map.groupBy(snapshot.ownedBy(name, SHADOW.name), ({ tags }) => Number(tags[TAGS.release]))
  const operations = [...byRelease].flatMap(([release, rows]) => {
    if (isRemoving || application?.releases.has(release) !== true)
      return rows.map(row => remove(row, 'its release is gone'))
    if (release === running || rows.every(({ definition }) => definition['report'] !== undefined)) return []
    const { wanted, rollout } = application.app
    const reason = (release === wanted && rollout?.shadow?.reason) || 'a later order has ended it'
    return comparisonsOf(name, release, snapshot)
      .filter(({ shadow }) => shadow.report === undefined)
      .map(one => changeShadow(one, { report: { ...one.report, verdict: 'too little traffic', reason } }, reason))
  })
  return { operations }
}
