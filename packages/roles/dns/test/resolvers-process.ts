/**
 * Runs the name server on port 53 of its own network namespace, and prints what each resolver of this machine finds as
 * JSON. Argument: the number of nodes of the large service.
 */
import { execFile, spawn } from 'node:child_process'
import { lookup, Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { promisify } from 'node:util'
import type { FeedRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import { until } from '../../../../test/rig/until.ts'
import { role } from '../src/index.ts'

const ZONE = 'hive.example'
const self = { id: 'M0', name: 'h0' }
const nodes = Array.from({ length: Number(process.argv[2]) }, (_, at) => at)
const members = nodes.map(at => ({
  id: `M${at}`,
  name: `h${at}`,
  reachable: true,
  addresses: [`10.0.${at >> 8}.${at & 255}:7`]
}))
const feeds = nodes.map(
  (at): FeedRow => ({
    topic: 'services',
    origin: `M${at}`,
    boot: 1,
    seq: 1,
    at: 0,
    facts: Object.fromEntries(
      ['many', ...(at < 3 ? ['web'] : [])].map(name => [
        `service/${name}`,
        { port: 80, protocol: 'tcp', tags: [], health: 'passing' }
      ])
    )
  })
)
const record = (name: string, type: string, ...values: string[]) => ({
  id: name,
  kind: 'dns-record',
  name,
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  definition: { name, type, values }
})
const resources = [
  record(`www.${ZONE}`, 'CNAME', `web.service.${ZONE}`),
  record('www.shop.example', 'CNAME', `web.service.${ZONE}`)
]

const cluster = harness(role, { config: { zone: ZONE, zones: ['shop.example'], listen: '0.0.0.0:53' }, self })
  .apply({ members, feeds, resources })
  .grant()
await cluster.settled()

writeFileSync(
  'unbound.conf',
  `server:
  interface: 127.0.0.1
  port: 5301
  directory: "${process.cwd()}"
  chroot: ""
  username: ""
  pidfile: ""
  use-syslog: no
  do-daemonize: no
  do-not-query-localhost: no
  module-config: "iterator"
  root-hints: ""
remote-control:
  control-enable: no
stub-zone:
  name: "example"
  stub-addr: 127.0.0.1
`
)
const servers = [
  spawn('unbound', ['-d', '-c', 'unbound.conf'], { stdio: 'ignore' }),
  spawn(
    'dnsmasq',
    [
      '--no-daemon',
      '--conf-file=/dev/null',
      '--port=5302',
      '--listen-address=127.0.0.1',
      '--bind-interfaces',
      '--no-hosts',
      '--no-resolv',
      '--server=/example/127.0.0.1',
      '--user=root',
      '--pid-file='
    ],
    { stdio: 'ignore' }
  )
]

const resolverAt = (server: string): Resolver => {
  const resolver = new Resolver({ timeout: 2_000, tries: 5 })
  resolver.setServers([server])
  return resolver
}
/** The lines that a program prints. It must not block this process, which answers it. */
const run = async (program: string, ...words: string[]): Promise<readonly string[]> =>
  (await promisify(execFile)(program, words, { timeout: 20_000 })).stdout.split('\n').filter(line => line !== '')
const python = `import socket,sys
for row in socket.getaddrinfo(sys.argv[1], 80, socket.AF_INET, socket.SOCK_STREAM): print(row[4][0])`

/** Each way to find the IPv4 addresses of a name. */
const RESOLVERS: Readonly<Record<string, (name: string) => Promise<readonly string[]>>> = {
  unbound: async name => await resolverAt('127.0.0.1:5301').resolve4(name),
  dnsmasq: async name => await resolverAt('127.0.0.1:5302').resolve4(name),
  'Node resolve4': async name => await resolverAt('127.0.0.1').resolve4(name),
  'Node lookup': async name => (await lookup(name, { all: true, family: 4 })).map(({ address }) => address),
  getent: async name => (await run('getent', 'ahostsv4', name)).flatMap(line => /^(\S+) +STREAM/.exec(line)?.[1] ?? []),
  Python: async name => await run('python3', '-c', python, name)
}

/** Try again while a resolver is starting. */
async function resolved<Found>(resolve: () => Promise<Found>): Promise<Found | string> {
  return await until('an answer', resolve, 20_000).catch((error: Error) => String(error.cause))
}

const found: Record<string, Record<string, unknown>> = {}
for (const [name, resolve] of Object.entries(RESOLVERS)) {
  const addresses = async (host: string): Promise<string> => {
    const all = await resolved(async () => await resolve(host))
    return typeof all === 'string' ? all : [...new Set(all)].sort().join()
  }
  found[name] = {
    service: await addresses(`web.service.${ZONE}`),
    alias: await addresses(`www.${ZONE}`),
    aliasOfOtherZone: await addresses('www.shop.example'),
    large: (await addresses(`many.service.${ZONE}`)).split(',').length
  }
}
for (const [name, server] of [
  ['unbound', '127.0.0.1:5301'],
  ['dnsmasq', '127.0.0.1:5302'],
  ['Node resolve4', '127.0.0.1']
] as const) {
  const srv = await resolved(async () => await resolverAt(server).resolveSrv(`many.service.${ZONE}`))
  Object.assign(found[name] ?? {}, { srv: typeof srv === 'string' ? srv : srv.length })
}
process.stdout.write(JSON.stringify(found))
for (const server of servers) server.kill('SIGKILL')
process.exit(0)
