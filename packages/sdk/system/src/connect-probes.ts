/** Finds out which of many TCP ports take no connections, without connecting to each of them all the time. */
import { runProbe } from './probe.ts'

export interface Endpoint { readonly host: string, readonly port: number }

/** An endpoint that has accepted a connection is not probed again for this long. */
const REPEAT_MS = 60_000
const TIMEOUT_MS = 1_000
const PROBES_MAX = 64

const keyOf = ({ host, port }: Endpoint): string => `${host} ${port}`

export class ConnectProbes {
  /** The last probe of each endpoint; `failure` is empty if it has passed. */
  #results = new Map<string, { readonly atMs: number, readonly failure: string }>()

  /** Why the last connection to an endpoint has failed; empty if it has not, or there was none yet. */
  failureOf (endpoint: Endpoint): string { return this.#results.get(keyOf(endpoint))?.failure ?? '' }

  /**
   * Probe the endpoints that are new, have failed, or are due, and forget all others.
   *
   * @param suspects - those of them that are probed although they are not due
   */
  async update (endpoints: readonly Endpoint[], suspects: readonly Endpoint[] = []): Promise<void> {
    const all = new Map(endpoints.map(endpoint => [keyOf(endpoint), endpoint]))
    const suspected = new Set(suspects.map(keyOf))
    this.#results = new Map([...this.#results].filter(([key]) => all.has(key)))
    const atMs = performance.now()
    const due = [...all]
      .map(([key, endpoint]) => ({ key, endpoint, atMs: -REPEAT_MS, failure: '', ...this.#results.get(key) }))
      .filter(last => last.failure !== '' || suspected.has(last.key) || atMs - last.atMs >= REPEAT_MS)
      .sort((one, other) => one.atMs - other.atMs)
    await Promise.all(due.slice(0, PROBES_MAX).map(async ({ key, endpoint: { host, port } }) => {
      const { ok, reason } = await runProbe({ type: 'tcp', host, port }, { timeoutMs: TIMEOUT_MS })
      this.#results.set(key, { atMs, failure: ok ? '' : reason })
    }))
  }
}
