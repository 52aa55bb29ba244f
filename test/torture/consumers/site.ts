/**
 * Three voters with the roles of the run, and PostgreSQL behind its proxy.
 *
 * Each node has a network namespace. The database shares that of this process, so a holder that is cut off from its
 * cluster still reaches it.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client, Role } from '@hivemind/api'
import { Network } from '../../rig/hosts/network.ts'
import { type Cleanup, Site as Fleet, until } from '../../rig/index.ts'
import { Postgres, query } from '../../rig/programs/postgres.ts'
import { setRetention } from '../../rig/steps/retention.ts'
import { DatabaseProxy } from './database-proxy.ts'
import { Session } from './roles/store.ts'

export const NODES = ['a', 'b', 'c'] as const
/** Where nodes run that join later, one at a time. Their names begin with it. */
export const SPARE_HOST = 'spare'
export const CONSUMING_ROLES = ['ledger', 'mailer', 'cache'] as const
export const CONSUMERS: readonly string[] = ['ledger', 'mailer', ...NODES.map(node => `cache on ${node}`)]
export const RETAINED_ENTRIES = 6_000
export const LOOPBACK = '127.0.0.1'
const ROLE_FILES = ['./roles/ledger.ts', './roles/mailer.ts', './roles/cache.ts', './roles/till.ts']

export class Site {
  readonly network: Network
  readonly site: Fleet
  readonly postgres = new Postgres()
  readonly proxy = new DatabaseProxy()
  readonly #session = new Session()
  #lastQuery: Promise<unknown> = Promise.resolve()

  constructor(cleanup: Cleanup) {
    const network = new Network(cleanup, [...NODES, 'db', SPARE_HOST], 'db')
    this.network = network
    this.site = new Fleet({
      each: name => {
        const host = name.startsWith(SPARE_HOST) ? SPARE_HOST : name
        return { address: network.address(host), prefix: network.prefix(host) }
      }
    })
    cleanup.add(() => {
      network.killProcesses()
      this.proxy.close()
      this.site.cleanup.run()
      this.postgres.end()
    })
  }

  async start(): Promise<void> {
    await Promise.all([this.postgres.start([LOOPBACK]), this.site.voters(NODES.length)])
    await query(LOOPBACK, 5_432, readFileSync(join(import.meta.dirname, 'schema.sql'), 'utf8'))
    const host = this.network.ip('db')
    await this.proxy.listen(host)
    await Promise.all(NODES.map(node => setRetention(this.site, node, RETAINED_ENTRIES)))
    for (const file of ROLE_FILES) {
      const source = { type: 'path', at: join(import.meta.dirname, file) } as const
      const { client } = await this.site.leader()
      const body = { source, members: [...NODES], config: { host } }
      await client.call('role-enable', { body }, { deadlineMs: 60_000 })
    }
  }

  client(node: string): Client {
    return this.site.node(node).client
  }

  /** Ask the database directly, one query at a time. This waits while the database is down. */
  query<Row extends object>(text: string, values: unknown[] = []): Promise<Row[]> {
    const caller = { config: { host: LOOPBACK, generation: 0 } }
    const rows = this.#lastQuery.then(() => until('the database', () => this.#session.query<Row>(caller, text, values)))
    this.#lastQuery = rows
    return rows
  }

  /** The number of the event that a consumer has applied last; 0 before the first. */
  async lastApplied(consumer: string): Promise<number> {
    const text = 'select number from deliveries where consumer = $1 order by id desc limit 1'
    const [row] = await this.query<{ number: number }>(text, [consumer])
    return row?.number ?? 0
  }

  async role(name: string, node: string): Promise<Role> {
    return (await this.client(node).call('role-show', { params: { name } })).item
  }

  /** Wait until a role with one holder works. @returns its node */
  async holder(role: string): Promise<string> {
    return await until(`a holder of ${role}`, async () => {
      const [holder] = (await this.role(role, NODES[0])).holding
      if (holder === undefined) return null
      const { here } = await this.role(role, holder.name)
      return here?.state === 'ready' && here.fence === holder.fence && holder.name
    })
  }
}
