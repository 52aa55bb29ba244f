/**
 * Downloads images with HTTP. Not with `fetch`, which decompresses what some servers declare as compressed, so that the
 * file would have another hash than its publisher says.
 */
import type { IncomingMessage } from 'node:http'
import { incomplete } from '@hivemind/role'
import { type OutsideRequest, requestOutside } from '@hivemind/system/outside'
import type { Digest } from '@hivemind/system/transfer'
import { type Count, checkSpace, copyToFile } from '../../os/files.ts'
import { failure, isTransient, Retries } from './retries.ts'

const REDIRECTS_MAX = 10

/** A URL for messages, without what may be secret: a password, or the signature of an expiring link. */
const nameOf = ({ protocol, host, pathname }: URL): string => `${protocol}//${host}${pathname}`

export interface Download {
  readonly url: string
  /** Whether the file's hash is known, which makes plain HTTP safe. */
  readonly isKnown: boolean
  /** Called with the size; 0 if the server does not tell it. */
  readonly count: (bytes: number) => Count
}

export async function download({ url, isKnown, count }: Download, path: string, signal: AbortSignal): Promise<Digest> {
  for (const retries = new Retries(signal); ;) {
    const { from, response } = await followRedirects(url, isKnown, signal)
    try {
      if (response.statusCode !== 200)
        throw failure(response, `cannot download ${nameOf(from)}: the server returned ${response.statusCode}`)
      const bytes = Number(response.headers['content-length'] ?? 0)
      await checkSpace(path, bytes)
      return await copyToFile(response, path, count(bytes))
    } catch (error) {
      signal.throwIfAborted()
      if (!isTransient(error)) throw error
      // It begins anew, because the file may have changed.
      if (!(await retries.pause()))
        throw incomplete(`the download of ${nameOf(from)} was interrupted: ${(error as Error).message}; try again`)
    } finally {
      response.destroy()
    }
  }
}

/** Follow redirects. Every URL on the way must use HTTPS, unless the hash of the file is known. */
async function followRedirects(
  url: string,
  isKnown: boolean,
  signal: AbortSignal
): Promise<{ readonly from: URL; readonly response: IncomingMessage }> {
  let from = new URL(url)
  for (let left = REDIRECTS_MAX; left >= 0; left--) {
    if (from.protocol === 'http:' && !isKnown)
      throw new Error(`the download of ${nameOf(from)} could be tampered with in transit; use https:, or add --sha256`)
    const response = await request(from, signal)
    const {
      statusCode = 0,
      headers: { location }
    } = response
    if (statusCode < 300 || statusCode > 399 || location === undefined) return { from, response }
    response.destroy()
    from = new URL(location, from)
  }
  throw new Error(`cannot download ${nameOf(new URL(url))}: it redirects more than ${REDIRECTS_MAX} times`)
}

/** One request, without redirects. It is repeated while its failure may pass; the last response is returned. */
export async function request(url: URL, signal: AbortSignal, options: OutsideRequest = {}): Promise<IncomingMessage> {
  for (const retries = new Retries(signal); ;) {
    try {
      const response = await requestOutside(url, { ...options, signal })
      if (!isTransient(response) || !(await retries.pause(response.headers['retry-after']))) return response
      response.destroy()
    } catch (error) {
      signal.throwIfAborted()
      if (!isTransient(error) || !(await retries.pause()))
        throw failure(error, `cannot download ${nameOf(url)}: ${(error as Error).message}`)
    }
  }
}
