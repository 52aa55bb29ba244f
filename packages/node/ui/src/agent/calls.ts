/** Typed calls of the API, and asks of roles. */
import type { Args, Reply } from '@hivemind/api'
import { PATHS, type RouteName } from '@hivemind/api/paths'
import type { Answer } from './query-cache.ts'
import { agentFetch } from './session.ts'

const DEADLINE_MS = 10_000
/**
 * The deadline for asking a named node. That node may be dead, and the wait holds one of the six connections that all
 * tabs share.
 */
const NODE_DEADLINE_MS = 3_000
/** After the deadline, the agent still has to say that it has passed. */
const GRACE_MS = 10_000

interface Parts {
  readonly params?: Readonly<Record<string, string>>
  readonly query?: Readonly<Record<string, string | number | undefined>>
  readonly body?: object
}

/** @throws {ApiError} */
export async function call<Name extends RouteName>(route: Name, args: Args<Name>): Promise<Reply<Name>> {
  const { method, path } = PATHS[route]
  const { params = {}, query = {}, body } = args as Parts
  const given = Object.entries(query).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]]))
  const address = path.replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(params[name] ?? ''))
  const deadlineMs = query['on'] === undefined ? DEADLINE_MS : NODE_DEADLINE_MS
  const response = await agentFetch(given.length === 0 ? address : `${address}?${new URLSearchParams(given)}`, {
    method,
    headers: { 'hivemind-deadline-ms': String(deadlineMs) },
    signal: AbortSignal.timeout(deadlineMs + GRACE_MS),
    ...(method === 'POST' && { body: JSON.stringify(body ?? {}) })
  })
  return (await response.json()) as Reply<Name>
}

const look = async (role: string, ask: string, input: object, on: string | undefined) =>
  (await call('role-look', { params: { name: role, ask }, query: { input: JSON.stringify(input), on } })).item

/** @param on - the node to ask; by default any holder */
export async function ask<Value>(role: string, name: string, input: object = {}, on?: string): Promise<Answer<Value>> {
  const { answer, fromLog } = await look(role, name, input, on)
  return {
    value: answer as Value,
    ...(fromLog && { caveat: `No node is responding for ${role}. This data comes from the log.` })
  }
}

/** The lists of all holders as one, each row with its node. @throws when none answers */
export async function askAll<Row>(
  role: string,
  name: string,
  input: object = {}
): Promise<Answer<ReadonlyArray<Row & { readonly node: string }>>> {
  const { answers = [] } = await look(role, name, input, 'all')
  const failed = answers.filter(({ problem }) => problem !== undefined)
  const [first] = failed
  if (first !== undefined && failed.length === answers.length)
    throw new Error(`no node answers; ${first.node}: ${first.problem?.detail}`)
  return {
    value: answers.flatMap(({ node, value }) => ((value ?? []) as Row[]).map(row => ({ ...row, node }))),
    ...(first !== undefined && {
      caveat: `${failed.length} of ${answers.length} nodes are not counted. ${first.node}: ${first.problem?.detail}`
    })
  }
}
