/**
 * The system account that a role or a process runs as: finds it, checks its permissions, and prepares its directory.
 *
 * An agent that is not root runs everything as itself, and changes no owner or mode.
 */
import { chmodSync, lchownSync, lstatSync, mkdirSync, readdirSync, realpathSync, type Stats, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { roleErrorOf } from '@hivemind/role/protocol'
import { run } from '@hivemind/system'
import { SHARED_DIRECTORIES } from '../storage/permissions.ts'

/** Directory for the code of roles, in the data directory. */
export const CODE_DIRECTORY = 'role-code'

export interface Account {
  readonly user: string
  readonly uid: number
  readonly gid: number
}

export interface Places {
  /** What is to run, for error messages. */
  readonly what: 'a role' | 'a process'
  readonly dataDirectory: string
  /** The account's own directory, inside the data directory. */
  readonly directory: string
  /** Files that its process must be able to read: Node, our program, its code. */
  readonly reads: readonly string[]
}

/** `id` may ask a remote directory service, which may not answer. */
const ID_MS = 5_000
const agentUid = (): number => process.getuid?.() ?? -1
const accountError = (message: string): HivemindError => new HivemindError(roleErrorOf('HIVE_ROLE_USER', message))

/**
 * Find an account, and prepare its directory.
 *
 * @returns null when the agent itself runs as that account
 * @throws {HivemindError} HIVE_ROLE_USER: it does not exist, cannot read what it needs, or the agent is not root
 */
export async function accountFor(user: string, places: Places): Promise<Account | null> {
  const agent = agentUid()
  const found = { user, uid: await idOf('-u', user), gid: await idOf('-g', user) }
  if (found.uid === agent) return null
  if (agent !== 0)
    throw accountError(`the agent runs as uid ${agent}, but only a root agent can run ${places.what} as "${user}"`)
  // Change no permissions for an account that lacks others.
  const reason =
    entryProblem(found, realpathSync(places.dataDirectory)) ??
    places.reads.map(path => readProblem(found, path)).find(problem => problem !== null)
  if (reason !== undefined && reason !== null)
    throw accountError(`${places.what} cannot run as "${user}" here: ${reason}`)
  openPath(places)
  chownDirectory(places, found)
  return found
}

async function idOf(which: '-u' | '-g', user: string): Promise<number> {
  let text: string
  try {
    text = (await run('id', [which, '--', user], { timeoutMs: ID_MS })).stdout
  } catch (error) {
    const { message, stderr = '' } = error as Error & { readonly stderr?: string }
    throw accountError(`there is no account "${user}" on this node: ${(stderr || message).trim().slice(0, 200)}`)
  }
  return Number(text)
}

/**
 * Let an account enter the data directory to reach its own. First everything else there is closed to other accounts.
 * Permissions of the group are not changed.
 */
function openPath({ dataDirectory, directory }: Places): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const top = resolve(dataDirectory)
  for (let child = resolve(directory), path = ''; path !== top; child = path) {
    path = dirname(child)
    for (const name of readdirSync(path)) {
      const beside = join(path, name)
      const found = lstatSync(beside)
      if (path === top && SHARED_DIRECTORIES.includes(name) && (found.mode & 0o007) === 0o001) continue
      const isOurs = path === top || found.uid === agentUid()
      if (beside !== child && isOurs && (found.isFile() || found.isDirectory()) && (found.mode & 0o007) !== 0)
        chmodSync(beside, found.mode & 0o770)
    }
    chmodSync(path, (statSync(path).mode & 0o770) | 0o001)
  }
}

/**
 * Give the directory to the account, with everything that the agent's own account left in it. Files of a third account
 * are refused: a process of that account could replace them by links while we change their owner.
 *
 * @throws {HivemindError} HIVE_ROLE_USER
 */
function chownDirectory({ what, directory }: Places, { user, uid, gid }: Account): void {
  const { uid: owner } = lstatSync(directory)
  if (owner === uid) return
  if (owner !== agentUid()) {
    const found = `${directory} belongs to uid ${owner}; move it away, or change its owner to "${user}"`
    throw accountError(`${what} cannot run as "${user}" here: ${found}`)
  }
  chownTree(directory, uid, gid)
}

/** This avoids the option `recursive`, with which Node follows links to directories. */
function chownTree(directory: string, uid: number, gid: number): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) chownTree(join(directory, entry.name), uid, gid)
    else lchownSync(join(directory, entry.name), uid, gid)
  }
  lchownSync(directory, uid, gid)
}

const READ = 4
const ENTER = 1
const may = ({ uid, gid }: Account, { uid: owner, gid: group, mode }: Stats, bit: number): boolean => {
  const shift = uid === owner ? 6 : gid === group ? 3 : 0
  return uid === 0 || ((mode >> shift) & bit) !== 0
}

/** Why an account cannot reach a path: a parent directory that it may not enter. Null when it can. */
function entryProblem(account: Account, real: string): string | null {
  for (let above = dirname(real); ; above = dirname(above)) {
    if (!may(account, statSync(above), ENTER)) return `it may not enter ${above}`
    if (above === dirname(above)) return null
  }
}

/** Why an account cannot read a path; null when it can, or when the path does not exist, which is reported later. */
function readProblem(account: Account, path: string): string | null {
  let real: string
  try {
    real = realpathSync(path)
  } catch {
    return null
  }
  return entryProblem(account, real) ?? (may(account, statSync(real), READ) ? null : `it may not read ${real}`)
}
