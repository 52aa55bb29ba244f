/**
 * The periodic work of the role `accounts`: it suspends users who have expired or used up their quota, lifts those
 * suspensions, and saves their usage in the log. `suspension.ts` and `usage/usage-writer.ts` make the decisions.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type RoleFact, steadyNow } from '@hivemind/role'
import { quotaOf } from '../shared/admission.ts'
import { ALLOWANCES, shareOf } from '../shared/allowances.ts'
import { KEPT_COUNTS } from '../shared/kept-counts.ts'
import { bytesIn } from '../shared/quota.ts'
import { type User, userOf } from '../shared/user.ts'
import { announceWithdrawn } from '../shared/withdrawals.ts'
import { type Suspension, suspensionChange } from './suspension.ts'
import type { AccountsContext, AccountsView, WriteContext } from './view.ts'

/** The number of concurrent writes. */
const WRITES_MAX = 16

/** The loop yields after this many users, so that the agent's messages do not wait for thousands of checks. */
const CHECKED_AT_ONCE = 200

export async function checkAll(context: AccountsContext): Promise<void> {
  context.view.usage.admitHeld()
  await checkUsers(context.view.users, context)
}

/** Check only the users that have changed since the last view. Adding up the usage of all would take too long. */
export async function checkChanged({ users }: AccountsView, context: AccountsContext): Promise<void> {
  const known = new Set(context.before?.users)
  const changed = users.filter(user => !known.has(user))
  if (context.before) await resetNewcomers(changed, context.before.users, context)
  else context.view.usage.renewKept()
  await checkUsers(changed, context, Boolean(context.before))
  if (context.before) await saveRemoved(context.before.users, context)
}

/** The next holder ignores the counts of a removed user whose traffic was never saved, so they cannot wait. */
async function saveRemoved(before: readonly User[], context: AccountsContext): Promise<void> {
  const { userNames, saved } = context.view.usage
  if (before.every(({ name }) => userNames.has(name) || saved.ofUser(name).length > 0)) return
  await saveUsage(context).catch((error: Error) => context.log('warn', `${error.message}; this is tried again`))
}

/** The commands reset the usage under a name before they add a user. The API and a team's role cannot. */
async function resetNewcomers(
  changed: readonly User[],
  before: readonly User[],
  context: AccountsContext
): Promise<void> {
  const heirs = changed.filter(user => Object.values(context.view.usage.usageOf(user)).some(bytes => bytes > 0))
  if (heirs.length === 0) return
  const known = new Set(before.map(({ id }) => id))
  await resetUsage(
    heirs.filter(({ id }) => !known.has(id)).map(({ name }) => name),
    { ...context, dryRun: false }
  )
}

/** Check the users whose usage has just been reported, and tell the proxies when to report it next. */
export async function checkReported(context: AccountsContext): Promise<void> {
  const { usage, allowances, proxies, rows } = context.view
  const users = usage.takeReported()
  if (users.length > 0) await checkUsers(users, context)
  const now = steadyNow()
  const clocks = usage.clocks(now)
  for (const user of users) {
    const quota = quotaOf(user.quota)
    const version = rows.get(user.id)?.version
    if (quota === null || quota === 'invalid' || version === undefined) continue
    const days = usage.usageOf(user)
    const left = quota.bytes - Math.max(...clocks.map(time => bytesIn(quota.period, days, time)))
    allowances.offer({ id: user.id, version, bytes: shareOf(left, proxies.count) }, now)
  }
  const due = allowances.take(now)
  if (due.length === 0) return
  await context
    .broadcast(ALLOWANCES, due)
    .catch((error: Error) => context.log('debug', `proxies get no allowances: ${error.message}`))
}

/** Tell the proxies which of their earlier counts they have lost. */
export function publishKept({ view, publish }: AccountsContext): void {
  const facts = view.mayPublishKept() ? view.usage.takeKept() : null
  if (facts !== null) publish(KEPT_COUNTS, facts)
}

/** @param areChanged - whether the users were just edited, in which case that edit is recorded as the cause */
async function checkUsers(users: readonly User[], context: AccountsContext, areChanged = false): Promise<void> {
  const { view } = context
  const isComplete = view.usage.missing().length === 0
  const found: User[] = []
  for (const [index, user] of users.entries()) {
    if (index % CHECKED_AT_ONCE === CHECKED_AT_ONCE - 1) await nextTurn()
    if (dueSuspension(user, view, isComplete) !== null) found.push(user)
  }
  const left = found.values()
  await Promise.all(
    Array.from({ length: WRITES_MAX }, async () => {
      for (const user of left) await updateSuspension(user, { isComplete, isChanged: areChanged }, context)
    })
  )
  const suspended = view.users.filter(user => user.suspended !== '').length
  context.report(`${suspended} of ${view.users.length} users suspended`)
}

/** @returns the fields that suspend a user or lift the suspension; null if neither is due */
export function dueSuspension(user: User, { usage }: AccountsView, isComplete: boolean): Suspension | null {
  const now = steadyNow()
  // Adding up usage is costly, so it is skipped for users without a quota.
  if (user.quota === '') return suspensionChange(user, {}, isComplete, now)
  return suspensionChange(user, usage.usageOf(user), isComplete, now, {
    reportersIn: (period, time) => usage.reportersOf(user, period, time),
    clocks: usage.clocks(now)
  })
}

/** Suspend a user or lift the suspension. A new suspension is also broadcast, so that the sessions end at once. */
async function updateSuspension(
  known: User,
  { isComplete, isChanged }: Readonly<Record<'isComplete' | 'isChanged', boolean>>,
  context: AccountsContext
): Promise<void> {
  const { resources, view } = context
  const { id } = known
  const fieldsFor = (user: User): Suspension | null => dueSuspension(user, view, isComplete)
  const expected = fieldsFor(known)
  if (expected === null) return
  const explanation = {
    cause: isChanged ? view.rows.get(id)?.changedIndex : undefined,
    reason: expected.suspended === '' ? 'the suspension has ended' : `the user is suspended (${expected.suspended})`
  }
  const row = await resources.change(
    { id },
    present => {
      const fields = fieldsFor(userOf(present))
      // After a concurrent edit, the opposite change may be due. It needs another reason, so the next check makes it.
      const isExpected = fields !== null && (fields.suspended === '') === (expected.suspended === '')
      return isExpected ? { definition: { ...present.definition, ...fields } } : null
    },
    explanation
  )
  const { name, suspended } = userOf(row)
  context.log('info', suspended === '' ? `${name} has access again` : `suspended ${name}: ${suspended}`)
  if (suspended !== '') await announceWithdrawn([row], context)
}

/** Save the usage that the proxies have reported in the log, so that it outlives them. */
export async function saveUsage(context: AccountsContext): Promise<void> {
  const { writer, saves } = context.view
  await saves.add(async () => {
    for (const _node of writer.compare(steadyNow())) await nextTurn()
    await writeAll(writer.saves(steadyNow()), context, 'the proxies have counted it')
  })
}

/** Record the proxies, and the months that have ended or have lost one. Remove those that are no longer kept. */
export async function recordMonths({ view, propose }: AccountsContext): Promise<void> {
  for (const fact of view.writer.records(steadyNow())) await propose(fact, { reason: 'a month is recorded' })
}

/** Set the usage under these names to zero. New users get this too, so that they inherit none from a namesake. */
export async function resetUsage(names: readonly string[], context: WriteContext): Promise<void> {
  if (!context.dryRun)
    await writeAll(
      names.flatMap(name => context.view.usage.reset(name, steadyNow())),
      context
    )
}

export async function compactUsage(context: AccountsContext): Promise<void> {
  const { sums, removals } = context.view.writer.compaction(steadyNow())
  for (const facts of [sums, removals]) await writeAll(facts, context, 'old counts are summed up')
  await writeAll(context.view.removedKeys.surplus(), context, 'the oldest removed keys are forgotten')
  await writeAll(context.view.formerLimits.surplus(context.view.users), context, 'the user was removed')
}

/**
 * Attempt all writes.
 *
 * @throws the error of the first write that has failed
 */
async function writeAll(facts: readonly RoleFact[], { proposeAll }: AccountsContext, reason?: string): Promise<void> {
  if (facts.length === 0) return
  const failed = (await proposeAll(facts, { reason })).find(({ error }) => error !== undefined)
  if (failed !== undefined) throw new Error(`cannot save user traffic counts: ${failed.error?.message}`)
}
