/** Programs that users run in the guests of this node, for `hivemind vm exec`, `app exec` and `app run`. */
import { hash, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { maskSecrets, replicaFields } from '@hivemind/contracts'
import { type Ask, type AskContext, defineAsk, requireApp } from '@hivemind/role'
import type { Tunnel } from '@hivemind/system/tunnel'
import * as z from 'zod'
import { argument } from '../../shared/run-options.ts'
import type { Program, ProgramRequest } from '../driver.ts'
import type { View } from '../view.ts'
import { guestText } from './audit.ts'
import { SHELL, terminalSize } from './console.ts'
import { ENTERS, requireEntry } from './entry.ts'
import { offerTunnel } from './tunnels.ts'

/** How long a request with more input waits for the program to read its earlier input. */
const ROOM_MS = 1_000
/** The most input that may wait for a program to read it. */
const UNREAD_BYTES_MAX = 262_144

const id = z.int().min(0).max(4_294_967_294)
const request = z.strictObject({
  vm: z.string().max(63),
  command: z.array(argument).min(1).max(256),
  user: z.strictObject({ uid: id, gid: id }).optional(),
  terminal: terminalSize.optional(),
  tunnel: z.boolean().default(false)
})
const variables = z.array(argument.regex(/^[^=]+=/, 'expected NAME=VALUE')).max(256)
const resize = z.object({ size: terminalSize })
const input = z.strictObject({
  id: z.uuid(),
  data: z.base64().max(400_000).optional(),
  end: z.boolean().optional(),
  size: terminalSize.optional()
})

/** @param find - throws when the guest does not run here, or runs no programs */
export function execAsks(
  find: (vm: string) => (request: ProgramRequest) => Program
): Readonly<Record<string, Ask<unknown, View>>> {
  const programs = new Programs()
  return {
    exec: defineAsk(
      request,
      ({ vm, tunnel, ...rest }, context: AskContext<unknown, View>) => {
        requireEntry(vm, context)
        const execute = find(vm)
        if (tunnel) return offerTunnel(context, async opened => await connect(execute(rest), opened))
        return programs.run(() => execute(rest), context.signal)
      },
      {
        ...ENTERS, // The audit log gets no arguments, which may be secret.
        // Somebody may give a whole command line as the name of the program.
        audit: ({ vm, command: [program = ''] }, context) =>
          `${guestText(vm, context)} ${maskSecrets(program, '(hidden)')}`
      }
    ),
    'exec-input': defineAsk(input, async given => await programs.write(given), { ...ENTERS, audit: false })
  }
}

const ATTACHES = { ...SHELL, scoped: { app: null, grant: 'run' } } as const

/** The deployer decides who may have a run. It gives that caller a key, so that nobody else takes the run over. */
export function attachAsks(
  attach: (vm: string, request: ProgramRequest) => Program
): Readonly<Record<string, Ask<unknown, View>>> {
  const programs = new Programs()
  return {
    attach: defineAsk(
      request
        .pick({ vm: true, terminal: true, tunnel: true })
        .extend({ key: z.string().max(64), env: variables.optional() }),
      ({ vm, key, tunnel, ...rest }, context: AskContext<unknown, View>) => {
        const { signal, caller, view } = context
        const replica = replicaFields.safeParse(view.vms.get(vm)?.definition['replica']).data
        requireApp(caller, replica?.application)
        if (replica?.attachHash !== hash('sha256', key)) throw new Error(`${vm} is not waiting for this client`)
        if (tunnel) return offerTunnel(context, async opened => await connect(attach(vm, rest), opened))
        return programs.run(() => attach(vm, rest), signal)
      },
      { ...ATTACHES, audit: ({ vm }, context) => guestText(vm, context) }
    ),
    // Only the client of a program knows its id.
    'attach-input': defineAsk(input, async given => await programs.write(given), { ...ATTACHES, audit: false })
  }
}

/** A program whose client is lost is ended without an end of its input, which it would take for complete. */
async function connect(program: Program, tunnel: Tunnel): Promise<{ readonly exit: number }> {
  tunnel.signal.addEventListener('abort', program.kill)
  followSize(program, tunnel)
  tunnel.data.pipe(program.stdin)
  await Promise.all([pipeline(program.stdout, tunnel.data), pipeline(program.stderr, tunnel.stderr)])
  return { exit: await program.exit }
}

/** Each resize starts a process, so only the last of those that come meanwhile follows it. */
function followSize(program: Program, tunnel: Tunnel): void {
  let wanted: ProgramRequest['terminal']
  let isResizing = false
  tunnel.on('note', async note => {
    wanted = resize.safeParse(note).data?.size ?? wanted
    while (wanted !== undefined && !isResizing) {
      const size = wanted
      wanted = undefined
      isResizing = true
      await program.resize(size)
      isResizing = false
    }
  })
}

/** Programs of clients without a tunnel, which send each piece of input as an ask. */
class Programs {
  readonly #running = new Map<string, Program>()

  /** The program runs only as fast as its output is read, and is ended when `signal` is aborted. */
  async *run(start: () => Program, signal: AbortSignal): AsyncGenerator<object, void, void> {
    if (signal.aborted) return
    const id = randomUUID()
    const program = start()
    const values = outputOf(program, signal)
    this.#running.set(id, program)
    signal.addEventListener('abort', program.kill)
    try {
      yield { id }
      yield* values
    } finally {
      this.#running.delete(id)
    }
  }

  /** Send input. It is dropped if the program has ended, which the client learns from `run`. */
  async write({ id, data = '', end = false, size }: z.output<typeof input>): Promise<{ readonly full: boolean }> {
    const program = this.#running.get(id)
    if (size !== undefined) await program?.resize(size)
    if (program?.stdin.writable !== true) return { full: false }
    const { stdin } = program
    const isFull = (): boolean => data !== '' && stdin.writable && stdin.writableLength > UNREAD_BYTES_MAX
    if (isFull()) await once(stdin, 'drain', { signal: AbortSignal.timeout(ROOM_MS) }).catch(() => {})
    if (isFull()) return { full: true }
    if (data !== '') stdin.write(Buffer.from(data, 'base64'))
    if (end) stdin.end()
    return { full: false }
  }
}

/** Yield stdout and stderr as they come, and then the exit code. */
function outputOf(program: Program, signal: AbortSignal): AsyncIterable<object> {
  const values = new PassThrough({ objectMode: true, highWaterMark: 2 })
  const copy = async (name: 'stdout' | 'stderr'): Promise<void> => {
    for await (const bytes of program[name] as AsyncIterable<Buffer>)
      if (!values.write({ [name]: bytes.toString('base64') })) await once(values, 'drain', { signal })
  }
  Promise.all([program.exit, copy('stdout'), copy('stderr')]).then(
    ([exit]) => values.end({ exit }),
    () => values.end()
  ) // The client has gone.
  return values
}
