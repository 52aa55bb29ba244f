/** `hivemind user import`: writes the users of a file. */
import { randomBytes } from 'node:crypto'
import { USER } from '@hivemind/contracts'
import { type Ask, type CommandInput, defineAsk, type RoleFact } from '@hivemind/role'
import * as z from 'zod'
import { isFailover } from '../../shared/failover.ts'
import { resetUsage } from '../enforcement.ts'
import { type ImportStep, planImport } from '../import/plan.ts'
import { type FileProblem, readUserFile } from '../import/user-file.ts'
import { rememberKeys, requireRecorded } from '../removed-keys.ts'
import type { AccountsView } from '../view.ts'
import { fileLosses, forgetRestored, keyChangeOf } from './file-losses.ts'
import { confirmBatch } from './withdrawal.ts'

/** The answer lists at most this many refused lines, and as many notes. */
const LISTED_MAX = 1_000

export const importAsk: Ask<unknown, AccountsView> = defineAsk(
  z.strictObject({
    file: z
      .string()
      .max(4 * 1_048_576)
      .describe('A table (CSV) or authorized_keys; - for stdin.'),
    name: z
      .string()
      .max(63)
      .optional()
      .describe("User who owns all keys in authorized_keys. Defaults to each key's comment."),
    ignore: z
      .array(z.string().max(200))
      .max(64)
      .default([])
      .describe('Unknown columns to skip, by heading, or by number if they have no heading.'),
    'dry-run': z.boolean().default(false).describe('Show the changes without applying them.')
  }),
  async ({ file, name, ignore, 'dry-run': isTrial }, context) => {
    const dryRun = isTrial || context.dryRun
    const read = readUserFile(file, name, ignore)
    await context.refresh() // The view must have what an interrupted import has written.
    const { users, rows } = context.view
    const plan = planImport(read, users)
    context.view.expectSupported(plan.steps.map(({ fields }) => fields))
    context.requireAccepted(fileLosses(plan.steps, context.view))
    const unrecorded = await rememberKeys(plan.steps.map(keyChangeOf), { ...context, dryRun })
    const refused: FileProblem[] = [...plan.refused]
    const count = { created: 0, changed: 0 }
    if (!dryRun)
      await resetUsage(
        plan.steps.filter(({ user }) => user === null).map(({ name }) => name),
        context
      )
    const results = dryRun ? [] : await context.proposeAll(plan.steps.map(step => userWriteOf(step, rows)))
    // These users may exist, or the next attempt will write them, so they must not be listed as refused.
    for (const { error } of results) {
      if (error !== undefined && (error.details.changed === 'unknown' || isFailover(error))) throw error
    }
    for (const [index, { line, name, user }] of plan.steps.entries()) {
      const error = results[index]?.error
      if (error !== undefined) refused.push({ line, name, problem: error.message })
      else count[user === null ? 'created' : 'changed']++
    }
    await forgetRestored(
      plan.steps.filter((_step, index) => results[index]?.error === undefined),
      { ...context, dryRun }
    )
    const changes = plan.steps.map(({ user, fields }) => ({ before: user, fields }))
    const warnings = await confirmBatch(changes, results, { ...context, dryRun })
    requireRecorded(unrecorded, [...(refused.length > 0 ? [`${refused.length} users were refused`] : []), ...warnings])
    const more = plan.notes.length - LISTED_MAX
    return {
      ...count,
      unchanged: plan.unchanged,
      refused: refused.length,
      dryRun,
      problems: refused.sort((one, other) => one.line - other.line).slice(0, LISTED_MAX),
      notes: [...plan.notes.slice(0, LISTED_MAX), ...(more > 0 ? [`and ${more} more`] : []), ...warnings]
    }
  },
  { needs: 'operator', ownNode: true, dryRun: true, announces: true, audit: ({ name = '' }) => name }
)

/** The write for one user. The log refuses it after a concurrent change, and repeating the import then applies it. */
function userWriteOf({ name, user, fields }: ImportStep, rows: AccountsView['rows']): RoleFact {
  const row = rows.get(user?.id ?? '')
  if (row === undefined) {
    const id = `R${randomBytes(8).toString('hex')}`
    const body = { id, kind: USER.name, name, definition: fields, tags: {}, parent: '', keys: [] }
    return { type: 'resource-created', body }
  }
  const { id, version: from, definition, tags, parent, keys } = row
  return {
    type: 'resource-changed',
    body: { id, from, name, definition: { ...definition, ...fields }, tags, parent, keys }
  }
}

export const importCommand: CommandInput = {
  about: 'Import users from a table (CSV) or from authorized_keys.',
  details:
    'A table has the columns name, key, groups (or teams, or roles), expires, quota, and enabled or disabled; ' +
    'only the name is required. Missing columns and empty cells change nothing: write "none" to clear a field. ' +
    "Users that are not in the file are kept, and a repeated import changes nothing. A table replaces its users' " +
    'keys, while authorized_keys files add keys. Lines that cannot be used are listed, and the rest are imported. ' +
    'One bad row leaves its user unchanged, and if any row lacks a valid name, no key is removed. Ambiguous names ' +
    'and numbers, such as 1,000, are refused. An unknown column is skipped, unless it has dates or amounts, or ' +
    'seems to be about access: then nothing is imported until you rename or --ignore it.',
  arguments: ['file'],
  files: ['file'],
  columns: ['created', 'changed', 'unchanged', 'refused'],
  problems: 'problems',
  notes: 'notes',
  examples: [
    'hivemind user import users.csv --dry-run',
    'hivemind user import ~/.ssh/authorized_keys',
    'hivemind user import deploy.keys --name deploy'
  ]
}
