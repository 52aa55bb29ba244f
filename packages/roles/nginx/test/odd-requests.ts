/** Odd but valid requests, an application that tells what it got, and clients that send a request as it is spelled. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { type IncomingHttpHeaders, type OutgoingHttpHeaders, type RequestListener, request } from 'node:http'
import type { ClientHttp2Session } from 'node:http2'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'

export interface Asked {
  readonly path: string
  readonly method?: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: Buffer | undefined
}
export interface Answered {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly digest: string
}
export type Client = (host: string, asked: Asked) => Promise<Answered>

const digestOf = (body: Buffer): string => createHash('sha256').update(body).digest('hex')
const BYTES = Buffer.from(Array.from({ length: 300_000 }, (_, at) => at % 251))

const SEGMENTS = [
  'http%3A%2F%2Fx.y',
  'a%2fb',
  '%252F',
  'a+b',
  'a%2Bb',
  'a%20b',
  '%C3%BC',
  '%c3%bc',
  '%FF',
  'a;b=c',
  'a%3Bb',
  '%41',
  'a//b',
  '.',
  '%2E',
  '...',
  '..a',
  '%3F',
  '%23',
  '%0D%0A',
  '%5C',
  '@:,=&',
  "!$'()*",
  '$uri',
  '[]|^',
  '{a}',
  '~',
  'a/',
  'x'.repeat(3_000)
]
const QUERIES = ['', '?', '??', '?a=1&a=2', '?a=%2F..%2F', '?/../', '?a+b=%20', '?%', '?a[]=;', '?next=http://x.y//']
const HEADERS: readonly OutgoingHttpHeaders[] = [
  {},
  { cookie: 'a=1; b="2"' },
  { cookie: `a=${'c'.repeat(9_000)}` },
  { x_under: 'score' },
  { 'x-empty': '' },
  { 'x-twice': ['1', '2'] },
  { authorization: 'Bearer a.b' },
  { range: 'bytes=1-2' },
  { 'if-none-match': '"a"' },
  { 'if-match': '"b"' },
  { 'accept-encoding': 'gzip, br' },
  { origin: 'null' },
  { 'x-text': '$host "\\ %00' }
]
const ANSWERS: ReadonlyArray<readonly [status: number, headers: OutgoingHttpHeaders, body?: Buffer]> = [
  [200, { etag: '"a"' }, BYTES],
  [200, { 'content-encoding': 'gzip' }, gzipSync('a')],
  [204, {}],
  [304, {}],
  [200, { 'set-cookie': ['a=1; Path=/', 'b=2; HttpOnly'], 'x-twice': ['a', 'b'] }],
  [201, { location: 'next' }],
  [206, { 'content-range': 'bytes 1-2/9', 'content-length': 2 }, Buffer.from('bc')],
  [299, { x_under: 'score' }],
  [302, { location: 'https://other.test/a%2Fb' }],
  [401, { 'www-authenticate': 'Basic realm="a"' }],
  [404, { 'content-type': 'text/x; charset=koi8-r' }, BYTES],
  [500, {}, Buffer.from('own page')],
  [503, { 'retry-after': '7' }, Buffer.from('own page')]
]

export const oddRequests = async (count: number): Promise<readonly Asked[]> =>
  (
    await fc.sample(
      fc.noBias(
        fc.record({
          segments: fc.array(fc.constantFrom(...SEGMENTS), { maxLength: 3 }),
          query: fc.constantFrom(...QUERIES),
          method: fc.constantFrom('GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS', 'PROPFIND'),
          headers: fc.constantFrom(...HEADERS),
          bytes: fc.constantFrom(0, 1, 9_000, BYTES.length),
          isChunked: fc.boolean()
        })
      ),
      { seed: 1, numRuns: count }
    )
  ).map(({ segments, query, method, headers, bytes, isChunked }, at) => {
    const body = method.startsWith('P') ? BYTES.subarray(0, bytes) : undefined
    return {
      method,
      body,
      path: `/${segments.join('/')}${query}`,
      headers: { ...headers, 'x-answer': at % ANSWERS.length, ...(body && !isChunked && { 'content-length': bytes }) }
    }
  })

/** It reports a request in `X-Seen`, which an answer without a body has too. `X-Interim` asks for interim answers. */
export const application: RequestListener = async (asked, answer) => {
  const { method, url, headers } = asked
  const seen = JSON.stringify({ method, url, headers, digest: digestOf(await buffer(asked)) })
  if (headers['x-interim'] !== undefined) {
    answer.writeEarlyHints({ link: '</a.css>; rel=preload' })
    answer.writeProcessing()
  }
  const [status, own, body] = ANSWERS[Number(headers['x-answer'])] ?? [200, {}]
  const location = headers['x-location']
  answer.writeHead(status, { ...own, ...(location && { location: String(location) }), 'x-seen': seen }).end(body)
}

export const http1 =
  (to: { readonly socketPath: string } | { readonly port: number }): Client =>
  async (host, { headers, body, ...asked }) => {
    const sent = request({
      host: '127.0.0.1',
      ...to,
      ...asked,
      headers: { host, ...headers },
      maxHeaderSize: 65_536,
      agent: false
    })
    if (body !== undefined) sent.write(body)
    const [answer] = await once(sent.end(), 'response')
    return { status: answer.statusCode, headers: answer.headers, digest: digestOf(await buffer(answer)) }
  }

export const http2 =
  (session: ClientHttp2Session): Client =>
  async (host, { path, method = 'GET', headers, body }) => {
    const head = { ':authority': host, ':path': path, ':method': method, ...headers }
    const stream = session.request(head, { endStream: body === undefined })
    const [{ ':status': status, ...answered }] = await once(body === undefined ? stream : stream.end(body), 'response')
    return { status, headers: answered, digest: digestOf(await buffer(stream)) }
  }
