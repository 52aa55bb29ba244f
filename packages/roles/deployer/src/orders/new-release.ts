/** The one way to a new release, for `apply`, `rollback`, `restart`, `env` and `restore --as`. */

import { isDeepStrictEqual } from 'node:util'
import type { Plan, ServiceChange } from '@hivemind/contracts'
import type { Change, ProposedRelease, ReleaseRequest, Wanted } from '../checks/change.ts'
import { completeServices } from '../releases/completion.ts'
import { keepingRevealedPrograms } from '../releases/consequences/revealed-secrets.ts'
import { stopsAfter } from '../releases/consequences/stopped-services.ts'
import { type Draft, draftOf, type PrivateParts } from '../releases/draft.ts'
import { Takeover } from '../releases/takeover.ts'
import {
  type Application,
  inStartOrder,
  ownValue,
  type ServiceVersion,
  servicesOf,
  withDependencies
} from '../state/applications.ts'
import { isUnderway, releaseState } from '../state/history.ts'
import { awaitsFirstStart, isHeldBack } from '../state/stops.ts'
import { withKnownUpdateOrder } from '../stored.ts'
import { fillVariables } from '../variables/release-variables.ts'
import { baseChange, commitOrder, type OrderContext, removeAction } from './order.ts'
import { readPrivateParts } from './private-parts.ts'
import { appWith, recordsOf, writeRelease } from './release-records.ts'

export async function orderRelease(request: ReleaseRequest, context: OrderContext): Promise<Plan> {
  const origin = request.origin === 'restore' ? 'copy' : request.origin
  const base = baseChange(origin, request.app, context, request.at)
  const release = await proposeRelease(request, base, context)
  const change = {
    ...base,
    release,
    after: wantedWith(release, base.application),
    actions: actionsOf(release),
    changed: release.draft.changed || movesCanary(base.application, request.canaryPercent)
  }
  return await commitOrder(change, async () => await writeRelease(change, context))
}

/** Fill in the stored variables, complete the services, and compare them with the present release. */
async function proposeRelease(request: ReleaseRequest, base: Change, context: OrderContext): Promise<ProposedRelease> {
  const { application, inventory, snapshot, caller } = base
  const variables = await fillVariables(request, inventory, context)
  const known = variables.services.map(one =>
    keepingRevealedPrograms(withKnownUpdateOrder(one, snapshot.view), application)
  )
  const completion = completeServices({ ...request, services: known }, caller, inventory, snapshot)
  const { services, schedules } = completion

  const parts = await readPrivateParts(context, comparedServices(application))
  const takeover = new Takeover(request, services, snapshot, caller)
  const draft = variables.complete(draftWith(takeover, { ...request, services, schedules }, application, parts))
  const jobs = request.origin === 'apply' ? jobsOf(draft, application) : new Set<string>()
  const stops = stopsAfter(application, draft, request.noStart === true)

  const drafted = { request, completion, draft, variables, takeover, stops, jobs, parts }
  return { ...drafted, ...recordsOf(drafted, base) }
}

function comparedServices(application: Application | undefined): ServiceVersion[] {
  if (application === undefined) return []
  return [application.app.wanted, application.app.serving].flatMap(number => servicesOf(application, number))
}

/** Repeating the order of a running shadow changes nothing. Any other order replaces that shadow. */
function draftFor(request: ReleaseRequest, application: Application | undefined, parts: PrivateParts): Draft {
  const { app } = application ?? {}
  const { unscaled: _unscaled, ...terms } = app?.shadow ?? {}
  const isRepeated =
    app !== undefined &&
    releaseState(app, app.wanted) === 'shadow' &&
    isDeepStrictEqual(terms, request.shadow) &&
    app.canaryPercent === request.canaryPercent
  const repeated = isRepeated ? draftOf(application, request, parts, app.wanted) : undefined
  return repeated?.changed === false ? repeated : draftOf(application, request, parts)
}

/** The draft, in which the services that regain a route are restarted. */
function draftWith(
  takeover: Takeover,
  request: ReleaseRequest,
  application: Application | undefined,
  parts: PrivateParts
): Draft {
  const draft = draftFor(request, application, parts)
  const restarts = takeover.restartsIn(draft)
  const services = request.services.map(one => (restarts.has(one.name) ? { ...one, restarts: true } : one))
  return restarts.size === 0 ? draft : draftFor({ ...request, services }, application, parts)
}

/** The jobs that a draft would run: those that differ from the serving release, or that a changed service needs. */
function jobsOf({ services, changed }: Draft, application: Application | undefined): ReadonlySet<string> {
  const serving = application?.releases.get(application.app.serving)?.services ?? {}
  const order = changed ? inStartOrder(services) : []
  const affected = withDependencies(order, ({ name, keeps = 0 }) => keeps !== ownValue(serving, name)?.revision)
  const jobs = order.filter(({ spec, replicas }) => spec.job && !spec.schedule && replicas > 0)
  return new Set(jobs.map(({ name }) => name).filter(name => affected.has(name)))
}

function wantedWith(release: ProposedRelease, application: Application | undefined): Wanted {
  const { services, scale, schedules, changed } = release.draft
  const app = application === undefined || changed ? appWith(release, application?.app) : application.app
  return {
    services: services.map(one => ({ ...one, replicas: one.change.replicas, isStopped: isHeldBack(app, one) })),
    scale,
    schedules,
    awaitsFirstStart: awaitsFirstStart(app)
  }
}

function actionsOf({ draft, jobs }: ProposedRelease): ServiceChange[] {
  const staying = draft.services.map(
    ({ name, change }): ServiceChange =>
      change.action === 'keep' && jobs.has(name) ? { ...change, action: 'run' } : change
  )
  return [...staying, ...draft.removed.map(removeAction)]
}

/** The same services with another canary percentage need no new release. */
function movesCanary(application: Application | undefined, percent: number | undefined): boolean {
  if (application === undefined || percent === undefined || !isUnderway(application.app)) return false
  return (application.app.canaryPercent ?? percent) !== percent
}
