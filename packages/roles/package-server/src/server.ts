/**
 * An HTTP server that has a package, under its SHA-256. New machines know the hash from their user data, so the answer
 * needs no encryption, and strangers learn nothing but a public package. It also takes their reports on the first boot.
 */
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { text as readText } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { AnonymousConnections } from '@hivemind/system'
import type { BootReports } from './boot-reports.ts'

export interface PackageFile {
  readonly path: string
  readonly sha256: string
  readonly bytes: number
}

export interface PackageServerOptions {
  readonly file: PackageFile
  /** Finds a package that it served before, which machines that are just being created still want. */
  readonly findOlder?: (sha256: string) => PackageFile | null
  readonly reports?: Pick<BootReports, 'admits' | 'add'>
  readonly port: number
  readonly address: string | undefined
  /** The most downloads at a time. Further clients are told to retry. */
  readonly downloads: number
  /** The speed limit of each download. */
  readonly bytesPerSecond: number
}

const RETRY_SECONDS = 5
const HEADER_MS = 10_000
/** A client that reads nothing for this time is disconnected. */
const IDLE_MS = 30_000
/** Connections without a download. Downloads have a limit of their own. */
const WAITING_MAX = 200
const REPORT_BYTES_MAX = 1_024

export class PackageServer {
  readonly #options: PackageServerOptions
  readonly #server: Server
  readonly #waiting = new AnonymousConnections({ connections: WAITING_MAX, ms: IDLE_MS })
  #downloads = 0

  constructor(options: PackageServerOptions) {
    this.#options = options
    this.#server = createServer(
      { maxHeaderSize: 4_096, headersTimeout: HEADER_MS, requestTimeout: HEADER_MS },
      (request, response) => {
        response.setHeader('connection', 'close')
        if (request.method === 'POST') this.#takeReport(request, response)
        else void this.#answer(request, response)
      }
    )
    this.#server.on('connection', socket => this.#waiting.add(socket))
    this.#server.setTimeout(IDLE_MS)
  }

  get downloads(): number {
    return this.#downloads
  }
  /** The port, also when any free one was asked for. */
  get port(): number {
    return (this.#server.address() as { readonly port: number }).port
  }

  /** @throws when the port is in use */
  async listen(): Promise<void> {
    const { port, address } = this.#options
    await once(this.#server.listen({ port, ...(address === undefined ? {} : { host: address }) }), 'listening')
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const {
      method,
      url,
      headers: { range },
      socket
    } = request
    const { downloads, bytesPerSecond } = this.#options
    const file = method === 'GET' ? this.#find(url) : null
    if (file === null) return void response.writeHead(404).end()
    const { path, bytes } = file
    if (this.#downloads >= downloads)
      return void response.writeHead(503, { 'retry-after': String(RETRY_SECONDS) }).end()
    const start = firstByte(range)
    if (start >= bytes) return void response.writeHead(416, { 'content-range': `bytes */${bytes}` }).end()
    this.#downloads++
    this.#waiting.recognise(socket)
    response.writeHead(start === 0 ? 200 : 206, {
      'content-type': 'application/octet-stream',
      'content-length': bytes - start,
      'accept-ranges': 'bytes',
      ...(start === 0 ? {} : { 'content-range': `bytes ${start}-${bytes - 1}/${bytes}` })
    })
    const left = new AbortController()
    response.once('close', () => left.abort())
    try {
      const content = createReadStream(path, { start, end: bytes - 1 })
      await pipeline(content, chunks => paced(chunks, bytesPerSecond, left.signal), response)
    } catch {
      response.destroy() // The client has gone, or the file cannot be read any more.
    } finally {
      this.#downloads--
    }
  }

  /** Without the right key, the body is not read, and the answer does not reveal whether the machine exists. */
  #takeReport(request: IncomingMessage, response: ServerResponse): void {
    const { reports } = this.#options
    const {
      url = '',
      headers: { authorization = '', 'content-length': length }
    } = request
    const [, machine = ''] = /^\/boot\/([\w-]+)$/.exec(url) ?? []
    if (reports?.admits(machine, authorization.replace(/^Bearer /, '')) !== true)
      return void response.writeHead(404).end()
    if (!(Number(length) <= REPORT_BYTES_MAX)) return void response.writeHead(413).end()
    readText(request).then(
      text => {
        reports.add(machine, text)
        response.writeHead(204).end()
      },
      () => response.destroy()
    )
  }

  #find(url = ''): PackageFile | null {
    const { file, findOlder } = this.#options
    if (url === `/${file.sha256}`) return file
    const [, sha256] = /^\/([0-9a-f]{64})$/.exec(url) ?? []
    return sha256 === undefined ? null : (findOlder?.(sha256) ?? null)
  }
}

/** Where a download resumes (RFC 9110 14.2). Other ranges may be ignored. */
const firstByte = (range = ''): number => Number(/^bytes=(\d{1,15})-$/.exec(range)?.[1] ?? 0)

/** Pass chunks on at a limited speed. */
async function* paced(
  chunks: AsyncIterable<Buffer>,
  bytesPerSecond: number,
  signal: AbortSignal
): AsyncGenerator<Buffer, void, void> {
  const startedMs = performance.now()
  let passed = 0
  for await (const chunk of chunks) {
    yield chunk
    passed += chunk.length
    const aheadMs = (passed / bytesPerSecond) * 1_000 - (performance.now() - startedMs)
    if (aheadMs > 0) await delay(aheadMs, undefined, { signal })
  }
}
