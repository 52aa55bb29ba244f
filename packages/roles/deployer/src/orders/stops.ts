/** The orders `stop` and `start`. They make no release. `../rollout/stops.ts` carries them out. */
import { GUEST_KINDS, isOpenRun, type Plan, type ServiceChange, stoppedReplica } from '@hivemind/contracts'
import { snapshotsProblem, stopRefusals } from '../compat.ts'
import type { App } from '../kinds.ts'
import { listed, someOf } from '../lists.ts'
import { clashesOf } from '../releases/clashes.ts'
import { stopInterruptions } from '../releases/consequences/interruptions.ts'
import { lostFiles } from '../releases/consequences/lost-files.ts'
import { dataFindings } from '../releases/lost-data.ts'
import { allowsSnapshot } from '../rollout/services/snapshot-need.ts'
import {
  type Application, findApplication, findService, inStartOrder, type ServiceVersion, servicesOf, withDependencies
} from '../state/applications.ts'
import { currentRelease, isUnderway } from '../state/history.ts'
import { inventoryOf } from '../state/inventory.ts'
import { volumeName, volumeResource } from '../state/names.ts'
import { Snapshot } from '../state/snapshot.ts'
import {
  awaitsFirstStart, copiesInTheWay, describeCopy, isReleaseJob, isStopped, stoppableNames
} from '../state/stops.ts'
import { announced, withReplicas } from './new-release.ts'
import { changeApp, commitOrder, type OrderContext, planWithoutRelease } from './order.ts'

/** Without services, it means all of them. */
interface Choice { readonly name: string, readonly services: readonly string[] }

function lookUp ({ name, services: names }: Choice, { view }: OrderContext) {
  const inventory = inventoryOf(view)
  const application = findApplication(name, inventory.applications)
  const all = servicesOf(application, currentRelease(application.app))
  if (all.length === 0)
    throw new Error(`the first release of ${name} has failed: run hivemind apply, or hivemind apply --no-start`)
  const chosen = names.length === 0 ? all : [...new Set(names)].map(one => findService(one, all, name))
  return { inventory, application, all, chosen, snapshot: new Snapshot(view) }
}

const withStops = (services: readonly ServiceVersion[], stopped: readonly string[] = []): ServiceVersion[] =>
  services.map(one => stopped.includes(one.name) ? { ...one, replicas: 0 } : one)

const changesOf = (after: readonly ServiceVersion[], changed: readonly string[], verb: string): ServiceChange[] =>
  after.map(({ name: service, replicas }) => changed.includes(service)
    ? { service, action: 'scale', replicas, changes: [verb] }
    : { service, action: 'keep', replicas, changes: [] })

function revised ({ stopped: _stopped, starting: _starting, ...app }: App, stopped: string[], starting: string[]): App {
  return {
    ...app, version: app.version + 1, ...stopped.length > 0 && { stopped }, ...starting.length > 0 && { starting }
  }
}

export async function stop (choice: Choice, context: OrderContext): Promise<Plan> {
  const { inventory, application, all, chosen, snapshot } = lookUp(choice, context)
  const { row: { name }, app } = application
  const added = stoppableNames(chosen).filter(service => !isStopped(app, service))
  const stopped = [...app.stopped ?? [], ...added]
  const jobs = snapshot.replicasOf(name).filter(({ isJob, isRun, isStarted, phase, service }) =>
    isJob && !isRun && isStarted && phase !== 'ended' && chosen.some(one => one.name === service))
  const after = withStops(all, stopped)
  const services = changesOf(after, [...added, ...jobs.map(({ service }) => service)], 'stop')
  const plan = planWithoutRelease(application, inventory, added.length + jobs.length > 0)
  // A service without replicas would pass every gate.
  const isOnTrial = added.length > 0 && isUnderway(app) && !awaitsFirstStart(app)
  const way = app.serving === 0 ? 'wait for its end' : `wait, or run hivemind app rollback ${name}`
  const refusals = [
    ...plan.refusals, ...added.length > 0 ? [...stopRefusals(context.view), ...takeoverRefusals(application)] : [],
    ...isOnTrial ? [`release ${app.wanted} is being rolled out: ${way}`] : []
  ]
  const taken = announced(lostFiles(services, application, inventory, snapshot), [
    ...stopInterruptions(name, withStops(all, app.stopped), after),
    ...listed('ends these jobs, whose release then fails', jobs.map(({ service }) => service))
  ])
  return await commitOrder({ ...plan, ...taken, services, refusals }, context, async () => {
    await changeApp(application,
      app => revised(app, stopped, app.starting?.filter(service => !added.includes(service)) ?? []), context)
    for (const { row } of jobs)
      await context.resources.change(row, ({ definition }) => ({ definition: stoppedReplica(definition) }))
  })
}

/** Without replicas, a takeover would stay half done, and go on at some later start. */
function takeoverRefusals ({ row, app, releases }: Application): string[] {
  const takes = app.rollout?.phase === 'finishing' ? releases.get(app.serving)?.takes : undefined
  return takes ? [`${row.name} still takes routes from ${takes.from}: wait, or apply a file without them`] : []
}

export async function start (
  request: Choice & { readonly force: boolean }, context: OrderContext, now: number
): Promise<Plan> {
  const { inventory, application, all, chosen, snapshot } = lookUp(request, context)
  const { row: { name }, app } = application
  const needed = withDependencies(inStartOrder(all), one => chosen.includes(one))
  const stopped = stoppableNames(all).filter(service => isStopped(app, service) && !needed.has(service))
  const isFirst = awaitsFirstStart(app)
  const beginsRollout = isFirst && stopped.length === 0
  const isEarly = isFirst && !beginsRollout
  const started =
    all.filter(one => isReleaseJob(one) ? beginsRollout : needed.has(one.name) && isStopped(app, one.name))
  const names = started.map(one => one.name)
  const copies = copiesInTheWay(started, snapshot.runsOf(name))
  const lost = dataFindings(name, started.map(one => withReplicas(one, one.replicas)), snapshot, now)
  const plan = planWithoutRelease(application, inventory, started.length > 0)
  const refusals = [
    ...plan.refusals, ...lost.refusals,
    // It has had no routes so far, so others could take its hosts and ports.
    ...beginsRollout ? clashesOf(context.view, name, all) : [],
    ...isEarly ? earlyStartRefusals(name, all.filter(one => needed.has(one.name))) : [],
    ...isEarly && !request.force ? unsavedDataRefusals(application, started, snapshot) : [],
    ...request.force ? [] : copies.map(run => `${describeCopy(run)}: ` +
      `${isOpenRun(run) ? 'wait for it' : 'repeat it from the same source'}, or add --force to start anyway`)
  ]
  const warnings = [...lost.warnings, ...request.force ? copies.map(describeCopy) : []]
  // A job owes no runs for the time in which it was stopped.
  const resumed = started.filter(({ spec }) => spec.schedule).map(one => [one.name, Math.round(now)] as const)
  const services = changesOf(withStops(all, stopped), names, 'start')
  return await commitOrder({ ...plan, services, refusals, warnings }, context, async () => {
    await changeApp(application, app => ({
      ...revised(app, stopped, beginsRollout ? [] : [...app.starting ?? [], ...names]),
      ...isEarly && { startedEarly: [...new Set([...app.startedEarly ?? [], ...names])] },
      ...resumed.length > 0 && { scheduledSince: { ...app.scheduledSince, ...Object.fromEntries(resumed) } }
    }), context)
    for (const { row, copy } of copies) {
      await context.resources.change(row, ({ definition }) =>
        ({ definition: { ...definition, copy: { ...copy, isAccepted: true } } }))
    }
  })
}

/** A database may start ahead of the first rollout, to take a dump. Jobs and visitors need that rollout. */
const earlyStartRefusals = (app: string, services: readonly ServiceVersion[]): string[] =>
  services.filter(({ spec }) => spec.job || spec.routes.length > 0).map(({ name, spec }) =>
    `${name} ${spec.job ? 'is a job' : 'has a route'}, so it first starts with all others: hivemind app start ${app}`)

/** The snapshot comes only with the rollout, and a newer database upgrades the files that it finds at once. */
function unsavedDataRefusals (
  { row: { name }, app }: Application, started: readonly ServiceVersion[], snapshot: Snapshot
): string[] {
  const filled = started.filter(one => app.startedEarly?.includes(one.name) !== true)
    .flatMap(({ spec }) => spec.volumes).filter(({ external, readOnly }) => !external && !readOnly)
    .flatMap(volume => {
      const row = snapshot.find(GUEST_KINDS.guest, volumeResource(name, volume))
      return row !== undefined && allowsSnapshot(row, snapshot) ? volumeName(name, volume.name) : []
    })
  return filled.length === 0 || snapshotsProblem(snapshot.view) !== null ? [] : [
    `this could change the data in ${someOf([...new Set(filled)])} before the snapshot of release ${app.wanted}. ` +
    'Add --force if you have another copy of it, or start all services, which takes the snapshot first: ' +
    `hivemind app start ${name}`
  ]
}
