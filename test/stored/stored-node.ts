/**
 * The node whose data is checked in: where it runs, and what is compared. `record.ts` lets a release write it, and
 * `releases.test.ts` opens it.
 *
 * The data has absolute paths and an address. So each command runs in namespaces of its own, where these are the same
 * on every machine. That needs root.
 */
import { dirname, join, relative } from 'node:path'
import { type Command, parse } from '../rig/commands.ts'
import { expectOk, type Node, type RunOptions, run, type Site } from '../rig/index.ts'
import type { Version } from '../rig/old-release.ts'

/** The recordings of these releases also have all that `all-roles.ts` adds. */
export const COMPLETE: readonly Version[] = ['0.1.8']
/** These have an application with its repository. Release 0.1.3 was the first with backups of volumes. */
export const WITH_APPLICATION: readonly Version[] = ['0.1.3', ...COMPLETE]

/** The files in the folder of a release. Only a recording with an application has a repository. */
export const FILES = {
  dataDirectory: 'data-directory.tar.gz',
  repository: 'repository.tar.gz',
  clusterBackup: 'cluster-backup.tar.gz',
  state: 'state.json'
} as const
export const fileOf = (version: Version, file: keyof typeof FILES): string =>
  join(import.meta.dirname, version, FILES[file])

/** Where the node sees the content of its archive. */
export const HOME = '/var/opt'
export const SECRET = 'a secret of the team'

/** Where it sees Node and its checkout. Roles store the paths of their programs, which an upgrade leaves the same. */
const PROGRAMS = '/var/local'

/** Its arguments are the site, the checkout, Node, and the command. */
const ENTER = `mount --bind "$0" ${HOME} && mount -t tmpfs none ${PROGRAMS} && cd ${PROGRAMS} &&
  mkdir hivemind && mount --bind "$1" hivemind && touch node && mount --bind "$2" node && cd / && shift 2 &&
  echo a > /proc/sys/kernel/hostname && ip link set lo up && exec "$@"`
/** Replaces the Node that `run` names. */
const WITH_OWN_NODE = ['sh', '-c', `exec ${PROGRAMS}/node "$@"`]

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
const LISTS_OF_ALL_ROLES = {
  'event-type list': ['type', 'role', 'needs', 'schema']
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

/** The file `state.json`: what the release has written into its cluster backup. */
export interface RecordedState {
  readonly index: number
  readonly stateHash: string
  readonly chain: string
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
  ...(hasAccessControl(version) && LISTS_SINCE_SECOND),
  ...(COMPLETE.includes(version) && LISTS_OF_ALL_ROLES)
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

interface InsideOptions extends RunOptions {
  /** The process whose network the command shares. By default it gets a new one. */
  readonly beside?: number
}

/** Type a command in the namespaces of the node. @throws when it fails */
export async function typeInside(
  node: Node,
  line: Command[0],
  { beside, ...given }: InsideOptions = {}
): Promise<string> {
  const checkout = node.hivemind.replace(/\/packages\/(node\/)?cli\/bin\/hivemind\.js$/, '')
  const network = beside === undefined ? ['unshare', '--net'] : ['nsenter', '--net', `--target=${beside}`]
  const enter = ['unshare', '--mount', '--propagation=slave', '--uts', 'sh', '-c', ENTER]
  const paths = [dirname(node.dataDir), checkout, process.execPath]
  const prefix = [...network, ...enter, ...paths, ...(given.prefix ?? []), ...WITH_OWN_NODE]
  const program = join(PROGRAMS, 'hivemind', relative(checkout, node.hivemind))
  const env = { HIVEMIND_DATA_DIR: `${HOME}/data`, ...given.env }
  const { words } = parse([line])
  const patient = words.toSpliced(words.includes('--') ? words.indexOf('--') : words.length, 0, '--timeout', '60s')
  return expectOk(await run(patient, program, { ...given, env, prefix })).stdout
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
