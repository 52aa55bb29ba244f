/**
 * Authorisation: each route needs a permission, some entries need more, and other paths need as much as a read.
 */
import { errorOf, isOpenToDeployers, permissionOf, type RouteName } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { adminsPartOf, checkVoterOnly, type Draft, includesPermission, type Permission } from '@hivemind/control'
import type { Asker } from '@hivemind/role/protocol'
import type { FastifyInstance } from 'fastify'
import { type Caller, holderHere } from './authentication.ts'
import type { Applied, LocalNode } from '../../status/local-node.ts'
import { MONITOR_ROUTES } from '../../generated/routes.ts'

declare module 'fastify' {
  interface FastifyContextConfig { route?: RouteName }
}

/** What browsers say of a request from another origin (Fetch Metadata Request Headers, 2.3). */
const OTHER_SITES: ReadonlySet<string> = new Set(['cross-site', 'same-site'])
export const CUT_OFF = 'without a quorum, a token only reads what a viewer may'
const DEPLOYERS_MAY = 'A deployer can use plan, apply and the app commands. Its scope: hivemind auth whoami.'
const OPEN_IT = 'Open the console at the address of the agent.'

export function authorise (app: FastifyInstance): void {
  app.addHook('onRequest', async ({ caller, routeOptions, method, headers }) => {
    checkAccess(caller, routeOptions.config.route)
    // Another site has no token, but it could have the browsers of its visitors begin to sign in.
    if (method !== 'GET' && OTHER_SITES.has(String(headers['sec-fetch-site'])))
      throw new HivemindError(errorOf('HIVE_API_FORBIDDEN', 'a page of another site sent this call', { hint: OPEN_IT }))
  })
}

/**
 * @param route - undefined for a path that no route has
 * @throws {HivemindError} HIVE_API_UNAUTHENTICATED, HIVE_API_FORBIDDEN
 */
export function checkAccess (caller: Caller, route: RouteName | undefined): void {
  if (caller.monitors === true && route !== undefined && MONITOR_ROUTES.has(route)) return
  const needed = route === undefined ? 'viewer' : permissionOf(route)
  if (needed === 'none') return
  if (caller.scope !== undefined && (route === undefined || !isOpenToDeployers(route))) {
    const message = `${caller.actor} has the permission deployer, and ${route ?? 'this path'} needs ${needed}`
    throw new HivemindError(errorOf('HIVE_API_FORBIDDEN', message, { hint: DEPLOYERS_MAY }))
  }
  if (caller.permission === 'deployer') return
  // Only the holder of a role knows what an ask needs, and a viewer's never gets there.
  const what = route === 'role-ask' ? 'each command of a role that changes something' : route ?? 'this path'
  requirePermission(caller, needed, what, route === 'role-ask' ? `${needed} or more` : needed)
}

/** Operators write resources and tasks, but not those for admins. @throws {HivemindError} HIVE_API_FORBIDDEN */
export function checkDraft (caller: Caller, control: Applied, draft: Draft): void {
  const part = caller.permission === 'admin' ? null : adminsPartOf(control, draft)
  if (part !== null) requirePermission(caller, 'admin', part)
}

/** The rights of a caller for roles. Root on a node that does not vote has those of its token, or else of a viewer. */
export function askerOf ({ caller, node }: { readonly caller: Caller, readonly node: LocalNode }): Asker {
  if (caller.isLocal !== true) return { permission: caller.permission ?? 'viewer', scope: caller.scope }
  const isVoter = checkVoterOnly(node.control(), node.view().self, '') === null
  const { permission } = isVoter ? caller : holderHere(node, caller.token)
  // What only a deployer's token permits is refused here, and then carried out by a voter.
  return {
    permission: permission === null || permission === 'deployer' ? 'viewer' : permission,
    isLocal: true,
    isVoter
  }
}

/** @throws {HivemindError} HIVE_API_UNAUTHENTICATED, HIVE_API_FORBIDDEN */
export function requirePermission (
  { permission, actor, rejected, shown, readsOnly, isCutOff }: Caller, needed: Permission, what: string,
  neededText: string = needed
): void {
  if (permission !== null && includesPermission(permission, needed)) return
  if (readsOnly === true) {
    const hint = 'For a console that can change the cluster: hivemind ui --write.'
    throw new HivemindError(
      errorOf('HIVE_API_FORBIDDEN', `this is read-only, and ${what} needs ${neededText}`, { hint })
    )
  }
  if (permission !== null) {
    const who = isCutOff === true ? CUT_OFF : `${actor} has the permission ${permission}`
    const message = `${who}, and ${what} needs ${neededText}`
    throw new HivemindError(errorOf('HIVE_API_FORBIDDEN', message))
  }
  throw new HivemindError(errorOf('HIVE_API_UNAUTHENTICATED', (rejected ?? shown) === undefined
    ? 'the call bears no valid token; expected the header authorization: Bearer TOKEN'
    : 'the token is unknown, revoked or expired, or is not valid from this address'))
}
