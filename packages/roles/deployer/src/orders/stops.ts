/** The orders `stop` and `start`. They make no release. `../rollout/stops.ts` carries them out. */

import { type Plan, type ServiceChange, stoppedReplica } from '@hivemind/contracts'
import { type Change, type Service, type Wanted, wantedOf } from '../checks/change.ts'
import type { App } from '../kinds.ts'
import { withWarningsField } from '../previous.ts'
import { findApplication, findService, inStartOrder, withDependencies } from '../state/applications.ts'
import { copiesInTheWay, isReleaseJob, stoppableNames } from '../state/stops.ts'
import { baseChange, changeApp, commitOrder, keepAction, type OrderContext, withNextVersion } from './order.ts'

/** Without services, it means all of them. */
interface Choice {
  readonly name: string
  readonly services: readonly string[]
}

function chosenServices({ name, services: names }: Choice, { services }: Wanted): readonly Service[] {
  if (services.length === 0)
    throw new Error(`the first release of ${name} has failed: run hivemind apply, or hivemind apply --no-start`)
  return names.length === 0 ? services : [...new Set(names)].map(one => findService(one, services, name))
}

function actionsOf({ services }: Wanted, changed: readonly string[], verb: 'stop' | 'start'): ServiceChange[] {
  return services.map(one => {
    const kept = keepAction(one.isStopped && !isReleaseJob(one) ? { ...one, replicas: 0 } : one)
    return changed.includes(one.name) ? { ...kept, action: 'scale', changes: [verb] } : kept
  })
}

function revised(before: App, stopped: string[], starting: string[]): App {
  const { stopped: _stopped, starting: _starting, ...others } = before
  const app = withNextVersion(others)
  if (stopped.length > 0) app.stopped = stopped
  if (starting.length > 0) app.starting = starting
  return app
}

export async function stop(choice: Choice, context: OrderContext, now: number): Promise<Plan> {
  const base = baseChange('stop', choice.name, context, now)
  const application = findApplication(choice.name, base.inventory.applications)
  const chosen = chosenServices(choice, base.before)
  const added = stoppableNames(chosen.filter(one => !one.isStopped))
  const jobs = base.snapshot
    .replicasOf(choice.name)
    .filter(({ isJob, isRun, isStarted, phase }) => isJob && !isRun && isStarted && phase !== 'ended')
    .filter(({ service }) => chosen.some(({ name }) => name === service))
  const names = [...added, ...jobs.map(({ service }) => service)]

  function revise(app: App): App {
    const { stopped = [], starting = [] } = app
    return revised(
      app,
      [...stopped, ...added],
      starting.filter(name => !added.includes(name))
    )
  }
  const after = wantedOf({ ...application, app: revise(application.app) })
  const change = { ...base, after, actions: actionsOf(after, names, 'stop'), changed: names.length > 0 }
  return await commitOrder(change, async () => {
    await changeApp(application, revise, context)
    for (const { row } of jobs)
      await context.resources.change(row, ({ definition }) => ({ definition: stoppedReplica(definition) }))
  })
}

export async function start(
  request: Choice & { readonly force: boolean },
  context: OrderContext,
  now: number
): Promise<Plan> {
  const base = baseChange('start', request.name, context, now)
  const { before, inventory } = base
  const application = findApplication(request.name, inventory.applications)
  const after = withStarted(before, chosenServices(request, before))
  const started = before.services.filter((one, index) => one.isStopped && !after.services[index]?.isStopped)
  const actions = actionsOf(
    after,
    started.map(({ name }) => name),
    'start'
  )

  const change = { ...base, after, actions, changed: started.length > 0, isForced: request.force }
  const plan = await commitOrder(change, async () => {
    await changeApp(application, app => appAfterStart(app, started, change), context)
    if (request.force) await acceptCopies(started, change, context)
  })
  return withWarningsField(plan)
}

/** The chosen services start with all that they depend on. The first rollout begins once none is left stopped. */
function withStarted(before: Wanted, chosen: readonly Service[]): Wanted {
  const needed = withDependencies(inStartOrder(before.services), one => chosen.includes(one))
  const staysStopped = (one: Service): boolean => one.isStopped && !needed.has(one.name)
  const isPartial = stoppableNames(before.services.filter(staysStopped)).length > 0
  return {
    ...before,
    services: before.services.map(one => ({ ...one, isStopped: isPartial && staysStopped(one) })),
    awaitsFirstStart: before.awaitsFirstStart && isPartial
  }
}

function appAfterStart(present: App, started: readonly Service[], { before, after, now }: Change): App {
  const { starting = [], startedEarly = [] } = present
  const names = started.map(({ name }) => name)
  const stopped = stoppableNames(after.services.filter(one => one.isStopped))
  const beginsRollout = before.awaitsFirstStart && !after.awaitsFirstStart
  const app = revised(present, stopped, beginsRollout ? [] : [...starting, ...names])
  if (after.awaitsFirstStart) app.startedEarly = [...new Set([...startedEarly, ...names])]
  // A job owes no runs for the time in which it was stopped.
  for (const { name } of started.filter(({ spec }) => spec.schedule))
    app.scheduledSince = { ...app.scheduledSince, [name]: Math.round(now) }
  return app
}

/** An incomplete copy needs `--force` only once. */
async function acceptCopies(started: readonly Service[], change: Change, { resources }: OrderContext): Promise<void> {
  for (const { row, copy } of copiesInTheWay(started, change.snapshot.runsOf(change.app))) {
    const accepted = { ...copy, isAccepted: true }
    await resources.change(row, ({ definition }) => ({ definition: { ...definition, copy: accepted } }))
  }
}
