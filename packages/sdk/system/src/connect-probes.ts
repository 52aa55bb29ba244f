/**
 * Probes that are repeated at a low rate: which of many TCP ports take no connections, and whether a role's own server
 * answers.
 */
import type { NetConnectOpts } from 'node:net'
import { runProbe } from './probe.ts'

export interface Endpoint {
  readonly host: string
  readonly port: number
}

/** An endpoint that has accepted a connection is not probed again for this long. */
const REPEAT_MS = 60_000
const TIMEOUT_MS = 1_000
const PROBES_MAX = 64

const keyOf = ({ host, port }: Endpoint): string => `${host} ${port}`

export class ConnectProbes {
  /** The last probe of each endpoint; `failure` is empty if it has passed. */
  #results = new Map<string, { readonly atMs: number; readonly failure: string }>()

  /** Why the last connection to an endpoint has failed; empty if it has not, or there was none yet. */
  failureOf(endpoint: Endpoint): string {
    return this.#results.get(keyOf(endpoint))?.failure ?? ''
  }

  /**
   * Probe the endpoints that are new, have failed, or are due, and forget all others.
   *
   * @param suspects - those of them that are probed although they are not due
   */
  async update(endpoints: readonly Endpoint[], suspects: readonly Endpoint[] = []): Promise<void> {
    const all = new Map(endpoints.map(endpoint => [keyOf(endpoint), endpoint]))
    const suspected = new Set(suspects.map(keyOf))
    this.#results = new Map([...this.#results].filter(([key]) => all.has(key)))
    const atMs = performance.now()
    const due = [...all]
      .map(([key, endpoint]) => ({ key, endpoint, atMs: -REPEAT_MS, failure: '', ...this.#results.get(key) }))
      .filter(last => last.failure !== '' || suspected.has(last.key) || atMs - last.atMs >= REPEAT_MS)
      .sort((one, other) => one.atMs - other.atMs)
    await Promise.all(
      due.slice(0, PROBES_MAX).map(async ({ key, endpoint: { host, port } }) => {
        const { ok, reason } = await runProbe({ type: 'tcp', host, port }, { timeoutMs: TIMEOUT_MS })
        this.#results.set(key, { atMs, failure: ok ? '' : reason })
      })
    )
  }
}

/** The time in which a server must answer its own role. */
export const ANSWER_MS = 3_000

/** The address at which this node reaches a listener of its own. */
export const localAddressFor = (host: string): string =>
  host === '0.0.0.0' ? '127.0.0.1' : host === '::' ? '::1' : host

/**
 * Send a request, and return the first bytes of the answer. The kernel accepts connections even for a frozen server.
 */
export const firstAnswer = (to: NetConnectOpts, request: string | Buffer): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const socket = process.getBuiltinModule('node:net').connect({ ...to, timeout: ANSWER_MS })
    socket.on('error', reject).on('end', () => reject(new Error('connection closed')))
    socket.on('timeout', () => socket.destroy(new Error('timeout')))
    socket.on('data', (answer: Buffer) => {
      socket.destroy()
      resolve(answer)
    })
    socket.write(request)
  })

/** The verdict of a role on its own server. One failed probe may be a restart or a lost packet, so it takes two. */
export class SelfCheck {
  /** How often to call `run`. After a success, one call is skipped. */
  static readonly EVERY_MS = 5_000
  #last: 'passed' | 'skipped' | 'failed' = 'skipped'
  /** Why the server does not answer; empty if it does. */
  failure = ''

  /** @param probe - returns why it has failed, or an empty string */
  async run(probe: () => Promise<string>): Promise<void> {
    if (this.#last === 'passed') {
      this.#last = 'skipped'
      return
    }
    const failure = await probe()
    this.failure = this.#last === 'failed' ? failure : ''
    this.#last = failure === '' ? 'passed' : 'failed'
  }
}
