/**
 * Reads users from the files that people have: tables of spreadsheets (CSV), and authorized_keys of sshd(8).
 *
 * Pure.
 */
import type { UserDefinition } from '@hivemind/contracts'
import { parseTable, type TableRow } from '@hivemind/role'
import { parseExpiry } from '../shared/expiry.ts'
import { parsePublicKeys } from '../shared/public-key.ts'
import { parseQuota, quotaText } from '../shared/quota.ts'

export type ImportedFields = Partial<Pick<UserDefinition, 'keys' | 'groups' | 'expires' | 'quota' | 'enabled'>>

/** A user in a file, with the fields that the file has. */
export interface FileUser { readonly line: number, readonly name: string, readonly fields: ImportedFields }
/** A line that cannot be used. */
export interface FileProblem { readonly line: number, readonly name: string, readonly problem: string }
export interface UserFile {
  readonly users: readonly FileUser[]
  readonly problems: readonly FileProblem[]
  /** Whether users keep their other keys: one authorized_keys of many does not have all. */
  readonly addsKeys: boolean
}

/** Columns by the names that people give them, in the order of a table without a header. */
const COLUMNS = {
  name: /^(?:user ?-?_?name|user|name|login|account)$/i,
  key: /^(?:(?:ssh|public|pub)[ _-]?)*keys?$/i,
  groups: /^(?:ssh[ _-]?)?(?:groups?|roles?|teams?)$/i,
  expires: /^(?:expir(?:y|es?|ation)(?:[ _-]?(?:date|at|on|time))?|valid[ _-]?(?:until|to)|until|end(?:[ _-]?date)?)$/i,
  quota: /^(?:(?:data|traffic|bandwidth)[ _-]?)?(?:quota|limit)$/i,
  enabled: /^(?:enabled|active|status|state|allowed)$/i
}
type Column = keyof typeof COLUMNS

/** A line of authorized_keys: the key is its first word, or follows options or its type. */
const KEY_LINE = /^(?:(?:[^,;\t|"]|"[^"]*"|,(?! ))*\s)?(?:ssh-|ecdsa-|sk-)\S+\s+AAAA|^AAAA/
/** Accounts that several people use, so that a comment with them does not tell who has the key. */
const SHARED = /^(?:root|admin|user|ubuntu|debian|ec2-user)$/

/** @param name - the user of all keys of authorized_keys; by default their comments tell it */
export function readUserFile (text: string, name?: string): UserFile {
  const first = text.split(/[\r\n]+/).find(line => !/^\s*(?:#.*)?$/.test(line)) ?? ''
  if (first === '') throw new Error('the file is empty')
  if (KEY_LINE.test(first.trim())) return readAuthorizedKeys(text, name)
  if (name !== undefined) throw new Error('--name is for files with keys only; this one is a table with names')
  const { header, rows } = parseTable(text, COLUMNS, ['name'])
  if (rows.length === 0) throw new Error('the file has a header, and no users')
  if (header === null && !rows.some(({ fields }) => /AAAA/.test(fields.key)))
    throw new Error('expected lines of authorized_keys, or a table with a header such as "name,key,groups,expires,quota"')
  return { ...collect(rows, row => row.fields.name.toLowerCase(), row => fieldsOf(row, header)), addsKeys: false }
}

const readAuthorizedKeys = (text: string, name?: string): UserFile => {
  const lines = text.split(/\r\n|\r|\n/).map((line, at) => ({ line: at + 1, text: line.trim() }))
    .filter(({ text }) => text !== '' && !text.startsWith('#'))
  const read = collect(lines, ({ text }) => name ?? nameIn(text), ({ text }) => {
    if (name === undefined && SHARED.test(nameIn(text)))
      throw new Error(`${nameIn(text)} is an account of several people; name the user of the file with --name`)
    if (name === undefined && nameIn(text) === '')
      throw new Error('the key has no comment that names its user; name the user of the file with --name')
    return { keys: linesOf(text) }
  })
  return { ...read, addsKeys: true }
}

/** `ada` in the comment `ada@laptop`. */
const nameIn = (line: string): string =>
  (/AAAA\S*\s+(\S+)/.exec(line)?.[1] ?? '').replace(/@.*/, '').toLowerCase()

/** Keys as they are stored. */
export const linesOf = (text: string): string[] =>
  parsePublicKeys(text).map(({ type, blob, comment }) => `${type} ${blob} ${comment}`.trim())

/** Read each row, and join those of the same user. */
function collect<Row extends { readonly line: number }> (
  rows: readonly Row[], nameOf: (row: Row) => string, read: (row: Row) => ImportedFields
): Omit<UserFile, 'addsKeys'> {
  const users = new Map<string, FileUser>()
  const problems: FileProblem[] = []
  for (const row of rows) {
    const { line } = row
    const name = nameOf(row)
    try {
      const fields = read(row)
      if (name === '') throw new Error('the name is missing')
      const before = users.get(name)
      users.set(name, before === undefined ? { line, name, fields } : { ...before, fields: joined(before, fields) })
    } catch (error) { problems.push({ line, name, problem: (error as Error).message }) }
  }
  return { users: [...users.values()], problems }
}

/** A user with several keys may have a row for each. */
function joined ({ line, fields: before }: FileUser, { keys = [], ...others }: ImportedFields): ImportedFields {
  const differing = Object.entries(others).find(([field, value]) =>
    JSON.stringify(before[field as keyof ImportedFields] ?? value) !== JSON.stringify(value))
  if (differing !== undefined) throw new Error(`line ${line} has other ${differing[0]} for this user`)
  return { ...before, ...others, keys: [...new Set([...before.keys ?? [], ...keys])] }
}

/** Columns that the table does not have and empty cells change nothing. */
function fieldsOf ({ fields: cells }: TableRow<Column>, header: readonly Column[] | null): ImportedFields {
  const has = (column: Column): boolean => cells[column] !== '' && (header === null || header.includes(column))
  return {
    ...has('key') ? { keys: linesOf(cells.key) } : {},
    ...has('groups') ? { groups: groupsOf(cells.groups) } : {},
    ...has('expires') ? { expires: expected(() => parseExpiry(cells.expires)) } : {},
    ...has('quota') ? { quota: expected(() => quotaText(parseQuota(cells.quota))) } : {},
    ...has('enabled') ? { enabled: isEnabled(cells.enabled) } : {}
  }
}

const groupsOf = (text: string): string[] =>
  /^(?:-|none)$/i.test(text) ? [] : [...new Set(text.toLowerCase().split(/[\s,;|]+/).filter(group => group !== ''))]

function isEnabled (text: string): boolean {
  if (/^(?:yes|y|true|1|x|on|enabled?|active|allowed)$/i.test(text)) return true
  if (/^(?:no|n|false|0|off|disabled?|inactive|blocked|denied)$/i.test(text)) return false
  throw new Error(`expected yes or no for "enabled"; found "${text.slice(0, 40)}"`)
}

/** Errors of parsers say what they expect. */
export function expected<Value> (parse: () => Value): Value {
  try {
    return parse()
  } catch (error) { throw new Error(`expected ${(error as Error).message}`, { cause: error }) }
}
