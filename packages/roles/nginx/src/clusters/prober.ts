/**
 * Probes a balancer of another cluster: asks whether it has instances for a route, and how fast they answer. The nginx
 * there answers the probe itself, so no application sees it.
 */

import type { IncomingMessage } from 'node:http'
import type { Endpoint } from '@hivemind/system'
import * as z from 'zod'
import { ConnectionPool, readBody, sendRequest } from '../http-sender.ts'
import { CLUSTER_HEADER, CLUSTERS_SECRET, type Cluster, isPrivate } from '../routes/clusters.ts'
import type { Route } from '../routes/route.ts'
import { markOf } from './marks.ts'

const TIMEOUT_MS = 2_000
const ANSWER_MAX = 1_024
/** An address for documentation (RFC 5737), since a probe has no client. */
const CLIENT = '192.0.2.1'

/** The answer to a probe, as `lua/visitors.lua` writes it. */
const report = z.object({ cluster: z.string(), instances: z.int(), ms: z.number().min(0), isOverloaded: z.boolean() })

export type Probe =
  | (z.output<typeof report> & { readonly wayMs: number })
  /** `isSilent` means that no answer came. Unlike a refusal, that may be temporary. */
  | { readonly failure: string; readonly isSilent: boolean }

const REFUSALS: ReadonlyMap<unknown, string> = new Map([
  ['secret', `it does not accept the secret ${CLUSTERS_SECRET} of this cluster`],
  ['clock', 'its clock differs by more than five minutes'],
  [
    'proxy',
    "one of its trusted proxies hides the client address; use its balancers' addresses, or add this cluster's to " +
      'its trustedProxies'
  ]
])

export class Prober {
  readonly #pool: ConnectionPool

  /** @param authorities - the file with the certificates that nginx trusts */
  constructor(authorities?: string) {
    this.#pool = new ConnectionPool({ authorities })
  }

  /** Send one probe. A failure is part of the result, so this never rejects. */
  async probe(route: Pick<Route, 'host' | 'path'>, cluster: Cluster, peer: Endpoint, key: string): Promise<Probe> {
    if (!cluster.secure && !isPrivate(peer.host))
      return { failure: `its address ${peer.host} is not private, so it needs https://`, isSilent: false }
    const host = route.host === '*' ? 'hivemind.invalid' : route.host.replace('*', 'hivemind-probe')
    const path = encodeURI(route.path)
    const mark = markOf(key, { kind: 'probe', scheme: 'https', client: CLIENT, method: 'GET', host, path }, Date.now())
    const request = { method: 'GET', path, headers: { host, [CLUSTER_HEADER]: mark, 'x-forwarded-for': CLIENT } }
    try {
      const transport = this.#pool.transportTo(peer, cluster.secure ? { name: cluster.host } : null)
      const response = await sendRequest(transport, request, { timeoutMs: TIMEOUT_MS })
      const found = parseReport(await readBody(response, ANSWER_MAX))
      if (found === null) return { failure: refusalOf(response.message), isSilent: false }
      return { ...found, wayMs: response.totalMs }
    } catch (error) {
      return { failure: (error as Error).message, isSilent: true }
    }
  }

  close(): void {
    this.#pool.close()
  }
}

const refusalOf = ({ headers, statusCode }: IncomingMessage): string =>
  REFUSALS.get(headers['x-hivemind-refused']) ??
  `it answers with status ${statusCode}: it has no such route with --clusters, or the route is in maintenance`

/** @returns null if the body is not a report, as when an application has answered in place of nginx */
function parseReport(body: Buffer | null): z.output<typeof report> | null {
  try {
    return report.parse(JSON.parse(String(body)))
  } catch {
    return null
  }
}
