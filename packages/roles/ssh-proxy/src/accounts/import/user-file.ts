/**
 * Reads users from the files that people have: tables of spreadsheets (CSV), and authorized_keys of sshd(8).
 *
 * Pure.
 */
import type { UserDefinition } from '@hivemind/contracts'
import { parseExpiry } from '../../shared/expiry.ts'
import { lineOf, parsePublicKeys, withoutRfc4716 } from '../../shared/public-key.ts'
import { parseQuota, quotaText } from '../../shared/quota.ts'
import { readUserTable, type UserRow, type UserTable, withHeading } from './user-table.ts'

export type ImportedFields = Partial<Pick<UserDefinition, 'keys' | 'groups' | 'expires' | 'quota' | 'enabled'>>

/** A user in a file, with the fields that the file has. */
export interface FileUser {
  readonly line: number
  readonly name: string
  readonly fields: ImportedFields
}
/** A line that cannot be used. */
export interface FileProblem {
  readonly line: number
  readonly name: string
  readonly problem: string
}
export interface UserFile {
  readonly users: readonly FileUser[]
  readonly problems: readonly FileProblem[]
  /**
   * Whether users keep their other keys. This holds for authorized_keys, which may be only one of several such files.
   */
  readonly addsKeys: boolean
  /** Whether the comments of keys have named the users. */
  readonly isByComment: boolean
  /** Sentences about what is not read. */
  readonly notes: readonly string[]
}

/** A line of authorized_keys: the key is its first word, or follows options or its type. */
const KEY_LINE = /^(?:(?:[^,;\t|"]|"[^"]*"|,(?! ))*\s)?(?:ssh-|ecdsa-|sk-)\S+\s+AAAA|^AAAA|^-{4} BEGIN SSH2/
/** Accounts that several people use, so that a comment with them does not tell who has the key. */
const SHARED = /^(?:root|admin|user|ubuntu|debian|ec2-user)$/

/** No comment, or the one that PuTTY writes. */
const UNNAMED = /^(?:|\w+-key-\d{8})$/

/**
 * @param name - the user of all keys of authorized_keys; by default their comments tell it
 * @param ignored - headings of unknown columns that may be skipped
 */
export function readUserFile(text: string, name?: string, ignored: readonly string[] = []): UserFile {
  const first = text.split(/[\r\n]+/).find(line => !/^\s*(?:#.*)?$/.test(line)) ?? ''
  if (first === '') throw new Error('the file is empty')
  if (KEY_LINE.test(first.trim())) return readAuthorizedKeys(text, name)
  if (name !== undefined) throw new Error('--name is for files with keys only; this file is a table with names')
  const table = readUserTable(text, ignored)
  const read = collect(
    table.rows,
    row => row.fields.name.toLowerCase(),
    row => fieldsOf(row, table)
  )
  return {
    ...withoutInvalidUsers(withoutKeysOfBadRows(read, table.rows)),
    addsKeys: false,
    isByComment: false,
    notes: table.notes
  }
}

type Collected = Pick<UserFile, 'users' | 'problems'>

/** Refuse a user whose key is also in another user's invalid row. The key would otherwise go to the wrong person. */
function withoutKeysOfBadRows({ users, problems }: Collected, rows: readonly UserRow[]): Collected {
  const bad = new Map(problems.map(problem => [problem.line, problem]))
  const held = new Map(
    rows
      .flatMap(({ line, fields: { key } }) => blobsIn(key).map(blob => [blob, line] as const))
      .filter(([, line]) => bad.has(line))
  )
  const shared = users.flatMap(({ line, name, fields: { keys = [], enabled } }) => {
    const other = keys
      .flatMap(blobsIn)
      .map(blob => held.get(blob))
      .find(at => at && bad.get(at)?.name !== name)
    if (other === undefined || enabled === false) return []
    return [{ line, name, problem: `line ${other} has the same key for another user` }]
  })
  const refused = new Set(shared.map(({ name }) => name))
  return { users: users.filter(({ name }) => !refused.has(name)), problems: [...problems, ...shared] }
}

const blobsIn = (text: string): string[] => text.match(/AAAA\S+/g) ?? []

/** Skip all rows of a user who has an invalid row. A partial import would drop the key or the limit in that row. */
function withoutInvalidUsers({ users, problems }: Collected): Collected {
  const bad = new Map(problems.map(({ name, line }) => [name, line]))
  const held = users
    .filter(({ name }) => bad.has(name))
    .map(({ line, name }) => ({
      line,
      name,
      problem: `left unchanged, because line ${bad.get(name)} for this user cannot be used`
    }))
  return { users: users.filter(({ name }) => !bad.has(name)), problems: [...problems, ...held] }
}

const readAuthorizedKeys = (text: string, name?: string): UserFile => {
  const lines = withoutRfc4716(text)
    .split(/\r\n|\r|\n/)
    .map((line, index) => ({ line: index + 1, text: line.trim() }))
    .filter(({ text }) => text !== '' && !text.startsWith('#'))
  const read = collect(
    lines,
    ({ text }) => name ?? nameIn(text),
    ({ text }) => {
      if (name === undefined && SHARED.test(nameIn(text)))
        throw new Error(`${nameIn(text)} is a shared account; specify the user with --name`)
      if (name === undefined && UNNAMED.test(nameIn(text)))
        throw new Error('the key has no comment that identifies its user; specify the user with --name')
      return { keys: storedKeyLines(text) }
    }
  )
  return { ...read, addsKeys: true, isByComment: name === undefined, notes: [] }
}

/** `ada` in the comment `ada@laptop`. */
const nameIn = (line: string): string => (/AAAA\S*\s+(\S+)/.exec(line)?.[1] ?? '').replace(/@.*/, '').toLowerCase()

/** Keys as they are stored. */
export const storedKeyLines = (text: string): string[] => parsePublicKeys(text).map(lineOf)

/** Read each row, and join those of the same user. */
function collect<Row extends { readonly line: number }>(
  rows: readonly Row[],
  nameOf: (row: Row) => string,
  read: (row: Row) => ImportedFields
): Collected {
  const users = new Map<string, FileUser>()
  const problems: FileProblem[] = []
  for (const row of rows) {
    const { line } = row
    const name = nameOf(row)
    try {
      const fields = read(row)
      if (name === '') throw new Error('the name is missing')
      const before = users.get(name)
      users.set(name, before === undefined ? { line, name, fields } : { ...before, fields: mergeRows(before, fields) })
    } catch (error) {
      problems.push({ line, name, problem: (error as Error).message })
    }
  }
  return { users: [...users.values()], problems }
}

/** A user with several keys may have a row for each. */
function mergeRows({ line, fields: before }: FileUser, { keys = [], ...others }: ImportedFields): ImportedFields {
  const differing = Object.entries(others).find(
    ([field, value]) => JSON.stringify(before[field as keyof ImportedFields] ?? value) !== JSON.stringify(value)
  )
  if (differing !== undefined) throw new Error(`line ${line} has different ${differing[0]} for this user`)
  const all = [...new Set([...(before.keys ?? []), ...keys])]
  return { ...before, ...others, ...(all.length === 0 ? {} : { keys: all }) }
}

/** Columns that the table does not have and empty cells change nothing. */
function fieldsOf({ fields, cells }: UserRow, { width, quotaHeading }: UserTable): ImportedFields {
  if (cells.slice(width).some(cell => cell !== ''))
    throw new Error(`the row has more than ${width} values; quote values that contain the separator`)
  const { key, groups, expires, quota } = fields
  const states = (['enabled', 'disabled'] as const)
    .filter(column => fields[column] !== '')
    .map(column => isEnabled(fields[column], column))
  return {
    ...(key === '' ? {} : { keys: storedKeyLines(key) }),
    ...(groups === '' ? {} : { groups: groupsOf(groups) }),
    ...(expires === '' ? {} : { expires: parseField(() => parseExpiry(expires)) }),
    ...(quota === '' ? {} : { quota: parseField(() => quotaText(parseQuota(withHeading(quota, quotaHeading)))) }),
    ...(states.length === 0 ? {} : { enabled: !states.includes(false) })
  }
}

const groupsOf = (text: string): string[] =>
  /^(?:-|none)$/i.test(text)
    ? []
    : [
        ...new Set(
          text
            .toLowerCase()
            .split(/[\s,;|]+/)
            .filter(group => group !== '')
        )
      ]

function isEnabled(text: string, column: 'enabled' | 'disabled'): boolean {
  if (/^(?:enabled?|active|allowed)$/i.test(text)) return true
  if (/^(?:disabled?|inactive|blocked|denied|locked|suspended|banned)$/i.test(text)) return false
  if (/^(?:yes|y|true|1|x|on)$/i.test(text)) return column === 'enabled'
  if (/^(?:no|n|false|0|off)$/i.test(text)) return column === 'disabled'
  throw new Error(`expected yes or no for "${column}"; found "${text.slice(0, 40)}"`)
}

/** Run a parser whose error messages continue the word "expected", and complete them. */
export function parseField<Value>(parse: () => Value): Value {
  try {
    return parse()
  } catch (error) {
    throw new Error(`expected ${(error as Error).message}`, { cause: error })
  }
}
