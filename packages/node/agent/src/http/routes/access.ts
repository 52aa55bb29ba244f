/** The route that says who the caller is, and what is allowed. It decides as the routes themselves do. */

import { type CallerAccess, PATHS, permissionOf, type RouteName, readAccessToken } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import {
  type Control,
  checkVoterOnly,
  checkWriter,
  fenceOf,
  readToken,
  TOKEN_KIND
} from '@hivemind/control'
import { missingRight } from '@hivemind/role/protocol'
import { type Caller, holderHere } from '../authentication.ts'
import { askerOf, CUT_OFF, checkAccess, checkDraft } from '../authorisation.ts'
import { type Call, type Handler, one } from '../service.ts'
import { timeText } from '../../os/time.ts'
import { draft } from '../write-commands.ts'
import { resourceNamed } from './resources.ts'

type AccessCall = Call<'access-show'>

/** Writes that concern this node alone, or that every node may do. */
const OWN: ReadonlySet<RouteName> = new Set([
  'login', 'logout', 'log-append', 'key-claim', 'key-release', 'leave', 'broadcast-send', 'agent-stop',
  'https-set', 'state-export', 'backup-save', 'debug-set'
])

export const showAccess: Handler<'access-show'> = call => {
  const { caller: { actor, permission, scope, token }, node, query: { route } } = call
  const { self, name } = node.view()
  return one(call, 'Access', {
    actor, permission, node: name, votes: node.control().voters.includes(self), token: tokenOf(call, token),
    decision: route === undefined ? null : decide(call, route), ...scope && { scope }
  })
}

function tokenOf ({ node, caller }: AccessCall, text: string): CallerAccess['token'] {
  const name = readAccessToken(text)?.name ?? ''
  const found = name === '' ? undefined : resourceNamed(node.control(), TOKEN_KIND, name)
  const token = found === undefined ? null : readToken(found)
  if (token === null) return null
  const { permission } = caller.isLocal === true ? holderHere(node, text) : caller
  return { name, expiresAt: timeText(token.expiresAt), permission }
}

function decide (call: AccessCall, route: RouteName): NonNullable<CallerAccess['decision']> {
  const { caller, node } = call
  try {
    check(call, caller, route)
    const { needs } = call.query
    if (route === 'role-ask' && needs !== undefined) return decideAsk(call, needs)
    const denied = PATHS[route].access === 'write' && !OWN.has(route) ? deniedHere(call, route) : null
    if (denied === null) return { allowed: true, reason: `${caller.actor} has the permission ${caller.permission}` }
    const holder = holderHere(node, caller.token)
    if (caller.token === '') return { allowed: false, reason: `${denied}; sign in with: hivemind auth login` }
    check(call, holder, route)
    return { allowed: true, reason: `${holder.actor} has the permission ${holder.permission}, and a voter does it` }
  } catch (error) {
    if (error instanceof HivemindError) return { allowed: false, reason: error.message }
    throw error
  }
}

function decideAsk (call: AccessCall, needs: 'operator' | 'admin' | 'root'): NonNullable<CallerAccess['decision']> {
  const { caller: { actor, token, isCutOff }, node, query: { role = '', ownNode } } = call
  const [control, { self, name }] = [node.control(), node.view()]
  const { permission, isVoter, isLocal: isRoot = false } = askerOf(call)
  const isLocal = isRoot && fenceOf(control, role, self) !== null
  const declared = { needs, ownNode: ownNode === 'true' }
  const missing = missingRight(declared, { permission, isLocal, isVoter })
  const isSignedOut = isRoot && token === '' && permission === 'viewer'
  const who = isSignedOut
    ? `${name} does not vote, and ${actor} is not signed in`
    : isCutOff === true ? CUT_OFF : `${actor} has the permission ${permission}`
  const advice = isSignedOut && needs !== 'root' ? '; sign in with: hivemind auth login' : ''
  if (missing !== null) return { allowed: false, reason: `${who}, and this needs ${missing}${advice}` }
  const isByPermission = missingRight(declared, { permission }) === null
  return { allowed: true, reason: isByPermission ? who : `${actor} may on this node, ${name}` }
}

/** @throws {HivemindError} HIVE_API_UNAUTHENTICATED, HIVE_API_FORBIDDEN */
function check (call: AccessCall, caller: Caller, route: RouteName): void {
  checkAccess(caller, route)
  if (permissionOf(route) === 'operator' && call.query.kind !== undefined)
    checkDraft(caller, call.node.control(), creation(call))
}

/** Why this node may not do it by itself; null when it may. */
function deniedHere (call: AccessCall, route: RouteName): string | null {
  const { node, query: { kind } } = call
  const { self } = node.view()
  const control = node.control() as Control
  const error = kind !== undefined && route.startsWith('resource-')
    ? checkWriter(control, self, creation(call), node.now() as Parameters<typeof checkWriter>[3])
    : checkVoterOnly(control, self, 'do this by itself')
  return error?.message ?? null
}

const creation = (call: AccessCall) => draft(call, 'resource-created', {
  id: '', kind: call.query.kind ?? '', name: '', definition: {}, tags: {}, parent: '', keys: []
})
