/**
 * Client of the QEMU Machine Protocol: lines of JSON with commands, answers and events. See "QEMU Machine Protocol
 * Specification" in the manual of QEMU.
 */
import type { Duplex } from 'node:stream'

export interface QmpEvent {
  readonly event: string
  readonly data: Readonly<Record<string, unknown>>
}

interface Refusal {
  readonly class?: string
  readonly desc?: string
}

/** QEMU refused a command. */
class QmpError extends Error {
  /** Such as `GenericError` or `DeviceNotFound`. */
  readonly reason: string

  constructor(command: string, { class: reason = '', desc = '' }: Refusal) {
    super(`QEMU refused ${command}: ${desc}`)
    this.reason = reason
  }
}

/** Answers are short; the limit is for a program that is not QEMU. */
const LINE_BYTES_MAX = 16_777_216
/** QEMU answers at once, unless its disk is stuck. */
const ANSWER_MS = 20_000

interface Pending {
  readonly command: string
  readonly resolve: (value: unknown) => void
  readonly reject: (error: Error) => void
  readonly timer: NodeJS.Timeout
}

interface Message {
  readonly QMP?: object
  readonly return?: unknown
  readonly error?: Refusal
  readonly id?: number
  readonly event?: string
  readonly data?: Readonly<Record<string, unknown>>
}

export class Qmp {
  readonly #stream: Duplex
  readonly #pending = new Map<number, Pending>()
  readonly #listeners = new Set<(event: QmpEvent) => void>()
  readonly #closed = Promise.withResolvers<void>()
  #greet: (() => void) | null = null
  #isOpen = true
  #lastId = 0
  #chunks: Buffer[] = []
  #bytes = 0

  private constructor(stream: Duplex) {
    this.#stream = stream
    stream.on('data', (chunk: Buffer) => this.#read(chunk))
    stream.on('error', () => {})
    stream.once('close', () => this.#end())
  }

  /** Negotiate with QEMU, which talks to one client at a time. */
  static async open(stream: Duplex, answerMs = ANSWER_MS): Promise<Qmp> {
    const qmp = new Qmp(stream)
    const greeting = Promise.withResolvers<void>()
    qmp.#greet = greeting.resolve
    const timer = setTimeout(() => greeting.reject(new Error('QEMU does not answer')), answerMs)
    try {
      await Promise.race([
        greeting.promise,
        qmp.closed.then(() => {
          throw new Error('QEMU has ended')
        })
      ])
      await qmp.execute('qmp_capabilities')
      return qmp
    } catch (error) {
      qmp.close()
      throw error
    } finally {
      clearTimeout(timer)
    }
  }

  get isOpen(): boolean {
    return this.#isOpen
  }
  /** Resolves when the connection has ended, usually because QEMU has. */
  get closed(): Promise<void> {
    return this.#closed.promise
  }

  close(): void {
    this.#stream.destroy()
    this.#end()
  }

  /** @returns a function that removes the listener */
  listen(listener: (event: QmpEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }

  /** @throws {QmpError} when QEMU refuses it */
  async execute(command: string, input: Readonly<Record<string, unknown>> = {}): Promise<unknown> {
    if (!this.#isOpen) throw new Error(`${command}: QEMU has ended`)
    const id = ++this.#lastId
    return await new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#pending.delete(id)
        reject(new Error(`${command}: QEMU does not answer`))
      }, ANSWER_MS)
      this.#pending.set(id, { command, resolve, reject, timer })
      this.#stream.write(`${JSON.stringify({ execute: command, arguments: input, id })}\n`)
    })
  }

  #read(chunk: Buffer): void {
    let from = 0
    for (let lineEnd = chunk.indexOf(10); lineEnd !== -1; lineEnd = chunk.indexOf(10, from)) {
      const line = Buffer.concat([...this.#chunks, chunk.subarray(from, lineEnd)]).toString()
      this.#chunks = []
      this.#bytes = 0
      from = lineEnd + 1
      if (line.trim() !== '') this.#receive(line)
    }
    this.#chunks.push(chunk.subarray(from))
    this.#bytes += chunk.length - from
    if (this.#bytes > LINE_BYTES_MAX) this.close()
  }

  #receive(line: string): void {
    let message: Message
    try {
      message = JSON.parse(line) as Message
    } catch {
      return this.close()
    }
    if (message.QMP !== undefined) this.#greet?.()
    else if (message.event !== undefined)
      for (const listener of this.#listeners) listener({ event: message.event, data: message.data ?? {} })
    else this.#answer(message)
  }

  #answer({ id = 0, error, return: value }: Message): void {
    const pending = this.#pending.get(id)
    if (pending === undefined) return
    this.#pending.delete(id)
    clearTimeout(pending.timer)
    if (error === undefined) pending.resolve(value)
    else pending.reject(new QmpError(pending.command, error))
  }

  #end(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    for (const { command, reject, timer } of this.#pending.values()) {
      clearTimeout(timer)
      reject(new Error(`${command}: QEMU has ended`))
    }
    this.#pending.clear()
    this.#closed.resolve()
  }
}
