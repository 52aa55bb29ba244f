/** A pool of real agents, each in namespaces of its own, as ssh proxies whose clients find them in DNS. */
import { Resolver } from 'node:dns/promises'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runSync } from '@hivemind/system'
import { local, MachineDirectory } from '../../../packages/roles/fleet/src/local/local.ts'
import { killProcesses } from '../../../packages/roles/fleet/src/local/machine-processes.ts'
import { interfaceOf } from '../../../packages/roles/fleet/src/local/network.ts'
import { SshClients } from '../../../packages/tools/lab/src/clients/ssh-clients.ts'
import { HIVEMIND, type Site, until } from '../../../test/rig/index.ts'

export const CAPACITY = 10
export const SSH_PORT = 2_222
const SERVICE = 'ssh-proxy.service.hive.internal'
export const VOTERS = ['a', 'b', 'c']

export interface Machine {
  readonly name: string
  readonly state: string
}

/** It needs a network of its own, so its ports are fixed. */
export class ProxyPool implements AsyncDisposable {
  readonly site: Site
  readonly host: string
  readonly #directory: string
  readonly #machines: MachineDirectory
  readonly #resolver = new Resolver({ timeout: 1_000, tries: 3 })
  #clients: SshClients | null = null

  constructor(site: Site, host: string) {
    this.site = site
    this.host = host
    this.#directory = site.path('machines')
    this.#machines = new MachineDirectory(this.#directory)
    // The machines would outlive a Ctrl-C. The signals are sent at once, so there is no need to wait.
    site.cleanup.add(() => {
      for (const { machine } of this.#machines.read()) void killProcesses(this.#machines.homeOf(machine))
    })
  }

  async enableProvider(): Promise<void> {
    const machines = { directory: this.#directory, command: [process.execPath, HIVEMIND], isolation: 'namespaces' }
    await this.enable('fleet', `--on ${VOTERS}`, { providers: { local: machines } })
  }

  async enable(role: string, where: string, settings: object = {}): Promise<void> {
    await this.site.run(`role enable ${role} ${where} --config`, JSON.stringify(settings))
  }

  async ask<Row>(role: string, ask: string): Promise<readonly Row[]> {
    const answer = await this.site.living.client.askRole({ role, ask, input: {}, reads: true })
    return answer.type === 'reply' ? (answer.reply.item.answer as unknown as readonly Row[]) : []
  }

  async machines(): Promise<readonly Machine[]> {
    return await this.ask<Machine>('fleet', 'list')
  }

  /** Resolves when the machines have exactly these states, in this order. */
  async settled(...states: readonly string[]): Promise<readonly Machine[]> {
    return await this.wait(`machines that are ${states}`, async () => {
      const machines = (await this.machines()).toSorted((one, other) => one.state.localeCompare(other.state))
      return machines.map(({ state }) => state).join() === states.join() && machines
    })
  }

  /** Looks five times a second, which leaves the processors to the cluster. */
  async wait<Found>(what: string, look: () => Promise<Found | false | undefined>): Promise<Found> {
    return await until(
      what,
      async () => {
        await new Promise(resolve => setTimeout(resolve, 200))
        return await look()
      },
      300_000
    )
  }

  /** Make the machines of the pool `px` ssh proxies. @returns their clients */
  async startProxies(settings: object = {}): Promise<SshClients> {
    const keys = this.site.path('keys')
    const keyFile = join(keys, 'user')
    const hostKey = join(keys, 'host')
    const knownHostsFile = join(keys, 'known_hosts')
    mkdirSync(keys)
    for (const path of [keyFile, hostKey]) runSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path])
    writeFileSync(knownHostsFile, `* ${readFileSync(`${hostKey}.pub`, 'utf8')}`)
    const listen = Object.fromEntries(VOTERS.map((name, at) => [name, `127.0.0.1:${5_300 + at}`]))
    this.#resolver.setServers(Object.values(listen))
    await this.enable('dns', `--on ${VOTERS}`, { listen })
    await this.site.run(`secret set ssh-proxy-host-key --roles ssh-proxy --file ${hostKey}`)
    await this.enable('ssh-proxy', '-l pool=px', { targets: [`${this.host}:*`], hysteresis: 1, ...settings })
    const user = { keys: [readFileSync(`${keyFile}.pub`, 'utf8').trim()] }
    await this.site.run('resource create user ada -d', JSON.stringify(user))
    this.#clients = new SshClients({
      resolver: this.#resolver,
      host: SERVICE,
      port: SSH_PORT,
      targetHost: this.host,
      login: 'nobody',
      keyFile,
      knownHostsFile
    })
    await this.#clients.listen()
    return this.#clients
  }

  /** The names of the machines that new clients get. */
  async inDns(): Promise<readonly string[]> {
    const addresses = await this.#resolver.resolve4(SERVICE).catch(() => [])
    const records = this.#machines.read()
    return addresses.map(address => records.find(one => one.address === address)?.machine ?? address).sort()
  }

  addressOf(name: string): string {
    return this.#machines.read().find(one => one.machine === name)?.address ?? ''
  }

  get bridge(): string {
    return interfaceOf(this.#directory)
  }

  /** A power cut: the cable goes first, so that no peer is told. */
  async kill(name: string): Promise<void> {
    const home = this.#machines.homeOf(name)
    runSync('/usr/bin/ip', ['link', 'set', interfaceOf(home), 'down'])
    await killProcesses(home)
  }

  /** Delete a machine at the provider, without the role. */
  async delete(name: string): Promise<void> {
    await local({ directory: this.#directory, command: [] }).delete(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#clients?.stop()
    for (const node of this.site.nodes.values()) if (node.pid !== 0) await node.kill()
    for (const { machine } of this.#machines.read()) await this.delete(machine)
  }
}
