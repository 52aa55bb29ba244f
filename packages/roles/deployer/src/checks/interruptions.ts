/** Checks which services a change interrupts, besides those that its order names. Pure. */

import { type Consequence, exposuresOf } from '@hivemind/contracts'
import { listed } from '../lists.ts'
import { withoutRoutes } from '../releases/consequences/access.ts'
import {
  type Interruptions,
  stopInterruptions,
  switchInterruptions,
  updateInterruptions
} from '../releases/consequences/interruptions.ts'
import { servicesOf } from '../state/applications.ts'
import { presentServices } from '../state/history.ts'
import { isReleaseJob, isStopped } from '../state/stops.ts'
import { warningOf } from '../warning-types.ts'
import { asRunning, type Change, type ChangeWith, isOnlyShadow } from './change.ts'
import { announce, note } from './check.ts'

const announceUpdates = ({ pauses, outages }: Interruptions): Consequence[] => [
  ...announce('interrupts', warningOf('service-stops', pauses)),
  ...announce('unprotects', warningOf('service-stops', outages))
]

export function abortedRollout({ app, application, after, endedRollout, snapshot }: Change): Consequence[] {
  if (application === undefined || endedRollout === undefined) return []
  const { serving } = application.app
  const scaled = { ...application, app: { ...application.app, scale: after.scale } }
  const { release } = endedRollout
  return [
    ...announce(
      'interrupts',
      warningOf(
        'service-stops',
        `ends the rollout of release ${release} of ${app}, so that release ${serving} serves again`
      )
    ),
    ...announceUpdates(switchInterruptions(scaled, release, serving, snapshot))
  ]
}

export function replacedReplicas(change: Change): Consequence[] {
  const { app, application, origin, after, changed, snapshot } = change
  if (application === undefined || !changed || isOnlyShadow(change)) return []
  const { serving, wanted } = application.app
  if (origin === 'promote') return announceUpdates(switchInterruptions(application, serving, wanted, snapshot))
  const running = presentServices(application).filter(({ name }) => !isStopped(application.app, name))
  return announceUpdates(updateInterruptions(app, running, after.services, snapshot))
}

export function stoppedDependencies(change: Change): Consequence[] {
  if (isOnlyShadow(change)) return []
  return announce(
    'interrupts',
    warningOf('service-stops', stopInterruptions(change.app, asRunning(change.before), asRunning(change.after)))
  )
}

export function endedJobs({ before, actions }: Change): Consequence[] {
  const jobs = new Set(before.services.filter(isReleaseJob).map(({ name }) => name))
  const ended = actions.filter(({ service, action }) => jobs.has(service) && action !== 'keep')
  return announce(
    'interrupts',
    warningOf(
      'service-stops',
      listed(
        'ends these jobs, which fails their release',
        ended.map(one => one.service)
      )
    )
  )
}

export function removedServices(change: ChangeWith<'release'>): Consequence[] {
  if (isOnlyShadow(change)) return []
  const { app, release } = change
  const removed = release.draft.removed.filter(({ spec, replicas }) => !spec.job && replicas > 0)
  return announce(
    'interrupts',
    warningOf(
      'service-stops',
      listed(
        `stops and removes these services of ${app}`,
        removed.map(({ name }) => name)
      )
    )
  )
}

/** A host that only moves to another service is not given up, nor is one that another application has taken over. */
export function abandonedHosts({ application, origin, after }: Change): Consequence[] {
  if (application === undefined) return []
  const serving = withoutRoutes(servicesOf(application, application.app.serving), application.app.ceded)
  const kept = new Set(exposuresOf(after.services).map(({ at }) => at))
  const lost = exposuresOf(serving)
    .map(({ at }) => at)
    .filter(at => !kept.has(at))
  // The author of a file has taken them out, whereas the number of a release does not tell which hosts it had.
  if (origin === 'apply') return note(listed('this release gives up these hosts and ports', lost))
  return announce(
    'interrupts',
    warningOf('service-stops', listed('gives up these hosts and ports, until a file that lists them is applied', lost))
  )
}

/** Before the first rollout, a new release begins with all its services stopped. */
export function endedEarlyStarts({ before }: Change): Consequence[] {
  if (!before.awaitsFirstStart) return []
  const started = before.services.filter(one => !one.isStopped).map(({ name }) => name)
  return announce(
    'interrupts',
    warningOf('service-stops', listed('stops these services until the next app start', started))
  )
}
