/** The handlers for a caller's session: show its identity and permissions, log in with a link, and log out. */
import type { CallerAccess, RouteName } from '@hivemind/api'
import { errorOf, PATHS, permissionOf, readAccessToken, readLogin } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import {
  adminsPartOf,
  type Control,
  checkVoterOnly,
  checkWriter,
  fenceOf,
  findLogin,
  readToken,
  resourceNamed,
  TOKEN_KIND
} from '@hivemind/control'
import { missingRight } from '@hivemind/role/protocol'
import { WRITES_WITHOUT_VOTER } from '../../../generated/routes.ts'
import { timeText } from '../../../os/time.ts'
import { type Caller, localTokenHolder } from '../../auth/authentication.ts'
import { askerOf, CUT_OFF, checkAccess, checkOperation, requirePermission } from '../../auth/authorisation.ts'
import { removeAccess } from '../../call/access-removal.ts'
import { type Call, type HandlersOf, one } from '../../call/call.ts'
import { requireCurrentState } from '../../call/current-state.ts'
import { catchUp, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

type AccessCall = Call<'access-show'>

export const handlers: HandlersOf<'sessions'> = {
  /** Runs the same checks as the routes do, so that `hivemind auth can` predicts what they will answer. */
  async 'access-show'(call) {
    const {
      caller: { actor, permission, scope, token },
      node,
      query: { route, consistency }
    } = call
    if (consistency !== undefined) await requireCurrentState(call)
    const { self, name } = node.view()
    const item = {
      actor,
      permission,
      node: name,
      votes: node.control().voters.includes(self),
      token: tokenOf(call, token),
      decision: route === undefined ? null : decide(call, route),
      ...(scope && { scope })
    }
    return one(call, 'Access', item, consistency)
  },

  async login(call) {
    const {
      node,
      body: { login: text, hash, ttlMs = Infinity }
    } = call
    const shown = readLogin(text)
    const found = shown === null ? null : findLogin(node.control(), shown.name, shown.hash, node.now())
    if (found === null) throw invalidLogin()
    const {
      resource,
      login: { permission, owner, tokenMs }
    } = found
    const { id, name, tags, parent, keys, version: from } = resource
    const expiresAt = node.now() + Math.min(tokenMs, ttlMs)
    // The login's resource becomes the token. If the login is used twice at once, the version check refuses one use.
    const definition = { hash, permission, owner, expiresAt }
    const actor = `person:${owner}`
    const entry = draft(call, 'resource-changed', { id, name, definition, tags, parent, keys, from }, { actor })
    const allowed = { ...call, caller: { ...call.caller, actor, permission: 'admin' as const } }
    const written = await proposeOne(allowed, entry).catch(error => {
      throw error instanceof HivemindError && error.code === 'HIVE_RESOURCE_CHANGED' ? invalidLogin() : error
    })
    await waitForApplied(call, written.index)
    return one(call, 'SignedIn', { ...written, name, person: owner, permission, expiresAt: timeText(expiresAt) })
  },

  async logout(call) {
    const revoked = await revokeOwn(call).catch(async error => {
      // A token's first use of the day is written to its resource. That write may race with this one, so try again.
      if (error instanceof HivemindError && error.code === 'HIVE_RESOURCE_CHANGED') return await revokeOwn(call)
      throw error
    })
    return one(call, 'SignedOut', { revoked }, 'linearizable')
  }
}

function tokenOf({ node, caller }: AccessCall, text: string): CallerAccess['token'] {
  const name = readAccessToken(text)?.name ?? ''
  const found = name === '' ? undefined : resourceNamed(node.control(), TOKEN_KIND, name)
  const token = found === undefined ? null : readToken(found)
  if (token === null) return null
  const { permission, events } = caller.isLocal === true ? localTokenHolder(node, text) : caller
  return { name, expiresAt: timeText(token.expiresAt), permission, ...(events && { events }) }
}

/** Predict whether the caller may use a route, either on this node or by delegation to a voter. */
function decide(call: AccessCall, route: RouteName): NonNullable<CallerAccess['decision']> {
  const { caller, node } = call
  try {
    checkRoute(call, caller, route)
    const { needs } = call.query
    if (route === 'role-ask' && needs !== undefined) return decideAsk(call, needs)
    const denied = PATHS[route].access === 'write' && !WRITES_WITHOUT_VOTER.has(route) ? deniedHere(call, route) : null
    if (denied === null) return { allowed: true, reason: `${caller.actor} has the permission ${caller.permission}` }
    const holder = localTokenHolder(node, caller.token)
    if (caller.token === '') return { allowed: false, reason: `${denied}; sign in with: hivemind auth login` }
    checkRoute(call, holder, route)
    return {
      allowed: true,
      reason: `${holder.actor} has the ${holder.permission} permission, and the request is forwarded to a voter`
    }
  } catch (error) {
    if (error instanceof HivemindError) return { allowed: false, reason: error.message }
    throw error
  }
}

/** Predict whether a role would accept an ask that declares the permission `needs`. */
function decideAsk(call: AccessCall, needs: 'operator' | 'admin' | 'root'): NonNullable<CallerAccess['decision']> {
  const {
    caller: { actor, token, isCutOff },
    node,
    query: { role = '', ownNode }
  } = call
  const control = node.control()
  const { self, name } = node.view()
  const { permission, isVoter, isLocal: isRoot = false } = askerOf(call)
  if (permission === 'deployer') return decideScopedAsk(actor, role, needs)
  const isLocal = isRoot && fenceOf(control, role, self) !== null
  const declared = { needs, ownNode: ownNode === 'true' }
  const missing = missingRight(declared, { permission, isLocal, isVoter })
  const isSignedOut = isRoot && token === '' && permission === 'viewer'
  const who = isSignedOut
    ? `${name} does not vote, and ${actor} is not signed in`
    : isCutOff === true
      ? CUT_OFF
      : `${actor} has the permission ${permission}`
  const advice = isSignedOut && needs !== 'root' ? '; sign in with: hivemind auth login' : ''
  if (missing !== null) return { allowed: false, reason: `${who}, and this needs ${missing}${advice}` }
  const isByPermission = missingRight(declared, { permission }) === null
  return { allowed: true, reason: isByPermission ? who : `${actor} may on this node, ${name}` }
}

/** The query names no ask, so this tells whether the role opens any with that permission to all deployers. */
function decideScopedAsk(actor: string, role: string, needs: string): NonNullable<CallerAccess['decision']> {
  const allowed = SHIPPED_ROLES.some(
    ({ name, asks }) =>
      name === role &&
      asks.some(
        ({ permission }) =>
          permission?.needs === needs && permission.scoped !== undefined && permission.scoped.grant === undefined
      )
  )
  const limit = allowed ? 'which applies to its own applications' : `and this needs ${needs}`
  return { allowed, reason: `${actor} has the permission deployer, ${limit}` }
}

/** @throws {HivemindError} HIVE_API_UNAUTHENTICATED, HIVE_API_FORBIDDEN */
function checkRoute(call: AccessCall, caller: Caller, route: RouteName): void {
  checkAccess(caller, route)
  const control = call.node.control()
  const { kind } = call.query
  if (permissionOf(route) !== 'operator' || kind === undefined) return
  const part = adminsPartOf(control, trialCreation(call))
  if (part !== null) requirePermission(caller, 'admin', part)
  const operation = (['create', 'change', 'remove'] as const).find(one => route === `resource-${one}`)
  if (operation !== undefined) checkOperation(caller, control, kind, operation)
}

/** Why this node may not make the write without a voter; null if it may. */
function deniedHere(call: AccessCall, route: RouteName): string | null {
  const {
    node,
    query: { kind }
  } = call
  const { self } = node.view()
  const control = node.control() as Control
  const error =
    kind !== undefined && route.startsWith('resource-')
      ? checkWriter(control, self, trialCreation(call))
      : checkVoterOnly(control, self, 'do this by itself')
  return error?.message ?? null
}

/** An entry that would create a resource of the queried kind. It is only checked, and never proposed. */
const trialCreation = (call: AccessCall) =>
  draft(call, 'resource-created', {
    id: '',
    kind: call.query.kind ?? '',
    name: '',
    definition: {},
    tags: {},
    parent: '',
    keys: []
  })

/**
 * Revoke the caller's token if it belongs to a person. Several programs may share a token, so none may revoke it.
 *
 *
 * @returns the name of the revoked token
 */
async function revokeOwn(call: Call<'logout'>): Promise<string | null> {
  const { caller, node } = call
  const shown = readAccessToken(caller.shown?.token ?? caller.token)
  if (shown === null) return null
  await catchUp(call)
  const resource = resourceNamed(node.control(), TOKEN_KIND, shown.name)
  const token = resource === undefined ? null : readToken(resource)
  if (resource === undefined || token?.hash !== shown.hash || token.owner === '') return null
  const allowed = { ...call, caller: { ...caller, actor: `person:${token.owner}`, permission: 'admin' as const } }
  const { index } = await removeAccess(allowed, resource, { reason: 'signed out' })
  await waitForApplied(call, index)
  return shown.name
}

const invalidLogin = (): HivemindError =>
  new HivemindError(
    errorOf('HIVE_API_UNAUTHENTICATED', 'the login was already used, has expired, or is incomplete', {
      hint: 'An admin can create a new link with: hivemind person link NAME.'
    })
  )
