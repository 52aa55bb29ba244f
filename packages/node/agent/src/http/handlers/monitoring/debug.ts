/** The handlers for debugging an agent: its internal state, its log level, its Raft trace and its bug report. */
import { HivemindError, type NodeId } from '@hivemind/base'
import { checkVoterOnly } from '@hivemind/control'
import { debugStateOf } from '../../../status/status.ts'
import { type AnyCall, type HandlersOf, one } from '../../call/call.ts'
import { findMember, unknownMember } from '../../call/lookups.ts'

export const handlers: HandlersOf<'debug'> = {
  async 'debug-state'(call) {
    return one(call, 'DebugState', await debugStateOf(call))
  },

  async 'debug-show'(call) {
    const id = idOf(call, call.query.node)
    return one(call, 'DebugSettings', await call.node.askDebug(id, 'debug-show', null, call.deadlineMs))
  },

  async 'debug-set'(call) {
    const {
      body: { node: name, ...change },
      caller: { actor },
      node,
      deadlineMs
    } = call
    const id = idOf(call, name)
    const { self } = node.view()
    // Another agent accepts this only from a voter. If the caller has a token, the error delegates the call to one.
    const denied =
      id === self ? null : checkVoterOnly(node.control(), self, 'change the log level or trace of another node')
    if (denied !== null) throw new HivemindError(denied)
    return one(call, 'DebugSettings', await node.askDebug(id, 'debug-set', { change, actor }, deadlineMs))
  },

  async 'debug-report'(call) {
    const id = idOf(call, call.query.node)
    return one(call, 'DebugReport', await call.node.askDebug(id, 'debug-report', null, call.deadlineMs))
  }
}

/** The ID of the node to debug, from local state only: debugging must work without a quorum, and before a join. */
function idOf(call: Pick<AnyCall, 'node'>, name: string | undefined): NodeId {
  const { self, name: own } = call.node.view()
  if (name === undefined || name === own || name === self) return self
  const found = findMember(call, name)
  if (found === undefined) throw unknownMember(call, name)
  return found.id
}
