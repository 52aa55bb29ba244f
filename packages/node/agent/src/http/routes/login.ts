/** The routes with which a person gets an access token, and ends it. */
import { errorOf, readAccessToken, readLogin } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { endOfToken, findLogin, readToken, TOKEN_KIND } from '@hivemind/control'
import { type Call, type Handler, one } from '../service.ts'
import { timeText } from '../../os/time.ts'
import { catchUp, draft, proposeOne } from '../write-commands.ts'
import { resourceNamed, waitForApplied } from './resources.ts'

export const signIn: Handler<'login'> = async call => {
  const { node, body: { login: text, hash, ttlMs = Infinity } } = call
  const shown = readLogin(text)
  const found = shown === null ? null : findLogin(node.control(), shown.name, shown.hash, node.now())
  if (found === null) throw invalidLogin()
  const { resource, login: { permission, owner, tokenMs } } = found
  const { id, name, tags, parent, keys, version: from } = resource
  const expiresAt = node.now() + Math.min(tokenMs, ttlMs)
  // The login itself becomes the token: of two uses at once, the log accepts one.
  const definition = { hash, permission, owner, expiresAt }
  const actor = `person:${owner}`
  const entry = draft(call, 'resource-changed', { id, name, definition, tags, parent, keys, from }, { actor })
  const allowed = { ...call, caller: { ...call.caller, actor, permission: 'admin' as const } }
  const written = await proposeOne(allowed, entry).catch(error => {
    throw error instanceof HivemindError && error.code === 'HIVE_RESOURCE_CHANGED' ? invalidLogin() : error
  })
  await waitForApplied(call, written.index)
  return one(call, 'SignedIn', { ...written, name, person: owner, permission, expiresAt: timeText(expiresAt) })
}

export const signOut: Handler<'logout'> = async call => {
  const revoked = await revokeOwn(call).catch(async error => {
    // The first use of a day changes the token, and may be this call.
    if (error instanceof HivemindError && error.code === 'HIVE_RESOURCE_CHANGED') return await revokeOwn(call)
    throw error
  })
  return one(call, 'SignedOut', { revoked }, 'linearizable')
}

/** Many may share the token of a program, so none of them may end it. @returns the name of the revoked token */
async function revokeOwn (call: Call<'logout'>): Promise<string | null> {
  const { caller, node } = call
  const shown = readAccessToken(caller.shown?.token ?? caller.token)
  if (shown === null) return null
  await catchUp(call)
  const resource = resourceNamed(node.control(), TOKEN_KIND, shown.name)
  const token = resource === undefined ? null : readToken(resource)
  if (resource === undefined || token?.hash !== shown.hash || token.owner === '') return null
  const allowed = { ...call, caller: { ...caller, actor: `person:${token.owner}`, permission: 'admin' as const } }
  const { type, body } = endOfToken(node.control(), resource)
  const { index } = await proposeOne(allowed, draft(allowed, type, body, { reason: 'signed out' }))
  await waitForApplied(call, index)
  return shown.name
}

const invalidLogin = (): HivemindError => new HivemindError(
  errorOf('HIVE_API_UNAUTHENTICATED', 'the login was used, has expired, or is incomplete', {
    hint: 'An admin makes a new link with: hivemind person link NAME.'
  })
)
