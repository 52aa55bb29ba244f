/** `hivemind app list`, `show` and `history`: what the log wants, beside what the nodes report. */

import { type AppStatus, applicationName, ROUTE, restoreRequest } from '@hivemind/contracts'
import { type Ask, type CommandInput, coversApp, defineAsk, type RoleState } from '@hivemind/role'
import * as z from 'zod'
import { backupCoverage } from '../backups/reports.ts'
import { someOf } from '../lists.ts'
import type { OrderContext } from '../orders/order.ts'
import { restoreSource } from '../orders/restore.ts'
import { architecturesRequest, chooseArchitectures } from '../releases/architectures.ts'
import { presentExposures, withoutRoutes } from '../releases/consequences/access.ts'
import { unlimitedParts } from '../releases/scope/quota.ts'
import { SharedNetworks } from '../releases/shared-networks.ts'
import { progressOf, type ServiceProgress, shadowStatusOf } from '../rollout/progress.ts'
import { restoreOf } from '../rollout/resources/restores.ts'
import { findBackupBefore, snapshotStatuses } from '../rollout/snapshots/status.ts'
import { type Application, findApplication, readApplications, servicesOf } from '../state/applications.ts'
import { currentRelease, historyOf, presentServices, releaseState } from '../state/history.ts'
import { inventoryOf } from '../state/inventory.ts'
import { adminReasons } from '../state/rights.ts'
import { Snapshot } from '../state/snapshot.ts'
import { awaitsFirstStart, isWhollyStopped } from '../state/stops.ts'
import { listVariables, setsOf } from '../state/variable-sets.ts'
import { uncheckedServices } from './unchecked-services.ts'

export const appInput = z.strictObject({ name: applicationName.describe('Name of the application.') })
/** Lets a deployer token use an ask that has `appInput`, if the token covers that application. */
export const scoped = { app: ({ name }: z.output<typeof appInput>): string => name }

const status = (application: Application, { view, isHolder }: OrderContext) =>
  appStatus(application, isHolder ? progressOf(view, application.row.name) : null, new Snapshot(view))

function details(application: Application, context: OrderContext): AppStatus {
  const {
    row: { name },
    app: { shadow, wanted, rollout }
  } = application
  const restore = restoreOf(name, new Snapshot(context.view))
  const snapshots = snapshotStatuses(name, new Snapshot(context.view))
  return {
    ...status(application, context),
    ...(shadow && { shadow: shadowStatusOf(context.view, name, wanted) }),
    ...(restore && { restore }),
    ...(snapshots.length > 0 && { snapshots }),
    ...(adminReasons(application, inventoryOf(context.view).running).length > 0 && { adminOnly: true }),
    ...(rollout?.hasRunJob && { failedAfterJob: rollout.release })
  }
}

function summary(application: Application, context: OrderContext) {
  const { app, state, serving, wanted, services, exposed, expiresAt = '' } = status(application, context)
  const running = services.filter(({ state }) => state !== 'finished')
  const sum = (field: 'ready' | 'wanted'): number => running.reduce((sum, one) => sum + one[field], 0)
  return {
    app,
    state,
    serving,
    wanted,
    services: services.length,
    expires: expiresAt,
    replicas: context.isHolder ? `${sum('ready')}/${sum('wanted')}` : null,
    exposed: someOf(exposed.map(({ at }) => at))
  }
}

/** The answer to an ask has at most 600,000 characters. */
const NOTE_MAX = 200

/** @param progress - null if no holder answers */
function appStatus(
  application: Application,
  progress: readonly ServiceProgress[] | null,
  snapshot: Snapshot
): AppStatus {
  const { row, app } = application
  const current = servicesOf(application, currentRelease(app))
  const specs = new Map([...servicesOf(application, app.wanted), ...current].map(({ name, spec }) => [name, spec]))
  const services: ReadonlyArray<Omit<ServiceProgress, 'state'> & { state: string }> =
    progress ??
    current.map(({ name: service, replicas: wanted }) => ({
      service,
      state: 'unknown',
      ready: 0,
      wanted,
      note: '',
      replicas: []
    }))
  return {
    app: row.name,
    version: app.version,
    state: overallState(application, progress),
    wanted: app.wanted,
    serving: app.serving,
    services: services.map(({ service, state, ready, wanted, note, retest }) => {
      const { image = '', imageSource = '' } = specs.get(service) ?? {}
      return {
        service,
        state,
        ready,
        wanted,
        image,
        imageSource,
        note: note.slice(0, NOTE_MAX),
        ...(retest && { retest })
      }
    }),
    replicas: services.flatMap(({ service, replicas }) =>
      replicas.map(({ name, id: _id, note, ...replica }) => ({
        name,
        service,
        ...replica,
        note: note.slice(0, NOTE_MAX)
      }))
    ),
    exposed: presentExposures(withoutRoutes(current, application.app.ceded), snapshot.ownedBy(row.name, ROUTE.name)),
    releases: historyOf(application),
    ...(app.preview && { expiresAt: new Date(app.preview.expiresAt).toISOString() })
  }
}

function overallState(application: Application, progress: readonly ServiceProgress[] | null): AppStatus['state'] {
  const { app } = application
  const { removing = false, wanted, rollout } = app
  if (removing) return 'removing'
  if (awaitsFirstStart(app)) return 'stopped'
  const state = releaseState(app, wanted)
  if (state === 'canary' || state === 'shadow') return state
  if (rollout?.release !== wanted) return 'rolling'
  if (rollout.phase !== 'done') return rollout.phase === 'returning' ? 'rolling-back' : 'rolling'
  if (app.serving === 0) return 'failed'
  if (progress === null) return 'unknown'
  if (isWhollyStopped(application)) return 'stopped'
  return progress.some(({ state, ready, wanted }) => state !== 'finished' && ready < wanted) ? 'incomplete' : 'settled'
}

const scopeInput = z.strictObject({ apps: z.array(z.string().max(64)).max(64) })

export const queryAsks: Readonly<Record<string, Ask<unknown, RoleState>>> = {
  'app-list': defineAsk(
    z.strictObject({}),
    (_input, context: OrderContext) =>
      [...readApplications(context.view.resources).values()]
        .filter(({ row }) => coversApp(context.caller.scope, row.name))
        .map(one => summary(one, context))
        .sort((one, other) => (one.app < other.app ? -1 : 1)),
    { fromLog: true, scoped: { app: null } }
  ),
  'app-unchecked': defineAsk(z.strictObject({}), (_input, { view }) => uncheckedServices(new Snapshot(view)), {
    reads: true
  }),
  'backup-gaps': defineAsk(
    z.strictObject({ name: z.string().max(160).optional() }),
    async ({ name }, context: OrderContext) => {
      await context.refresh() // The repository may have been enabled a moment ago.
      return backupCoverage(name, new Snapshot(context.view))
    },
    { reads: true }
  ),
  'app-architectures': defineAsk(
    architecturesRequest,
    ({ name, services }, { view }) => chooseArchitectures(name, services, new Snapshot(view)),
    { reads: true, scoped }
  ),
  'app-show': defineAsk(
    appInput,
    ({ name }, context: OrderContext) =>
      details(findApplication(name, readApplications(context.view.resources)), context),
    { fromLog: true, scoped }
  ),
  // A restore also works for a removed application, which `app-show` does not know.
  'app-restore-status': defineAsk(
    appInput,
    ({ name }, { view }: OrderContext) => ({ restore: restoreOf(name, new Snapshot(view)) }),
    { fromLog: true, scoped }
  ),
  'app-restore-source': defineAsk(
    restoreRequest,
    async (request, context: OrderContext) => {
      await context.refresh() // The backup may have ended a moment ago.
      return restoreSource(request, context, Date.now())
    },
    { reads: true, needs: 'operator', scoped: { ...scoped, grant: 'exec' } }
  ),
  'app-unlimited': defineAsk(
    scopeInput,
    (scope, { view }: OrderContext) =>
      [...readApplications(view.resources)]
        .filter(([app]) => coversApp(scope, app))
        .map(([app, one]) => ({ app, unlimited: unlimitedParts(app, presentServices(one), new Snapshot(view)) }))
        .filter(({ unlimited }) => unlimited.length > 0),
    { fromLog: true }
  ),
  'app-closed': defineAsk(
    scopeInput,
    (scope, { view }: OrderContext) => [...new SharedNetworks('', new Snapshot(view), undefined).closedTo(scope)],
    { fromLog: true }
  ),
  'app-release-backup': defineAsk(
    appInput.extend({ release: z.int().min(1) }),
    ({ name: app, release }, { view }: OrderContext) => ({
      record: findBackupBefore({ app, release }, new Snapshot(view))
    }),
    { fromLog: true, scoped }
  ),
  'app-env-list': defineAsk(
    appInput,
    ({ name }, { view: { resources } }: OrderContext) =>
      listVariables(setsOf(name, readApplications(resources).get(name)?.app, resources)),
    { fromLog: true, scoped }
  ),
  'app-history': defineAsk(
    appInput,
    ({ name }, { view }: OrderContext) => historyOf(findApplication(name, readApplications(view.resources))),
    { fromLog: true, scoped }
  )
}

export const queryCommands: Readonly<Record<string, CommandInput>> = {
  'app list': {
    about: 'List applications, with their current and desired releases.',
    columns: ['app', 'state', 'serving', 'wanted', 'services', 'replicas', 'exposed', 'expires'],
    examples: ['hivemind app list']
  },
  'app show': {
    about: 'Show an application with its services, replicas and releases.',
    arguments: ['name'],
    examples: ['hivemind app show shop', 'hivemind app show shop -w']
  },
  'app history': {
    about: 'List the retained releases of an application, with their commits, authors, reasons and results.',
    arguments: ['name'],
    columns: ['release', 'state', 'origin', 'at', 'author', 'commit', 'message', 'changed', 'verdict', 'reason'],
    examples: ['hivemind app history shop']
  }
}
