/**
 * The role `accounts`: one node of the cluster manages the users of the proxies, which only read them. It runs their
 * commands, and compares what they have moved with their quotas. See docs/ssh-proxy.md.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { logSchemas, USER } from '@hivemind/contracts'
import { type Context, defineAsk, defineRole, type RoleFact } from '@hivemind/role'
import { formatDecimalSize } from '@hivemind/system'
import * as z from 'zod'
import { USAGE } from './accounting.ts'
import { type AccountsView, trackAccounts } from './accounts-view.ts'
import { bytesIn, type DailyBytes, parseQuota, periodAt } from './quota.ts'
import { suspensionChange } from './suspension.ts'
import { USAGE_KIND } from './usage-log.ts'
import { type User, userOf } from './user.ts'
import { userAsks, userCommands } from './user-commands.ts'
import { USERS } from './view.ts'
import { announceWithdrawn, WITHDRAWN } from './withdrawals.ts'

type AccountsContext = Context<unknown, AccountsView>

/** Writes at the same time. */
const WRITES_MAX = 16

/** Users that are compared with their quotas before messages of the agent are read: it must not wait for thousands. */
const CHECKED_AT_ONCE = 200

const checkAll = async (context: AccountsContext): Promise<void> => await checkUsers(context.view.users, context)

/** A change of one user must not cost adding up what thousands have moved. */
async function checkChanged ({ users }: AccountsView, context: AccountsContext): Promise<void> {
  const known = new Set(context.before?.users)
  await checkUsers(users.filter(user => !known.has(user)), context)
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
    const fields = suspensionChange(user, usageFor(user, view), isComplete, Date.now())
    return fields === null ? null : { definition: { ...present.definition, ...fields } }
  }, { cause })
  const { name, suspended } = userOf(row)
  context.log('info', suspended === '' ? `${name} has access again` : `suspended ${name}: ${suspended}`)
  if (suspended !== '') await announceWithdrawn([row], context)
}

/** Keep in the log what nodes have counted, before they are gone. */
async function saveUsage (context: AccountsContext): Promise<void> {
  let failure: unknown = null
  for (const facts of context.view.present.unsaved(Date.now())) {
    await writeAll(facts, context).catch((error: unknown) => { failure ??= error })
    await nextTurn()
  }
  if (failure !== null) throw failure
}

async function compactUsage (context: AccountsContext): Promise<void> {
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

/** What a user has moved, and how much is left. */
function usageRow (user: User, { present }: AccountsView, now: number) {
  const days = present.usageOf(user)
  const quota = user.quota === '' ? null : parseQuota(user.quota)
  const period = quota?.period ?? 'month'
  const bytes = bytesIn(period, days, now)
  return {
    name: user.name, used: formatDecimalSize(bytes), bytes, quota: user.quota,
    left: quota === null ? '' : formatDecimalSize(Math.max(0, quota.bytes - bytes)), period,
    until: new Date(periodAt(period, now).end).toISOString().slice(0, 10),
    days: Object.fromEntries(Object.entries(days).sort())
  }
}

const userUsage = defineAsk(z.strictObject({
  name: z.string().max(63).optional().describe('Name of the user; by default all who have a quota or moved anything.')
}), ({ name }, context) => {
  const view = context.view as AccountsView
  const users = view.users.toSorted((one, other) => one.name < other.name ? -1 : 1)
  const now = Date.now()
  if (name === undefined) return users.map(user => ({ ...usageRow(user, view, now), days: undefined }))
    .filter(({ quota, bytes }) => quota !== '' || bytes > 0)
  const user = users.find(user => user.name === name)
  if (user === undefined) throw new Error(`there is no user "${name}"; hivemind user list shows all`)
  return usageRow(user, view, now)
}, { reads: true })

export const role = defineRole({
  name: 'accounts',
  version: '1.0.0',
  about: 'Users of ssh-proxy: their commands, quotas and expiry.',
  holders: 'one',
  watches: { members: true, resources: [USER.name, USAGE_KIND], feeds: [USAGE, USERS] },
  proposes: { resources: [USER.name, USAGE_KIND] },
  broadcasts: [WITHDRAWN],
  kinds: { ...logSchemas(USER), [USAGE_KIND]: { type: 'object' } },
  config: z.strictObject({}),
  track: trackAccounts,
  reconcile: checkChanged,
  every: {
    usage: { ms: 5_000, run: checkAll },
    saved: { ms: 5_000, run: saveUsage },
    compaction: { ms: 600_000, run: compactUsage }
  },
  schedules: { noon: { cron: '0 12 * * *', catchUp: true, run: checkAll } },
  asks: { ...userAsks, 'user-usage': userUsage },
  commands: {
    ...userCommands,
    'user usage': {
      about: 'Show what users have moved, and their quotas.', arguments: ['name'],
      columns: ['name', 'used', 'quota', 'left', 'until'],
      examples: ['hivemind user usage', 'hivemind user usage ada -o json']
    }
  }
})
