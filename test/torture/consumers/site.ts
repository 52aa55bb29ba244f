/**
 * Three voters with the roles of the run, and PostgreSQL behind its proxy.
 *
 * Each node has a network namespace. The database shares that of this process, so a holder that is cut off from its
 * cluster still reaches it.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Role } from '@hivemind/api'
import { Site, until } from '../../rig/index.ts'
import { Postgres } from '../../rig/programs/postgres.ts'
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

/** It has no nodes yet. */
export const consumerSite = (): Site =>
  new Site({
    network: { hosts: [...NODES, 'db', SPARE_HOST], own: 'db' },
    each: name => (name.startsWith(SPARE_HOST) ? { host: SPARE_HOST } : {})
  })

export async function enableRoles(site: Site): Promise<void> {
  await Promise.all(NODES.map(node => setRetention(site, node, RETAINED_ENTRIES)))
  for (const file of ROLE_FILES) {
    const source = { type: 'path', at: join(import.meta.dirname, file) } as const
    const { client } = await site.leader()
    const body = { source, members: [...NODES], config: { host: site.network.ip('db') } }
    await client.call('role-enable', { body }, { deadlineMs: 60_000 })
  }
}

export async function roleOn(site: Site, name: string, node: string): Promise<Role> {
  return (await site.node(node).client.call('role-show', { params: { name } })).item
}

/** Wait until a role with one holder works. @returns its node */
export async function workingHolder(site: Site, role: string): Promise<string> {
  return await until(`a holder of ${role}`, async () => {
    const [holder] = (await roleOn(site, role, NODES[0])).holding
    if (holder === undefined) return null
    const { here } = await roleOn(site, role, holder.name)
    return here?.state === 'ready' && here.fence === holder.fence && holder.name
  })
}

export class DatabaseServer {
  readonly postgres = new Postgres()
  readonly proxy = new DatabaseProxy()
  readonly #session = new Session()
  #lastQuery: Promise<unknown> = Promise.resolve()

  async start({ cleanup, network }: Site): Promise<void> {
    cleanup.add(() => {
      network.killProcesses()
      this.proxy.close()
      this.postgres.end()
    })
    await this.postgres.start([LOOPBACK])
    await this.postgres.query(readFileSync(join(import.meta.dirname, 'schema.sql'), 'utf8'))
    await this.proxy.listen(network.ip('db'))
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
}
