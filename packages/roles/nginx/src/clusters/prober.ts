/** Asks a balancer of another cluster what a request of a route would meet there. Its nginx answers by itself. */
import { readFileSync } from 'node:fs'
import { Agent as HttpAgent, type IncomingMessage, request } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import { createSecureContext } from 'node:tls'
import type { Endpoint } from '@hivemind/system'
import * as z from 'zod'
import { CERTIFICATES } from '../nginx/files.ts'
import type { Route } from '../routes/route.ts'
import { CLUSTERS_SECRET, MARK, markOf } from './marks.ts'
import { type Cluster, isPrivate } from './settings.ts'

const TIMEOUT_MS = 2_000
const ANSWER_MAX = 1_024
/** An address for documentation (RFC 5737), since a probe has no client. */
const CLIENT = '192.0.2.1'

/** As `lua/visitors.lua` writes it. */
const report = z.object({ cluster: z.string(), instances: z.int(), ms: z.number().min(0), isOverloaded: z.boolean() })

export type Probe =
  | z.output<typeof report> & { readonly wayMs: number }
  /** `isSilent` if nothing came, which may pass. */
  | { readonly failure: string, readonly isSilent: boolean }

const REFUSALS: ReadonlyMap<unknown, string> = new Map([
  ['secret', `it does not accept the secret ${CLUSTERS_SECRET} of this cluster`],
  ['clock', 'its clock differs by more than five minutes'],
  ['proxy', 'a proxy that it trusts hides the client; name its balancers, or add ours to its trustedProxies']
])

export class Prober {
  readonly #authorities: string
  readonly #plain = new HttpAgent({ keepAlive: true })
  #secure: HttpsAgent | null = null

  /** @param authorities - the file with the certificates that nginx trusts */
  constructor (authorities = CERTIFICATES) { this.#authorities = authorities }

  /** Never rejects. */
  async probe (route: Pick<Route, 'host' | 'path'>, cluster: Cluster, at: Endpoint, key: string): Promise<Probe> {
    if (!cluster.secure && !isPrivate(at.host))
      return { failure: `its address ${at.host} is not private, so it needs https://`, isSilent: false }
    const host = route.host === '*' ? 'hivemind.invalid' : route.host.replace('*', 'hivemind-probe')
    const path = encodeURI(route.path)
    const mark = markOf(key, { kind: 'probe', scheme: 'https', client: CLIENT, method: 'GET', host, path }, Date.now())
    const startedAt = performance.now()
    try {
      const answer = await new Promise<IncomingMessage>((resolve, reject) =>
        request(
          {
            ...at,
            path,
            headers: { host, [MARK]: mark, 'x-forwarded-for': CLIENT },
            signal: AbortSignal.timeout(TIMEOUT_MS),
            ...(cluster.secure
              ? { protocol: 'https:', agent: this.#secureAgent(), servername: cluster.host }
              : { agent: this.#plain })
          },
          resolve
        )
          .on('error', reject)
          .end()
      )
      const wayMs = performance.now() - startedAt
      const found = report.safeParse(await readJson(answer)).data
      return found === undefined ? { failure: refusalOf(answer), isSilent: false } : { ...found, wayMs }
    } catch (error) {
      const { name, message } = error as Error
      return { failure: name === 'AbortError' ? `no answer in ${TIMEOUT_MS} ms` : message, isSilent: true }
    }
  }

  #secureAgent (): HttpsAgent {
    this.#secure ??=
      new HttpsAgent({ keepAlive: true, secureContext: createSecureContext({ ca: readFileSync(this.#authorities) }) })
    return this.#secure
  }

  close (): void {
    this.#plain.destroy()
    this.#secure?.destroy()
  }
}

const refusalOf = ({ headers, statusCode }: IncomingMessage): string => REFUSALS.get(headers['x-hivemind-refused']) ??
  `it answers with status ${statusCode}: it has no such route with --clusters, or that is in maintenance`

/** @returns null for anything but a short text of JSON */
async function readJson (answer: IncomingMessage): Promise<unknown> {
  let text = ''
  for await (const part of answer) {
    text += String(part)
    if (text.length > ANSWER_MAX) return null
  }
  try {
    return JSON.parse(text)
  } catch { return null }
}
