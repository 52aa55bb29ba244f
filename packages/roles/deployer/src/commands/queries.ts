/** `hivemind app list`, `show` and `history`. */
import { type AppStatus, applicationName } from '@hivemind/contracts'
import { type Ask, type CommandInput, coversApp, defineAsk, type RoleState } from '@hivemind/role'
import * as z from 'zod'
import { type Application, readApplications } from '../applications.ts'
import { historyOf } from '../releases/history.ts'
import type { OrderContext } from '../releases/order.ts'
import { findApplication } from '../releases/orders.ts'
import { someOf } from '../releases/plan/changes.ts'
import { statusOf } from '../releases/status.ts'
import { Cluster, progressOf, restoreOf, shadowStatusOf } from '../rollout/index.ts'

export const appInput = z.strictObject({ name: applicationName.describe('Name of the application.') })
/** Opens an ask with that input to the deployers of the application. */
export const scoped = { app: ({ name }: z.output<typeof appInput>): string => name }

const status = (application: Application, { view, isHolder }: OrderContext) =>
  statusOf(application, isHolder ? progressOf(view, application.row.name) : null)

function details (application: Application, context: OrderContext): AppStatus {
  const { row: { name }, app: { shadow, wanted } } = application
  const restore = restoreOf(name, new Cluster(context.view))
  return {
    ...status(application, context), ...shadow && { shadow: shadowStatusOf(context.view, name, wanted) },
    ...restore && { restore }
  }
}

function summary (application: Application, context: OrderContext) {
  const { app, state, serving, wanted, services, exposed, expiresAt = '' } = status(application, context)
  const running = services.filter(({ state }) => state !== 'finished')
  const sum = (field: 'ready' | 'wanted'): number => running.reduce((sum, one) => sum + one[field], 0)
  return {
    app, state, serving, wanted, services: services.length, expires: expiresAt,
    replicas: context.isHolder ? `${sum('ready')}/${sum('wanted')}` : null, exposed: someOf(exposed.map(({ at }) => at))
  }
}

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
  'app-show': defineAsk(
    appInput,
    ({ name }, context: OrderContext) =>
      details(findApplication(name, readApplications(context.view.resources)), context),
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
    about: 'List applications, each with the release that serves and the one that is wanted.',
    columns: ['app', 'state', 'serving', 'wanted', 'services', 'replicas', 'exposed', 'expires'],
    examples: ['hivemind app list']
  },
  'app show': {
    about: 'Show an application with its services, replicas and releases.', arguments: ['name'],
    examples: ['hivemind app show shop', 'hivemind app show shop -w']
  },
  'app history': {
    about: 'List the last ten releases of an application: who ordered them, and what became of them.',
    arguments: ['name'], columns: ['release', 'state', 'origin', 'at', 'author', 'changed', 'verdict', 'reason'],
    examples: ['hivemind app history shop']
  }
}
