/** What a new release means for stopped services. They stay stopped, because only `app start` names them. Pure. */
import { stopRefusals } from '../../compat.ts'
import type { App } from '../../kinds.ts'
import { listed } from '../../lists.ts'
import { inStartOrder, servicesOf, withDependencies } from '../../state/applications.ts'
import { currentRelease } from '../../state/history.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { copiesInTheWay, describeCopy, isStopped, isWhollyStopped, stoppableNames } from '../../state/stops.ts'
import type { Draft } from '../draft.ts'

interface Request {
  readonly app: string
  readonly origin: string
  readonly noStart?: boolean | undefined
  readonly canaryPercent?: number | undefined
  readonly shadow?: object | undefined
}

export interface Stops {
  readonly refusals: readonly string[]
  readonly warnings: readonly string[]
  /** Completes the application that the order writes. */
  readonly revise: (app: App) => App
}

/** @param jobs - those that the rollout of the draft would run */
export function stopsAfter (request: Request, draft: Draft, jobs: ReadonlySet<string>, snapshot: Snapshot): Stops {
  const { app: name, origin, noStart = false, canaryPercent, shadow } = request
  const application = snapshot.applications.get(name)
  const isNew = application === undefined || currentRelease(application.app) === 0
  const isWhole = isNew ? noStart : isWhollyStopped(application)
  const present = isNew
    ? []
    : [application.app.serving, currentRelease(application.app)].flatMap(number => servicesOf(application, number))
  const kept = stoppableNames(present).filter(service => !isNew && isStopped(application.app, service))
  const stopped = [...new Set([...kept, ...isWhole ? stoppableNames(draft.services) : []])]
  const isFirst = isWhole && (isNew || application.app.serving === 0)
  const starting = draft.services.filter(({ name, change: { action, replicas } }) =>
    jobs.has(name) || (action !== 'keep' && replicas > 0 && !stopped.includes(name)))
  const refusals = [
    ...noStart ? stopRefusals(snapshot.view) : [],
    ...noStart && !isWhole
      ? [`${name} runs, so leave out --no-start, or begin with: hivemind app stop ${name}`]
      : [],
    ...noStart && (canaryPercent ?? shadow) !== undefined ? ['with --no-start, there is no canary or shadow'] : [],
    ...isWhole && !noStart && origin === 'apply' && (isFirst || jobs.size === 0)
      ? [`${name} is stopped: run hivemind app start ${name} first, or add --no-start`]
      : [],
    ...isFirst ? [] : jobRefusals(name, draft, jobs, stopped, isWhole),
    ...copiesInTheWay(isWhole ? [] : starting, snapshot.runsOf(name))
      .map(run => `${describeCopy(run)}, and this release would start a service on its volume`)
  ]
  const untested = draft.services.filter(one => !isFirst && one.change.action !== 'keep' && stopped.includes(one.name))
  return {
    refusals,
    warnings: listed('these stay stopped, so the release passes without a test of their new version',
      untested.map(one => one.name)),
    revise: ({ stopped: _before, startedEarly: _early, rollout, ...app }) =>
      isFirst ? { ...app, stopped } : { ...app, ...rollout && { rollout }, ...stopped.length > 0 && { stopped } }
  }
}

/** A migration runs once, during its rollout. Without its database it would fail, and no later start repeats it. */
function jobRefusals (
  app: string, { services }: Draft, jobs: ReadonlySet<string>, stopped: readonly string[], isWhole: boolean
): string[] {
  const needed = withDependencies(inStartOrder(services), ({ name }) => jobs.has(name))
  const lacking = stopped.filter(name => needed.has(name))
  if (jobs.size === 0 || (lacking.length === 0 && !isWhole)) return []
  const command = ['hivemind app start', app, ...lacking].join(' ')
  return [`this release must run ${[...jobs].join(', ')}, so begin with: ${command}` +
    (isWhole ? ', and then apply without --no-start' : '')]
}
