/**
 * Asks roles what a change would take away, for `announce`. A role that gives no answer does not stop the command here:
 * the agent asks it again, and knows which changes may go on without its answer.
 */

import type { Resource, Role, RoleRequest } from '@hivemind/api'
import { type DeclaredImpact, HivemindError, inGroup, readLoss, relayedWarnings } from '@hivemind/base'
import { type Context, throwIfInterrupted } from '../context.ts'
import { tryAccepting } from '../input/consent.ts'

type Json = Resource['definition']
type Row = Pick<Resource, 'id' | 'kind' | 'name' | 'definition' | 'tags' | 'parent' | 'keys' | 'version'>

/** What the hook `losses` of `@hivemind/role` gets, as it is sent. */
export type ProposedChange =
  | { readonly type: 'resource'; readonly before: Row | null; readonly after: Row | null }
  | { readonly type: 'settings'; readonly config: Json }
  | { readonly type: 'disabled'; readonly nodes: readonly string[]; readonly isLast: boolean }
  | { readonly type: 'stop'; readonly node: string; readonly withAgent: boolean }
  | { readonly type: 'node'; readonly id: string; readonly name: string; readonly tags: Row['tags'] | null }
  | { readonly type: 'secret'; readonly name: string }

const LOSSES_ASK = 'hivemind-losses'
const QUERY_MS = 5_000
/** As long as a role may take for the request itself. */
const TRIAL_MS = 60_000

/** Send a request as a dry run. If the role refuses it, the real request will tell why. */
export async function lossesOfAsk(
  context: Context,
  { role, ask, input = {}, on, reason }: Pick<RoleRequest, 'role' | 'ask' | 'input' | 'on' | 'reason'>
): Promise<readonly DeclaredImpact[]> {
  const client = await context.client()
  const body = { input: input as Json, on, reason, dryRun: true }
  const options = { deadlineMs: TRIAL_MS, signal: context.io.stop }
  return await tryAccepting(
    async accept => await client.call('role-ask', { params: { name: role, ask }, body: { ...body, accept } }, options)
  ).then(
    async ({ result, losses }) => [...(await impactsIn(role, result.item.losses ?? [])), ...losses],
    (error: unknown) => withoutAnswer(context, role, error)
  )
}

/** Ask a holder of the role about up to 100 changes. */
export async function lossesOfChanges(
  context: Context,
  role: string,
  changes: readonly ProposedChange[]
): Promise<readonly DeclaredImpact[]> {
  const client = await context.client()
  // Definitions and settings may be confidential, so they travel in the body of a dry run, and not in a URL.
  const dryRun = changes.some(({ type }) => type === 'resource' || type === 'settings')
  try {
    const reply = await client.askRole({
      role,
      ask: LOSSES_ASK,
      input: { changes, named: true },
      reads: true,
      dryRun,
      deadlineMs: QUERY_MS,
      signal: context.io.stop
    })
    const answer = reply.type === 'reply' ? reply.reply.item.answer : null
    return Array.isArray(answer) ? await impactsIn(role, answer) : []
  } catch (error) {
    return withoutAnswer(context, role, error)
  }
}

async function impactsIn(role: string, values: readonly unknown[]): Promise<readonly DeclaredImpact[]> {
  if (values.length === 0) return []
  const { impactOfText } = await import('@hivemind/catalogue')
  return values.flatMap((value): readonly DeclaredImpact[] => {
    const impact = readLoss(value) ?? impactOfText(role, String(value))
    return typeof impact === 'string' ? relayedWarnings([impact]) : inGroup(role, [impact])
  })
}

/** As `lossesOfChanges`, but it wakes no shipped role that lacks the hook, and waits for none that runs nowhere. */
export async function lossesOfRole(
  context: Context,
  { name, source, holding }: Role,
  changes: readonly ProposedChange[]
): Promise<readonly DeclaredImpact[]> {
  if (changes.length === 0 || !holding.some(({ reachable }) => reachable)) return []
  const shipped = (await import('@hivemind/catalogue')).shippedRoleOf(name, source)
  return shipped?.asks.every(ask => ask.name !== LOSSES_ASK) ? [] : await lossesOfChanges(context, name, changes)
}

/**
 * Ask the roles that own a kind about a write of one resource.
 *
 * @param written - the fields that the write sets; null for a removal
 */
export async function lossesOfWrite(
  context: Context,
  roles: readonly Role[],
  before: Row | null,
  written: Partial<Row> | null
): Promise<readonly DeclaredImpact[]> {
  const blank = { id: 'new', kind: '', name: '', definition: {}, tags: {}, parent: '', keys: [], version: 1 }
  const row = { ...blank, ...before, ...written }
  const change = { type: 'resource', before, after: written === null ? null : row } as const
  const owners = roles.filter(({ kinds }) => kinds.some(({ name }) => name === row.kind))
  return (await Promise.all(owners.map(role => lossesOfRole(context, role, [change])))).flat()
}

const SILENT: ReadonlySet<string> = new Set(['HIVE_TIMEOUT', 'HIVE_BUSY', 'HIVE_ROLE_ELSEWHERE', 'HIVE_ROLE_ENDED'])

/** A role without the hook, or of an earlier release, refuses the request. That is not worth a word. */
function withoutAnswer({ io, progress }: Context, role: string, error: unknown): readonly never[] {
  throwIfInterrupted(io.stop, 'Run the command again.')
  if (!(error instanceof HivemindError)) throw error
  if (SILENT.has(error.code)) progress.hint(`(the role ${role} could not be asked about the impact of this change)`)
  return []
}
