/**
 * Downloads images with HTTP. Not with `fetch`, which decompresses what some servers declare as compressed, so that the
 * file would have another hash than its publisher says.
 */
import { once } from 'node:events'
import { get as getPlain, type IncomingMessage } from 'node:http'
import { get as getEncrypted, type RequestOptions } from 'node:https'
import type { Digest } from '@hivemind/system/transfer'
import { type Count, checkSpace, copyToFile } from '../../os/files.ts'

const REDIRECTS_MAX = 10
/** A server that sends nothing for so long has stopped. */
const IDLE_MS = 60_000

/** A URL for messages, without what may be secret: a password, or the signature of an expiring link. */
const nameOf = ({ protocol, host, pathname }: URL): string => `${protocol}//${host}${pathname}`

export interface Download {
  readonly url: string
  /** Whether the file's hash is known, which makes plain HTTP safe. */
  readonly isKnown: boolean
  /** Called with the size; 0 if the server does not tell it. */
  readonly count: (bytes: number) => Count
}

export async function download (
  { url, isKnown, count }: Download, path: string, signal: AbortSignal
): Promise<Digest> {
  const { from, response } = await followRedirects(url, isKnown, signal)
  try {
    if (response.statusCode !== 200)
      throw new Error(`cannot download ${nameOf(from)}: the server answers ${response.statusCode}`)
    const bytes = Number(response.headers['content-length'] ?? 0)
    await checkSpace(path, bytes)
    return await copyToFile(response, path, count(bytes))
  } catch (error) {
    signal.throwIfAborted()
    if (response.errored === null) throw error
    throw new Error(`the download of ${nameOf(from)} broke off: ${response.errored.message}; try again`)
  } finally { response.destroy() }
}

/** Follow redirects. Every URL on the way must use HTTPS, unless the hash of the file is known. */
async function followRedirects (
  url: string, isKnown: boolean, signal: AbortSignal
): Promise<{ readonly from: URL, readonly response: IncomingMessage }> {
  let from = new URL(url)
  for (let left = REDIRECTS_MAX; left >= 0; left--) {
    if (from.protocol === 'http:' && !isKnown)
      throw new Error(`anybody on the way can change what ${nameOf(from)} brings; use https:, or add --sha256`)
    const response = await request(from, signal)
    const { statusCode = 0, headers: { location } } = response
    if (statusCode < 300 || statusCode > 399 || location === undefined) return { from, response }
    response.destroy()
    from = new URL(location, from)
  }
  throw new Error(`cannot download ${nameOf(new URL(url))}: it leads through more than ${REDIRECTS_MAX} others`)
}

/** One request, without redirects. */
export async function request (
  url: URL, signal: AbortSignal, options: Pick<RequestOptions, 'headers' | 'ca'> = {}
): Promise<IncomingMessage> {
  const get = url.protocol === 'http:' ? getPlain : getEncrypted
  let response: IncomingMessage | null = null
  try {
    const request = get(url, { ...options, signal, agent: false, timeout: IDLE_MS })
    request.on('error', () => {}) // Once the response has begun, it reports the same error.
    request.on('timeout', () => {
      (response ?? request).destroy(new Error(`the server has sent nothing for ${IDLE_MS / 1_000} seconds`))
    })
    const [answer] = await once(request, 'response') as [IncomingMessage]
    response = answer
    return answer
  } catch (error) {
    signal.throwIfAborted()
    const { message, code } = error as NodeJS.ErrnoException // With several addresses, there is only a code.
    throw new Error(`cannot download ${nameOf(url)}: ${message || code}`)
  }
}
