/**
 * Connects to a guest again and again, and measures for how long that fails. Only its kernel answers, because an
 * emulated guest would need longer for a page than it pauses.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'

const PORT = 80
const PERIOD_MS = 20
/** The kernel repeats a lost SYN only after a second, so a new connection notices the end of a pause sooner. */
const TIMEOUT_MS = 100

export class GuestClient {
  readonly #address: string
  readonly #end = new AbortController()
  #lastMs = performance.now()
  #longestMs = 0
  answered = 0

  constructor(address: string) {
    this.#address = address
  }

  async run(): Promise<void> {
    this.#lastMs = performance.now()
    while (!this.#end.signal.aborted) {
      if (await canConnect(this.#address)) {
        this.answered++
        this.#longestMs = Math.max(this.#longestMs, this.#silentMs)
        this.#lastMs = performance.now()
      }
      await delay(PERIOD_MS)
    }
  }

  get #silentMs(): number {
    return Math.max(0, performance.now() - this.#lastMs - PERIOD_MS)
  }

  /** The longest pause since the last call. */
  takeLongestMs(): number {
    const longestMs = Math.round(Math.max(this.#longestMs, this.#silentMs))
    this.#longestMs = 0
    return longestMs
  }

  stop(): void {
    this.#end.abort()
  }
}

async function canConnect(host: string): Promise<boolean> {
  const socket = connect({ host, port: PORT })
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(TIMEOUT_MS) })
    return true
  } catch {
    return false
  } finally {
    socket.on('error', () => {}).destroy()
  }
}
