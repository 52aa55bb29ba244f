/**
 * Compares the users of a file with those that exist, and decides what to write.
 *
 * Pure.
 */

import { isDeepStrictEqual } from 'node:util'
import type { UserDefinition } from '@hivemind/contracts'
import { fieldProblem, keysOf, onlyDisables, ownKeys, problemOfName } from '../shared/access.ts'
import { parsePublicKeys } from '../shared/public-key.ts'
import { NEW_USER, type User } from '../shared/user.ts'
import type { FileProblem, UserFile } from './user-file.ts'

/** A user to write. */
export interface ImportStep {
  readonly line: number
  readonly name: string
  /** The present user; null for a new one. */
  readonly user: User | null
  readonly fields: Partial<UserDefinition>
}

export interface ImportPlan {
  readonly steps: readonly ImportStep[]
  readonly unchanged: number
  readonly refused: readonly FileProblem[]
}

export function planImport (file: UserFile, present: readonly User[]): ImportPlan {
  const byName = new Map(present.map(user => [user.name, user]))
  const rows = file.users.map(({ line, name, fields: given }) => {
    const user = byName.get(name) ?? null
    const fields = file.addsKeys && user !== null ? { ...given, keys: allKeys(user, given.keys) } : given
    const next: User = { ...NEW_USER, id: '', ...user, name, ...fields }
    const problem = problemOfName(next) ?? fieldProblem(next)
    return { line, name, user, fields, next, problem }
  })
  const owners = ownersOfKept(present, new Map(rows.flatMap(({ name, next, problem }) =>
    problem === null ? [[name, next]] : [])))
  const steps: ImportStep[] = []
  const refused = [...file.problems]
  let unchanged = 0
  for (const { line, name, user, fields, next, problem: ownProblem } of rows) {
    const keyProblem = ownKeys(next, owners).problems[0] ?? null
    const problem = onlyDisables(next, user ?? undefined) ? null : ownProblem ?? keyProblem
    if (problem !== null) refused.push({ line, name, problem })
    else if (user === null) steps.push({ line, name, user, fields })
    else {
      const changed = changedFields(user, fields)
      if (Object.keys(changed).length === 0) unchanged++
      else steps.push({ line, name, user, fields: changeOf(changed, user) })
    }
  }
  return { steps, unchanged, refused: refused.sort((one, other) => one.line - other.line) }
}

/** The keys of a user, and those of the file that he does not have yet. */
function allKeys (user: User, added: readonly string[] = []): string[] {
  const present = new Set(keysOf(user).keys.map(({ blob }) => blob))
  return [...user.keys, ...added.filter(line => !parsePublicKeys(line).some(({ blob }) => present.has(blob)))]
}

/**
 * Names by the keys that their users have before and after the import. Other keys may move to another user of the file.
 *
 * @param imported - users as their rows want them, by name
 */
function ownersOfKept (present: readonly User[], imported: ReadonlyMap<string, User>): Map<string, string> {
  const owners = new Map<string, string>()
  for (const user of present) {
    const next = new Set(keysOf(imported.get(user.name) ?? user).keys.map(({ blob }) => blob))
    for (const { blob } of keysOf(user).keys) if (next.has(blob) && !owners.has(blob)) owners.set(blob, user.name)
  }
  return owners
}

const changedFields = (user: User, fields: Partial<UserDefinition>): Partial<UserDefinition> =>
  Object.fromEntries(Object.entries(fields).filter(([field, value]) =>
    !isDeepStrictEqual(user[field as keyof User], value)))

/**
 * Fields that go with others: a person who sets a limit decides anew about its suspension, and about a reason. Only the
 * suspension of a quota has an end, and a new expiry leaves it as it is.
 */
export const changeOf = (
  fields: Partial<UserDefinition>, { suspendedUntil }: Pick<User, 'suspendedUntil'>
): Partial<UserDefinition> => ({
  ...fields,
  ...fields.enabled === true ? { reason: '' } : {},
  ...fields.quota !== undefined || (fields.expires !== undefined && suspendedUntil === '')
    ? { suspended: '', suspendedUntil: '' }
    : {}
})
