/** What `lua/hold.lua` needs to let requests wait while the instances of their route are being replaced. Pure. */
import { buffersBodies } from '../routes/directive.ts'
import type { Route } from '../routes/route.ts'
import { balancedPool } from './membership.ts'

/** Clients, and proxies in front of the balancers, rarely wait longer. */
const HOLD_SECONDS_MAX = 60

/** With `satisfy any`, nginx would take the end of the wait for a permission, and ask for no password. */
const canHold = (route: Route): boolean =>
  route.groups !== undefined && route.maintenance === '' && !route.directives.some(([name]) => name === 'satisfy')

/** The call in Lua; empty for none. It does not depend on `hold`, so that a hold begins and ends without a reload. */
export function holdCheck (route: Route): string {
  if (!canHold(route)) return ''
  const seconds = Math.min(route.timeoutSeconds, HOLD_SECONDS_MAX)
  const call = `require('hold').admit(require('proxy').request(), ${seconds}, ${buffersBodies(route)})`
  return route.cache === '' ? call : `if not require('cache').has_answer() then ${call} end`
}

/** The pools whose requests wait while they are empty. */
export const heldPools = (routes: readonly Route[]): readonly string[] =>
  routes.filter(route => route.hold === true && canHold(route)).map(balancedPool)
