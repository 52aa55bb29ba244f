/** The shadow of a release, for people. Pure. */
import type { ShadowStatus } from '@hivemind/contracts'
import type { View } from '../../view.ts'
import { Cluster } from '../cluster.ts'
import { serviceProgress } from '../progress.ts'
import type { Version } from '../situation.ts'
import { step } from '../step.ts'
import { Timers } from '../timers.ts'
import { comparisonsOf, isJudged, routeText, shadowedRoutes } from './comparisons.ts'

const NOTE_MAX = 600

/** The routes that would get one. */
export const routesToShadow = (
  view: View, app: string, services: ReadonlyArray<Pick<Version, 'name' | 'spec' | 'replicas'>>
): readonly string[] => shadowedRoutes(app, app, services, new Cluster(view)).map(routeText)

export function shadowStatusOf (view: View, app: string, release: number): ShadowStatus {
  const [decision] = step(view, { timers: new Timers(0), now: 0, refusals: new Map() }, [app])
  const { clone, note = '' } = decision?.shadow ?? {}
  const services = clone?.outcomes.map(outcome => serviceProgress(outcome, clone.situation)) ?? []
  const late = services.find(({ state }) => state === 'starting')
  return {
    release,
    note: (note || (late === undefined ? '' : `${late.service}: ${late.note || 'it starts'}`)).slice(0, NOTE_MAX),
    services: services.map(({ service, ready, wanted }) => ({ service, ready, wanted })),
    reports: comparisonsOf(app, release, new Cluster(view)).filter(isJudged)
      .map(({ row: { name }, shadow: { route }, report }) => ({ name, route, ...report }))
  }
}
