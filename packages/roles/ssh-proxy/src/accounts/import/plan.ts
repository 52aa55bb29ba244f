/**
 * Compares the users of a file with those that exist, and decides what to write.
 *
 * Pure.
 */
import { isDeepStrictEqual } from 'node:util'
import type { UserDefinition } from '@hivemind/contracts'
import { claimKeys, fieldProblem, keysOf, onlyDisables, problemOfName } from '../../shared/access.ts'
import { expiryNotes } from '../../shared/expiry.ts'
import { lineOf, parsePublicKeys } from '../../shared/public-key.ts'
import { hasQuotaSuspension, NEW_USER, type User } from '../../shared/user.ts'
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
  /** Sentences about what is skipped, joined or removed. */
  readonly notes: readonly string[]
}

export function planImport(file: UserFile, present: readonly User[]): ImportPlan {
  const byName = new Map(present.map(user => [user.name, user]))
  // A row whose name cannot be read may have the key of any user.
  const unnamed = [...file.problems, ...file.users].find(({ name }) => problemOfName({ name }) !== null)
  const addsKeys = file.addsKeys || unnamed !== undefined
  const rows = file.users.map(({ line, name, fields: given }) => {
    const user = byName.get(name) ?? null
    const fields = addsKeys && user !== null ? { ...given, keys: allKeys(user, given.keys) } : given
    const next: User = { ...NEW_USER, id: '', ...user, name, ...fields }
    const problem = problemOfName(next) ?? fieldProblem(next) ?? (file.isByComment ? mergeProblem(next, user) : null)
    return { line, name, user, fields, next, problem }
  })
  const owners = ownersOfKept(
    present,
    new Map(rows.flatMap(({ name, next, problem }) => (problem === null ? [[name, next]] : [])))
  )
  const steps: ImportStep[] = []
  const refused = [...file.problems]
  let unchanged = 0
  for (const { line, name, user, fields, next, problem: ownProblem } of rows) {
    const keyProblem = claimKeys(next, owners).problems[0] ?? null
    const problem = onlyDisables(next, user ?? undefined) ? null : (ownProblem ?? keyProblem)
    if (problem !== null) refused.push({ line, name, problem })
    else if (user === null) steps.push({ line, name, user, fields })
    else {
      const changed = changedFields(user, fields)
      if (Object.keys(changed).length === 0) unchanged++
      else steps.push({ line, name, user, fields: withImpliedFields(changed, user) })
    }
  }
  const notes = [
    ...file.notes,
    ...(unnamed === undefined || file.addsKeys
      ? []
      : [`removes no keys, because line ${unnamed.line} has no valid name`]),
    ...steps.flatMap(({ fields }) => expiryNotes(fields.expires ?? '')).slice(0, 1),
    ...steps.flatMap(step => keyNotes(step, file.isByComment))
  ]
  return { steps, unchanged, refused: refused.sort((one, other) => one.line - other.line), notes }
}

const commentsOf = (user: User): readonly string[] => [...new Set(keysOf(user).keys.map(({ comment }) => comment))]

/** The key comments that identify a person rather than a computer: a mail address, or several words. */
const personsOf = (user: User): readonly string[] => [
  ...new Set(
    commentsOf(user).flatMap(
      comment =>
        /^\S+@\S+\.(?!(?:local|localdomain|lan|home)\b)[a-z]+(?!\S)|^[^@\s]+ .+/.exec(comment.toLowerCase())?.[0] ?? []
    )
  )
]

/**
 * Comments such as `ada@a.com` and `ada@b.com` give the same user name.
 *
 * @returns why they must not be joined, or null
 */
function mergeProblem(next: User, present: User | null): string | null {
  const persons = personsOf(next)
  if (persons.length <= Math.max(1, present === null ? 0 : personsOf(present).length)) return null
  return (
    `"${persons[0]}" and "${persons.at(-1)}" may be different people; list them in a table, or import each with ` +
    '--name'
  )
}

function keyNotes({ name, user, fields }: ImportStep, isByComment: boolean): readonly string[] {
  if (fields.keys === undefined || (user === null && fields.keys.length === 1)) return []
  const next: User = { ...NEW_USER, id: '', name, ...fields }
  const comments = commentsOf(next)
  if (isByComment && comments.length > 1) return [`joins as ${name}: ${comments.join(', ')}`]
  const left = new Set(keysOf(next).keys.map(({ blob }) => blob))
  return (user === null ? [] : keysOf(user).keys)
    .filter(({ blob }) => !left.has(blob))
    .map(({ fingerprint }) => `removes a key of ${name}: ${fingerprint}`)
}

/** Add the keys of a file to those of a user. A known key with another `from=` replaces its old line. */
function allKeys(user: User, added: readonly string[] = []): string[] {
  const present = new Map(keysOf(user).keys.map(key => [key.blob, key]))
  const news = added
    .flatMap(line => parsePublicKeys(line))
    .filter(({ blob, from }) => !present.has(blob) || (from !== undefined && from !== present.get(blob)?.from))
  const replaced = new Set(news.flatMap(({ blob }) => present.get(blob) ?? []).map(lineOf))
  return [...user.keys.filter(line => !replaced.has(line)), ...news.map(lineOf)]
}

/**
 * The owner of each key that stays with its user. All other keys are free to pass to another user of the file.
 *
 * @param imported - the users as the file describes them, by name
 */
function ownersOfKept(present: readonly User[], imported: ReadonlyMap<string, User>): Map<string, string> {
  const owners = new Map<string, string>()
  for (const user of present) {
    const next = new Set(keysOf(imported.get(user.name) ?? user).keys.map(({ blob }) => blob))
    for (const { blob } of keysOf(user).keys) if (next.has(blob) && !owners.has(blob)) owners.set(blob, user.name)
  }
  return owners
}

const changedFields = (user: User, fields: Partial<UserDefinition>): Partial<UserDefinition> =>
  Object.fromEntries(
    Object.entries(fields).filter(([field, value]) => !isDeepStrictEqual(user[field as keyof User], value))
  )

/**
 * Complete a change with the fields that it implies. Enabling a user clears the reason for disabling. A new quota lifts
 * any suspension. A new expiry lifts one too, unless it is for a used-up quota.
 */
export const withImpliedFields = (
  fields: Partial<UserDefinition>,
  user: Pick<User, 'suspendedUntil'>
): Partial<UserDefinition> => ({
  ...fields,
  ...(fields.enabled === true ? { reason: '' } : {}),
  ...(fields.quota !== undefined || (fields.expires !== undefined && !hasQuotaSuspension(user))
    ? { suspended: '', suspendedUntil: '' }
    : {})
})
