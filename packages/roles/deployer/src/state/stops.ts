/**
 * Which services `app stop` and `apply --no-start` keep from running, and which copies into their volumes are
 * incomplete. Pure.
 *
 * Only the planner gives a stopped service no replicas. Orders still count them, so it keeps its numbers, its hosts and
 * its share of a quota.
 */

import { COPY_EXIT, isAtOrBelow, isOpenRun } from '@hivemind/contracts'
import type { App, Run } from '../kinds.ts'
import { type Application, type NamedSpec, servicesOf } from './applications.ts'

/** Whether the first rollout waits for `app start`. The networks and volumes of its release exist already. */
export const awaitsFirstStart = ({ serving, stopped, removing }: App): boolean =>
  serving === 0 && stopped !== undefined && removing !== true

/** The release that runs, stops and starts refer to; 0 for none. */
export const presentRelease = (app: App): number => (awaitsFirstStart(app) ? app.wanted : app.serving)

/** Such a job runs only during a rollout, so there is nothing to keep stopped. */
export const isReleaseJob = ({ spec }: NamedSpec): boolean => spec.job && spec.schedule === undefined

export const stoppableNames = (services: readonly NamedSpec[]): string[] =>
  services.filter(one => !isReleaseJob(one)).map(({ name }) => name)

export const isStopped = ({ stopped = [] }: App, service: string): boolean => stopped.includes(service)

/** Whether a service waits for `app start`. The job of a release does so only before the first rollout. */
export const isHeldBack = (app: App, service: NamedSpec): boolean =>
  isReleaseJob(service) ? awaitsFirstStart(app) : isStopped(app, service.name)

export function isWhollyStopped(application: Application): boolean {
  const { app } = application
  if (app.stopped === undefined) return false
  const names = stoppableNames(servicesOf(application, app.serving))
  return awaitsFirstStart(app) || (names.length > 0 && names.every(name => isStopped(app, name)))
}

export const stoppedMessage = (app: string, service: string): string =>
  `${service} is stopped: hivemind app start ${app} ${service}`

/**
 * Other files complete a copy only if they replace all of it, by `--delete`. Another service with the same volumes
 * counts too, as after a change of its name.
 */
function repeats(later: Run, { service, number, at, copy }: Run): boolean {
  if (copy === undefined || later.copy === undefined) return false
  const { path, source, deletes, volumes } = later.copy
  if (!(deletes ? isAtOrBelow(copy.path, path) : path === copy.path && source === copy.source)) return false
  if (later.service === service) return later.number > number
  return later.at > at && volumes.join() === copy.volumes.join()
}

/**
 * The copies that are underway, or have broken off and were neither repeated nor accepted. A copy whose end nobody has
 * seen counts as broken.
 */
export function incompleteCopies<Kept extends Run>(runs: readonly Kept[]): readonly Kept[] {
  const copies = runs.filter(({ copy }) => copy !== undefined && copy.volumes.length > 0 && copy.isAccepted !== true)
  const isRepeated = (run: Run): boolean => copies.some(one => one.state === 'succeeded' && repeats(one, run))
  const mayHaveWritten = ({ startedAt, exitCode }: Run): boolean =>
    startedAt !== undefined && exitCode !== COPY_EXIT.untouched
  return copies.filter(run => isOpenRun(run) || (run.state !== 'succeeded' && mayHaveWritten(run) && !isRepeated(run)))
}

/** The incomplete copies into the volumes of these services. */
export function copiesInTheWay<Kept extends Run>(
  services: readonly NamedSpec[],
  runs: readonly Kept[]
): readonly Kept[] {
  const mounted = new Set(services.flatMap(({ spec }) => spec.volumes.map(({ name }) => name)))
  return incompleteCopies(runs).filter(({ copy }) => copy?.volumes.some(name => mounted.has(name)))
}

export const describeCopy = (run: Run): string =>
  `the copy to ${run.service}:${run.copy?.path} ${isOpenRun(run) ? 'is still underway' : 'has broken off'}`
