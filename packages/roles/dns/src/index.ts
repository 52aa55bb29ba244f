/**
 * The role `dns`: an authoritative name server for service discovery. It answers for nodes, for services whose health
 * check passes, and for static records. See README.md.
 */
import { CERTIFICATE, type DeclaredImpact, DNS_RECORD, GUEST_NETWORKS, MACHINE } from '@hivemind/contracts'
import { defineRole, type Sample, SERVICES } from '@hivemind/role'
import { LagGuard, SelfCheck } from '@hivemind/system'
import { asksOf } from './commands.ts'
import { config, initialConfig, portsOf } from './config.ts'
import { checkConfig } from './config-check.ts'
import { Directory } from './directory.ts'
import { ServerHolder } from './holder.ts'
import { SECONDARIES_MS } from './monitoring/secondaries.ts'
import { RENEW_MS } from './startup/reports-file.ts'
import { LOGGED_GUESTS } from './stored.ts'
import { SERVERS } from './view.ts'
import { GUEST_RESOURCES } from './zone/guests.ts'
import { lossesOf } from './zone/losses.ts'

const SAMPLES: readonly Sample[] = [
  { config: { listen: '127.0.0.1:0', workers: 0 }, state: {} },
  {
    config: { listen: '127.0.0.1:0', zone: 'example.test', workers: 0 },
    state: {
      members: [{ id: '12D3KooWa', name: 'a', addresses: ['10.0.0.1:7946'], reachable: true }],
      resources: [
        {
          id: 'R1',
          kind: DNS_RECORD.name,
          name: 'a.www.example.test',
          tags: {},
          parent: '',
          keys: [],
          version: 1,
          definition: { name: 'www.example.test', type: 'A', values: ['10.0.0.9'] }
        }
      ]
    }
  }
]

const holder = new ServerHolder()

export const role = defineRole({
  name: 'dns',
  version: '1.0.0',
  about: 'Name server: answers DNS queries for nodes, services and static records.',
  holders: 'every',
  degraded: 'continue', // `_age` tells clients how old the records are.
  stallMs: 120_000,
  performs: ['dns.records/1', LOGGED_GUESTS],
  watches: {
    members: true,
    resources: [DNS_RECORD.name, CERTIFICATE.name, MACHINE.name, ...GUEST_RESOURCES],
    feeds: [SERVICES, SERVERS, GUEST_NETWORKS.name]
  },
  protects: { reserved: ['dns-record'] },
  publishes: [SERVERS],
  config,
  checkConfig,
  initialConfig,
  ports: portsOf,
  track: config => new Directory(config),
  checkResource: (row, { directory }) =>
    row.kind === DNS_RECORD.name ? directory.problemOf(row, holder.isServing) : null,
  losses: (change, { directory }, config): readonly DeclaredImpact[] =>
    lossesOf(change, config, directory.nodeAddresses),
  reconcile: async ({ directory }, context) => await holder.reconcile(directory, context),
  release: async () => await holder.close(),
  ready: () => holder.isReady,
  every: {
    probe: { ms: SelfCheck.EVERY_MS, run: async context => await holder.probe(context) },
    lag: { ms: LagGuard.EVERY_MS, run: () => holder.checkLag() },
    reports: { ms: RENEW_MS, run: () => holder.renewReports() },
    secondaries: { ms: SECONDARIES_MS, run: async () => await holder.checkSecondaries() }
  },
  problems: () => holder.problems(),
  metrics: () => holder.metrics(),
  asks: asksOf(holder),
  samples: SAMPLES
})

/** For the catalogue: records do not resolve while no node holds this role. */
export const monitoring = { serves: [{ kind: DNS_RECORD.name, noun: 'DNS record', list: 'dns records' }] }

export { problemTypes } from './monitoring/problem-types.ts'
