/**
 * Reads files of another hypervisor. A large file is fetched in parts and without its holes, and an interrupted fetch
 * resumes where it was, even after a power cut.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { type FileHandle, open } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { backoffMs } from '@hivemind/system'
import { PartialFile } from '@hivemind/system/transfer'
import type * as z from 'zod'
import type { DataRange } from '../os/data-ranges.ts'
import { checkSpace, MIB } from '../os/files.ts'
import { UnpackError } from '../os/tar.ts'
import { clientOptions, fileMap, HASH_TRAILER, IDLE_MS } from './protocol.ts'

/**
 * Each file gets the same number of connections, so that files which are fetched at the same time share the network
 * evenly.
 */
export const CONNECTIONS = 2

const ATTEMPTS = 4
const RETRY_MS = { first: 100, most: 1_000 } as const
const ANSWER_MAX = 64 * 1_048_576
const BROKEN = 'the connection was aborted before all data was received; the log of the other node may say why'

/** The other node has refused a request. Unlike with a broken connection, a retry does not help. */
class RefusedError extends Error {}

export class FileClient {
  readonly #agent: Agent
  readonly #host: string
  readonly #port: number
  readonly #signal: AbortSignal
  readonly #idleMs: number

  constructor(
    { host, port }: { readonly host: string; readonly port: number },
    key: Buffer,
    signal: AbortSignal,
    idleMs = IDLE_MS
  ) {
    this.#agent = new Agent({ ...clientOptions(key), keepAlive: true, maxSockets: CONNECTIONS })
    this.#host = host
    this.#port = port
    this.#signal = signal
    this.#idleMs = idleMs
  }

  close(): void {
    this.#agent.destroy()
  }

  /** @throws unless the other node answers. It serves nothing at this path, but a refusal proves route and key too */
  async probe(): Promise<void> {
    await this.#open('/', {}).catch((error: Error) => {
      if (!(error instanceof RefusedError)) throw error
    })
  }

  async json<Schema extends z.ZodType>(path: string, schema: Schema): Promise<z.output<Schema>> {
    return schema.parse(JSON.parse((await this.retry(async () => await this.#read(path, {}, false))).toString()))
  }

  /** Read some bytes of a file. */
  async part(path: string, start: number, end: number): Promise<Buffer> {
    return await this.retry(async () => {
      const part = await this.#read(path, { range: `bytes=${start}-${end - 1}` }, true)
      if (part.length !== end - start) throw new RefusedError(`${path} changed while it was being read`)
      return part
    })
  }

  /** Read something once, from its beginning. The stream fails when it is not complete. */
  async stream(path: string): Promise<Readable> {
    return Readable.from(hashed(await this.#open(path, {})))
  }

  /** Repeat something that a broken connection interrupts. */
  async retry<Result>(read: () => Promise<Result>): Promise<Result> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await read()
      } catch (error) {
        const isFinal = error instanceof RefusedError || error instanceof UnpackError
        if (this.#signal.aborted || isFinal || attempt === ATTEMPTS) throw error
        await delay(backoffMs(attempt, RETRY_MS.first, RETRY_MS.most), undefined, { signal: this.#signal })
      }
    }
  }

  async #read(path: string, headers: Readonly<Record<string, string>>, isHashed: boolean): Promise<Buffer> {
    const response = await this.#open(path, headers)
    const chunks: Buffer[] = []
    let size = 0
    for await (const chunk of isHashed ? hashed(response) : (response as AsyncIterable<Buffer>)) {
      size += chunk.length
      if (size > ANSWER_MAX) throw new RefusedError(`${path}: more than ${ANSWER_MAX} bytes`)
      chunks.push(chunk)
    }
    return Buffer.concat(chunks)
  }

  async #open(path: string, headers: Readonly<Record<string, string>>): Promise<IncomingMessage> {
    const sent = request({
      agent: this.#agent,
      host: this.#host,
      port: this.#port,
      path,
      headers,
      signal: this.#signal,
      timeout: this.#idleMs
    })
    sent.once('timeout', () => sent.destroy(new Error(`${this.#host}:${this.#port} sends nothing`)))
    sent.end()
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    if (response.statusCode === 200) return response
    // Only the first chunk is read, because the rest may be endless.
    const [text = ''] = (await response.setEncoding('utf8').take(1).toArray()) as string[]
    throw new RefusedError(`${this.#host}: ${text.slice(0, 500)}`)
  }
}

async function* hashed(response: IncomingMessage): AsyncGenerator<Buffer, void, void> {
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
  if (response.trailers[HASH_TRAILER] !== hash.digest('hex')) throw new Error('the received data is damaged')
}

const PART = 4 * MIB
/**
 * The file is synced at each multiple of this size, before anything behind it is written. So after a power cut, the
 * length of the partial file tells up to where its content can be trusted.
 */
const SYNC = 64 * MIB
/** Smallest piece of zeros that is not written. */
const HOLE = 65_536
const ZEROS = Buffer.alloc(HOLE)

export interface FileTarget {
  /** Where the file appears when it is complete. */
  readonly path: string
  /** The hash that the file must have, if that is known. */
  readonly sha256?: string
  readonly progress?: ((doneBytes: number, bytes: number) => void) | undefined
}

export async function fetchFile(
  client: FileClient,
  source: string,
  { path, sha256, progress }: FileTarget
): Promise<void> {
  const { size, ranges } = await client.json(`${source}?ranges`, fileMap)
  const partial = new PartialFile(path)
  const file = await open(partial.path, 'a', 0o600).then(async created => {
    await created.close()
    return await open(partial.path, 'r+')
  })
  try {
    const safe = Math.max(0, Math.ceil((await file.stat()).size / SYNC) - 1) * SYNC
    await file.truncate(safe)
    let synced = safe
    for await (const { start, bytes } of readAhead(client, source, partsOf(ranges, safe))) {
      if (start >= synced + SYNC) {
        await file.datasync()
        // The space was checked for the size in the log, and the other node may send more.
        if (sha256 !== undefined) await checkSpace(path)
        synced = Math.floor(start / SYNC) * SYNC
      }
      await writeSparse(file, bytes, start)
      progress?.(start + bytes.length, size)
    }
    await file.datasync()
    await file.truncate(size)
    await file.sync()
  } finally {
    await file.close()
  }
  if (sha256 !== undefined && !(await partial.verify(sha256)).isIntact)
    throw new Error(`the data from the other node does not match the hash ${sha256}`)
  await partial.commit({ durable: true })
  progress?.(size, size)
}

/** Cut ranges at multiples of `PART`, so that no part crosses a multiple of `SYNC`. */
export function* partsOf(ranges: readonly DataRange[], from: number): Generator<DataRange, void, void> {
  for (const [first, end] of ranges) {
    for (let start = Math.max(first, from); start < end;) {
      const next = Math.min((Math.floor(start / PART) + 1) * PART, end)
      yield [start, next]
      start = next
    }
  }
}

interface Part {
  readonly start: number
  readonly bytes: Buffer
}

/** Yield the parts in their order, with the next ones requested ahead. */
async function* readAhead(
  client: FileClient,
  source: string,
  parts: Iterator<DataRange, void, void>
): AsyncGenerator<Part, void, void> {
  const coming: Array<Promise<Part>> = []
  for (;;) {
    while (coming.length <= CONNECTIONS) {
      const next = parts.next()
      if (next.done === true) break
      const [start, end] = next.value
      const part = client.part(source, start, end).then(bytes => ({ start, bytes }))
      part.catch(() => {}) // The error is thrown when this part is awaited.
      coming.push(part)
    }
    const part = coming.shift()
    if (part === undefined) return
    yield await part
  }
}

async function writeSparse(file: FileHandle, bytes: Buffer, position: number): Promise<void> {
  let from = 0
  const write = async (to: number): Promise<void> => {
    while (from < to) from += (await file.write(bytes, from, to - from, position + from)).bytesWritten
  }
  for (let offset = 0; offset < bytes.length; offset += HOLE) {
    const end = Math.min(offset + HOLE, bytes.length)
    if (bytes.compare(ZEROS, 0, end - offset, offset, end) !== 0) continue
    await write(offset)
    from = end
  }
  await write(bytes.length)
}
