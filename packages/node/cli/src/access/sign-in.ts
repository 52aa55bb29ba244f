/** Signs in with a login from a link. The secret of the new token never leaves this machine. */
import type { Client } from '@hivemind/api'
import { newAccessToken, readLogin } from '@hivemind/api/internal'
import { type Context, throwIfInterrupted, usageError } from '@hivemind/command'

interface SignedIn {
  readonly token: string
  readonly name: string
  readonly person: string
  readonly permission: string
  readonly expiresAt: string
}

/**
 * @param login - `hml_...`
 * @throws {HivemindError} HIVE_API_UNAUTHENTICATED when it was used or has expired
 */
export async function signIn(client: Client, login: string): Promise<SignedIn> {
  const read = readLogin(login)
  if (read === null) throw usageError('the login is incomplete', 'Copy the whole link again, in quotes.')
  const { text: token, hash } = newAccessToken(read.name)
  const {
    item: { name, person, permission, expiresAt }
  } = await client.call('login', { body: { login, hash } })
  return { token, name, person, permission, expiresAt }
}

/** Sign in at the OpenID provider of the cluster: the person opens its page on any machine. */
export async function signOn({
  client: connect,
  progress,
  io
}: Pick<Context, 'client' | 'progress' | 'io'>): Promise<string> {
  const client = await connect()
  const {
    item: { id, name, url, code }
  } = await client.call('sign-on-begin', { body: {} })
  const { text: token, hash } = newAccessToken(name)
  progress.hint(`open ${url} and confirm the code ${code}`)
  for (;;) {
    throwIfInterrupted(io.stop, 'Sign in again with: hivemind auth login --sso.')
    const { item } = await client.call('sign-on-finish', { params: { id }, body: { hash } }, { signal: io.stop })
    if (item.token !== null) return token
  }
}
