/** Reads files of another hypervisor. */

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { backoffMs } from '@hivemind/system'
import type * as z from 'zod'
import { HASH_TRAILER, IDLE_MS } from './protocol.ts'
import { clientOptions } from './secure-channel.ts'

/** As many for each file, so that files which are fetched at the same time share the network evenly. */
export const CONNECTIONS = 2

const ATTEMPTS = 4
const RETRY_MS = { first: 100, most: 1_000 } as const
const ANSWER_MAX = 64 * 1_048_576
const BROKEN = 'the connection was aborted before all had arrived; the log of the other node may say why'

/** What the other node answers, as opposed to a broken connection. Trying again does not help. */
export class RefusedError extends Error {}

export class FileClient {
  readonly #agent: Agent
  readonly #host: string
  readonly #port: number
  readonly #signal: AbortSignal
  readonly #idleMs: number

  constructor (
    { host, port }: { readonly host: string, readonly port: number }, key: Buffer, signal: AbortSignal, idleMs = IDLE_MS
  ) {
    this.#agent = new Agent({ ...clientOptions(key), keepAlive: true, maxSockets: CONNECTIONS })
    this.#host = host
    this.#port = port
    this.#signal = signal
    this.#idleMs = idleMs
  }

  close (): void { this.#agent.destroy() }

  async json<Schema extends z.ZodType> (path: string, schema: Schema): Promise<z.output<Schema>> {
    return schema.parse(JSON.parse((await this.retry(async () => await this.#read(path, {}, false))).toString()))
  }

  /** Read some bytes of a file. */
  async part (path: string, start: number, end: number): Promise<Buffer> {
    return await this.retry(async () => {
      const part = await this.#read(path, { range: `bytes=${start}-${end - 1}` }, true)
      if (part.length !== end - start) throw new RefusedError(`${path} has changed while it was read`)
      return part
    })
  }

  /** Read something once, from its beginning. The stream fails when it is not complete. */
  async stream (path: string): Promise<Readable> {
    return Readable.from(hashed(await this.#open(path, {})))
  }

  /** Repeat something that a broken connection interrupts. */
  async retry<Result> (read: () => Promise<Result>): Promise<Result> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await read()
      } catch (error) {
        if (this.#signal.aborted || error instanceof RefusedError || attempt === ATTEMPTS) throw error
        await delay(backoffMs(attempt, RETRY_MS.first, RETRY_MS.most), undefined, { signal: this.#signal })
      }
    }
  }

  async #read (path: string, headers: Readonly<Record<string, string>>, isHashed: boolean): Promise<Buffer> {
    const response = await this.#open(path, headers)
    const chunks: Buffer[] = []
    let size = 0
    for await (const chunk of isHashed ? hashed(response) : response as AsyncIterable<Buffer>) {
      size += chunk.length
      if (size > ANSWER_MAX) throw new RefusedError(`${path}: more than ${ANSWER_MAX} bytes`)
      chunks.push(chunk)
    }
    return Buffer.concat(chunks)
  }

  async #open (path: string, headers: Readonly<Record<string, string>>): Promise<IncomingMessage> {
    const sent = request({
      agent: this.#agent, host: this.#host, port: this.#port, path, headers, signal: this.#signal,
      timeout: this.#idleMs
    })
    sent.once('timeout', () => sent.destroy(new Error(`${this.#host}:${this.#port} sends nothing`)))
    sent.end()
    const [response] = await once(sent, 'response') as [IncomingMessage]
    if (response.statusCode === 200) return response
    const [text = ''] = await response.setEncoding('utf8').take(1).toArray() as string[] // The rest may have no end.
    throw new RefusedError(`${this.#host}: ${text.slice(0, 500)}`)
  }
}

async function * hashed (response: IncomingMessage): AsyncGenerator<Buffer, void, void> {
  const hash = createHash('sha256')
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      hash.update(chunk)
      yield chunk
    }
  } catch (error) {
    // Node only says "aborted", and users read this in the problem of a standby or a move.
    const { code } = error as NodeJS.ErrnoException
    throw code === 'ECONNRESET' ? Object.assign(new Error(BROKEN, { cause: error }), { code }) : error
  }
  if (response.trailers[HASH_TRAILER] !== hash.digest('hex')) throw new Error('what has arrived is damaged')
}
