/** Where an application stands between its releases. Pure. */
import type { AppStatus, ReleaseStatus, ReplicaStatus } from '@hivemind/contracts'
import { capitalised, UNKNOWN } from './format.ts'
import { compareNames } from './rows.ts'

type Progress = Pick<AppStatus, 'state' | 'serving' | 'wanted' | 'releases' | 'shadow'>

export const isUnderway = ({ state }: Pick<Progress, 'state'>): boolean =>
  ['shadow', 'rolling', 'canary'].includes(state)

export function releaseText(app: Pick<Progress, 'state' | 'serving' | 'wanted'>): string {
  const serving = app.serving === 0 ? UNKNOWN : String(app.serving)
  return isUnderway(app) && app.wanted !== app.serving ? `${serving} → ${app.wanted}` : serving
}

function servingText({ state, serving }: Progress, isFailing: boolean): string {
  if (serving === 0) return 'No release serves.'
  if (isFailing) return `Release ${serving} is deployed, but the application has a critical problem.`
  if (state === 'incomplete') return `Release ${serving} is deployed, but replicas are missing.`
  return `Release ${serving} ${state === 'unknown' ? 'is deployed' : 'serves'}.`
}

/** @param isFailing - whether one of its services, replicas or routes has a critical problem */
export function rolloutText(app: Progress, isFailing = false): string {
  const { state, serving, wanted, releases, shadow } = app
  const now = servingText(app, isFailing)
  if (state === 'removing') return 'It is being removed.'
  if (state === 'stopped') return `Release ${serving || wanted} is stopped.`
  if (wanted === serving || state === 'unknown') return now
  if (state === 'shadow')
    return `${now} Release ${wanted} is tried as a shadow${shadow?.note ? `: ${shadow.note}` : ''}.`
  if (releases[0]?.state === 'shadowed') return `${now} Release ${wanted} was only tried as a shadow.`
  if (state === 'canary') return `${now} Release ${wanted} gets a share of the requests, and is waiting to be promoted.`
  if (state === 'rolling')
    return `Release ${wanted} is being rolled out${serving ? ` to replace release ${serving}` : ''}.`
  return `${now} Release ${wanted} ${state === 'rolling-back' ? 'is being rolled back' : 'was given up'}.`
}

export const canRestart = (app: Progress): boolean =>
  app.serving > 0 && !isUnderway(app) && app.state !== 'removing' && app.state !== 'stopped'

/** The origins of releases that repeat the file of the release before them, each with its text. */
const REPEATS: ReadonlyMap<string, string> = new Map([
  ['restart', 'Restarted'],
  ['restore', 'Data restored'],
  ['env', 'Variables changed']
])
const ROLLBACK = /^rollback to (\d+)$/

export const originText = (origin: string): string =>
  origin === 'apply'
    ? 'Applied'
    : (REPEATS.get(origin) ?? capitalised(origin.replace(ROLLBACK, 'rolled back to release $1')))

/** A rollback without a number needs a release whose file was applied before that of the serving release. */
function hasEarlierFile(releases: readonly ReleaseStatus[]): boolean {
  const served = releases.filter(({ state }) => state === 'serving' || state === 'retired')
  const [present = 0, ...earlier] = served
    .filter(({ origin }, at) => !REPEATS.has(origin) || at === served.length - 1)
    .map(({ origin, release }) => Number(ROLLBACK.exec(origin)?.[1] ?? release))
  return earlier.some(applied => applied < present)
}

/** After a failed release, the previous release is already serving. */
export const canRollBack = (app: Progress): boolean =>
  app.serving > 0 &&
  app.state !== 'removing' &&
  (isUnderway(app) || (app.wanted === app.serving && hasEarlierFile(app.releases)))

/** @param text - such as `2/3` */
export function readyShare(text: string): number {
  const [ready = 0, wanted = 0] = text.split('/').map(part => Number.parseInt(part, 10))
  return wanted === 0 ? 1 : ready / wanted
}

/** The replicas of a service by the number of their revision, the newest first. */
export function revisionsOf(
  replicas: readonly ReplicaStatus[],
  service: string
): ReadonlyArray<readonly [string, readonly ReplicaStatus[]]> {
  const own = replicas.filter(one => one.service === service).sort((one, other) => compareNames(one.name, other.name))
  return [...Map.groupBy(own, ({ revision }) => revision.slice(revision.lastIndexOf('.') + 1))].sort(([one], [other]) =>
    compareNames(other, one)
  )
}
