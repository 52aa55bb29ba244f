/**
 * Makes a node catch up before it handles a write. A handler finds names, checks conditions and answers "already so" or
 * "not found" from this node's state, and none of that is true on a node that is behind.
 */
import type { RouteName } from '@hivemind/api'
import { PATHS } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../../errors.ts'
import type { AnyCall, Handlers } from './call.ts'
import { catchUp } from './write-commands.ts'

/** The writes that do not wait. Every other one does, and so does every new one. */
const WITHOUT_CATCH_UP: ReadonlySet<RouteName> = new Set([
  // They write nothing to the log, and must work without a quorum.
  'agent-stop',
  'https-set',
  'debug-set',
  'broadcast-send',
  'role-restart',
  'role-describe',
  'role-code-send',
  'role-code-share',
  // The leader, another voter or the role decides, whatever this node's state says.
  'log-append',
  'role-ask',
  'config-set',
  'config-unset',
  'join-token-revoke',
  'secret-set',
  'secret-rotate',
  'secret-found',
  'secret-unlock',
  // It is the way to replace a leader that cannot apply its own log.
  'control-plane-transfer',
  // They catch up only for a caller who has proved something, so that strangers cause no work for the leader.
  'login',
  'logout',
  'sign-on-begin',
  'sign-on-finish'
])

/** Wait until this node has applied all that was committed before the call. @throws {HivemindError} if it cannot */
export async function requireCurrentState(call: AnyCall): Promise<void> {
  try {
    await catchUp(call)
  } catch (cause) {
    if (!(cause instanceof HivemindError)) throw cause
    const isBehind = cause.code === 'HIVE_READ_TIMEOUT'
    const details = isBehind ? errorOf('HIVE_NODE_BEHIND', `this node is behind: ${cause.message}`) : cause.details
    throw new HivemindError({ ...details, changed: 'no' }, { cause })
  }
}

export function withCurrentState(handlers: Handlers): Handlers {
  const writes = (Object.keys(PATHS) as RouteName[]).filter(
    name => PATHS[name].method !== 'GET' && !WITHOUT_CATCH_UP.has(name)
  )
  const waiting = (name: RouteName) => async (call: AnyCall) => {
    await requireCurrentState(call)
    return await handlers[name](call as never)
  }
  return { ...handlers, ...Object.fromEntries(writes.map(name => [name, waiting(name)])) }
}
