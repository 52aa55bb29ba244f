/**
 * Writes the users of routes with `--auth` from their secrets to files, as lines `NAME:HASH` in the format of
 * `htpasswd`. nginx reads the file for each request, so a change needs no reload, and logins work while no voter can be
 * reached. Without its file, a route admits nobody.
 */
import { chownSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseUsers } from '@hivemind/contracts'
import { removeDurably, renameDurably, replaceFileSync } from '@hivemind/system'
import { FILES } from '../files.ts'
import { letWorkersEnter } from '../nginx/directory.ts'
import type { ProxyContext } from '../view.ts'

/** Reading a secret needs a voter, so a failed read is repeated after this time. */
const RETRY_MS = 10_000
/** These errors mean that the secret was removed or denied on purpose, so its users must lose their access. */
const WITHDRAWN = ['HIVE_SECRET_UNKNOWN', 'HIVE_SECRET_DENIED']

/** @returns the lines for nginx @throws with what is wrong, never with a password */
export async function readUsers (name: string, { secret }: Pick<ProxyContext, 'secret'>): Promise<string> {
  const text = await secret(name)
  try {
    return parseUsers(text)
  } catch (error) { throw new Error(`secret ${name}: ${(error as Error).message}`) }
}

/**
 * Write the file of each secret that routes name. After a temporary failure, the previous file stays.
 *
 * @returns why secrets cannot be read, by their names
 */
export async function writeUserFiles (
  context: Pick<ProxyContext, 'secret' | 'again'> & { readonly view: Pick<ProxyContext['view'], 'routes'> }
): Promise<ReadonlyMap<string, string>> {
  const names = new Set(context.view.routes.flatMap(({ auth }) => auth || []))
  const problems = new Map<string, string>()
  for (const name of existsSync(FILES.users) ? readdirSync(FILES.users) : [])
    if (!names.has(name)) rmSync(join(FILES.users, name), { force: true })
  await Promise.all([...names].map(async name => {
    try {
      writeUsers(name, await readUsers(name, context))
    } catch (error) {
      const { code = '', message } = error as Error & { readonly code?: string }
      if (WITHDRAWN.includes(code)) removeDurably(join(FILES.users, name))
      const effect = existsSync(join(FILES.users, name)) ? 'keep the users from before' : 'admit nobody'
      problems.set(name, `routes with --auth ${name} ${effect}: ${message}`)
      context.again(Date.now() + RETRY_MS)
    }
  }))
  return problems
}

function writeUsers (name: string, lines: string): void {
  const path = join(FILES.users, name)
  if (existsSync(path) && readFileSync(path, 'utf8') === lines) return
  mkdirSync(FILES.users, { recursive: true, mode: 0o700 })
  if (process.getuid?.() === 0) letWorkersEnter(FILES.users)
  // The file gets its group before the rename, so that there is no moment in which workers cannot read it.
  const written = `${path}~`
  replaceFileSync(written, lines, { mode: 0o640 })
  chownSync(written, -1, statSync(FILES.users).gid)
  renameDurably(written, path)
}
