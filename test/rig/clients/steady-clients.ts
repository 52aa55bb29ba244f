/** Clients that use a cluster without a pause, and remember each failure. Starts ssh. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import type { RequestOptions } from 'node:https'
import { setTimeout as delay } from 'node:timers/promises'
import { until } from '../until.ts'
import { send } from './http.ts'

const PAUSE_MS = 100

/** Repeats a request until it is stopped. */
export class SteadyClient {
  readonly name: string
  readonly failures: string[] = []
  #answers = 0
  #isStopped = false

  constructor(name: string, request: () => Promise<string>, expected: RegExp) {
    this.name = name
    void this.#repeat(request, expected)
  }

  /** Wait for a request that begins after this call, and is answered as expected. */
  async served(): Promise<void> {
    const before = this.#answers
    await until(`an answer to ${this.name}`, async () => this.#answers > before + 1).catch((error: Error) => {
      throw new Error(`${error.message}; last failure: ${this.failures.at(-1)}`)
    })
  }

  stop(): void {
    this.#isStopped = true
  }

  async #repeat(request: () => Promise<string>, expected: RegExp): Promise<void> {
    while (!this.#isStopped) {
      const answer = await request().catch((error: Error) => `error: ${error.message}`)
      if (expected.test(answer)) this.#answers++
      else this.failures.push(answer)
      await delay(PAUSE_MS)
    }
  }
}

/** A request on a connection of its own; over TLS if `ca` is given. @returns status and body */
export async function get(options: RequestOptions): Promise<string> {
  const { status, body } = await send(options)
  return `${status} ${body}`
}

/** One ssh session through a proxy, to a server that returns what it gets. */
export class Tunnel {
  readonly #ssh: ChildProcessWithoutNullStreams
  #output = ''
  #lines = 0

  constructor(key: string, proxy: string, target: string) {
    const options = ['IdentitiesOnly=yes', 'StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'BatchMode=yes']
    const words = ['-F', 'none', '-q', '-i', key, ...options.flatMap(option => ['-o', option]), '-W', target]
    this.#ssh = spawn('ssh', [...words, `ssh://nobody@${proxy}`])
    this.#ssh.stdout.on('data', part => {
      this.#output += String(part)
    })
    this.#ssh.stdin.on('error', () => {})
  }

  /** Send a line. @returns `echoed` when it has come back, or `ended` with the session */
  async echo(): Promise<'echoed' | 'ended'> {
    const line = `line ${++this.#lines}\n`
    this.#ssh.stdin.write(line)
    return await until('the echo', async () =>
      this.#output.endsWith(line) ? 'echoed' : this.#ssh.exitCode !== null && 'ended'
    )
  }

  close(): void {
    this.#ssh.kill()
  }
}
