/**
 * Writes the users of routes with `--auth` from their secrets to files, as lines `NAME:HASH` in the format of
 * `htpasswd`. nginx reads the file for each request, so a change needs no reload, and logins work while no voter can be
 * reached. Without its file, a route admits nobody.
 */
import { chownSync, existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { hashCostRefusal, listUsers, parseUsers, type RouteUser } from '@hivemind/contracts'
import { readIfAny, removeDurably, renameDurably, replaceFileSync } from '@hivemind/system'
import { FILES } from '../files.ts'
import { letWorkersEnter } from '../nginx/directory.ts'
import type { ProxyContext } from '../view.ts'

/** Reading a secret needs a voter, so a failed read is repeated after this time. */
const RETRY_MS = 10_000
/** These errors mean that the secret was removed or denied on purpose, so its users must lose their access. */
const WITHDRAWN = ['HIVE_SECRET_UNKNOWN', 'HIVE_SECRET_DENIED']
/** No password has this hash. If the line were left out instead, a later one with the same name would take effect. */
const LOCKED = '{SHA}locked'

type UsersContext = Pick<ProxyContext, 'secret' | 'again'> & { readonly view: Pick<ProxyContext['view'], 'routes'> }

/** How many users of a secret have a costly hash, and how many are locked out for an excessive one. */
export interface CostlyHashes {
  readonly secret: string
  /** The name of a route that has these users. */
  readonly route: string
  readonly costly: number
  readonly locked: number
}

/** @throws with what is wrong, never with a password */
async function readUsers(name: string, { secret }: Pick<ProxyContext, 'secret'>): Promise<readonly RouteUser[]> {
  const text = await secret(name)
  try {
    return listUsers(parseUsers(text))
  } catch (error) {
    throw new Error(`secret ${name}: ${(error as Error).message}`)
  }
}

/** @throws if a command must not give these users to a route. Costly hashes pass if a route has them already. */
export async function checkUsers(name: string, context: Omit<UsersContext, 'again'>): Promise<void> {
  const refusal = hashCostRefusal(await readUsers(name, context))
  const isInUse = context.view.routes.some(({ auth }) => auth === name)
  if (refusal !== null && !isInUse) throw new Error(`secret ${name}: ${refusal}`)
}

/**
 * Write the file of each secret that routes name. After a temporary failure, the previous file stays.
 *
 * @returns why secrets cannot be read, by their names
 */
export async function writeUserFiles(context: UsersContext): Promise<ReadonlyMap<string, string>> {
  const names = new Set(context.view.routes.flatMap(({ auth }) => auth || []))
  const problems = new Map<string, string>()
  for (const name of existsSync(FILES.users) ? readdirSync(FILES.users) : [])
    if (!names.has(name)) rmSync(join(FILES.users, name), { force: true })
  await Promise.all(
    [...names].map(async name => {
      try {
        writeUsers(name, await readUsers(name, context))
      } catch (error) {
        const { code = '', message } = error as Error & { readonly code?: string }
        if (WITHDRAWN.includes(code)) removeDurably(join(FILES.users, name))
        else lockKeptUsers(name)
        const effect = existsSync(join(FILES.users, name)) ? 'keep their previous users' : 'admit nobody'
        problems.set(name, `routes with --auth ${name} ${effect}: ${message}`)
        context.again(Date.now() + RETRY_MS)
      }
    })
  )
  return problems
}

/** The secrets whose files have costly or locked hashes. */
export function findCostlyHashes({ routes }: UsersContext['view']): readonly CostlyHashes[] {
  const routeBySecret = new Map(routes.flatMap(({ auth, name }) => (auth ? [[auth, name] as const] : [])))
  return [...routeBySecret].flatMap(([secret, route]) => {
    const users = writtenUsers(secret)
    const costly = users.filter(({ cost }) => cost === 'costly').length
    const locked = users.filter(({ hash }) => hash === LOCKED).length
    return costly + locked === 0 ? [] : [{ secret, route, costly, locked }]
  })
}

const writtenUsers = (name: string): readonly RouteUser[] => listUsers(readIfAny(join(FILES.users, name)) ?? '')

/** A file that stays may come from a release that wrote hashes of any cost. */
function lockKeptUsers(name: string): void {
  const users = writtenUsers(name)
  if (users.some(({ cost }) => cost === 'excessive')) writeUsers(name, users)
}

/** The workers of nginx read the file through their group. */
const MODE = 0o640

function writeUsers(name: string, users: readonly RouteUser[]): void {
  const lines = users.map(user => `${user.name}:${user.cost === 'excessive' ? LOCKED : user.hash}\n`).join('')
  const path = join(FILES.users, name)
  // Up to release 0.1.5, the umask of the agent could close the file to the workers.
  if (readIfAny(path) === lines && (statSync(path).mode & 0o777) === MODE) return
  mkdirSync(FILES.users, { recursive: true, mode: 0o700 })
  if (process.getuid?.() === 0) letWorkersEnter(FILES.users)
  // The file gets its group before the rename, so that there is no moment in which workers cannot read it.
  const written = `${path}~`
  replaceFileSync(written, lines, { mode: MODE })
  chownSync(written, -1, statSync(FILES.users).gid)
  renameDurably(written, path)
}
