/**
 * Connects this process with a program that a role runs, as ssh does: stdin, stdout and stderr byte for byte, and the
 * exit code. If stdin and stdout are a terminal, the program gets one too.
 */
import { once } from 'node:events'
import { Writable } from 'node:stream'
import type { RoleAnswerRow, RoleCommands } from '@hivemind/api'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { type CommandIo, type Context, throwIfInterrupted } from '../context.ts'
import { errorOf } from '../errors.ts'
import { TerminalModes } from '../terminal/modes.ts'
import type { Sink } from '../terminal/style.ts'
import { isRow } from './answer-text.ts'
import { type Sent, sendCommand } from './requests.ts'
import { exitCodeIn, followSize, readSessionStart, sizeOf, valueIn } from './session.ts'

/** Bytes in one request. */
const PART_BYTES = 262_144

type RoleCommand = RoleCommands['commands'][number]
type Pipe = { readonly pipe: NonNullable<RoleCommand['pipe']> }
type Send = (input: object) => Promise<unknown>

export async function runPipe (
  context: Context, role: string, command: Sent & Pipe, input: unknown, on?: string
): Promise<ExitCode> {
  context.calls.skipWait() // A session has had its effect when it ends.
  const { io } = context
  const ended = new AbortController()
  const signal = AbortSignal.any([io.stop, ended.signal])
  const terminal = sizeOf(io)
  const reply = await sendCommand(context, role, command, input, { on, signal, more: { terminal } })
  const { rows, node, id } = await readSessionStart(reply, role)
  const client = await context.client()
  const ask = { role: command.next?.role ?? role, ask: command.pipe.input, on: node, signal }
  const send: Send = async input => {
    const answer = await client.askRole({ ...ask, input: { id, ...input } })
    return answer.type === 'reply' ? answer.reply.item.answer : null
  }
  const modes = new TerminalModes()
  const release = terminal === undefined ? null : takeTerminal(io, modes, send)
  // A program must not go on as if it had got all of its input.
  copyInput(io, send).catch((error: unknown) => ended.abort(error))
  try {
    const code = await copyOutput(rows, io, text => { if (terminal !== undefined) modes.follow(text) })
    if (code !== undefined) return code
    throwIfInterrupted(io.stop, 'The program is ended.')
    ended.signal.throwIfAborted()
    throw new HivemindError(errorOf('HIVE_CLI_ROLE', `the connection to ${node} ended before the program`, {
      changed: 'unknown'
    }))
  } finally {
    ended.abort()
    release?.()
    io.stdin.pause()
  }
}

/** Put the terminal into raw mode, and report changes of its size. @returns a function that restores the terminal */
function takeTerminal (io: CommandIo, modes: TerminalModes, send: Send): () => void {
  const unfollow = followSize(io, send)
  io.stdin.setRawMode?.(true)
  return () => {
    unfollow()
    io.stdin.setRawMode?.(false)
    io.stdout.write(modes.undo)
  }
}

async function copyInput ({ stdin }: CommandIo, send: Send): Promise<void> {
  for await (const chunk of stdin) {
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

/** @returns undefined if the stream has ended without an exit code */
async function copyOutput (
  rows: AsyncIterable<RoleAnswerRow>, io: CommandIo, seen: (text: string) => void
): Promise<ExitCode | undefined> {
  for await (const row of rows) {
    const value = valueIn(row)
    const code = exitCodeIn(value)
    if (code !== undefined) return code
    for (const name of ['stdout', 'stderr'] as const) {
      if (!isRow(value) || typeof value[name] !== 'string') continue
      const bytes = Buffer.from(value[name], 'base64')
      seen(bytes.toString('latin1'))
      await write(io[name], bytes)
    }
  }
  return undefined
}

/** Write bytes unchanged to a real stream. Other sinks, such as those of tests, only take text. */
async function write (sink: Sink, bytes: Buffer): Promise<void> {
  if (!(sink instanceof Writable)) sink.write(bytes.toString())
  else if (!(sink as Writable).write(bytes)) await once(sink, 'drain')
}
