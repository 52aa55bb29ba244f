/** Programs that users run in the guests of this node, for `hivemind vm exec`, `app exec` and `app run`. */
import { hash, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { replicaFields } from '@hivemind/contracts'
import { type Ask, type AskContext, defineAsk, requireApp } from '@hivemind/role'
import * as z from 'zod'
import { argument } from '../../shared/run-options.ts'
import type { Program, ProgramRequest } from '../driver.ts'
import type { View } from '../view.ts'
import { SHELL, terminalSize } from './console.ts'
import { ENTERS, requireEntry } from './entry.ts'

/** How long a request with more input waits for the program to read its earlier input. */
const ROOM_MS = 1_000
/** The most input that may wait for a program to read it. */
const UNREAD_BYTES_MAX = 262_144

const id = z.int().min(0).max(4_294_967_294)
const request = z.strictObject({
  vm: z.string().max(63), command: z.array(argument).min(1).max(256),
  user: z.strictObject({ uid: id, gid: id }).optional(), terminal: terminalSize.optional()
})
const input = z.strictObject({
  id: z.uuid(), data: z.base64().max(400_000).optional(), end: z.boolean().optional(), size: terminalSize.optional()
})

/** @param find - throws when the guest does not run here, or runs no programs */
export function execAsks (
  find: (vm: string) => (request: ProgramRequest) => Program
): Readonly<Record<string, Ask<unknown, View>>> {
  const programs = new Programs()
  return {
    exec: defineAsk(request, ({ vm, ...rest }, context: AskContext<unknown, View>) => {
      requireEntry(vm, context)
      const execute = find(vm)
      return programs.run(() => execute(rest), context.signal)
    }, { ...ENTERS, audit: ({ vm, command: [program] }) => `${vm} ${program}` }), // Arguments may be secret.
    'exec-input': defineAsk(input, async given => await programs.write(given), { ...ENTERS, audit: false })
  }
}

const ATTACHES = { ...SHELL, scoped: { app: null, grant: 'run' } } as const

/** The deployer decides who may have a run. It gives that caller a key, so that nobody else takes the run over. */
export function attachAsks (
  attach: (vm: string, terminal: ProgramRequest['terminal']) => Program
): Readonly<Record<string, Ask<unknown, View>>> {
  const programs = new Programs()
  return {
    attach: defineAsk(
      request.pick({ vm: true, terminal: true }).extend({ key: z.string().max(64) }),
      ({ vm, key, terminal }, { signal, caller, view }: AskContext<unknown, View>) => {
        const replica = replicaFields.safeParse(view.vms.get(vm)?.definition['replica']).data
        requireApp(caller, replica?.application)
        if (replica?.attachHash !== hash('sha256', key)) throw new Error(`${vm} does not wait for this client`)
        return programs.run(() => attach(vm, terminal), signal)
      },
      { ...ATTACHES, audit: ({ vm }) => vm }
    ),
    // Only the client of a program knows its id.
    'attach-input': defineAsk(input, async given => await programs.write(given), { ...ATTACHES, audit: false })
  }
}

class Programs {
  readonly #running = new Map<string, Program>()

  /** The program runs only as fast as its output is read, and is ended when `signal` is aborted. */
  async * run (start: () => Program, signal: AbortSignal): AsyncGenerator<object, void, void> {
    if (signal.aborted) return
    const [id, program] = [randomUUID(), start()]
    const values = outputOf(program, signal)
    this.#running.set(id, program)
    signal.addEventListener('abort', program.kill)
    try {
      yield { id }
      yield * values
    } finally { this.#running.delete(id) }
  }

  /** Send input. It is dropped if the program has ended, which the client learns from `run`. */
  async write ({ id, data = '', end = false, size }: z.output<typeof input>): Promise<{ readonly full: boolean }> {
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
function outputOf (program: Program, signal: AbortSignal): AsyncIterable<object> {
  const values = new PassThrough({ objectMode: true, highWaterMark: 2 })
  const copy = async (name: 'stdout' | 'stderr'): Promise<void> => {
    for await (const bytes of program[name] as AsyncIterable<Buffer>)
      if (!values.write({ [name]: bytes.toString('base64') })) await once(values, 'drain', { signal })
  }
  Promise.all([program.exit, copy('stdout'), copy('stderr')])
    .then(([exit]) => values.end({ exit }), () => values.end()) // The client has gone.
  return values
}
