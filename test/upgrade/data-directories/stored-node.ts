/**
 * The node whose data directory is checked in: where it runs, and what is compared. `record.ts` lets an earlier release
 * write it, and `../data-directories.test.ts` opens it.
 *
 * The data has absolute paths and an address. So each command runs in namespaces of its own, where these are the same
 * on every machine. That needs root.
 */
import { dirname, join } from 'node:path'
import { expectOk, type Node, type RunOptions, run, type Site } from '../../rig/index.ts'
import type { Version } from '../../rig/old-release.ts'

export const RECORDED: readonly Version[] = ['0.1.0', '0.1.1', '0.1.2', '0.1.3', '0.1.4', '0.1.5']
export const archiveOf = (version: Version): string => join(import.meta.dirname, `${version}.tar.gz`)

/** Where the node sees the content of its archive. */
export const HOME = '/var/opt'
export const SECRET = 'a secret of the team'

const ENTER = `mount --bind "$0" ${HOME} && echo a > /proc/sys/kernel/hostname && ip link set lo up && exec "$@"`

type Row = Readonly<Record<string, unknown>>
/** The rows that each command has shown. */
type Lists = Readonly<Record<string, readonly Row[]>>

/** Commands that list what is stored, with the fields that must never change. */
const LISTS = {
  'resource list': ['id', 'kind', 'name', 'parent', 'definition', 'tags', 'keys', 'version'],
  'kind list': ['name', 'schema'],
  'key list': ['key', 'holder'],
  'member list': ['id', 'name', 'tags'],
  'role list': ['name', 'version', 'config'],
  'cron list': ['name', 'schedule', 'catchUp', 'task'],
  'join-token list': ['id', 'uses'],
  'task list --all': ['id', 'role', 'action', 'state'],
  'config get members.failed': ['key', 'value'],
  'epoch history': ['epoch', 'reason']
}
const LISTS_SINCE_SECOND = {
  'secret list': ['name', 'version', 'roles'],
  'person list': ['name', 'permission'],
  'access-token list': ['name', 'person', 'permission', 'expiresAt']
}
const ENTRY_FIELDS = ['index', 'term', 'epoch', 'kind', 'type', 'payload', 'at', 'actor', 'reason']

/** Release 0.1.0 had no secrets, people or access tokens. */
export const hasAccessControl = (version: Version): boolean => version !== '0.1.0'

/** The file `recorded.json` of an archive: what the release itself has shown before it stopped. */
export interface Recorded {
  readonly lists: Lists
  readonly history: History
  readonly accessToken: string | null
  readonly atMs: number
}

export interface History {
  readonly entries: readonly Row[]
  /** The hash of the last entry covers all earlier ones. */
  readonly last: Row
}

/** @throws {Error} if the row lacks a field, because it could not be compared then */
const pick = (row: Row, fields: readonly string[]): Row =>
  Object.fromEntries(
    fields.map(field => {
      if (!(field in row)) throw new Error(`no field ${field} in ${JSON.stringify(row)}`)
      return [field, row[field]]
    })
  )

const listsOf = (version: Version): Readonly<Record<string, readonly string[]>> => ({
  ...LISTS,
  ...(hasAccessControl(version) && LISTS_SINCE_SECOND)
})

/** Only the fields that must never change. @throws {Error} for an empty list, which would prove nothing */
export const storedFields = (lists: Lists, version: Version): Lists =>
  Object.fromEntries(
    Object.entries(listsOf(version)).map(([line, fields]) => {
      const rows = lists[line] ?? []
      if (rows.length === 0) throw new Error(`${line} shows nothing`)
      return [line, rows.map(row => pick(row, fields))]
    })
  )

/** The node sees the directory of its site as `HOME`, so its data directory is the one of a node named `data`. */
export const addStoredNode = (site: Site): Promise<Node> => site.add('data')

/** Type a command in the namespaces of the node. @param line - words without spaces in them @throws when it fails */
export async function typeInside(node: Node, line: string, given: RunOptions = {}): Promise<string> {
  const enter = [
    'unshare',
    '--mount',
    '--propagation=slave',
    '--net',
    '--uts',
    'sh',
    '-c',
    ENTER,
    dirname(node.dataDir)
  ]
  const prefix = [...enter, ...(given.prefix ?? [])]
  const env = { HIVEMIND_DATA_DIR: `${HOME}/data`, ...given.env }
  return expectOk(await run([...line.split(' '), '--timeout', '60s'], node.hivemind, { ...given, env, prefix })).stdout
}

/** @param version - the release that has written the data */
export async function shownLists(node: Node, version: Version): Promise<Lists> {
  const shown: Record<string, readonly Row[]> = {}
  for (const line of Object.keys(listsOf(version)))
    shown[line] = JSON.parse(await typeInside(node, `${line} -o json`)).items
  return shown
}

/** @param count - of the first entries; by default all */
export async function historyOf(node: Node, count?: number): Promise<History> {
  const rows = (await typeInside(node, 'log export'))
    .trim()
    .split('\n')
    .slice(0, count)
    .map(line => JSON.parse(line) as Row)
  return { entries: rows.map(row => pick(row, ENTRY_FIELDS)), last: pick(rows.at(-1) ?? {}, ['hash']) }
}
