/** Checks whether an order must wait for something else: a removal, a restore, a rollout, a start or a run. Pure. */

import { type Consequence, isOpenRun } from '@hivemind/contracts'
import { APP } from '../kinds.ts'
import { removalObstacles } from '../releases/lost-data.ts'
import { isJobRun } from '../rollout/runs/history.ts'
import { type Application, inStartOrder, withDependencies } from '../state/applications.ts'
import { isUnderway } from '../state/history.ts'
import { isStopped, stoppedMessage } from '../state/stops.ts'
import { stopRefusals } from '../stored.ts'
import type { Change, ChangeWith } from './change.ts'
import { refuse } from './check.ts'

/** The most commands of `app run` that one application runs at a time. */
const ONE_OFFS_MAX = 16

export function removalUnderway({ app, application, snapshot }: Change): Consequence[] {
  if (application?.app.removing !== true) return []
  return refuse([
    `${app} is being removed: wait until it disappears from hivemind app list`,
    ...removalObstacles(app, snapshot)
  ])
}

export function unreadableApplication({ app, application, snapshot }: Change): Consequence[] {
  if (application !== undefined || snapshot.find(APP.name, app) === undefined) return []
  return refuse(`the resource ${APP.name}/${app} cannot be read: an admin must correct it`)
}

/** The switch to the new volumes would make the rollout fail. */
export function restoreUnderway({ app, snapshot }: Change): Consequence[] {
  return refuse(
    snapshot
      .restoresOf(app)
      .map(({ promotion }) =>
        promotion !== undefined
          ? `a standby of ${app} is being promoted: wait for it to finish`
          : `${app} is being restored: wait for it to finish, or run hivemind app restore ${app} --cancel`
      )
  )
}

function stopsAnyService({ before, after }: Change): boolean {
  const started = new Set(before.services.filter(one => !one.isStopped).map(({ name }) => name))
  return after.services.some(one => one.isStopped && started.has(one.name))
}

export function stopBeforeUpgrade(change: Change): Consequence[] {
  const needsStops = stopsAnyService(change) || change.release?.request.noStart === true
  return needsStops ? refuse(stopRefusals(change.snapshot.view)) : []
}

/** A service without replicas would pass every gate, and a takeover would stay half done until some later start. */
export function stopDuringRollout(change: Change): Consequence[] {
  const { app, application, before } = change
  if (application === undefined || before.awaitsFirstStart || !stopsAnyService(change)) return []
  if (isUnderway(application.app)) return refuse(rolloutMessage(application))
  const { rollout, serving } = application.app
  const takes = application.releases.get(serving)?.takes
  if (rollout?.phase !== 'finishing' || takes === undefined) return []
  return refuse(`${app} is still taking over routes from ${takes.from}: wait, or apply a file without them`)
}

function rolloutMessage({ row, app: { wanted, serving } }: Application): string {
  const advice = serving === 0 ? 'wait for its end' : `wait, or run hivemind app rollback ${row.name}`
  return `release ${wanted} is being rolled out: ${advice}`
}

/** A database may start ahead of the first rollout, to take a dump. Jobs and visitors need that rollout. */
export function startAheadOfRollout({ app, after }: Change): Consequence[] {
  if (!after.awaitsFirstStart) return []
  const early = after.services.filter(one => !one.isStopped && (one.spec.job || one.spec.routes.length > 0))
  return refuse(
    early.map(
      ({ name, spec }) =>
        `${name} ${spec.job ? 'is a job' : 'has a route'}, so it must first be started together with the other ` +
        `services: hivemind app start ${app}`
    )
  )
}

/** `apply` says `--no-start` exactly if nothing will run afterwards, so that its exit code misleads nobody. */
export function stoppedApplication({ app, origin, release }: ChangeWith<'release'>): Consequence[] {
  const {
    request: { noStart, canaryPercent, shadow },
    stops,
    jobs
  } = release
  if (noStart && !stops.isWhole)
    return refuse(`${app} is running, so omit --no-start, or first run: hivemind app stop ${app}`)
  if (noStart && (canaryPercent ?? shadow) !== undefined)
    return refuse('--no-start cannot be combined with a canary or shadow')
  if (noStart || !stops.isWhole || origin !== 'apply') return []
  if (jobs.size > 0 && !stops.isFirst) return [] // `jobsWithStoppedServices` has the better advice.
  return refuse(`${app} is stopped: run hivemind app start ${app} first, or add --no-start`)
}

/** A migration runs once, during its rollout. Without its database it would fail, and no later start repeats it. */
export function jobsWithStoppedServices({
  app,
  release: { draft, jobs, stops }
}: ChangeWith<'release'>): Consequence[] {
  if (jobs.size === 0 || stops.isFirst) return []
  const needed = withDependencies(inStartOrder(draft.services), ({ name }) => jobs.has(name))
  const lacking = stops.stopped.filter(name => needed.has(name))
  const command = ['hivemind app start', app, ...lacking].join(' ')
  const advice = `this release must run ${[...jobs].join(', ')}, so begin with: ${command}`
  if (stops.isWhole) return refuse(`${advice}, and then apply without --no-start`)
  return lacking.length > 0 ? refuse(advice) : []
}

export const conflictMessage = (name: string): string =>
  `somebody else has changed ${name} since this was planned: see hivemind app history ${name}, and try again`

/** An order that is repeated because its answer was lost changes nothing, and succeeds. */
export function concurrentOrder({ app, application, changed, release }: ChangeWith<'release'>): Consequence[] {
  const present = application?.app.version ?? 0
  const planned = release.request.version ?? present
  return changed && planned !== present ? refuse(conflictMessage(app)) : []
}

/** A first release cannot be rolled back. If it waits for lost volumes, their switch makes it fail. */
export function restoreDuringRollout({ application, before, restore }: ChangeWith<'restore'>): Consequence[] {
  if (application === undefined || !isUnderway(application.app) || before.awaitsFirstStart) return []
  const isStuck = application.app.serving === 0 && restore.replaced.every(name => restore.volumes.isLost(name))
  return isStuck ? [] : refuse(rolloutMessage(application))
}

export function stoppedJob({ app, application, run: { record } }: ChangeWith<'run'>): Consequence[] {
  if (application === undefined || !isJobRun(record) || !isStopped(application.app, record.service)) return []
  return refuse(stoppedMessage(app, record.service))
}

export function otherRuns({ app, run: { record }, snapshot }: ChangeWith<'run'>): Consequence[] {
  const { service } = record
  const open = snapshot.runsOf(app).filter(isOpenRun)
  if (isJobRun(record)) {
    return refuse(
      open
        .filter(one => one.service === service && isJobRun(one))
        .map(
          ({ number, state }) =>
            `run ${number} of ${service} is still ${state}. Wait, or end it: hivemind app cancel ${app} ${service} ${number}`
        )
    )
  }
  if (open.filter(one => !isJobRun(one)).length < ONE_OFFS_MAX) return []
  return refuse(`${app} is already running the maximum of ${ONE_OFFS_MAX} commands: hivemind app runs ${app}`)
}
