/**
 * Connects this process with a program that a role runs, as ssh does: stdin, stdout and stderr byte for byte, and the
 * exit code. If stdin and stdout are a terminal, the program gets one too.
 */
import { once } from 'node:events'
import { Writable } from 'node:stream'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { type CommandIo, type Context, throwIfInterrupted } from '../context.ts'
import { errorOf } from '../errors.ts'
import { TerminalModes } from '../terminal/modes.ts'
import type { Sink } from '../terminal/style.ts'
import { type PipeCommand, type RemoteProgram, startProgram } from './remote-program.ts'
import { followSize, sizeOf } from './session.ts'

export const noTtyOption = { kind: 'flag', short: 'T', about: 'Do not allocate a TTY.' } as const

export interface PipeOptions {
  readonly on: string | undefined
  readonly noTty?: boolean
}

export async function runPipe(
  context: Context,
  role: string,
  command: PipeCommand,
  input: unknown,
  { on, noTty = false }: PipeOptions
): Promise<ExitCode> {
  context.calls.skipWait() // A session has had its effect when it ends.
  const { io } = context
  const ended = new AbortController()
  const signal = AbortSignal.any([io.stop, ended.signal])
  const terminal = noTty ? undefined : sizeOf(io)
  const program = await startProgram(context, role, command, input, { on, signal, more: { terminal } })
  const modes = new TerminalModes()
  const release = terminal === undefined ? null : takeTerminal(io, modes, program)
  // A program must not go on as if it had got all of its input.
  program.feed(io.stdin).catch((error: unknown) => ended.abort(error))
  try {
    const code = await program.read(async (name, bytes) => {
      if (terminal !== undefined) modes.follow(bytes.toString('latin1'))
      await write(io[name], bytes)
    })
    if (code !== undefined) return code
    throw new HivemindError(
      errorOf('HIVE_CLI_ROLE', `the connection to ${program.node} ended before the program exited`, {
        changed: 'unknown'
      })
    )
  } catch (error) {
    throwIfInterrupted(io.stop, 'The program is ended.')
    ended.signal.throwIfAborted()
    throw error
  } finally {
    ended.abort()
    release?.()
    io.stdin.pause()
  }
}

/** Put the terminal into raw mode, and report changes of its size. @returns a function that restores the terminal */
function takeTerminal(io: CommandIo, modes: TerminalModes, { note }: RemoteProgram): () => void {
  const unfollow = followSize(io, note)
  io.stdin.setRawMode?.(true)
  return () => {
    unfollow()
    io.stdin.setRawMode?.(false)
    io.stdout.write(modes.undo)
  }
}

/** Write bytes unchanged to a real stream. Other sinks, such as those of tests, only take text. */
async function write(sink: Sink, bytes: Buffer): Promise<void> {
  if (!(sink instanceof Writable)) sink.write(bytes.toString())
  else if (!(sink as Writable).write(bytes)) await once(sink, 'drain')
}
