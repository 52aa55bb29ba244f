/**
 * Pulls an image from a registry. Its tag is resolved once; everything else is requested by digest, and checked against
 * it. skopeo is not used, because it cannot skip layers that a node has in another compression or from an upload.
 *
 * See https://github.com/opencontainers/distribution-spec, and for tokens
 * https://distribution.github.io/distribution/spec/auth/token/
 */
import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { incomplete } from '@hivemind/role'
import type { OutsideRequest } from '@hivemind/system/outside'
import { limitBytes } from '@hivemind/system/transfer'
import * as z from 'zod'
import { checkPlatform, followIndexes, JSON_BYTES_MAX } from '../formats/oci.ts'
import { assemble, type LayerTools } from '../sources/assemble.ts'
import { request } from '../sources/download.ts'
import type { Imported } from '../sources/import.ts'
import { failure, isTransient, Retries } from '../sources/retries.ts'
import { REGISTRY_SECRET } from './credentials.ts'
import type { ManifestCache } from './manifest-cache.ts'
import { DOCKER_HUB, formatReference, type Reference } from './reference.ts'

export interface PullRequest {
  readonly reference: Reference
  readonly access: RegistryAccess
  readonly manifests: ManifestCache
  readonly bytesMax: number
  /** By default that of this node. */
  readonly architecture?: string | undefined
}

const imageConfig = z.object({
  os: z.string(),
  architecture: z.string(),
  rootfs: z.object({ diff_ids: z.array(z.string()) })
})

export async function pullImage(request: PullRequest, tools: LayerTools): Promise<Imported> {
  const { reference, access, manifests, bytesMax, architecture = process.arch } = request
  const client = new RegistryClient(reference, access, tools.signal)
  const readManifest = async (name: string): Promise<unknown> =>
    checkedJson(await client.manifest(digestIn(name), manifests), digestIn(name))
  tools.say(`asking ${reference.registry}`)
  const top = await client.manifest(reference.digest || reference.tag, manifests)
  const digest = reference.digest || digestOf(top, 'sha256')
  const files = await followIndexes(checkedJson(top, digest), readManifest, architecture)
  const config = checkedJson(await readSmall(client.blob(digestIn(files.config))), digestIn(files.config))
  if (!imageConfig.safeParse(config).success)
    throw new Error('this is not a container image, but another kind of registry artifact')
  checkPlatform(config, request.architecture)
  // `assemble` checks the layers against the hashes in the configuration.
  const layers = files.layers.map(name => () => client.blob(digestIn(name)))
  const { path, facts } = await assemble({ config, layers }, bytesMax, tools)
  return { path, facts: { ...facts, source: formatReference({ ...reference, digest }) } }
}

/** @param name - `blobs/sha256/…` */
const digestIn = (name: string): string => name.split('/').slice(1).join(':')

const digestOf = (bytes: Buffer, algorithm: string): string =>
  `${algorithm}:${createHash(algorithm).update(bytes).digest('hex')}`

function checkedJson(bytes: Buffer, digest: string): unknown {
  if (digestOf(bytes, digest.replace(/:.*/, '')) !== digest)
    throw new Error(`the data that the registry sent for ${digest} has a different hash`)
  return parseJson(bytes)
}

function parseJson(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString())
  } catch {
    return null
  }
}

const REDIRECTS_MAX = 10
/** An attempt that has brought this much does not count as a failure, so a large layer also crosses a bad link. */
const PROGRESS_BYTES = 1_048_576
const MANIFEST_TYPES = [
  'oci.image.index.v1',
  'oci.image.manifest.v1',
  'docker.distribution.manifest.list.v2',
  'docker.distribution.manifest.v2'
]
  .map(type => `application/vnd.${type}+json`)
  .join(', ')

const tokenAnswer = z.object({ token: z.string().optional(), access_token: z.string().optional() })
const errorAnswer = z.object({ errors: z.array(z.object({ message: z.string() })) })

export interface RegistryAccess {
  readonly plainHttp: boolean
  /** All authorities that are trusted; by default those of Node. */
  readonly ca?: string[]
  /** `USER:PASSWORD` in base64, or null. Called when the registry asks for them. */
  readonly credentials: () => Promise<string | null>
}

interface Answer {
  readonly from: URL
  readonly response: IncomingMessage
}

class RegistryClient {
  readonly #reference: Reference
  readonly #access: RegistryAccess
  readonly #signal: AbortSignal
  readonly #base: URL
  #authorization: string | null = null
  #hasCredentials = false

  constructor(reference: Reference, access: RegistryAccess, signal: AbortSignal) {
    const host = reference.registry === DOCKER_HUB ? 'registry-1.docker.io' : reference.registry
    this.#reference = reference
    this.#access = access
    this.#signal = signal
    this.#base = new URL(`${access.plainHttp ? 'http' : 'https'}://${host}/v2/${reference.repository}/`)
  }

  /** The registry is asked also for a known manifest, so it still decides who may have it. */
  async manifest(tagOrDigest: string, cache: ManifestCache): Promise<Buffer> {
    const url = new URL(`./manifests/${tagOrDigest}`, this.#base)
    const headers = { accept: MANIFEST_TYPES }
    const known = cache.get(url)
    if (known !== undefined) {
      const head = (await this.#open(url, { method: 'HEAD', headers })).destroy()
      if (head.statusCode === 200 && head.headers['docker-content-digest'] === digestOf(known, 'sha256')) return known
    }
    const manifest = await this.#readWhole(async () => await this.#open(url, { headers }))
    cache.set(url, manifest)
    return manifest
  }

  /** A layer or a configuration. Its content cannot change, so a download that breaks off goes on where it ended. */
  async *blob(digest: string): AsyncGenerator<Buffer, void, void> {
    const url = new URL(`./blobs/${digest}`, this.#base)
    let retries = new Retries(this.#signal)
    for (let received = 0; ;) {
      const start = received
      const response = await this.#open(url, start === 0 ? {} : { headers: { range: `bytes=${start}-` } })
      if (response.statusCode !== 200 && response.statusCode !== 206) throw await this.#refusal(response)
      let position = response.statusCode === 206 ? start : 0 // A server may ignore the range.
      try {
        for await (const chunk of response as AsyncIterable<Buffer>) {
          const unseen = chunk.subarray(received - position)
          position += chunk.length
          received += unseen.length
          yield unseen
        }
        return
      } catch (error) {
        if (received - start >= PROGRESS_BYTES) retries = new Retries(this.#signal)
        await this.#pauseAfterCut(error, retries)
      } finally {
        response.destroy()
      }
    }
  }

  /** A manifest or a token. It may differ the next time, so a download that breaks off begins anew. */
  async #readWhole(open: () => Promise<IncomingMessage>): Promise<Buffer> {
    for (const retries = new Retries(this.#signal); ;) {
      const response = await open()
      if (response.statusCode !== 200) throw await this.#refusal(response)
      try {
        return await readSmall(response)
      } catch (error) {
        await this.#pauseAfterCut(error, retries)
      }
    }
  }

  /** @throws unless another attempt is worthwhile */
  async #pauseAfterCut(error: unknown, retries: Retries): Promise<void> {
    this.#signal.throwIfAborted()
    if (!isTransient(error)) throw error
    if (await retries.pause()) return
    throw incomplete(
      `the download from ${this.#reference.registry} was interrupted: ${(error as Error).message}; pull again to ` +
        'resume from the completed layers'
    )
  }

  async #open(url: URL, options: OutsideRequest): Promise<IncomingMessage> {
    const { from, response } = await this.#follow(url, this.#authorization, options)
    // Sign in, or renew an expired token. A server that we were redirected to never gets the registry's password.
    if (response.statusCode !== 401 || from.origin !== url.origin) return response
    response.destroy()
    this.#authorization = await this.#signIn(response.headers['www-authenticate'] ?? '')
    return (await this.#follow(url, this.#authorization, options)).response
  }

  async #signIn(challenge: string): Promise<string | null> {
    const credentials = await this.#access.credentials()
    this.#hasCredentials = credentials !== null
    const basic = credentials === null ? null : `Basic ${credentials}`
    if (!/^bearer /i.test(challenge)) return basic
    const parameter = (name: string): string =>
      new RegExp(`[ ,]${name}=(?:"([^"]*)"|([^ ,]*))`, 'i').exec(challenge)?.slice(1).join('') ?? ''
    const url = URL.parse(parameter('realm'))
    if (url === null) throw new Error(`${this.#reference.registry} requires a token, but does not say where to get it`)
    if (parameter('service') !== '') url.searchParams.set('service', parameter('service'))
    url.searchParams.set('scope', `repository:${this.#reference.repository}:pull`)
    const answer = await this.#readWhole(async () => (await this.#follow(url, basic)).response)
    const { token, access_token: other } = tokenAnswer.safeParse(parseJson(answer)).data ?? {}
    if (!/^[!-~]+$/.test(token || other || '')) throw new Error(`${url.host} has answered without a token`)
    return `Bearer ${token || other}`
  }

  /** Only the first server gets `authorization`: layers often come from the storage of another company. */
  async #follow(url: URL, authorization: string | null, options: OutsideRequest = {}): Promise<Answer> {
    const { plainHttp, ca } = this.#access
    for (let [from, left] = [url, REDIRECTS_MAX]; left >= 0; left--) {
      if (from.protocol !== 'https:' && !(plainHttp && from.protocol === 'http:'))
        throw new Error(`${this.#reference.registry} points to ${from.protocol}//${from.host}, which is not HTTPS`)
      const headers = {
        accept: '*/*',
        ...options.headers,
        ...(authorization !== null && from.origin === url.origin && { authorization })
      }
      const response = await request(from, this.#signal, { ...options, headers, ca }).catch(explainTls)
      const {
        statusCode = 0,
        headers: { location }
      } = response
      if (statusCode < 300 || statusCode > 399 || location === undefined) return { from, response }
      response.destroy()
      const next = URL.parse(location, from.href)
      if (next === null) break
      from = next
    }
    throw new Error(`${this.#reference.registry} redirects more than ${REDIRECTS_MAX} times, or to an invalid URL`)
  }

  async #refusal(response: IncomingMessage): Promise<Error> {
    const {
      statusCode = 0,
      headers: { 'retry-after': wait = '' }
    } = response
    const said = errorAnswer.safeParse(await jsonIn(response)).data?.errors[0]?.message.slice(0, 200)
    const answer = `${this.#reference.registry} answers ${statusCode}${said === undefined ? '' : ` (${said})`}`
    const image = formatReference(this.#reference)
    const secret = `the secret ${REGISTRY_SECRET}`
    if (statusCode === 404) return new Error(`there is no image ${image}: ${answer}; check its name and its tag`)
    if (statusCode === 429) {
      return incomplete(
        `${answer}: too many requests; try again ${/^\d+$/.test(wait) ? `in ${wait} s` : 'later'}` +
          (this.#hasCredentials ? '' : `, or put an account with a higher limit into ${secret}`)
      )
    }
    if (statusCode !== 401 && statusCode !== 403) return failure(response, `cannot pull ${image}: ${answer}`)
    const cause = this.#hasCredentials
      ? `the account in ${secret} is wrong or has no read access`
      : `needs an account in ${secret}, or a credential helper on this node; a deployer needs --grant registries`
    return new Error(`${answer}: ${image} does not exist, or ${cause}`)
  }
}

const readSmall = async (chunks: AsyncIterable<Buffer>): Promise<Buffer> =>
  await buffer(limitBytes(chunks, JSON_BYTES_MAX, () => new Error('a manifest or configuration is larger than 4 MiB')))

const jsonIn = async (response: IncomingMessage): Promise<unknown> =>
  await readSmall(response).then(parseJson, () => null)

function explainTls(error: Error): never {
  const setting = 'in the hypervisor role\'s "registries" setting'
  if (/wrong version number|packet length too long/.test(error.message))
    throw new Error(`the registry does not support HTTPS; to use plain HTTP, give it "plainHttp" ${setting}`)
  if (/self.signed|unable to (verify|get)/.test(error.message))
    throw new Error(`${error.message}; for a private CA, give the registry a "caFile" ${setting}`)
  throw error
}
