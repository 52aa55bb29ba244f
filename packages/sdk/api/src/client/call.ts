/** Calls a route of the API, with a deadline, and classifies failures. */
import { type ErrorDetails, HivemindError, valueFlaw } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { API_TIMES, DEADLINE_HEADER } from '../limits.ts'
import { PATHS, type RouteName, TEXT_ROUTES } from '../paths.ts'
import type { CallOptions } from '../types.ts'
import { Deadline } from './deadline.ts'
import type { RpcCall } from './ndjson-rpc.ts'
import { ConnectionFailed } from './response-errors.ts'
import type { Outgoing, Transport } from './transport.ts'

/** The deepest nesting that agents accept in a body: that of a payload, plus the objects that contain it. */
const BODY_LEVELS_MAX = 100

/** Arguments of any route. types.ts has the types of each one. */
export interface AnyArgs {
  readonly params?: Readonly<Record<string, unknown>>
  readonly query?: Readonly<Record<string, unknown>>
  readonly body?: unknown
}

/** The HTTP request for a route. */
export function requestFor(name: RouteName, args: AnyArgs): Outgoing {
  const { method, path } = PATHS[name]
  const filled = path.replace(/\{(\w+)\}/g, (_, key: string) => encodeURIComponent(String(args.params?.[key] ?? '')))
  const query = new URLSearchParams()
  for (const [key, value] of Object.entries(args.query ?? {})) if (value !== undefined) query.set(key, String(value))
  const body = method === 'POST' ? bodyJson(args.body) : undefined
  return { method, path: query.size > 0 ? `${filled}?${query}` : filled, body }
}

/** @throws {HivemindError} HIVE_API_BAD_REQUEST naming a value that would change silently */
function bodyJson(body: unknown = {}): string {
  const flaw = valueFlaw(body, 'body', BODY_LEVELS_MAX)
  if (flaw !== null) throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', flaw))
  return JSON.stringify(body)
}

function rpcCall(name: RouteName, { params, query, body }: AnyArgs, deadlineMs: number): RpcCall {
  const pieces = PATHS[name].method === 'POST' ? [bodyJson(body)] : undefined
  return { name, params: texts(params), query: texts(query), body: pieces, deadlineMs }
}

/** Convert values to text, as in a URL. */
function texts(values: AnyArgs['params']): Record<string, string> | undefined {
  if (values === undefined) return undefined
  const given = Object.entries(values).filter(([, value]) => value !== undefined)
  return Object.fromEntries(given.map(([key, value]) => [key, String(value)]))
}

/**
 * Make one call. A read is repeated once if the agent had closed the reused connection; nothing else is repeated.
 *
 * @param closing - aborted when the client closes
 * @throws {HivemindError} HIVE_AGENT_UNREACHABLE, HIVE_TIMEOUT, HIVE_UNKNOWN_OUTCOME, HIVE_CANCELLED, or the error of
 *   the agent
 */
export async function callRoute(
  transport: Transport,
  name: RouteName,
  args: AnyArgs,
  options: Required<Pick<CallOptions, 'deadlineMs'>> & CallOptions,
  closing: AbortSignal
): Promise<unknown> {
  const deadline = new Deadline(options.deadlineMs, API_TIMES.graceMs, options.signal, closing)
  const ask = (): Promise<unknown> => {
    const deadlineMs = deadline.leftMs
    const viaRpc = TEXT_ROUTES.has(name) ? null : transport.callRpc(rpcCall(name, args, deadlineMs), deadline.signal)
    return (
      viaRpc ??
      transport.request(
        { ...requestFor(name, args), headers: { [DEADLINE_HEADER]: String(deadlineMs) } },
        deadline.signal
      )
    )
  }
  const writes = PATHS[name].access === 'write'
  try {
    return await ask().catch(fault => {
      const stale = fault instanceof ConnectionFailed && fault.reused && !writes && deadline.ended === 'no'
      if (stale) return ask()
      throw fault
    })
  } catch (fault) {
    throw fault instanceof ConnectionFailed ? callError(name, fault, deadline, options.deadlineMs) : fault
  } finally {
    deadline.clear()
  }
}

/** The error for a failed connection. */
export function callError(
  name: RouteName,
  fault: ConnectionFailed,
  deadline: Deadline,
  deadlineMs: number
): HivemindError {
  const changed = PATHS[name].access === 'write' && fault.sent ? 'unknown' : 'no'
  const ended = (error: ErrorDetails): HivemindError => new HivemindError(error, { cause: fault })
  if (deadline.ended === 'deadline') {
    const obstacle = fault.sent ? '' : `: ${fault.message}`
    return ended(errorOf('HIVE_TIMEOUT', `no response to ${name} within ${deadlineMs} ms${obstacle}`, { changed }))
  }
  if (deadline.ended === 'cancelled') {
    return ended(errorOf('HIVE_CANCELLED', `the caller cancelled ${name}`, { changed }))
  }
  if (fault.untrusted) return unreachable(fault)
  if (changed === 'unknown') {
    return ended(errorOf('HIVE_UNKNOWN_OUTCOME', `the connection failed after ${name} was sent: ${fault.message}`))
  }
  if (!fault.sent) return unreachable(fault)
  const hint = 'Try again. The agent may have restarted, and it cuts off a large answer that is not read in time.'
  return ended(errorOf('HIVE_AGENT_UNREACHABLE', `the answer to ${name} was cut off: ${fault.message}`, { hint }))
}

/** The error when no connection could be made. */
export function unreachable(fault: ConnectionFailed): HivemindError {
  if (fault.untrusted) return new HivemindError(errorOf('HIVE_API_UNTRUSTED', fault.message), { cause: fault })
  const error = fault.denied
    ? errorOf('HIVE_API_FORBIDDEN', `permission denied for the socket of the agent: ${fault.message}`, {
        hint: 'Run the command as the user or group that owns the socket.'
      })
    : errorOf('HIVE_AGENT_UNREACHABLE', `no agent answers: ${fault.message}`)
  return new HivemindError(error, { cause: fault })
}
