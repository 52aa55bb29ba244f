/**
 * Requests that the client of a role sends to a role's process, and their repetition while the cluster changes its
 * leader, a role moves to another node, or the agent restarts.
 */
import type { Client, Reply, RoleRequest } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, pause, throwIfInterrupted } from '../context.ts'
import { errorOf } from '../errors.ts'

/** A role's reply in the agent's envelope. */
export interface Envelope<Answer> {
  readonly kind: string
  readonly item: Answer
  readonly meta: Reply<'role-look'>['meta']
}

type Input = Readonly<Record<string, unknown>>

/** Send a read-only query to a role. */
export async function queryRole<Answer>(
  client: Client,
  name: string,
  ask: string,
  input: Input = {}
): Promise<Envelope<Answer>> {
  const query = { input: JSON.stringify(input) }
  const { kind, item, meta } = await client.call('role-look', { params: { name, ask }, query })
  return { kind, item: item.answer as Answer, meta }
}

/** Send a request that may change something to a role. */
export async function askRole<Answer>(
  client: Client,
  name: string,
  ask: string,
  input: Input
): Promise<Envelope<Answer>> {
  const body = { input: JSON.parse(JSON.stringify(input)) as Record<string, never> }
  const { kind, item, meta } = await client.call('role-ask', { params: { name, ask }, body })
  return { kind, item: item.answer as Answer, meta }
}

/** The names of the holders of a role, the reachable ones first. Empty if the agent's own node runs the role. */
export async function holdersElsewhere(client: Client, name: string): Promise<readonly string[]> {
  const role = (await client.call('role-list')).items.find(one => one.name === name)
  if (role?.here !== null) return []
  return role.holding.toSorted((one, other) => Number(other.reachable) - Number(one.reachable)).map(one => one.name)
}

/** Generous, because one request may write hundreds of entries, as the release of a large application does. */
const WRITE_DEADLINE_MS = 60_000

export type AskOptions = Pick<RoleRequest, 'reason' | 'dryRun' | 'reads' | 'accept'>

/** Send a request to a role that has one holder, and return its answer. */
export async function askHolder<Answer>(
  context: Context,
  role: string,
  ask: string,
  input: unknown,
  options: AskOptions = {}
): Promise<Answer> {
  const {
    globals: { timeout },
    io: { stop: signal }
  } = context
  const deadlineMs = options.reads === true ? timeout : Math.max(timeout, WRITE_DEADLINE_MS)
  const reply = await (await context.client()).askRole({ role, ask, input, signal, deadlineMs, ...options })
  if (reply.type === 'reply') return reply.reply.item.answer as Answer
  throw new HivemindError(errorOf('HIVE_CLI_ROLE', `the role ${role} unexpectedly answered ${ask} with a stream`))
}

/** Something that a role advises against, although it may be no problem yet. */
export interface Advisory {
  readonly object: string
  readonly cause: string
  readonly remedy: string
}

const WARNINGS_DEADLINE_MS = 3_000

/** @returns no warnings if the role is off or does not answer; other checks report that */
export async function askWarnings(client: Client, role: string): Promise<readonly Advisory[]> {
  try {
    const reply = await client.askRole({ role, ask: 'warnings', reads: true, deadlineMs: WARNINGS_DEADLINE_MS })
    return reply.type === 'reply' ? (reply.reply.item.answer as unknown as readonly Advisory[]) : []
  } catch (error) {
    if (error instanceof HivemindError) return []
    throw error
  }
}

/** Many times as long as the cluster needs to elect a leader and move a role. */
const RETRY_LIMIT_MS = 60_000
const RETRY_MS = 300

export const hasMoved = (error: unknown): boolean =>
  error instanceof HivemindError && error.code === 'HIVE_ROLE_REVOKED'

export const isTransient = (error: unknown): boolean =>
  error instanceof HivemindError &&
  (error.details.retry !== 'no' || error.details.changed === 'unknown' || hasMoved(error))

/**
 * Repeat a request for as long as its errors are transient, up to a minute.
 *
 * @param abortHint - tells the user what state remains if Ctrl-C or the last error ends the command
 * @param request - is told whether an earlier attempt has failed
 */
export async function withRetries<Result>(
  { io: { stop }, progress }: Context,
  abortHint: string,
  request: (isRepeated: boolean) => Promise<Result>,
  isWorthRetry = isTransient
): Promise<Result> {
  for (let endMs: number | null = null; ;) {
    try {
      return await request(endMs !== null)
    } catch (error) {
      throwIfInterrupted(stop, abortHint)
      if (!isWorthRetry(error)) throw error
      const { details } = error as HivemindError
      endMs ??= performance.now() + RETRY_LIMIT_MS
      if (performance.now() > endMs) throw new HivemindError({ ...details, hint: `${abortHint} ${details.hint}` })
      progress.step(`trying again: ${details.message}`)
    }
    await pause(RETRY_MS, stop)
  }
}
