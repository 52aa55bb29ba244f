/**
 * Records in PostgreSQL when nodes join, fail, return and leave, and keeps a `host` resource for each member.
 *
 * The history comes from events, so it misses nothing while the database is down. The resources follow the present
 * members instead, so a replay of old events cannot bring back the resource of a node that has left.
 */

import { HOST } from '@hivemind/example-provisioning'
import {
  defineEvent,
  defineRole,
  inPostgres,
  NODE_FAILED,
  NODE_JOINED,
  NODE_LEFT,
  NODE_RETURNED,
  text
} from '@hivemind/role'
import pg from 'pg'
import { z } from 'zod'
import { ADD_HISTORY, ADD_IF_UNKNOWN, CREATE_TABLES, SET_STATE } from './tables.ts'

/** Registers nodes that joined before this role was enabled. For a known node it changes nothing, so it may repeat. */
const FOUND = defineEvent(
  'inventory.found',
  {
    id: text(),
    name: text(),
    state: z.enum(['up', 'down'])
  },
  { needs: 'role' }
)

const STATE_AFTER = { 'node:joined': 'up', 'node:failed': 'down', 'node:returned': 'up', 'node:left': 'left' }

export const role = defineRole({
  name: 'inventory',
  version: '1.0.0',
  holders: 'one',
  config: z.object({
    host: z.string(),
    port: z.int().default(5432),
    user: z.string().default('inventory'),
    database: z.string().default('inventory'),
    ca: z.string().min(1).optional().describe('Require TLS, and trust this certificate authority (PEM).')
  }),
  secrets: ['inventory-password'],
  events: [FOUND],
  kinds: [HOST],
  watches: { members: true, resources: [HOST] },
  proposes: { resources: [HOST] },
  samples: [{ state: {}, config: { host: 'localhost' } }],

  select: ({ members, resources }) => ({
    newcomers: members.filter(({ id }) => !resources.some(host => host.name === id)).sort(byId),
    orphans: resources.filter(host => !members.some(({ id }) => id === host.name)).sort(byId),
    serverIds: resources.map(host => host.definition.serverId).sort()
  }),

  async reconcile({ newcomers, orphans }, context) {
    const hosts = context.resources.of(HOST)
    for (const host of orphans) await hosts.remove(host)
    for (const { id, name, reachable } of newcomers) {
      await context.append(FOUND, { id, name, state: reachable ? 'up' : 'down' })
      const serverId = firstUnused(context.view.serverIds)
      await hosts.create(id, { definition: { serverId }, keys: [`server-${serverId}`] })
    }
  },

  consumes: {
    nodes: inPostgres(
      async ({ config: { ca, ...server }, secret }) =>
        new pg.Client({
          ...server,
          ssl: ca === undefined ? undefined : { ca },
          password: await secret('inventory-password')
        }),
      [FOUND, NODE_JOINED, NODE_FAILED, NODE_RETURNED, NODE_LEFT],
      async (event, sql) => {
        const { id, name } = event.payload
        if (event.type === FOUND.type) {
          await sql.query(ADD_IF_UNKNOWN, [id, name, event.payload.state])
          return
        }
        await sql.query(SET_STATE, [id, name, STATE_AFTER[event.type]])
        await sql.query(ADD_HISTORY, [id, event.type, new Date(event.at)])
      },
      { setup: CREATE_TABLES }
    )
  }
})

const byId = (one: { id: string }, other: { id: string }): number => one.id.localeCompare(other.id)

function firstUnused(used: readonly number[]): number {
  let number = 1
  while (used.includes(number)) number++
  return number
}
