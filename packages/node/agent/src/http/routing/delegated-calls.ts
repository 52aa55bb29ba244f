/** Carries out the calls of other nodes: forwarded reads, and calls that the token of their caller permits. */
import { errorOf, PATHS } from '@hivemind/api/internal'
import { HivemindError, type NodeId } from '@hivemind/base'
import { runInSlices } from '../../os/slices.ts'
import { type Caller, hostOf, tokenHolder } from '../auth/authentication.ts'
import type { DelegatedCall } from '../call/delegation.ts'
import { forwardingMember } from '../call/forwarded-reads.ts'
import type { TokenUses } from '../call/token-use.ts'
import type { Admission, Release } from '../gate/admission.ts'
import type { Gate } from '../gate/gate.ts'
import { holdValues } from '../gate/json-input.ts'
import { whileAuthorised } from '../streams/delegated-streams.ts'
import { Streamed } from '../streams/streamed.ts'
import { requestIdOf } from './access-log.ts'
import { withItems } from './large-answers.ts'
import { carryOut, hasOneAnswer, parseDeadline, type WayIn } from './router.ts'

/**
 * The caller gets no token here, so the call is not delegated again.
 *
 * @throws {HivemindError} HIVE_API_NO_ROUTE, an error of the gate, or the error of the route
 */
export async function answerDelegated(
  { service, handlers, gate, uses }: WayIn & { readonly uses: TokenUses },
  call: DelegatedCall,
  from: NodeId
): Promise<unknown> {
  const { route, params, query, body, token, deadlineMs, accept = '' } = call
  if (!Object.hasOwn(PATHS, route) || !hasOneAnswer(route))
    throw new HivemindError(errorOf('HIVE_API_NO_ROUTE', `"${route.slice(0, 60)}" has no single answer`))
  const { node, tickMs } = service
  const control = node.control()
  // The other node could lie about its caller's address, so a token's networks are compared with the node's own.
  const holder = tokenHolder(token, control, node.now(), hostOf(control.members.get(from)))
  if (holder.permission !== null) uses.note(token, holder.actor)
  const caller = forwardingMember(control, call, from) ?? { ...holder, token: '' }
  const admission = gate.admitCall({ caller, route, bytes: 0 })
  try {
    await runInSlices(holdInput(call, admission))
    const request = { id: requestIdOf({ headers: {} }), headers: { accept } }
    const reply = { code: () => undefined, header: () => undefined }
    const given = { params, query, body, caller, deadlineMs: parseDeadline(deadlineMs, tickMs), request, reply }
    const endMs = performance.now() + given.deadlineMs
    const asker = { route, caller, isWaiting: () => performance.now() < endMs }
    const answer = await withItems(asker, () => carryOut(route, service, handlers, given))
    return answer instanceof Streamed ? whileAuthorised(answer, end => superviseStream(gate, caller, end)) : answer
  } finally {
    admission.end()
  }
}

/** The input was parsed with its frame, so only its text tells its size. */
function* holdInput({ route, params, query, body }: DelegatedCall, admission: Admission): Generator<void, void, void> {
  const json = JSON.stringify(body) ?? ''
  admission.hold(json.length + JSON.stringify([params, query]).length)
  yield
  holdValues(json, route, admission)
  yield
}

function superviseStream(gate: Gate, caller: Caller, end: () => void): Release {
  const close = gate.openStream(caller)
  const unwatch = gate.watch(caller, undefined, end)
  return () => {
    close()
    unwatch()
  }
}
