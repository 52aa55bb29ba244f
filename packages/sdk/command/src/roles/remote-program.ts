/**
 * The two ways to reach a program that a role runs. A tunnel is the fast one. Without it, the output is a streamed
 * answer, and each piece of input is an ask.
 */
import type { RoleAnswerRow, RoleCommands } from '@hivemind/api'
import type { ExitCode } from '@hivemind/base'
import type { Tunnel } from '@hivemind/system/tunnel'
import type { Context } from '../context.ts'
import { isRow } from './answer-text.ts'
import { openCommandTunnel, type SendOptions, type Sent, sendCommand } from './requests.ts'
import { exitCodeIn, readSessionStart, valueIn } from './session.ts'

/** Bytes in one ask. */
const PART_BYTES = 262_144

export type PipeCommand = Sent & { readonly pipe: NonNullable<RoleCommands['commands'][number]['pipe']> }
type Input = AsyncIterable<Buffer | string>
type Send = (value: object) => Promise<unknown>
type Show = (name: 'stdout' | 'stderr', bytes: Buffer) => Promise<void>

export interface RemoteProgram {
  readonly node: string
  /** Send all of its input, and then the end. */
  readonly feed: (input: Input) => Promise<void>
  /** Send `{ size }`. */
  readonly note: Send
  /** @returns undefined if the output has ended without an exit code */
  readonly read: (show: Show) => Promise<ExitCode | undefined>
}

export async function startProgram(
  context: Context,
  role: string,
  command: PipeCommand,
  input: unknown,
  options: SendOptions & { readonly signal: AbortSignal }
): Promise<RemoteProgram> {
  if (command.pipe.tunnel === true) {
    try {
      const more = { ...options.more, tunnel: true }
      return throughTunnel(await openCommandTunnel(context, role, command, input, { ...options, more }))
    } catch (error) {
      if (!(await import('@hivemind/api/internal')).lacksTunnels(error)) throw error
    }
  }
  const { rows, node, id } = await readSessionStart(await sendCommand(context, role, command, input, options), role)
  const client = await context.client()
  const ask = { role: command.next?.role ?? role, ask: command.pipe.input, on: node, signal: options.signal }
  const send: Send = async value => {
    const answer = await client.askRole({ ...ask, input: { id, ...value } })
    return answer.type === 'reply' ? answer.reply.item.answer : null
  }
  return {
    node,
    note: send,
    feed: async stdin => await feedByAsks(stdin, send),
    read: async show => await readRows(rows, show)
  }
}

const throughTunnel = (tunnel: Tunnel): RemoteProgram => ({
  node: tunnel.peer,
  note: async value => tunnel.note(value),
  async feed(input) {
    for await (const chunk of input) {
      if (tunnel.signal.aborted) return
      await new Promise(resolve => tunnel.data.write(chunk, resolve)) // `read` reports a failure.
    }
    tunnel.data.end()
  },
  async read(show) {
    const outputs = [
      ['stdout', tunnel.data],
      ['stderr', tunnel.stderr]
    ] as const
    await Promise.all(
      outputs.map(async ([name, lane]) => {
        for await (const bytes of lane.iterator({ destroyOnReturn: false })) await show(name, bytes as Buffer)
      })
    )
    return exitCodeIn(await tunnel.result)
  }
})

async function feedByAsks(input: Input, send: Send): Promise<void> {
  for await (const chunk of input) {
    const bytes = Buffer.from(chunk as string)
    for (let at = 0; at < bytes.length;) {
      // A part is sent again if the program's buffer is full. This loop does not spin, because the role first waits for
      // free space.
      const answer = await send({ data: bytes.subarray(at, at + PART_BYTES).toString('base64') })
      if (!isRow(answer) || answer['full'] !== true) at += PART_BYTES
    }
  }
  await send({ end: true })
}

async function readRows(rows: AsyncIterable<RoleAnswerRow>, show: Show): Promise<ExitCode | undefined> {
  for await (const row of rows) {
    const value = valueIn(row)
    const code = exitCodeIn(value)
    if (code !== undefined) return code
    for (const name of ['stdout', 'stderr'] as const)
      if (isRow(value) && typeof value[name] === 'string') await show(name, Buffer.from(value[name], 'base64'))
  }
  return undefined
}
