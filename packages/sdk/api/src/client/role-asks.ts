/**
 * Sends asks, which are requests that a running role answers. The rows of a streamed answer are read as they arrive.
 */
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { API_TIMES, DEADLINE_HEADER } from '../limits.ts'
import type { RoleAnswerRow } from '../routes/workloads/role-asks.ts'
import type { CallOptions, Reply } from '../types.ts'
import { callError, requestFor } from './call.ts'
import { Deadline } from './deadline.ts'
import { readLines } from './event-stream.ts'
import { ConnectionFailed } from './response-errors.ts'
import { mediaOf, type Transport } from './transport.ts'

const NDJSON = 'application/x-ndjson'

export interface RoleRequest extends CallOptions {
  /** Name of the role. */
  readonly role: string
  readonly ask: string
  /** JSON; an empty object by default. */
  readonly input?: unknown
  /** Name or ID of a holder, or `all`; by default the agent chooses. */
  readonly on?: string | undefined
  /** Send it as a query, which needs read access only, unless its input is too long for a URL. */
  readonly reads?: boolean
  /** The reason that is recorded in the log entries that the role writes for this request. */
  readonly reason?: string | undefined
  /** Check the request and change nothing. A role refuses this for an ask that does not support dry runs. */
  readonly dryRun?: boolean | undefined
  /** The losses that the request may cause, as listed by HIVE_LOSS_REFUSED. */
  readonly accept?: readonly string[] | undefined
}

/** The longest query that leaves room for the headers. An agent accepts 8 KiB for both over HTTPS, otherwise 16 KiB. */
const QUERY_MAX = { https: 7_800, other: 16_000 }

/** The limit of the route `role-look`, which applies to the decoded input. */
const INPUT_MAX = 8_192

export function fitsInQuery(addr: string, { input = {} }: RoleRequest): boolean {
  const text = JSON.stringify(input)
  const queryMax = QUERY_MAX[addr.startsWith('https:') ? 'https' : 'other']
  return text.length <= INPUT_MAX && encodeURIComponent(text).length <= queryMax
}

/** A single reply, or a stream of rows. With `on: 'all'`, the stream has the rows of every holder. */
export type RoleReply =
  | { readonly type: 'reply'; readonly reply: Reply<'role-ask'> }
  | { readonly type: 'stream'; readonly rows: AsyncGenerator<RoleAnswerRow, void, void> }

/**
 * Send a request to a role.
 *
 * @param closing - aborted when the client closes
 * @throws {HivemindError} as `Client.call`; the deadline is that of the first part of the answer
 */
export async function askRole(
  transport: Transport,
  request: RoleRequest & { readonly deadlineMs: number },
  closing: AbortSignal
): Promise<RoleReply> {
  const {
    role: name,
    ask,
    input = {},
    on,
    reads = false,
    reason,
    dryRun = false,
    accept = [],
    deadlineMs,
    signal
  } = request
  const route = reads && !dryRun ? 'role-look' : 'role-ask'
  const where = on === undefined ? {} : { on }
  const params = { name, ask }
  const terms = {
    ...(reason !== undefined && { reason }),
    ...(dryRun && { dryRun }),
    ...(accept.length > 0 && { accept: [...accept] })
  }
  const { method, path, body } = requestFor(
    route,
    route === 'role-look'
      ? { params, query: { input: JSON.stringify(input), ...where } }
      : { params, body: { input, ...where, ...terms } }
  )
  const deadline = new Deadline(deadlineMs, API_TIMES.graceMs, signal, closing)
  const ended = AbortSignal.any([closing, ...(signal === undefined ? [] : [signal])])
  const headers = { accept: `application/json, ${NDJSON}`, [DEADLINE_HEADER]: String(deadlineMs) }
  const late = new AbortController()
  const giveUp = (): void => late.abort()
  deadline.signal.addEventListener('abort', giveUp)
  try {
    const response = await transport.open({ method, path, headers, body }, AbortSignal.any([late.signal, ended]))
    if (response.statusCode === 200 && mediaOf(response) === NDJSON)
      return { type: 'stream', rows: rowsOf(readLines(response as AsyncIterable<Buffer>), ended) }
    return { type: 'reply', reply: (await transport.answerIn(response)) as Reply<'role-ask'> }
  } catch (fault) {
    throw fault instanceof ConnectionFailed ? callError(route, fault, deadline, deadlineMs) : fault
  } finally {
    deadline.signal.removeEventListener('abort', giveUp)
    deadline.clear()
  }
}

/** @throws {HivemindError} HIVE_AGENT_UNREACHABLE when the stream breaks off. It ends when `ended` aborts */
async function* rowsOf(lines: AsyncIterable<string>, ended: AbortSignal): AsyncGenerator<RoleAnswerRow, void, void> {
  try {
    for await (const line of lines) if (line !== '') yield JSON.parse(line) as RoleAnswerRow
  } catch (cause) {
    if (ended.aborted) return
    if (cause instanceof HivemindError) throw cause
    throw new HivemindError(
      errorOf('HIVE_AGENT_UNREACHABLE', 'the agent closed the connection in the middle of the response', {
        changed: 'unknown'
      }),
      { cause }
    )
  }
}
