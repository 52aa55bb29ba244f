/**
 * The role `dns`: an authoritative name server for service discovery. It answers for nodes, for services whose health
 * check passes, and for static records. See README.md.
 */
import { DNS_RECORD } from '@hivemind/contracts'
import { type Ask, defineAsk, defineRole, type Sample, SERVICES } from '@hivemind/role'
import * as z from 'zod'
import { checkServers, exportZones, listRecords, listZones, runQuery } from './admin-queries.ts'
import { config, initialConfig } from './config.ts'
import { checkConfig } from './config-check.ts'
import { Directory } from './directory.ts'
import { NameServer } from './name-server.ts'
import { SERVERS } from './view.ts'

const text = z.string().min(1).max(1_024)

/** Requests of `hivemind dns`. */
const asksOf = (requireServer: () => NameServer): Readonly<Record<string, Ask>> => ({
  zones: defineAsk(z.strictObject({}), () => listZones(requireServer()), { reads: true }),
  records: defineAsk(
    z.strictObject({ zone: text.optional(), name: text.optional() }),
    ({ zone, name }) => listRecords(requireServer(), zone, name), { reads: true }
  ),
  query: defineAsk(
    z.strictObject({ name: text, type: text.default('A') }),
    ({ name, type }) => runQuery(requireServer(), name, type), { reads: true }
  ),
  check: defineAsk(z.strictObject({}), () => checkServers(requireServer()), { reads: true }),
  export: defineAsk(z.strictObject({ zone: text.optional() }), ({ zone }) => exportZones(requireServer(), zone), {
    reads: true
  }),
  resync: defineAsk(z.strictObject({}), () => {
    requireServer().update(true)
    return listZones(requireServer())
  })
})

const SAMPLES: readonly Sample[] = [
  { config: { listen: '127.0.0.1:0', workers: 0 }, state: {} },
  {
    config: { listen: '127.0.0.1:0', zone: 'example.test', workers: 0 },
    state: {
      members: [{ id: '12D3KooWa', name: 'a', addresses: ['10.0.0.1:7946'], reachable: true }],
      resources: [{
        id: 'R1', kind: DNS_RECORD.name, name: 'a.www.example.test', tags: {}, parent: '', keys: [], version: 1,
        definition: { name: 'www.example.test', type: 'A', values: ['10.0.0.9'] }
      }]
    }
  }
]

function dnsRole () {
  let server: NameServer | null = null
  let reason = 'it is starting; try again in a moment'
  const requireServer = (): NameServer => {
    if (server === null) throw new Error(`the name server of this node does not run: ${reason}`)
    return server
  }
  return defineRole({
    name: 'dns',
    version: '1.0.0',
    about: 'Name server: answers DNS queries for nodes, services and static records.',
    holders: 'every',
    degraded: 'continue', // `_age` tells clients how old the records are.
    performs: ['dns.records/1'],
    watches: { members: true, resources: [DNS_RECORD.name], feeds: [SERVICES, SERVERS] },
    publishes: [SERVERS],
    config,
    checkConfig, initialConfig,
    track: config => new Directory(config),
    checkResource: (row, { directory }) => directory.problemOf(row, server !== null),
    async reconcile ({ directory }, context) {
      const { config, signal } = context
      if (server !== null) return server.update()
      const opened = await NameServer.open(config, directory, context).catch((error: Error) => {
        reason = error.message
        throw error
      })
      if (signal.aborted) return opened.close()
      server = opened
      signal.addEventListener('abort', () => {
        opened.close()
        server = null
      }, { once: true })
    },
    ready: () => server !== null,
    health: () => server?.directory.problems[0] ?? null,
    asks: asksOf(requireServer),
    samples: SAMPLES
  })
}

export const role = dnsRole()
