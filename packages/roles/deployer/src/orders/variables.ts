/** The orders `app env set` and `unset`. They write a new set of variables, and a release if a service changes. */

import { type EnvSetRequest, type EnvUnsetRequest, type VariablesPlan, withoutGiven } from '@hivemind/contracts'
import { notFound, type ResourceRow } from '@hivemind/role'
import type { Change, ReleaseRequest } from '../checks/change.ts'
import { VARIABLE_SET, type VariableSet } from '../kinds.ts'
import { someOf } from '../lists.ts'
import { newSecret } from '../secrets.ts'
import type { Application } from '../state/applications.ts'
import { isUnderway } from '../state/history.ts'
import { awaitsFirstStart, presentRelease } from '../state/stops.ts'
import { namesIn, setsOf } from '../state/variable-sets.ts'
import { NO_STORED_VARIABLES, supportsVariables } from '../stored.ts'
import { encodeValues, readTemplates, readVariables, type Variables } from '../variables/storage.ts'
import { readServices, repeating } from './applications.ts'
import { orderRelease } from './new-release.ts'
import { baseChange, checkOrder, type OrderContext } from './order.ts'

interface Edit {
  readonly app: string
  readonly assigned: ReadonlyMap<string, string>
  readonly removed: readonly string[]
}

export async function setVariables({ name: app, variables }: EnvSetRequest, context: OrderContext, now: number) {
  const assigned = new Map(variables.map(({ name, value }) => [name, value]))
  return await editVariables({ app, assigned, removed: [] }, context, now)
}

export async function unsetVariables({ name: app, variables }: EnvUnsetRequest, context: OrderContext, now: number) {
  return await editVariables({ app, assigned: new Map(), removed: [...new Set(variables)] }, context, now)
}

/** All variables of an application after an edit, and what is written for them. */
interface Edited {
  readonly variables: Variables
  readonly set: VariableSet
  readonly text: string
}

async function editVariables(edit: Edit, context: OrderContext, now: number): Promise<VariablesPlan> {
  if (!supportsVariables(context.view)) throw new Error(NO_STORED_VARIABLES)
  const base = baseChange('env', edit.app, context, now)
  const { app, application, before } = base
  const isRollingOut = application !== undefined && isUnderway(application.app) && application.app.removing !== true
  if (isRollingOut && !before.awaitsFirstStart)
    throw new Error(`${app} has a rollout underway: wait for it to finish (see hivemind app show ${app})`)
  const result = await applyEdit(edit, base, context)
  const names = [...edit.assigned.keys(), ...edit.removed].sort()

  // The rights are checked before any value is measured or compared, so that a refusal tells nothing about one.
  let checked = checkOrder(base)
  if (checked.refusals.length === 0 && edit.assigned.size > 0) checked = checkOrder({ ...base, variables: result.set })
  if (checked.refusals.length > 0) return { ...checked, changed: false, variables: names }

  const request = await releaseRequestFor(edit, result, base, context)
  const plan =
    request === undefined
      ? { ...checked, changed: false, notes: [applyNote(app, application)] }
      : await orderRelease(request, context)
  if (!plan.changed && !context.dryRun) await storeSet(result, context)
  return { ...plan, variables: names }
}

async function applyEdit(edit: Edit, change: Change, context: OrderContext): Promise<Edited> {
  const { app, application, inventory, now } = change
  const { all, current } = setsOf(app, application?.app, inventory.rows(VARIABLE_SET.name))
  const known = new Set(namesIn(current))
  const unknown = edit.removed.filter(name => !known.has(name))
  if (unknown.length > 0)
    throw notFound(`${app} has no stored variable ${someOf(unknown)}; hivemind app env list ${app} shows all`)

  const variables = edited(await readVariables(current, context), edit, context, now)
  const text = encodeValues(variables)
  const set: VariableSet = {
    app,
    number: 1 + (all[0]?.number ?? 0),
    state: 'pending',
    changes: variables.changes,
    isAdminOnly: current?.isAdminOnly === true && known.size > 0,
    ...newSecret(text)
  }
  return { variables, set, text }
}

/** @returns undefined if no release records where its variables go */
async function releaseRequestFor(
  { assigned, removed }: Edit,
  result: Edited,
  { application, now }: Change,
  context: OrderContext
): Promise<ReleaseRequest | undefined> {
  const release = application?.releases.get(presentRelease(application.app))
  const templates = await readTemplates(release, context)
  if (application === undefined || release === undefined || templates === undefined) return undefined
  const { variables, set, text } = result
  const write = async (number: number): Promise<unknown> => await writeSet({ ...set, release: number }, text, context)
  const change = { variables, assigned: [...assigned.keys()], removed, write }
  const request: ReleaseRequest = {
    ...repeating(release, await readServices(application, release, context), application),
    origin: 'env',
    at: now,
    // What a shell once gave to a variable must not come back when it is unset, nor be missed by the next apply.
    templating: { templates: withoutGiven(templates, new Set(removed)) },
    variables: release.variables && {
      ...release.variables,
      filled: release.variables.filled.filter(name => !removed.includes(name))
    },
    change
  }
  if (!awaitsFirstStart(application.app)) return request
  // This release takes the place of one that has never run. So its jobs are still due, which `restores` would deny,
  // and its values hold at once, since there are no working ones to return to.
  const store = async (): Promise<void> => await storeSet(result, context)
  return { ...request, restores: undefined, change: { ...change, write: store } }
}

function edited(before: Variables, { assigned, removed }: Edit, { caller }: OrderContext, at: number): Variables {
  const stays = (name: string): boolean => !assigned.has(name) && !removed.includes(name)
  return {
    values: new Map([...[...before.values].filter(([name]) => stays(name)), ...assigned]),
    changes: [
      ...before.changes.map(change => ({ ...change, names: change.names.filter(stays) })),
      { names: [...assigned.keys()], author: caller.author, isAdmin: caller.isAdmin, at }
    ].filter(({ names }) => names.length > 0)
  }
}

function applyNote(app: string, application: Application | undefined): string {
  if (application === undefined) return `there is no application ${app}; its next apply gets the stored variables`
  if (awaitsFirstStart(application.app))
    return `${app} would start with its old values; before app start, run hivemind apply --no-start again`
  return application.app.serving === 0
    ? `no release of ${app} is serving; its next apply gets the stored variables`
    : `release ${application.app.serving} does not record where its variables are used, so run hivemind apply once`
}

/** The set comes before its secret, because a role cannot list secrets, and the pruner would not find an orphan. */
async function writeSet(set: VariableSet, text: string, context: OrderContext): Promise<ResourceRow> {
  const row = await context.resources.create(VARIABLE_SET.name, `${set.app}.${set.number}`, { definition: set })
  if (text !== '') await context.writeSecret(set.secret, text)
  return row
}

/** Write a set that holds at once, without waiting for a release to pass. */
async function storeSet({ set, text }: Edited, context: OrderContext): Promise<void> {
  const row = await writeSet(set, text, context)
  await context.resources.change(row, () => ({ definition: { ...set, state: 'stored' } }))
}
