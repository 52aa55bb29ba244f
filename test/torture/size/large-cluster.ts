/**
 * Many nodes, each with its own network namespace. Each runs the role `host`, and registers a service with it.
 *
 * Creates network namespaces as root, and starts agents.
 */
import { rmSync, symlinkSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { runSync, usageOf } from '@hivemind/system'
import { Network } from '../../rig/hosts/network.ts'
import { type Cleanup, type Node, Site, until } from '../../rig/index.ts'
import { Installations, type Release } from '../../rig/installations.ts'

export const VOTERS = 3
/** Members join and restart in small groups, because they share the cores of one machine. */
const AT_ONCE = 3
const LOOK_MS = 1_000

export async function fewAtOnce(names: readonly string[], work: (name: string) => Promise<void>): Promise<void> {
  const queue = names.values()
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      for (const name of queue) await work(name)
    })
  )
}

/** Wait until a check finds nothing. @throws with its last findings */
async function untilNone(what: string, check: () => Promise<readonly string[]>): Promise<void> {
  await until(what, async () => {
    const found = await check()
    if (found.length === 0) return true
    await pause(LOOK_MS)
    throw new Error(found.join('; '))
  })
}

export class LargeCluster {
  /** The voters come first. */
  readonly names: readonly string[]
  readonly network: Network
  readonly site: Site
  readonly programs: Installations

  constructor(cleanup: Cleanup, size: number) {
    this.names = Array.from({ length: size }, (_, at) => `n${at + 1}`)
    this.network = new Network(cleanup, this.names)
    this.site = new Site({
      each: name => ({
        address: this.network.address(name),
        prefix: this.network.prefix(name),
        hivemind: this.#programOf(name)
      })
    })
    this.programs = new Installations(this.site.directory)
    process.env['NODE_COMPILE_CACHE'] = this.site.path('compile-cache')
    cleanup.add(() => {
      for (const { client } of this.site.nodes.values()) client.close()
      this.network.killProcesses()
      this.site.cleanup.run()
    })
    this.#pinNeighbours()
  }

  /** All namespaces share one table of neighbours, by default of 1,024 entries. Permanent ones do not count. */
  #pinNeighbours(): void {
    const macOf = (name: string): string => `02:00:00:00:00:${this.names.indexOf(name).toString(16).padStart(2, '0')}`
    for (const name of this.names) {
      const entries = this.names
        .filter(other => other !== name)
        .map(other => `neighbour add ${this.network.ip(other)} lladdr ${macOf(other)} dev eth0 nud permanent\n`)
      const [enter = '', ...options] = this.network.prefix(name)
      const input = `link set eth0 address ${macOf(name)}\n${entries.join('')}`
      runSync(enter, [...options, 'ip', '-batch', '-'], { input })
    }
  }

  #programOf(name: string): string {
    return this.site.path(`hivemind-${name}`)
  }

  /** The nodes share the files of a release, so that its code is compiled only once. */
  #install(name: string, release: Release): void {
    rmSync(this.#programOf(name), { force: true })
    symlinkSync(this.programs.hivemind(release), this.#programOf(name))
  }

  /** Run a command on a node. @returns its output */
  async hivemind(name: string, ...words: readonly string[]): Promise<string> {
    return await this.site.node(name).run(words, { prefix: this.network.prefix(name) })
  }

  async startVoters(release: Release): Promise<void> {
    this.#install('n1', release)
    await this.site.init('n1')
    await this.hivemind('n1', 'role', 'enable', 'host')
    await this.register('n1', 'web')
    for (const name of this.names.slice(1, VOTERS)) await this.join([name], release, ['--voter'])
  }

  async join(names: readonly string[], release: Release, words: readonly string[] = []): Promise<void> {
    const token = await this.hivemind('n1', 'join-token', 'create', '--uses', String(names.length), ...words)
    await fewAtOnce(names, async name => {
      this.#install(name, release)
      await this.site.join(name, 'n1', ['--token', token.trim(), ...words])
      await this.register(name, 'web')
    })
  }

  async register(name: string, service: string): Promise<void> {
    const { client } = this.site.node(name)
    await until(
      `the role on ${name}`,
      async () => await client.askRole({ role: 'host', ask: 'register', input: { name: service, port: 80 } })
    )
  }

  /** Replace the program and restart the agent, as the Debian package does. */
  async upgrade(name: string): Promise<void> {
    this.#install(name, 'new')
    await this.hivemind(name, 'agent', 'stop')
    await this.start(name)
  }

  async start(name: string): Promise<void> {
    await this.hivemind(name, 'agent', 'start')
    this.site.node(name).adoptAgent()
  }

  /** Wait until exactly these nodes count as unreachable, and all others follow the log and run their role. */
  async settle(away: readonly string[] = []): Promise<void> {
    const present = [...this.site.nodes.values()].filter(({ name }) => !away.includes(name))
    const { client } = present[0] as Node
    const { index } = await until('a write', async () => await client.log.append({ type: 'test.mark', payload: {} }))
    await untilNone('the right list of members', async () => {
      const { items } = await client.call('member-list')
      const {
        item: { holdingCount }
      } = await client.call('role-show', { params: { name: 'host' } })
      return [
        ...items
          .filter(({ name, condition }) => (condition === 'unreachable') !== away.includes(name))
          .map(({ name, condition }) => `${name} is ${condition}`),
        ...(holdingCount === present.length ? [] : [`the role has ${holdingCount} holders`])
      ]
    })
    for (const { name, client } of present) {
      await until(`${name} to apply entry ${index}`, async () => (await client.status()).appliedIndex >= index)
      await until(
        `the role on ${name}`,
        async () => await client.askRole({ role: 'host', ask: 'list', input: {}, reads: true })
      )
    }
  }

  /** Wait until every voter knows that these nodes have the service. */
  async awaitService(service: string, names: readonly string[]): Promise<void> {
    for (const voter of this.names.slice(0, VOTERS)) {
      await untilNone(`${voter} to know the service ${service}`, async () => {
        const { items } = await this.site.node(voter).client.call('service-list')
        return names.filter(name => !items.some(one => one.node === name && one.service === service))
      })
    }
  }

  /** Wait until no problem is critical. @returns the types of the others */
  async awaitHealth(): Promise<readonly string[]> {
    const list = async () => (await this.site.node('n1').client.call('problem-list')).items
    await untilNone('the end of the critical problems', async () =>
      (await list()).filter(({ severity }) => severity === 'critical').map(problem => JSON.stringify(problem))
    )
    return [...new Set((await list()).map(({ type }) => type))]
  }

  /** The resident memory of the largest of these agents. */
  memoryMiB(names: readonly string[]): number {
    return Math.round(Math.max(...names.map(name => usageOf(this.site.node(name).pid)?.memoryBytes ?? 0)) / 2 ** 20)
  }
}
