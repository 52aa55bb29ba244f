/**
 * The commands of `hivemind user` that the role `accounts` answers: `user usage`, and all that change users. The
 * proxies cannot write users, and answer the other commands (`ssh-proxy/commands.ts`).
 */

import { USER, type UserDefinition } from '@hivemind/contracts'
import { type Ask, type CommandInput, defineAsk, notFound, steadyNow } from '@hivemind/role'
import * as z from 'zod'
import { describeUser, isSuspended, userProblem } from '../../shared/access.ts'
import { expiryNotes, parseExpiry } from '../../shared/expiry.ts'
import { fingerprintsOf } from '../../shared/public-key.ts'
import { typedQuota } from '../../shared/quota.ts'
import {
  hasQuotaSuspension,
  NEW_USER,
  userName as name,
  USER_COLUMNS,
  type User,
  unknownUser,
  userOf
} from '../../shared/user.ts'
import { announceWithdrawn } from '../../shared/withdrawals.ts'
import { dueSuspension, resetUsage } from '../enforcement.ts'
import { withImpliedFields } from '../import/plan.ts'
import { parseField, storedKeyLines } from '../import/user-file.ts'
import { forgetKeys, rememberKeys, requireRecorded, writeRecords } from '../removed-keys.ts'
import type { AccountsContext, AccountsView, WriteContext } from '../view.ts'
import { applyAsk } from './apply.ts'
import { importAsk, importCommand } from './import.ts'
import { resetWarnings, usageAsk, usageCommand } from './usage.ts'
import { confirmChange, confirmWithdrawal, takesAccess } from './withdrawal.ts'

const key = z
  .string()
  .min(1)
  .max(100_000)
  .describe('Public key, as in a .pub file. Put multiple keys on separate lines.')
const groups = z.array(z.string().max(63)).max(64)
const expires = z
  .string()
  .max(40)
  .describe('When access ends, in UTC: the start of a day such as 2030-01-31, or a time such as "2030-01-31 24:00".')

async function findUser(name: string, { resources }: AccountsContext) {
  const row = await resources.find(USER.name, name)
  if (row === null) throw unknownUser(name)
  return row
}

/** Describe a user without targets. Those are settings of the proxies, and this role only knows who has any. */
function answerFor(user: User, context: AccountsContext) {
  const { users, proxies } = context.view
  const { targets: _targets, ...answer } = describeUser(user, users, proxies.targets(), steadyNow())
  return answer
}

async function editUser(name: string, context: WriteContext, revise: (user: User) => Partial<UserDefinition>) {
  let removed = [] as readonly string[]
  let isWithdrawal = false
  let before: User | undefined
  const row = await context.resources.change(await findUser(name, context), present => {
    const user = userOf(present)
    before = user
    const fields = revise(user)
    context.view.expectSupported([fields])
    const problem = userProblem({ ...user, ...fields }, context.view.users)
    if (problem !== null) throw new Error(problem)
    removed = removedBy(fields, user)
    // A quota that is used up already takes effect with this write, so that the answer and the next command show it.
    const isNewLimit = fields.quota !== undefined || fields.enabled === true
    const suspension = isNewLimit ? dueSuspension({ ...user, ...fields }, context.view, false) : null
    const all = { ...fields, ...(suspension !== null && hasQuotaSuspension(suspension) && suspension) }
    isWithdrawal = takesAccess(user, { ...user, ...all }, steadyNow())
    return { definition: { ...present.definition, ...all } }
  })
  const user = userOf(row)
  if (!user.enabled || isSuspended(user, steadyNow())) await announceWithdrawn([row], context)
  const warnings = isWithdrawal ? await confirmChange(row, context) : []
  requireRecorded(await rememberLimits(before ?? user, user, context), warnings)
  return { ...answerFor(user, context), removed, notes: [...removed, ...warnings] }
}

/** @returns an error if what the command has taken could not be recorded */
async function rememberLimits(before: User, after: User, context: WriteContext): Promise<Error | undefined> {
  const { formerLimits } = context.view
  if (context.dryRun || formerLimits.afterCommand(before, after).length === 0) return undefined
  await context.refresh().catch(() => {}) // The previous command may have written the record.
  return await writeRecords(formerLimits.afterCommand(before, after), context)
}

/** The groups and keys that a change takes from a user, as sentences. */
function removedBy({ groups, keys }: Partial<UserDefinition>, user: User): readonly string[] {
  const left = new Set(keys?.flatMap(fingerprintsOf))
  return [
    ...user.groups.filter(group => groups?.includes(group) === false).map(group => `removes the group: ${group}`),
    ...user.keys
      .flatMap(line => (keys === undefined ? [] : fingerprintsOf(line)))
      .filter(one => !left.has(one))
      .map(one => `removes the key: ${one}`)
  ]
}

/** The role works only on voters, and on nodes that an admin trusts with users. */
const WRITE = {
  needs: 'operator',
  ownNode: true,
  dryRun: true,
  audit: ({ name }: { readonly name: string }) => name
} as const

export const userAsks: Readonly<Record<string, Ask<unknown, AccountsView>>> = {
  'user-apply': applyAsk,
  'user-import': importAsk,
  'user-usage': usageAsk,
  'user-add': defineAsk(
    z.strictObject({
      name,
      key: key.optional(),
      groups: groups.default([]).describe('Groups of the user.'),
      expires: expires.default(''),
      quota: z.string().max(40).default('').describe('Traffic quota, such as 50GB/month.')
    }),
    async ({ name, key, groups, expires, quota }, context) => {
      const definition = {
        keys: key === undefined ? [] : storedKeyLines(key),
        groups,
        expires: parseField(() => parseExpiry(expires)),
        quota: parseField(() => typedQuota(quota))
      }
      const { users, expectSupported } = context.view
      expectSupported([definition])
      const problem = userProblem({ ...NEW_USER, id: '', name, ...definition }, users)
      if (problem !== null) throw new Error(problem)
      if ((await context.resources.find(USER.name, name)) === null) await resetUsage([name], context)
      const row = await context.resources.create(USER.name, name, { definition })
      await forgetKeys([{ name, before: [], after: definition.keys }], context)
      return { ...answerFor(userOf(row), context), notes: expiryNotes(definition.expires) }
    },
    { ...WRITE, announces: true }
  ),
  'user-enable': defineAsk(
    z.strictObject({ name, expires: expires.optional() }),
    async ({ name, expires }, context) => {
      const answer = await editUser(name, context, user => {
        if (expires === undefined && user.enabled && isSuspended(user, steadyNow()))
          throw new Error(
            `${name} is enabled, but suspended: ${user.suspended}; ` +
              'change the limit with "hivemind user quota", or with --expires'
          )
        const limit = expires === undefined ? {} : { expires: parseField(() => parseExpiry(expires)) }
        return withImpliedFields({ enabled: true, ...limit }, user)
      })
      return { ...answer, notes: [...(expires === undefined ? [] : expiryNotes(answer.expires)), ...answer.notes] }
    },
    WRITE
  ),
  'user-reset': defineAsk(
    z.strictObject({ name }),
    async ({ name }, context) => {
      await findUser(name, context)
      const warnings = resetWarnings(name, context.view)
      await resetUsage([name], context)
      const answer = await editUser(name, context, user =>
        hasQuotaSuspension(user) ? { suspended: '', suspendedUntil: '' } : {}
      )
      return { ...answer, notes: [...warnings, ...answer.notes] }
    },
    WRITE
  ),
  'user-quota': defineAsk(
    z.strictObject({
      name,
      quota: z.string().max(40).describe('Traffic quota, such as 50GB/month, "50GB/month from 15", 2GB/day, or none.')
    }),
    async ({ name, quota }, context) =>
      await editUser(name, context, user => withImpliedFields({ quota: parseField(() => typedQuota(quota)) }, user)),
    WRITE
  ),
  'user-disable': defineAsk(
    z.strictObject({
      name,
      reason: z.string().max(256).optional().describe('Reason, shown with the user. Defaults to the current reason.')
    }),
    async ({ name, reason }, context) =>
      await editUser(name, context, user => ({ enabled: false, reason: reason ?? user.reason })),
    WRITE
  ),
  'user-key': defineAsk(
    z.strictObject({
      name,
      key: key.optional(),
      remove: z.string().max(128).optional().describe('Fingerprint of a key to remove.')
    }),
    async ({ name, key, remove }, context) => {
      const before = userOf(await findUser(name, context)).keys
      const change = { name, before, after: revisedKeys(name, before, key, remove) }
      const unrecorded = await rememberKeys([change], context)
      const answer = await editUser(name, context, ({ keys }) => ({ keys: revisedKeys(name, keys, key, remove) }))
      await forgetKeys([change], context)
      requireRecorded(unrecorded, answer.notes)
      return answer
    },
    { ...WRITE, announces: true }
  ),
  'user-group': defineAsk(
    z.strictObject({ name, groups: groups.describe('All groups, with commas.') }),
    async ({ name, groups }, context) => await editUser(name, context, () => ({ groups })),
    WRITE
  ),
  'user-remove': defineAsk(
    z.strictObject({ name }),
    async ({ name }, context) => {
      const row = await findUser(name, context)
      const unrecorded = await rememberKeys([{ name, before: userOf(row).keys, after: [] }], context)
      const { index } = await context.propose({ type: 'resource-removed', body: { id: row.id, from: row.version } })
      await announceWithdrawn([{ id: row.id, version: row.version + 1 }], context)
      const notes = await confirmWithdrawal(name, () => index, context)
      requireRecorded(unrecorded, notes)
      return { name, access: 'removed', notes }
    },
    WRITE
  )
}

function revisedKeys(name: string, keys: readonly string[], key?: string, remove?: string): string[] {
  const left = remove === undefined ? keys : keys.filter(line => !fingerprintsOf(line).includes(remove))
  if (remove !== undefined && left.length === keys.length) throw notFound(`${name} has no key ${remove}`)
  const added = key === undefined ? [] : storedKeyLines(key)
  // A key that is given again replaces its line, which may have another from=.
  const again = new Set(added.flatMap(fingerprintsOf))
  const kept = left.filter(line => added.includes(line) || !isAmong(fingerprintsOf(line), again))
  return [...new Set([...kept, ...added])]
}

const isAmong = (fingerprints: readonly string[], all: ReadonlySet<string>): boolean =>
  fingerprints.length > 0 && fingerprints.every(one => all.has(one))

const KEY = '"$(cat ada.pub)"'

export const userCommands: Readonly<Record<string, CommandInput>> = {
  'user add': {
    about: 'Add a user of the ssh proxies.',
    arguments: ['name', 'key'],
    columns: USER_COLUMNS,
    notes: 'notes',
    examples: [`hivemind user add ada ${KEY}`, `hivemind user add ada ${KEY} --groups dba --expires 2030-01-31`]
  },
  'user import': importCommand,
  'user usage': usageCommand,
  'user enable': {
    about: 'Enable a user again.',
    arguments: ['name'],
    columns: USER_COLUMNS,
    notes: 'notes',
    examples: ['hivemind user enable ada', 'hivemind user enable ada --expires 2031-01-31']
  },
  'user disable': {
    about: 'Disable a user, and end their sessions.',
    arguments: ['name'],
    columns: USER_COLUMNS,
    notes: 'notes',
    examples: ['hivemind user disable ada --reason "left the team"']
  },
  'user key': {
    about: "Add or remove a user's key.",
    arguments: ['name', 'key'],
    columns: USER_COLUMNS,
    notes: 'notes',
    examples: [`hivemind user key ada ${KEY}`, 'hivemind user key ada --remove SHA256:...']
  },
  'user group': {
    about: 'Set the groups of a user.',
    arguments: ['name', 'groups'],
    columns: USER_COLUMNS,
    notes: 'notes',
    examples: ['hivemind user group ada dba,ops']
  },
  'user quota': {
    about: 'Limit the traffic of a user per day, week or month.',
    arguments: ['name', 'quota'],
    columns: USER_COLUMNS,
    notes: 'notes',
    examples: ['hivemind user quota ada 50GB/month', 'hivemind user quota ada none']
  },
  'user reset': {
    about: "Reset a user's usage to zero, restoring the full quota.",
    arguments: ['name'],
    columns: USER_COLUMNS,
    notes: 'notes',
    examples: ['hivemind user reset ada']
  },
  'user remove': {
    about: 'Remove a user, and end their sessions.',
    arguments: ['name'],
    columns: ['name', 'access'],
    notes: 'notes',
    examples: ['hivemind user remove ada']
  }
}
