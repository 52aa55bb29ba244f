/** Sends a command to its role. It may continue at another one, whose input is the answer of the first. */
import type { RoleCommands, RoleReply, RoleRequest, TunnelRequest } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { Tunnel } from '@hivemind/system/tunnel'
import { type Context, pause, throwIfInterrupted } from '../context.ts'
import { errorOf } from '../errors.ts'
import { usageError } from '../options.ts'
import { errorFromProblem } from '../output/reply.ts'
import { crossChecked, isElsewhere } from './cross-check.ts'
import type { OfferedFiles } from './uploads.ts'

type RoleCommand = RoleCommands['commands'][number]
export type Sent = Pick<RoleCommand, 'name' | 'ask' | 'reads' | 'next'> & {
  readonly fields: Readonly<RoleCommand['fields']>
}

/** Time for a role to use a whole file. */
const FILE_MS = 60_000
/** Time for a role to start again on its node. */
const START_MS = 8_000
const RETRY_MS = 200

export interface SendOptions extends Pick<RoleRequest, 'reason' | 'dryRun'> {
  /** The node to ask first, or `all`. */
  readonly on: string | undefined
  /** Ends a streamed answer; by default Ctrl-C does. */
  readonly signal?: AbortSignal
  /** What the first role may read of this machine. */
  readonly files?: OfferedFiles
  /** Whether the first answer must come from a trusted node, or from two that agree. A given `on` overrides this. */
  readonly crossCheck?: boolean
  /** More fields for the input of the last request. */
  readonly more?: object
}

export async function sendCommand(
  context: Context,
  role: string,
  { name, ask, reads, fields, next }: Sent,
  input: unknown,
  { on, files, more, crossCheck = false, signal = context.io.stop, ...terms }: SendOptions
): Promise<RoleReply> {
  const client = await context.client()
  const isLong = fields.some(({ kind }) => kind === 'file')
  const options = { ...terms, signal, deadlineMs: Math.max(context.globals.timeout, isLong ? FILE_MS : 0) }
  if (next !== undefined) expectOneNode(name, on)
  const withMore = (given: unknown): unknown => (more === undefined ? given : { ...(given as object), ...more })
  const asked = { role, ask, input: next === undefined ? withMore(input) : input, reads, ...options }
  const send = async (on: string | undefined): Promise<RoleReply> =>
    files === undefined
      ? await client.askRole({ ...asked, on })
      : await (await import('./uploads.ts')).askWithFiles(context, { ...asked, on }, files)
  if (next === undefined) return await send(on)
  const answerOf = async (on: string | undefined): Promise<unknown> => await lastValue(await send(on), role, context)
  const first = crossCheck && on === undefined ? await crossChecked(client, role, answerOf) : await answerOf(on)
  const second = requestIn(first)
  const request = { ...next, ...second, input: withMore(second.input), ...options }
  return await whenStarted(context, request, async () => await client.askRole(request))
}

/** As `sendCommand`, for a command whose last ask offers a tunnel. */
export async function openCommandTunnel(
  context: Context,
  role: string,
  { next, ...first }: Sent,
  input: unknown,
  { on, more, signal = context.io.stop }: SendOptions
): Promise<Tunnel> {
  expectOneNode(first.name, on)
  const last =
    next === undefined
      ? { role, ask: first.ask, input, on }
      : {
          role: next.role,
          ask: next.ask,
          ...requestIn(await lastValue(await sendCommand(context, role, first, input, { on, signal }), role, context))
        }
  return await openTunnel(context, { ...last, input: { ...(last.input as object), ...more }, signal })
}

/** Send an ask that offers a tunnel. By default Ctrl-C closes it. @throws {HivemindError} the error of the ask */
export async function openTunnel(context: Context, given: TunnelRequest): Promise<Tunnel> {
  const client = await context.client()
  const { Tunnel } = await import('@hivemind/system/tunnel')
  const request = { ...given, signal: given.signal ?? context.io.stop }
  const { connection, node } = await whenStarted(context, request, async () => await client.openTunnel(request))
  return new Tunnel(connection, node)
}

function expectOneNode(name: string, on: string | undefined): void {
  if (on === 'all')
    throw usageError(
      `"${name}" has two steps, so it can only run on a single node`,
      'Specify one node, or remove --on.'
    )
}

/** Repeat a request while its role is starting on the node that it names. */
async function whenStarted<Answer>(
  context: Context,
  { on, signal }: Pick<RoleRequest, 'on'> & { readonly signal: AbortSignal },
  send: () => Promise<Answer>
): Promise<Answer> {
  const endMs = performance.now() + START_MS
  for (;;) {
    try {
      return await send()
    } catch (error) {
      // The agent waits for a role only if it may choose the node.
      const isStarting = on !== undefined && isElsewhere(error)
      if (!isStarting || performance.now() > endMs) throw error
    }
    await pause(RETRY_MS, signal)
    throwIfInterrupted(context.io.stop)
  }
}

/** The answer says what the next role is asked, and may say where. */
export function requestIn(answer: unknown): Pick<RoleRequest, 'input' | 'on'> {
  if (typeof answer !== 'object' || answer === null || !('on' in answer)) return { input: answer }
  const { on, ...input } = answer
  return { input, on: String(on) }
}

/** The answer, or the last value of a streamed one. Texts before it are shown as progress. */
export async function lastValue(reply: RoleReply, role: string, { output, progress, io }: Context): Promise<unknown> {
  if (reply.type === 'reply') return reply.reply.item.answer
  let last: { readonly value: unknown } | null = null
  for await (const { value = null, problem } of reply.rows) {
    if (problem !== undefined) throw new HivemindError(errorFromProblem(problem))
    if (typeof value === 'string' && output.form === 'table') progress.step(value)
    last = { value }
  }
  throwIfInterrupted(io.stop)
  progress.clear()
  if (last !== null) return last.value
  throw new HivemindError(
    errorOf('HIVE_CLI_ROLE', `role ${role} sent an incomplete response, so the command cannot continue`)
  )
}
