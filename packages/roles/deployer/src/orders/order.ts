/**
 * What all orders have in common. An *order* is a person's request to change an application. It builds a `Change`, and
 * says how to write that to the log. `commitOrder` checks it first, and `../rollout/` carries it out.
 */

import type { Plan, ServiceChange } from '@hivemind/contracts'
import type { AskContext, RoleState, WriteOptions } from '@hivemind/role'
import { type Change, type Origin, wantedOf } from '../checks/change.ts'
import { judge, textsIn } from '../checks/check.ts'
import { CHECKS } from '../checks/index.ts'
import { conflictMessage } from '../checks/timing.ts'
import { APP, type App } from '../kinds.ts'
import type { Application, NamedSpec } from '../state/applications.ts'
import { scopeTags } from '../state/disk-groups.ts'
import type { ScaledService } from '../state/history.ts'
import { inventoryOf } from '../state/inventory.ts'
import { Snapshot } from '../state/snapshot.ts'
import { planOf } from './plan.ts'

export type OrderContext = AskContext<unknown, RoleState>

const REFUSALS_IN_ERROR = 3

/** A change that leaves all services as they are. Each order begins with it, and overrides what it changes. */
export function baseChange(origin: Origin, app: string, context: OrderContext, now: number): Change {
  const { view, caller, dryRun, requireAccepted } = context
  const inventory = inventoryOf(view)
  const application = inventory.applications.get(app)
  const before = wantedOf(application)
  return {
    origin,
    app,
    application,
    before,
    after: before,
    actions: before.services.map(keepAction),
    changed: true,
    caller,
    requireAccepted,
    isDryRun: dryRun,
    isForced: false,
    snapshot: new Snapshot(view),
    inventory,
    now
  }
}

export const keepAction = ({ name, replicas }: ScaledService): ServiceChange => ({
  service: name,
  action: 'keep',
  replicas,
  changes: []
})

export const removeAction = ({ name }: NamedSpec): ServiceChange => ({
  service: name,
  action: 'remove',
  replicas: 0,
  changes: []
})

/**
 * Run all checks. A dry run lists the refusals in its plan; a real order throws them. Losses come last, so that nobody
 * is asked to accept those of an order that would be refused anyway.
 *
 * @throws {HivemindError} HIVE_LOSS_REFUSED, also in a dry run
 */
export function checkOrder(change: Change): Plan {
  const judgement = judge(change, CHECKS)
  if (change.changed && !judgement.isRefused)
    change.requireAccepted(
      judgement.consequences.flatMap(({ loss, text }) => (loss ? { ...loss, text, group: change.app } : []))
    )
  if (change.isDryRun || !judgement.isRefused) return planOf(change, judgement)
  const refusals = textsIn('refusals', judgement.consequences)
  const shown = refusals.slice(0, REFUSALS_IN_ERROR)
  if (refusals.length > shown.length) shown.push(`and ${refusals.length - shown.length} more`)
  throw new Error(shown.join('; '))
}

/** Write a change, unless a check refuses it. */
export async function commitOrder(change: Change, write: () => Promise<unknown>): Promise<Plan> {
  const plan = checkOrder(change)
  if (change.isDryRun || !change.changed) return plan
  await write()
  return { ...plan, version: plan.version + 1 }
}

/**
 * Change an application, unless another order has come first. The rollout writes the same resource, so the version of
 * the row says nothing about that. Orders count themselves in the definition's own `version`.
 */
export async function changeApp(
  { row, app: { version } }: Application,
  revise: (app: App) => App,
  { resources, caller }: Pick<OrderContext, 'resources'> & Partial<Pick<OrderContext, 'caller'>>,
  grounds?: WriteOptions
): Promise<void> {
  await resources.change(
    row,
    ({ definition, tags }) => {
      const app = APP.schema.parse(definition)
      if (app.version !== version) throw new Error(conflictMessage(row.name))
      return { definition: revise(app), tags: { ...tags, ...scopeTags(caller?.scope) } }
    },
    grounds
  )
}

export const withNextVersion = (app: App): App => ({ ...app, version: app.version + 1 })
