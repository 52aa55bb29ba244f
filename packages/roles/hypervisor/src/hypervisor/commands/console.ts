/** The consoles of the guests on this node, for `hivemind vm console`. */
import { randomUUID } from 'node:crypto'
import { StringDecoder } from 'node:string_decoder'
import { type Ask, type AskContext, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { GuestConsole, TerminalSize } from '../driver.ts'
import type { ConsoleGuest } from '../guests/lookup.ts'
import type { View } from '../view.ts'
import { guestText } from './audit.ts'

/** The most bytes of output in one value of the answer. */
const PART_BYTES = 32_768
/** The most typed bytes that may wait for the guest to read them. */
const TYPED_BYTES_MAX = 1_048_576

/** A console may be a shell that runs whatever is typed, so it needs an admin. */
export const SHELL = { local: true, needs: 'admin', ownNode: true } as const

const characters = z.int().min(1).max(65_535)
export const terminalSize = z.strictObject({ rows: characters, columns: characters })

/** @param find - throws when the guest does not run here */
export function consoleAsks(find: (vm: string) => ConsoleGuest): Readonly<Record<string, Ask<unknown, View>>> {
  const consoles = new Consoles()
  return {
    console: defineAsk(
      z.strictObject({ vm: z.string().max(63) }),
      ({ vm }, { signal }: AskContext<unknown, View>) => consoles.watch(find(vm), signal),
      { ...SHELL, audit: ({ vm }, context) => guestText(vm, context) }
    ),
    'console-input': defineAsk(
      z.strictObject({ id: z.uuid(), text: z.string().max(65_536).default(''), size: terminalSize.optional() }),
      async ({ id, text, size }) => await consoles.write(id, text, size),
      { ...SHELL, audit: false }
    )
  }
}

class Consoles {
  readonly #streams = new Map<string, GuestConsole>()

  /** Stream the output until the console ends or `signal` is aborted. The first value has the id for `write`. */
  async *watch({ name, openConsole }: ConsoleGuest, signal: AbortSignal): AsyncGenerator<object | string, void, void> {
    const id = randomUUID()
    const stream = await openConsole()
    const close = (): void => {
      stream.destroy()
    }
    if (signal.aborted) return close()
    const decoder = new StringDecoder('utf8')
    this.#streams.set(id, stream)
    signal.addEventListener('abort', close)
    try {
      yield { id, title: name, resizes: stream.resize !== undefined }
      for await (const bytes of stream as AsyncIterable<Buffer>) {
        for (let offset = 0; offset < bytes.length; offset += PART_BYTES)
          yield decoder.write(bytes.subarray(offset, offset + PART_BYTES))
      }
      if (stream.exitCode !== undefined) yield { exit: stream.exitCode }
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      signal.removeEventListener('abort', close)
      this.#streams.delete(id)
      close()
    }
  }

  /** Send typed text. It is dropped if the console has ended, which the client learns from `watch`. */
  async write(id: string, text: string, size: TerminalSize | undefined): Promise<void> {
    const stream = this.#streams.get(id)
    if (size !== undefined) await stream?.resize?.(size)
    if (stream?.writable !== true || text === '') return
    if (stream.writableLength > TYPED_BYTES_MAX)
      throw new Error('the guest is not reading its input; this text was not sent')
    stream.write(text)
  }
}
