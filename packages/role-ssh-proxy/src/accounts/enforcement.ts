/** Suspends users beyond their quota or expiry, and keeps what they have moved in the log. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { RoleFact } from '@hivemind/role'
import { quotaOf } from '../shared/admission.ts'
import { ALLOWANCES, shareOf } from '../shared/allowances.ts'
import { bytesIn, type DailyBytes } from '../shared/quota.ts'
import { type User, userOf } from '../shared/user.ts'
import { announceWithdrawn } from '../shared/withdrawals.ts'
import { suspensionChange } from './suspension.ts'
import type { AccountsContext, AccountsView } from './view.ts'

/** Writes at the same time. */
const WRITES_MAX = 16

/** Users that are compared with their quotas before messages of the agent are read: it must not wait for thousands. */
const CHECKED_AT_ONCE = 200

export async function checkAll (context: AccountsContext): Promise<void> {
  context.view.present.admitHeld()
  await checkUsers(context.view.users, context)
}

/** A change of one user must not cost adding up what thousands have moved. */
export async function checkChanged ({ users }: AccountsView, context: AccountsContext): Promise<void> {
  const known = new Set(context.before?.users)
  await checkUsers(users.filter(user => !known.has(user)), context)
}

/** Check the users whose usage has just been reported, and tell the proxies when to report it next. */
export async function checkReported (context: AccountsContext): Promise<void> {
  const { present, allowances, rows } = context.view
  const users = present.takeReported()
  if (users.length > 0) await checkUsers(users, context)
  const now = Date.now()
  for (const user of users) {
    const [quota, version] = [quotaOf(user.quota), rows.get(user.id)?.version]
    if (quota === null || quota === 'invalid' || version === undefined) continue
    const left = quota.bytes - bytesIn(quota.period, present.usageOf(user), now)
    allowances.offer({ id: user.id, version, bytes: shareOf(left, present.proxies()) }, now)
  }
  const due = allowances.take(now)
  if (due.length === 0) return
  await context.broadcast(ALLOWANCES, due)
    .catch((error: Error) => context.log('debug', `proxies get no allowances: ${error.message}`))
}

async function checkUsers (users: readonly User[], context: AccountsContext): Promise<void> {
  const { view } = context
  const isComplete = view.present.missing().length === 0
  const found: User[] = []
  for (const [at, user] of users.entries()) {
    if (at % CHECKED_AT_ONCE === CHECKED_AT_ONCE - 1) await nextTurn()
    if (suspensionChange(user, usageFor(user, view), isComplete, Date.now()) !== null) found.push(user)
  }
  const left = found.values()
  await Promise.all(Array.from({ length: WRITES_MAX }, async () => {
    for (const { id } of left) await change(id, isComplete, context)
  }))
  const suspended = view.users.filter(user => user.suspended !== '').length
  context.report(`${suspended} of ${view.users.length} users suspended`)
}

/** Thousands of users may have no quota. */
const usageFor = (user: User, { present }: AccountsView): DailyBytes =>
  user.quota === '' ? {} : present.usageOf(user)

/** Write it, and tell the nodes. The cause is the last change of the user, which set the quota or the expiry. */
async function change (id: string, isComplete: boolean, context: AccountsContext): Promise<void> {
  const { resources, view } = context
  const cause = view.rows.get(id)?.changedIndex
  const row = await resources.change({ id }, present => {
    const user = userOf(present)
    const fields = suspensionChange(user, usageFor(user, view), isComplete, Date.now(), period =>
      view.present.reportersOf(user, period, Date.now()))
    return fields === null ? null : { definition: { ...present.definition, ...fields } }
  }, { cause })
  const { name, suspended } = userOf(row)
  context.log('info', suspended === '' ? `${name} has access again` : `suspended ${name}: ${suspended}`)
  if (suspended !== '') await announceWithdrawn([row], context)
}

/** Keep in the log what nodes have counted, before they are gone. */
export async function saveUsage (context: AccountsContext): Promise<void> {
  let failure: unknown = null
  for (const facts of context.view.present.unsaved(Date.now())) {
    await writeAll(facts, context).catch((error: unknown) => { failure ??= error })
    await nextTurn()
  }
  if (failure !== null) throw failure
}

/** What was moved under these names until now no longer counts. */
export async function resetUsage (
  names: readonly string[],
  context: AccountsContext & { readonly dryRun: boolean }
): Promise<void> {
  if (!context.dryRun)
    await writeAll(
      names.flatMap(name => context.view.present.reset(name, Date.now())),
      context
    )
}

export async function compactUsage (context: AccountsContext): Promise<void> {
  const { sums, removals } = context.view.present.compaction(Date.now())
  await writeAll(sums, context)
  await writeAll(removals, context)
}

/** @throws the first error; all others are written */
async function writeAll (facts: readonly RoleFact[], { proposeAll }: AccountsContext): Promise<void> {
  if (facts.length === 0) return
  const failed = (await proposeAll(facts)).find(({ error }) => error !== undefined)
  if (failed !== undefined) throw new Error(`cannot save what users have moved: ${failed.error?.message}`)
}
