/** The ask by which `hivemind apply` writes users. It checks thousands together, in linear time, and has no command. */
import { randomBytes } from 'node:crypto'
import { filedUser, USER, USER_BATCH_MAX, type UserBatchAnswer, withKeptSettings } from '@hivemind/contracts'
import { type Ask, defineAsk, type ResourceRow, type RoleFact, steadyNow } from '@hivemind/role'
import * as z from 'zod'
import { claimKeys, fieldProblem, onlyDisables, problemOfName } from '../../shared/access.ts'
import { NEW_USER, type User, userName } from '../../shared/user.ts'
import { announceWithdrawn } from '../../shared/withdrawals.ts'
import { resetUsage } from '../enforcement.ts'
import { withImpliedFields } from '../import/plan.ts'
import { rememberKeys, requireRecorded } from '../removed-keys.ts'
import type { AccountsView, WriteContext } from '../view.ts'
import { fileLosses, forgetRestored, isBarred } from './file-losses.ts'
import { confirmBatch } from './withdrawal.ts'

const order = z.strictObject({
  name: userName,
  version: z.int().min(0).describe('Version that the caller last read; 0 for a new user.'),
  settings: filedUser.nullable().describe('Null to remove the user.')
})
const input = z.strictObject({
  users: z.array(order).max(USER_BATCH_MAX),
  tags: z.record(z.string(), z.string()).default({}).describe('Tags of new users.')
})

/** A requested change, with the existing user of that name, if any. */
interface Step extends Omit<z.output<typeof order>, 'settings'> {
  readonly settings: ReturnType<typeof withKeptSettings> | null
  readonly user: User | undefined
  readonly row: ResourceRow | undefined
}

/** The tag with which `hivemind apply` names the source of a file. */
const SOURCE_TAG = 'hivemind-source'

export const applyAsk: Ask<unknown, AccountsView> = defineAsk(
  input,
  async (given, context) => {
    await context.refresh()
    const { users, rows, expectSupported } = context.view
    expectSupported(given.users.map(({ settings }) => settings))
    const byName = new Map(users.map(user => [user.name, user]))
    const steps = given.users.map((one): Step => {
      const user = byName.get(one.name)
      return {
        ...one,
        settings: one.settings && withKeptSettings(one.settings, user),
        user,
        row: rows.get(user?.id ?? '')
      }
    })
    const problems = problemsOf(steps, users)
    if (problems.length > 0) return { refused: problems, isWritten: false } satisfies UserBatchAnswer
    const filed = steps.flatMap(({ name, user = null, settings }) => (settings ? { name, user, fields: settings } : []))
    const group = given.tags[SOURCE_TAG]
    context.requireAccepted(fileLosses(filed, context.view).map(loss => ({ ...loss, group })))
    if (context.dryRun) return { refused: [], isWritten: false } satisfies UserBatchAnswer
    const unrecorded = await rememberBarredKeys(steps, context)
    await resetUsage(
      steps.filter(({ user }) => user === undefined).map(({ name }) => name),
      context
    )
    const results = await context.proposeAll(steps.map(step => userWriteOf(step, given.tags)))
    const unknown = results.find(({ error }) => error?.details.changed === 'unknown')?.error
    if (unknown !== undefined) throw unknown // These may be written, so they must not be listed as refused.
    await announceWithdrawn(
      steps.flatMap(({ row, settings }, index) =>
        row === undefined || settings?.enabled === true || results[index]?.error !== undefined
          ? []
          : [{ id: row.id, version: row.version + 1 }]
      ),
      context
    )
    const refused = steps.flatMap(({ name }, index) => {
      const error = results[index]?.error
      return error === undefined ? [] : [{ name, problem: error.message }]
    })
    const unwritten = new Set(refused.map(({ name }) => name))
    await forgetRestored(
      filed.filter(({ name }) => !unwritten.has(name)),
      context
    )
    const changes = steps.map(({ user = null, settings }) => ({ before: user, fields: settings }))
    const notes = await confirmBatch(changes, results, context)
    requireRecorded(unrecorded, notes)
    return { refused, isWritten: true, notes } satisfies UserBatchAnswer
  },
  { needs: 'operator', ownNode: true, dryRun: true, announces: true, audit: ({ users }) => `${users.length} users` }
)

/** Without this, a file could remove a disabled or expired user, and the next one would admit their keys again. */
async function rememberBarredKeys(steps: readonly Step[], context: WriteContext): Promise<Error | undefined> {
  const now = steadyNow()
  return await rememberKeys(
    steps.map(({ name, user, settings }) => ({ name, before: user?.keys ?? [], after: settings?.keys ?? [] })),
    context,
    new Set(steps.flatMap(({ name, user }) => (user !== undefined && isBarred(user, now) ? name : [])))
  )
}

/**
 * Run the checks of the single-user commands on a whole batch. Keys are checked against the state after the batch, so
 * that a key can pass from one user to another.
 */
export function problemsOf(steps: readonly Step[], users: readonly User[]): UserBatchAnswer['refused'] {
  const named = new Set(steps.map(({ name }) => name))
  const owners = new Map<string, string>()
  for (const user of users) if (!named.has(user.name)) claimKeys(user, owners)
  const problemOf = ({ name, version, settings, user, row }: Step): string | null => {
    if (!named.delete(name)) return 'it is named twice'
    if ((row?.version ?? 0) !== version) return 'it has changed since the plan was made'
    if (settings === null) return user === undefined ? 'there is no such user' : null
    const next = { ...NEW_USER, id: '', name, ...user, ...settings }
    const [keyProblem = null] = claimKeys(next, owners).problems
    return onlyDisables(next, user) ? null : (problemOfName(next) ?? fieldProblem(next) ?? keyProblem)
  }
  return steps.flatMap(step => {
    const problem = problemOf(step)
    return problem === null ? [] : [{ name: step.name, problem }]
  })
}

function userWriteOf({ name, settings, user, row }: Step, newTags: Readonly<Record<string, string>>): RoleFact {
  if (user === undefined || row === undefined) {
    const id = `R${randomBytes(8).toString('hex')}`
    const body = { id, kind: USER.name, name, definition: { ...settings }, tags: newTags, parent: '', keys: [] }
    return { type: 'resource-created', body }
  }
  const { id, version: from, tags, parent, keys } = row
  if (settings === null) return { type: 'resource-removed', body: { id, from } }
  // Only a changed limit ends a suspension, so `withImpliedFields` gets only the fields that differ.
  const limits = Object.entries(settings).filter(([field, value]) => value !== user[field as keyof User])
  const definition = { ...row.definition, ...withImpliedFields(Object.fromEntries(limits), user), ...settings }
  return { type: 'resource-changed', body: { id, from, name, definition, tags, parent, keys } }
}
