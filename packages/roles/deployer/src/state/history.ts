/** What became of the releases of an application, and which one a rollback means. Pure. */

import type { ReleaseState, ReleaseStatus } from '@hivemind/contracts'
import { type App, isShadowPhase, type PastRelease, type Release } from '../kinds.ts'
import { type Application, type NamedSpec, ownValue, type ServiceVersion, servicesOf } from './applications.ts'
import type { Snapshot } from './snapshot.ts'
import { awaitsFirstStart } from './stops.ts'

/** This includes the wanted release. */
export const RELEASES_KEPT = 10
/** The reasons of all past releases must fit into the application's definition. */
const PAST_REASON_MAX = 200

export function releaseState(
  { wanted, serving, canaryPercent, shadow, past, rollout }: App,
  release: number
): ReleaseState {
  if (release === serving) return 'serving'
  if (release !== wanted) {
    const { outcome = 'replaced' } = past.find(one => one.release === release) ?? {}
    return outcome === 'served' ? 'retired' : outcome
  }
  if (rollout?.release !== wanted) return shadow === undefined ? 'rolling' : 'shadow'
  if (isShadowPhase(rollout.phase)) return 'shadow'
  if (rollout.outcome === 'shadowed') return 'shadowed'
  if (rollout.outcome === 'rolled-back' || rollout.outcome === 'failed') return 'failed'
  return rollout.phase === 'canary' && canaryPercent !== undefined ? 'canary' : 'rolling'
}

export const hasFailed = (app: App): boolean => releaseState(app, app.wanted) === 'failed'
export const isUnderway = (app: App): boolean => ['shadow', 'rolling', 'canary'].includes(releaseState(app, app.wanted))

/** The release that serves when the rollout has ended, as far as is known; 0 for none. */
export const currentRelease = (app: App): number =>
  ['failed', 'shadow', 'shadowed'].includes(releaseState(app, app.wanted)) ? app.serving : app.wanted

/** The services of the release that is being rolled out, and of the one that serves. */
export function presentServices(application: Application | undefined): ServiceVersion[] {
  if (application === undefined) return []
  return [currentRelease(application.app), application.app.serving].flatMap(number => servicesOf(application, number))
}

/** The field `past` once another release is ordered. A release that has never served pushes out none that has. */
export function pastAfter(app: App): PastRelease[] {
  const { wanted: release, serving, past, rollout } = app
  const state = releaseState(app, release)
  const { failure, shadow } = rollout?.release === release ? rollout : {}
  const reason = (failure ?? shadow)?.reason.slice(0, PAST_REASON_MAX).toWellFormed()
  const last: PastRelease = {
    release,
    outcome: state === 'failed' || state === 'shadowed' ? state : 'replaced',
    ...(reason !== undefined && { reason }),
    ...(shadow && { verdict: shadow.verdict })
  }
  const all = [last, ...past].map((one): PastRelease => (one.release === serving ? { ...one, outcome: 'served' } : one))
  const good = all.filter(({ outcome }) => outcome === 'served').slice(0, RELEASES_KEPT - 1)
  return all.filter((one, index) => index < RELEASES_KEPT - 1 || good.includes(one))
}

/** A rollback or restart repeats an applied release. This gives the number of that original. */
export const originalRelease = ({ number, restores }: Release): number => restores ?? number

const newestFirst = ({ releases }: Application): Release[] =>
  [...releases.values()].sort((one, other) => other.number - one.number)

/**
 * The release that a rollback without a number means. Repeated rollbacks go further back, and never to what was
 * rolled back before.
 */
export function rollbackTarget(application: Application): Release | undefined {
  const { app, releases } = application
  const serving = releases.get(app.serving)
  if (serving === undefined || isUnderway(app)) return serving
  return newestFirst(application).find(
    release => releaseState(app, release.number) === 'retired' && originalRelease(release) < originalRelease(serving)
  )
}

export function historyOf(application: Application): ReleaseStatus[] {
  const { app } = application
  return newestFirst(application).map((release, index, all) => {
    const { number, origin, restores, author, commit = '', message = '' } = release
    const before = all.slice(index + 1).find(one => ['serving', 'retired'].includes(releaseState(app, one.number)))
    const state = number === app.wanted && awaitsFirstStart(app) ? 'stopped' : releaseState(app, number)
    const { failure, shadow } = app.rollout?.release === number ? app.rollout : {}
    const past = app.past.find(one => one.release === number)
    return {
      release: number,
      state,
      origin: origin === 'rollback' ? `rollback to ${restores}` : origin,
      author,
      at: new Date(release.at).toISOString(),
      commit,
      message,
      changed: changedIn(release, before),
      replica: (failure ?? shadow)?.replica ?? '',
      verdict: (shadow ?? past)?.verdict ?? '',
      reason: (failure ?? shadow ?? past)?.reason ?? ''
    }
  })
}

/**
 * The services that a release has changed.
 *
 * @param before - the last release that served before it, if that is still kept
 */
function changedIn({ number, services }: Release, before: Release | undefined): string[] {
  const earlier = before?.services ?? {}
  const differs = (name: string): boolean => {
    const now = ownValue(services, name)
    const then = ownValue(earlier, name)
    return before === undefined
      ? now?.revision === number
      : now?.revision !== then?.revision || now?.replicas !== then?.replicas
  }
  return Object.keys({ ...services, ...earlier })
    .filter(differs)
    .sort()
}

export interface ScaledService extends NamedSpec {
  readonly replicas: number
}

/** The services of the releases of which one will serve in the end. */
export type Releases = ReadonlyArray<readonly ScaledService[]>

/**
 * The release that serves, and then the one on trial if there is one.
 *
 * @param scale - numbers of replicas to assume instead of those of `app scale`
 */
export function runningReleases(app: string, snapshot: Snapshot, scale?: App['scale']): Releases {
  const application = snapshot.applications.get(app)
  if (application === undefined) return []
  const scaled = { ...application, app: { ...application.app, ...(scale && { scale }) } }
  const { serving, wanted } = scaled.app
  return (isUnderway(scaled.app) ? [serving, wanted] : [serving]).map(number => servicesOf(scaled, number))
}
