/** Sends a query of the agent's own to a holder of a role, which may be a node that lies or stalls. */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { askerOf } from '../auth/authorisation.ts'
import type { AnyCall } from './call.ts'

const ANSWER_CHARACTERS_MAX = 8 * 1024 * 1024

/**
 * @param deadlineMs - the time for the whole answer
 * @returns the items of the list with which the role answers
 * @throws {HivemindError} the error of the holder; HIVE_ROLE_ELSEWHERE, HIVE_TIMEOUT, HIVE_API_TOO_LARGE
 */
export async function queryHolder(
  call: AnyCall,
  query: { readonly role: string; readonly ask: string; readonly input: unknown },
  deadlineMs: number,
  cancel: AbortSignal
): Promise<readonly unknown[]> {
  const reach = await call.node.roleReach()
  const request = { ...query, asker: askerOf(call), author: call.caller.actor }
  const late = new AbortController()
  const timeout = new HivemindError(errorOf('HIVE_TIMEOUT', `no holder has answered in ${deadlineMs} ms`))
  using _timer = setTimeout(() => late.abort(timeout), deadlineMs)
  const signal = AbortSignal.any([cancel, late.signal])
  const parts: unknown[] = []
  let characters = 0
  for await (const { part } of reach.askAny(query.role, 'role-ask', request, deadlineMs, signal)) {
    if (part === undefined) continue
    characters += JSON.stringify(part).length
    if (characters > ANSWER_CHARACTERS_MAX)
      throw new HivemindError(errorOf('HIVE_API_TOO_LARGE', `the answer has over ${ANSWER_CHARACTERS_MAX} characters`))
    parts.push('answer' in part ? part.answer : part.values)
  }
  signal.throwIfAborted() // A stream that is cut off ends without an error.
  return parts.flat()
}
