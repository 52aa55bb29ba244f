/** A cluster of one agent, with nginx and the instance of a shop. Starts processes, which use 127.0.0.0/8. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { type Cleanup, freePort, type Site, startSite, until } from '../../rig/index.ts'
import { askStatus, endPrograms } from '../../rig/steps/balancers.ts'

export const HOST = 'shop.test'
const INSTANCE = fileURLToPath(new URL('./instance.ts', import.meta.url))

/** @param slots - each takes 20 requests a second */
export async function startShop(cleanup: Cleanup, name: string, slots: number, secret: string): Promise<Shop> {
  const site = await startSite({ cleanup, timeout: '60s' })
  site.cleanup.add(() => endPrograms(site))
  const port = await freePort()
  await site.run('role enable host')
  await site.run(`role enable nginx --set port=${port} --set address=127.0.0.1`)
  await site.run('secret set nginx.clusters --roles nginx', { input: secret })
  await until('nginx', async () => (await askStatus({ host: '127.0.0.1', port }, HOST)) === 404)
  const shop = new Shop(site, name, port, slots)
  await shop.startInstance()
  return shop
}

/** The program that answers behind the balancer of a site. */
export class Shop {
  readonly site: Site
  readonly name: string
  /** Of the balancer. */
  readonly port: number
  readonly #slots: number
  #instance: ChildProcess | null = null
  instancePort = 0
  /** The paths that its instances have got. */
  readonly handled: string[] = []

  constructor(site: Site, name: string, port: number, slots: number) {
    this.site = site
    this.port = port
    this.name = name
    this.#slots = slots
    site.cleanup.add(() => this.killInstance())
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`
  }

  async startInstance(): Promise<void> {
    const words = [INSTANCE, this.name, String(this.#slots)]
    const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#instance = child
    const lines = createInterface(child.stdout)
    const [port = ''] = (await once(lines, 'line')) as string[]
    lines.on('line', line => this.handled.push(line))
    this.instancePort = Number(port)
    await this.site.run(`service register shop --port ${port} --check http://127.0.0.1:${port}/healthz`)
  }

  killInstance(): void {
    this.#instance?.kill('SIGKILL')
  }

  /** Wait until the route has an instance, and the other cluster takes its requests. */
  async isReady(): Promise<void> {
    await until(`the route of ${this.name}`, async () => {
      const shown = await this.site.run(`route show ${HOST} -o json`)
      return shown.includes('"state": "ready"') && shown.includes(`"port": ${this.instancePort}`)
    })
  }

  get accessLog(): string {
    return readFileSync(join(this.site.a.dataDir, 'roles/nginx/access.log'), 'utf8')
  }
}
