/** Two examples and the user directory on the site of the run: enabled, given work, and read from outside. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { runSystem, type Site } from '../../../rig/index.ts'
import { copyExample } from '../../../rig/repository.ts'
import { type DatabaseServer, NODES, SPARE_HOST } from '../site.ts'
import { OTHER_ROLES } from '../team/release.ts'
import { Database } from './database.ts'
import type { Books, Charge, NodeChange } from './laws.ts'

export const EXAMPLES = [
  { name: 'provisioning', elected: 'inventory', onEveryNode: 'host-setup' },
  { name: 'metering', elected: 'billing', onEveryNode: 'meter' },
  { name: 'directory', elected: 'user-directory', onEveryNode: 'users-file' }
] as const

const HOSTS = [...NODES, SPARE_HOST]
const SERVICE_PORT = 8_000
const SERVICE = `net.createServer(socket => socket.destroy()).listen(${SERVICE_PORT}, '0.0.0.0')`
const REFUSE_CONNECTIONS = `add table inet idle
  add chain inet idle arriving { type filter hook input priority 0; }
  add rule inet idle arriving tcp flags & (syn | ack) == syn drop`

export class Deployment {
  readonly billing: Database
  readonly inventory: Database
  readonly #site: Site

  constructor(site: Site, server: DatabaseServer) {
    this.#site = site
    this.billing = new Database(server, 'billing')
    this.inventory = new Database(server, 'inventory')
  }

  async start(): Promise<void> {
    const site = this.#site
    const { network } = site
    for (const { name, elected, onEveryNode } of EXAMPLES) {
      copyExample(name, site.directory)
      const database = [this.billing, this.inventory].find(one => one.name === elected)
      if (database !== undefined) {
        await database.create()
        const readers = database === this.billing ? [elected, ...Object.values(OTHER_ROLES)] : [elected]
        await site.a.run(`secret set ${elected}-password --roles ${readers.join()}`, { input: database.password })
      }
      const settings = database === undefined ? [] : ['--set', `host=${network.ip('db')}`]
      await site.a.run('role enable', this.folderOf(name, elected), '--on', NODES.join(), ...settings)
      await site.a.run('role enable', this.folderOf(name, onEveryNode))
    }
    for (const [command = '', ...words] of HOSTS.map(host => network.prefix(host)))
      spawn(command, [...words, process.execPath, '-e', SERVICE], { stdio: 'ignore' }).unref() // It ends with its host.
  }

  /** The copy of a role's source from which it was enabled. */
  folderOf(example: string, role: string): string {
    return join(this.#site.directory, example, role)
  }

  /** Give each meter a connection to count. */
  async visitHosts(): Promise<void> {
    await Promise.allSettled(
      HOSTS.map(host => {
        const socket = connect({ host: this.#site.network.ip(host), port: SERVICE_PORT, timeout: 500 })
        return once(
          socket.on('timeout', () => socket.destroy()),
          'close'
        )
      })
    )
  }

  /** The meters also count connections between agents, so only a firewall makes them idle. Open connections stay. */
  async withoutUsage<Result>(work: () => Promise<Result>): Promise<Result> {
    const configure = (rules: string): void => {
      for (const node of NODES) runSystem(...this.#site.network.prefix(node), 'nft', rules)
    }
    configure(REFUSE_CONNECTIONS)
    return await work().finally(() => configure('delete table inet idle'))
  }

  /** How many connections the kernel has accepted in the network namespace of a node. */
  acceptedBy(node: string): number {
    const counters = readFileSync(`/proc/${this.#site.node(node).pid}/net/snmp`, 'utf8')
    return Number(/^Tcp:(?: -?\d+){5} (\d+)/m.exec(counters)?.[1])
  }

  /** A store that has lost sight of its tables would create new ones, so the charges of every schema count. */
  async books(): Promise<Books> {
    const tables = await this.billing.query<{ name: string }>(
      "select oid::regclass::text as name from pg_class where relname = 'charges' order by oid"
    )
    const charges = tables.map(({ name }) =>
      this.billing.query<Charge>(`select usage::int, node, cents::int from ${name} order by id`)
    )
    return {
      charges: (await Promise.all(charges)).flat(),
      history: await this.inventory.query<NodeChange>('select node, event from node_history order by id')
    }
  }

  /** @param path - `ROLE/FILE` */
  fileOn(node: string, path: string): string {
    return readFileSync(join(this.#site.node(node).dataDir, 'roles', path), 'utf8')
  }
}
