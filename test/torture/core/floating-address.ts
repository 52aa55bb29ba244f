/**
 * Two balancers with a real nginx, one floating address, and a client that asks it all the time while the node that has
 * it fails.
 *
 * Uses network namespaces, and sends signals to agents, roles and nginx.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { commandLineOf } from '@hivemind/system'
import { cutsBetween } from '../../rig/hosts/network.ts'
import { isAlive, networkUnavailable, type Site, startSite, unavailable, until } from '../../rig/index.ts'
import type { SiteOptions } from '../../rig/site.ts'
import { AddressClient, longestPause } from './address-client.ts'

/** @returns why the address cannot be tested here; false if it can */
export const addressUnavailable = (): string | false => networkUnavailable() || unavailable('nginx', 'perl')

const ADDRESS = '198.18.0.100'
const ADDRESS_6 = 'fd00::100'
const VOTERS = ['a', 'b', 'c']
/** Nodes with an nginx, of which one has the address. */
const BALANCERS = ['a', 'b']
const STEADY_MS = 1_500
const other = (balancer: string): string => BALANCERS.find(name => name !== balancer) ?? ''

/** What happens to the node that has the address, and how soon the address must answer again. */
export const LIMITS_MS = {
  'planned move': 200,
  'nginx killed': 2_000,
  'nginx frozen': 2_000,
  'role killed': 2_000,
  'agent killed': 6_000,
  'node killed': 6_000,
  'node cut off': 6_000,
  'agent frozen': 6_000,
  'node frozen': 6_000
} as const
export type AddressFault = keyof typeof LIMITS_MS
export const ADDRESS_FAULTS = Object.keys(LIMITS_MS) as readonly AddressFault[]

export const startAddressSite = (options: SiteOptions): Promise<Site> =>
  startSite({ ...options, nodes: VOTERS.join(''), network: { hosts: [...VOTERS, 'client'] } })

/** The two nginx and the client, and the faults between them. */
export class FloatingAddress {
  readonly #site: Site
  readonly #nginx = new Map<string, ChildProcess>()
  /** Asks the IPv4 address. */
  #client: AddressClient | null = null

  constructor(site: Site) {
    this.#site = site
  }

  async start(): Promise<void> {
    for (const [at, name] of [...BALANCERS, 'client'].entries())
      this.#site.network.configure(name, `address add fd00::${at + 1}/64 dev eth0 nodad`)
    for (const name of BALANCERS) this.#startNginx(name)
    await this.#site.c.run('role enable floating-ip --on', BALANCERS.join())
    await this.#site.c.run('address add', `${ADDRESS}/24`, '--check', 'http://127.0.0.1:80/')
    this.#client = await this.#ask(ADDRESS)
  }

  get client(): AddressClient {
    if (this.#client === null) throw new Error('the cluster has not started')
    return this.#client
  }

  async #ask(ip: string): Promise<AddressClient> {
    const client = new AddressClient(this.#site.cleanup, this.#site.network, ip, BALANCERS)
    await until('the first answer', async () => client.answers.length > 0)
    return client
  }

  /** Add an IPv6 address, and move it. @returns the longest time without an answer */
  async moveIpv6(): Promise<number> {
    await this.#site.c.run('address add', `${ADDRESS_6}/64`, '--name', 'six')
    const client = await this.#ask(ADDRESS_6)
    const from = client.answers.length - 1
    const to = other(client.answers[from]?.node ?? '')
    await this.#site.c.run('address move six --to', to)
    await until('an answer of the other node', async () => client.answers.at(-1)?.node === to)
    return longestPause(client.answers.slice(from))
  }

  #startNginx(name: string): void {
    const file = this.#site.path(`nginx-${name}.conf`)
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      path => `${path}_temp_path ${this.#site.directory}/${name}-${path};`
    )
    writeFileSync(
      file,
      `daemon off; error_log stderr; pid ${file}.pid; worker_processes 1; events {}
      http { access_log off; ${paths.join(' ')}
        server { listen 80; listen [::]:80; location / { return 200 ${name}; } } }`
    )
    const [command = '', ...rest] = [...this.#site.network.prefix(name), 'nginx', '-c', file, '-e', 'stderr']
    this.#nginx.set(name, spawn(command, rest, { stdio: 'ignore', detached: true }))
  }

  /**
   * Inject a fault on the node that has the address, until the address answers again, and repair everything.
   *
   * @returns the longest time without an answer
   */
  async inject(fault: AddressFault): Promise<number> {
    await this.#steady()
    const from = this.client.answers.length - 1
    const node = this.client.answers[from]?.node ?? ''
    const isLocal = fault === 'role killed'
    const repair = await this.#disturb(fault, node)
    await until('an answer after the fault', async () => {
      const last = this.client.answers.at(-1)
      return last !== undefined && Date.now() - last.atMs < 200 && (isLocal || last.node !== node)
    })
    const count = this.client.answers.length
    await until('more answers', async () => this.client.answers.length > count + 50)
    const ms = longestPause(this.client.answers.slice(from))
    await repair()
    return ms
  }

  /** Wait until both balancers are ready, and the address has answered without a pause. */
  async #steady(): Promise<void> {
    await until('two balancers that are ready', async () => {
      const { item: nodes } = await this.#site.c.json<{ item: Array<{ ready: boolean }> }>('address show', ADDRESS)
      return nodes.filter(({ ready }) => ready).length === BALANCERS.length
    })
    await until('steady answers', async () => {
      const recent = this.client.answers.filter(({ atMs }) => atMs > Date.now() - STEADY_MS)
      const nodes = new Set(recent.map(({ node }) => node))
      return recent.length > STEADY_MS / 50 && longestPause(recent) < 200 && nodes.size === 1
    })
  }

  /** @returns how to repair it */
  async #disturb(fault: AddressFault, node: string): Promise<() => Promise<void>> {
    const agent = this.#site.node(node)
    switch (fault) {
      case 'planned move':
        await this.#site.c.run('address move', ADDRESS, '--to', other(node))
        return async () => {}
      case 'nginx killed':
        kill(-(this.#nginx.get(node)?.pid ?? 0), 'SIGKILL')
        return async () => this.#startNginx(node)
      case 'nginx frozen': {
        const group = -(this.#nginx.get(node)?.pid ?? 0)
        kill(group, 'SIGSTOP')
        return async () => kill(group, 'SIGCONT')
      }
      case 'role killed': {
        const role = await this.#rolePid(node)
        kill(role, 'SIGKILL')
        await until('its end', async () => !isAlive(role))
        return async () => {}
      }
      case 'agent killed':
        await agent.kill()
        return () => agent.start()
      case 'node killed':
        for (const one of this.#processes(node)) kill(one, 'SIGKILL')
        agent.pid = 0
        this.#site.network.configure(node, 'link set eth0 down')
        return async () => {
          this.#site.network.configure(node, 'link set eth0 up')
          this.#startNginx(node)
          await agent.start()
        }
      case 'node cut off':
        this.#site.network.cut(cutsBetween([node], [...VOTERS, 'client']))
        return async () => this.#site.network.cut([])
      case 'agent frozen':
        agent.freeze()
        return async () => agent.thaw()
      case 'node frozen': {
        const all = this.#processes(node)
        for (const one of all) kill(one, 'SIGSTOP')
        return async () => {
          for (const one of all) kill(one, 'SIGCONT')
        }
      }
    }
  }

  /** All processes of a node, except the one that keeps its network namespace readable. */
  #processes(node: string): readonly number[] {
    return this.#site.network.processesOf(node).filter(pid => commandLineOf(pid)[0] !== 'sleep')
  }

  async #rolePid(node: string): Promise<number> {
    const { items } = await this.#site.node(node).client.call('role-list')
    return items.find(({ name }) => name === 'floating-ip')?.here?.pid ?? 0
  }

  /** Disable the role, and wait until no node has the address. */
  async disable(): Promise<void> {
    await this.#steady()
    await this.#site.c.run('role disable floating-ip --yes')
    await until('the end of the address', async () => this.client.owners === '')
  }
}

function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    if (pid !== 0) process.kill(pid, signal)
  } catch {
    /* It has exited. */
  }
}
