/** A cluster of one agent, with nginx and the instance of a shop. Starts processes, which use 127.0.0.0/8. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { Site as Fleet, freePort, until } from '../../rig/index.ts'
import { askStatus, endPrograms, stopBalancers } from '../../rig/steps/balancers.ts'

export const HOST = 'shop.test'
const INSTANCE = fileURLToPath(new URL('./instance.ts', import.meta.url))

export class Site {
  readonly name: string
  readonly #slots: number
  readonly #site = new Fleet()
  #instance: ChildProcess | null = null
  port = 0
  instancePort = 0
  /** The paths that its instances have got. */
  readonly handled: string[] = []

  /** @param slots - each takes 20 requests a second */
  constructor(name: string, slots: number) {
    this.name = name
    this.#slots = slots
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`
  }

  async run(words: readonly string[], input = ''): Promise<string> {
    return await this.#site.a.run(words, '--timeout', '60s', { input })
  }

  async start(secret: string): Promise<void> {
    await this.#site.init('a')
    this.port = await freePort()
    await this.run(['role', 'enable', 'host'])
    await this.run(['role', 'enable', 'nginx', '--set', `port=${this.port}`, '--set', 'address=127.0.0.1'])
    await this.run(['secret', 'set', 'nginx.clusters', '--roles', 'nginx'], secret)
    await until('nginx', async () => (await askStatus({ host: '127.0.0.1', port: this.port }, HOST)) === 404)
    await this.startInstance()
  }

  async startInstance(): Promise<void> {
    const words = [INSTANCE, this.name, String(this.#slots)]
    const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#instance = child
    const lines = createInterface(child.stdout)
    const [port = ''] = (await once(lines, 'line')) as string[]
    lines.on('line', line => this.handled.push(line))
    this.instancePort = Number(port)
    await this.run(['service', 'register', 'shop', '--port', port, '--check', `http://127.0.0.1:${port}/healthz`])
  }

  killInstance(): void {
    this.#instance?.kill('SIGKILL')
  }

  /** Wait until the route has an instance, and the other cluster takes its requests. */
  async isReady(): Promise<void> {
    await until(`the route of ${this.name}`, async () => {
      const shown = await this.run(['route', 'show', HOST, '-o', 'json'])
      return shown.includes('"state": "ready"') && shown.includes(`"port": ${this.instancePort}`)
    })
  }

  get accessLog(): string {
    return readFileSync(join(this.#site.a.dataDir, 'roles/nginx/access.log'), 'utf8')
  }

  async stop(): Promise<void> {
    this.killInstance()
    await stopBalancers(this.#site)
  }

  /** Without waiting, for exit handlers. */
  kill(): void {
    this.killInstance()
    endPrograms(this.#site)
    this.#site.cleanup.run()
  }
}
