/** Routes to debug the agent of this node or of another one. */
import type { RouteName } from '@hivemind/api'
import { HivemindError, type NodeId } from '@hivemind/base'
import { checkVoterOnly } from '@hivemind/control'
import { type Call, type Handler, one } from '../service.ts'
import { findMember, unknownMember } from '../write-commands.ts'

export const showDebug: Handler<'debug-show'> = async call =>
  one(call, 'DebugSettings', await call.node.askDebug(idOf(call, call.query.node), 'debug-show', null, call.deadlineMs))

export const setDebug: Handler<'debug-set'> = async call => {
  const { body: { node: name, ...change }, caller: { actor }, node, deadlineMs } = call
  const [id, { self }] = [idOf(call, name), node.view()]
  // The other agent would refuse it. With a token, the error has a voter carry it out.
  const denied =
    id === self ? null : checkVoterOnly(node.control(), self, 'change the log level or trace of another node')
  if (denied !== null) throw new HivemindError(denied)
  return one(call, 'DebugSettings', await node.askDebug(id, 'debug-set', { change, actor }, deadlineMs))
}

export const showReport: Handler<'debug-report'> = async call =>
  one(call, 'DebugReport', await call.node.askDebug(idOf(call, call.query.node), 'debug-report', null, call.deadlineMs))

/** By what this node knows, since there may be no quorum. It knows itself also before it has joined. */
function idOf (call: Pick<Call<RouteName>, 'node'>, name: string | undefined): NodeId {
  const { self, name: own } = call.node.view()
  if (name === undefined || name === own || name === self) return self
  const found = findMember(call, name)
  if (found === undefined) throw unknownMember(call, name)
  return found.id
}
