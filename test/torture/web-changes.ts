/** Changes instances and routes while requests are sent, and remembers what answers may show. */
import { type ChildProcess, spawn } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { Agent } from 'node:https'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { draw, type RandomSource } from '@hivemind/base'
import { runSystem, until } from '../rig/index.ts'
import type { Balancer } from '../rig/steps/balancers.ts'
import { HOST, send } from './web-requests.ts'

const INSTANCE = fileURLToPath(new URL('./web-instance.ts', import.meta.url))
/** Time between two changes. */
const CHANGE_MS = 250
/** One that was replaced gets no new requests after this time, and has answered the last ones. */
const DRAIN_MS = 6_000
/** Of the instances of a service, one is killed in this time, so that there is always another one. */
const KILL_MS = 2_000
/** Requests may still get a route of before when another one has shown the new one. */
const RELOADED_MS = 2_000

interface Instance {
  readonly process: ChildProcess
  readonly port: number
}
interface Version {
  readonly version: number
  loadedAt: number
}

export class WebChanges {
  readonly #balancers: readonly Balancer[]
  readonly #services: readonly string[]
  readonly #chance: RandomSource
  readonly #processes = new Set<ChildProcess>()
  /** By service and node, of which each has one. */
  readonly #instances = new Map<string, Instance>()
  readonly #versions = new Map<string, Version[]>()
  /** Serial numbers. */
  readonly #certificates = new Set<string>()
  readonly #kills: Array<{ readonly service: string; readonly port: number; readonly atMs: number }> = []
  readonly #waiting: Array<Promise<void>> = []
  readonly #counts = { replaced: 0, routes: 0, others: 0 }

  constructor(balancers: readonly Balancer[], services: readonly string[], chance: RandomSource) {
    this.#balancers = balancers
    this.#services = services
    this.#chance = chance
  }

  async start(): Promise<void> {
    for (const service of this.#services) {
      for (const balancer of this.#balancers) await this.#startInstance(service, balancer)
      await this.#changeRoute(service)
    }
    await this.#renewCertificate()
    await Promise.all(this.#waiting)
    const look = { service: this.#services[0] ?? '', method: 'GET', rest: '/', body: Buffer.alloc(0) } as const
    for (const balancer of this.#balancers)
      await until('the certificate', async () =>
        this.hasCertificate((await send(balancer, look, new Agent())).certificate ?? '')
      )
  }

  /** Make random changes until the signal. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const service = this.#services[draw(this.#chance, this.#services.length)] ?? ''
      const balancer = this.#balancers[draw(this.#chance, this.#balancers.length)] as Balancer
      const change = draw(this.#chance, 5)
      if (change === 0) await this.#changeRoute(service)
      else if (change === 1) await this.#changeOther()
      else if (change === 2) await this.#renewCertificate()
      else if (change === 3) await this.#replace(service, balancer)
      else await this.#kill(service, balancer)
      await delay(CHANGE_MS)
    }
    await Promise.all(this.#waiting)
  }

  /** The versions of a route that a request may get that was sent at some time and has been answered now. */
  versionsOf(service: string, sentAt: number): readonly [from: number, to: number] {
    const versions = this.#versions.get(service) ?? []
    const loaded = versions.findLast(({ loadedAt }) => loadedAt + RELOADED_MS < sentAt)
    return [loaded?.version ?? 1, versions.at(-1)?.version ?? 1]
  }

  /** Whether a certificate with this serial number was imported. A resumed session has none. */
  hasCertificate(serialNumber: string): boolean {
    return this.#certificates.has(serialNumber)
  }

  /** Whether the instance with a port was killed, not only replaced. */
  wasKilled(port: number): boolean {
    return this.#kills.some(kill => kill.port === port)
  }

  summary(): string {
    const { replaced, routes, others } = this.#counts
    return (
      `${this.#kills.length} instances killed, ${replaced} replaced, ` +
      `${this.#certificates.size} certificates, ${routes + others} changes of routes`
    )
  }

  killInstances(): void {
    for (const process of this.#processes) process.kill('SIGKILL')
  }

  async #ask({ agent }: Balancer, role: string, ask: string, input: object): Promise<void> {
    await agent.client.call('role-ask', { params: { name: role, ask }, body: { input: { ...input } } })
  }

  async #startInstance(service: string, balancer: Balancer): Promise<void> {
    const child = spawn(process.execPath, [INSTANCE, service], { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#processes.add(child)
    child.on('exit', () => this.#processes.delete(child))
    const port = Number(await once(child.stdout, 'data'))
    await until('the role host', async () => {
      await this.#ask(balancer, 'host', 'register', { name: service, port, address: '127.0.0.1' })
      return true
    })
    this.#instances.set(`${service} ${balancer.agent.name}`, { process: child, port })
  }

  async #kill(service: string, balancer: Balancer): Promise<void> {
    if (this.#kills.some(kill => kill.service === service && kill.atMs > performance.now() - KILL_MS)) return
    const killed = this.#instances.get(`${service} ${balancer.agent.name}`) as Instance
    this.#kills.push({ service, port: killed.port, atMs: performance.now() })
    killed.process.kill('SIGKILL')
    await this.#startInstance(service, balancer)
  }

  async #replace(service: string, balancer: Balancer): Promise<void> {
    const old = this.#instances.get(`${service} ${balancer.agent.name}`)
    await this.#startInstance(service, balancer)
    this.#counts.replaced++
    this.#waiting.push(
      delay(DRAIN_MS).then(() => {
        old?.process.kill('SIGKILL')
      })
    )
  }

  async #changeRoute(service: string): Promise<void> {
    const versions = this.#versions.get(service) ?? []
    this.#versions.set(service, versions)
    const changed = { version: versions.length + 1, loadedAt: Number.POSITIVE_INFINITY }
    versions.push(changed)
    this.#counts.routes++
    const to = [`service:${service}/${service}-${changed.version}`]
    const [first] = this.#balancers as [Balancer]
    const path = `${HOST}/${service}`
    if (changed.version === 1) await this.#ask(first, 'nginx', 'route-add', { match: path, to, https: 'on' })
    else await this.#ask(first, 'nginx', 'route-change', { route: path, to })
    this.#waiting.push(this.#waitUntilLoaded(service, changed))
  }

  async #waitUntilLoaded(service: string, changed: Version): Promise<void> {
    const look = { service, method: 'GET', rest: '/', body: Buffer.alloc(0) } as const
    for (const balancer of this.#balancers)
      await until(`version ${changed.version} of ${service}`, async () => {
        const [, version] = /"url":"\/[a-z]+-(\d+)\//.exec((await send(balancer, look, false)).text) ?? []
        return Number(version) >= changed.version
      })
    changed.loadedAt = performance.now()
  }

  async #renewCertificate(): Promise<void> {
    const file = runSystem(
      'openssl',
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-days',
      '90',
      '-subj',
      `/CN=${HOST}`,
      '-addext',
      `subjectAltName=DNS:${HOST}`,
      '-keyout',
      '-',
      '-out',
      '-'
    )
    this.#certificates.add(new X509Certificate(file.slice(file.indexOf('-----BEGIN CERT'))).serialNumber)
    await this.#ask(this.#balancers[0] as Balancer, 'certificates', 'certificate-import', { file })
  }

  /** Add or remove a route that gets no requests. */
  async #changeOther(): Promise<void> {
    const [first] = this.#balancers as [Balancer]
    if (this.#counts.others++ % 2 === 0)
      await this.#ask(first, 'nginx', 'route-add', { match: 'other.test', to: ['service:red'] })
    else await this.#ask(first, 'nginx', 'route-remove', { route: 'other.test' })
  }
}
