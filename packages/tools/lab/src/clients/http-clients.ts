/** Clients that send requests to the balancers at a given rate, whether earlier ones are answered or not. */

// An import of node:http would load its WebSocket client at the start of every command, which takes 20 ms.
const { Agent, request } = process.getBuiltinModule('node:http')

interface RequestFigures {
  readonly sent: number
  readonly answered: number
  /** Without an answer, or with an error. */
  readonly failed: number
  readonly medianMs: number
  readonly p99Ms: number
  readonly longestMs: number
  /** Median of the last seconds. */
  readonly recentMs: number
  /** Why requests failed; the first few. */
  readonly problems: readonly string[]
}

const PROBLEMS_MAX = 10
const RECENT_MS = 3_000
const TIMEOUT_MS = 60_000

export class HttpClients {
  readonly #urls: readonly string[]
  readonly #host: string
  readonly #agent = new Agent({ keepAlive: true })
  readonly #times: number[] = []
  #recent: ReadonlyArray<{ readonly atMs: number; readonly ms: number }> = []
  readonly #problems: string[] = []
  #sent = 0
  #failed = 0
  #isStopped = false

  /** @param urls - one of each balancer @param host - name that all of them are asked for */
  constructor(urls: readonly string[], host: string) {
    this.#urls = urls
    this.#host = host
  }

  get open(): number {
    return this.#sent - this.#times.length - this.#failed
  }
  get sent(): number {
    return this.#sent
  }

  get figures(): RequestFigures {
    const times = this.#times.toSorted((one, other) => one - other)
    const sinceMs = performance.now() - RECENT_MS
    const recent = this.#recent
      .filter(({ atMs }) => atMs > sinceMs)
      .map(({ ms }) => ms)
      .sort((one, other) => one - other)
    return {
      sent: this.#sent,
      answered: times.length,
      failed: this.#failed,
      medianMs: quantile(times, 0.5),
      p99Ms: quantile(times, 0.99),
      longestMs: quantile(times, 1),
      recentMs: quantile(recent, 0.5),
      problems: this.#problems
    }
  }

  /** Send a request to the next balancer. */
  send(): void {
    const url = this.#urls[this.#sent++ % this.#urls.length] ?? ''
    void this.ask(url).then(
      ms => {
        this.#times.push(ms)
        const atMs = performance.now()
        this.#recent = [...this.#recent.filter(one => atMs - one.atMs < RECENT_MS), { atMs, ms }]
      },
      (error: Error) => {
        if (this.#isStopped) return
        this.#failed++
        if (this.#problems.length < PROBLEMS_MAX) this.#problems.push(`${url}: ${error.message}`)
      }
    )
  }

  /** @returns the milliseconds until the end of the answer @throws when the request fails */
  async ask(url: string): Promise<number> {
    const startedMs = performance.now()
    return await new Promise((resolve, reject) => {
      const asked = request(url, { agent: this.#agent, headers: { host: this.#host }, timeout: TIMEOUT_MS }, answer => {
        answer
          .on('error', reject)
          .on('end', () => {
            if (answer.statusCode === 200) resolve(performance.now() - startedMs)
            else reject(new Error(`status ${answer.statusCode}`))
          })
          .resume()
      })
      asked.on('error', reject).on('timeout', () => asked.destroy(new Error(`no answer in ${TIMEOUT_MS / 1_000} s`)))
      asked.end()
    })
  }

  stop(): void {
    this.#isStopped = true
    this.#agent.destroy()
  }
}

/** @param sorted - ascending */
const quantile = (sorted: readonly number[], part: number): number =>
  Math.round(sorted[Math.max(0, Math.ceil(sorted.length * part) - 1)] ?? 0)
