/** Checks which services a change interrupts, besides those that its order names. Pure. */

import type { Consequence } from '@hivemind/contracts'
import { listed } from '../lists.ts'
import { stopInterruptions, switchInterruptions, updateInterruptions } from '../releases/consequences/interruptions.ts'
import { presentServices } from '../state/history.ts'
import { isReleaseJob, isStopped } from '../state/stops.ts'
import { asRunning, type Change, type ChangeWith, isOnlyShadow, writesRelease } from './change.ts'
import { announce } from './check.ts'

export function abortedRollout ({ app, application, after, endedRollout, snapshot }: Change): Consequence[] {
  if (application === undefined || endedRollout === undefined) return []
  const { serving } = application.app
  const scaled = { ...application, app: { ...application.app, scale: after.scale } }
  return announce('interrupts', [
    `ends the rollout of release ${endedRollout.release} of ${app}, so that release ${serving} serves again`,
    ...switchInterruptions(scaled, endedRollout.release, serving, snapshot)
  ])
}

export function replacedReplicas (change: Change): Consequence[] {
  const { app, application, origin, after, changed, snapshot } = change
  if (application === undefined || !changed || isOnlyShadow(change)) return []
  const { serving, wanted } = application.app
  if (origin === 'promote') return announce('interrupts', switchInterruptions(application, serving, wanted, snapshot))
  if (!writesRelease(change)) return []
  const running = presentServices(application).filter(({ name }) => !isStopped(application.app, name))
  return announce('interrupts', updateInterruptions(app, running, after.services, snapshot))
}

export function stoppedDependencies (change: Change): Consequence[] {
  if (isOnlyShadow(change)) return []
  return announce('interrupts', stopInterruptions(change.app, asRunning(change.before), asRunning(change.after)))
}

export function endedJobs ({ origin, before, actions }: Change): Consequence[] {
  if (origin !== 'stop') return []
  const jobs = new Set(before.services.filter(isReleaseJob).map(({ name }) => name))
  const ended = actions.filter(({ service, action }) => jobs.has(service) && action !== 'keep')
  return announce('interrupts', listed('ends these jobs, whose release then fails', ended.map(one => one.service)))
}

export function removedServices (change: ChangeWith<'release'>): Consequence[] {
  if (isOnlyShadow(change)) return []
  const { app, release } = change
  const removed = release.draft.removed.filter(({ spec, replicas }) => !spec.job && replicas > 0)
  return announce('interrupts', listed(`stops and removes these services of ${app}`, removed.map(({ name }) => name)))
}
