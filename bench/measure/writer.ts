/**
 * Writes to a cluster, and measures the longest time without an acknowledged write.
 *
 * It uses node:http for every product, with two patterns:
 *
 *  - `continuous`: a small write to each member every 12 ms, without retries and without waiting for earlier ones. It
 *    shows short pauses exactly.
 *  - `sequential`: one write at a time, as most programs do. A write that fails or takes 5 s is tried again at the next
 *    member.
 */
import { Agent, type RequestOptions, request } from 'node:http'

export interface Target {
  readonly name: string
  /** Address, path and headers of a write request. */
  readonly request: RequestOptions
  readonly body: (number: number) => string
  /** Whether an answer with status 200 acknowledges the write. */
  readonly isAcknowledged: (answer: string) => boolean
}

const TIMEOUT_MS = 5_000
/** Time between two writes to the same member. */
const WRITE_INTERVAL_MS = 12
/** Pause of the sequential pattern after a write that failed. */
const RETRY_MS = 20

export class Writer {
  readonly #targets: readonly Target[]
  readonly #agents: readonly Agent[]
  readonly #acknowledgedAt: number[] = []
  readonly #timer: NodeJS.Timeout | undefined
  readonly #abort = new AbortController()
  #count = 0

  constructor(targets: readonly Target[], pattern: 'continuous' | 'sequential' = 'continuous') {
    this.#targets = targets
    this.#agents = targets.map(() => new Agent({ keepAlive: true }))
    if (pattern === 'continuous')
      this.#timer = setInterval(() => void this.#write(this.#count, this.#count++), WRITE_INTERVAL_MS / targets.length)
    else void this.#writeSequentially()
  }

  /** Number of acknowledged writes. */
  get acknowledged(): number {
    return this.#acknowledgedAt.length
  }

  /** The longest time between two acknowledgements, of which at least the second came after `since`. */
  gapMs(since: number): number {
    const after = this.#acknowledgedAt.findIndex(at => at > since)
    if (after === -1) return Number.POSITIVE_INFINITY
    const times = this.#acknowledgedAt.slice(Math.max(0, after - 1))
    return times.reduce((longest, at, index) => Math.max(longest, at - (times[index - 1] ?? at)), 0)
  }

  /** Time of the first acknowledgement, by `performance.now()`. */
  get firstAt(): number {
    return this.#acknowledgedAt[0] ?? Number.POSITIVE_INFINITY
  }
  get lastAt(): number {
    return this.#acknowledgedAt.at(-1) ?? 0
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#abort.abort()
    for (const agent of this.#agents) agent.destroy()
  }

  async #writeSequentially(): Promise<void> {
    for (let member = 0; !this.#abort.signal.aborted;) {
      if (await this.#write(member, this.#count)) {
        this.#count++
      } else {
        member++
        await new Promise(resolve => setTimeout(resolve, RETRY_MS))
      }
    }
  }

  /** @returns whether it was acknowledged */
  async #write(member: number, number: number): Promise<boolean> {
    const index = member % this.#targets.length
    const target = this.#targets[index]
    if (target === undefined) return false
    const body = target.body(number)
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const options: RequestOptions = {
      ...target.request,
      agent: this.#agents[index],
      signal: this.#abort.signal,
      method: 'POST',
      headers: {
        ...(target.request.headers as Record<string, string>),
        'content-type': 'application/json',
        'content-length': Buffer.byteLength(body)
      }
    }
    const sent = request(options, answer => {
      let text = ''
      answer.setEncoding('utf8')
      answer.on('data', chunk => {
        text += String(chunk)
      })
      answer.on('error', () => resolve(false)) // An incomplete answer acknowledges nothing.
      answer.on('end', () => resolve(answer.statusCode === 200 && target.isAcknowledged(text)))
    })
    sent.setTimeout(TIMEOUT_MS, () => sent.destroy())
    sent.on('error', () => resolve(false)) // The member may be down.
    sent.end(body)
    const isAcknowledged = await promise
    if (isAcknowledged) this.#acknowledgedAt.push(performance.now())
    return isAcknowledged
  }
}
