/** A name server that starts denies no name that it cannot know yet, and the end of an update does not close it. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { rmSync, utimesSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { FeedRow, MemberRow, ResourceRow, RoleState } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { until } from '../../../../test/rig/until.ts'
import { role } from '../src/index.ts'
import { decode, encodeQuery } from './dns-messages.ts'
import { UdpClient } from './knot.ts'
import { useTemporaryDirectory } from './temporary-directory.ts'

useTemporaryDirectory(t)
t.beforeEach(() => rmSync('reports.json', { force: true }))

const self = { id: 'a', name: 'a' }
const member = (name: string, publishes: readonly string[], reachable = true): MemberRow => ({
  id: name,
  name,
  addresses: ['127.0.0.1:7'],
  reachable,
  publishes
})
const members = [member('a', []), member('b', ['services']), member('c', ['services'])]
const offer = (origin: string, service: string): FeedRow => ({
  topic: 'services',
  origin,
  boot: 1,
  seq: 1,
  at: 0,
  facts: { [`service/${service}`]: { port: 80, protocol: 'tcp', tags: [], health: 'passing' } }
})
const record = (name: string, type: string, value: string): ResourceRow => ({
  id: name,
  kind: 'dns-record',
  name,
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  definition: { name: `${name}.hive.test`, type, values: [value] }
})

/** The monotonic clock stands still unless a test moves it. */
let nowMs = 0

async function start(t: Test, state: Partial<RoleState>, over: object = {}, started = role): Promise<Harness> {
  t.capture(performance, 'now', () => nowMs)
  const config = { zone: 'hive.test', listen: '127.0.0.1:0', workers: 0, transfer: { allow: ['127.0.0.1'] }, ...over }
  const cluster = harness(started, { config, self }).apply({ members, ...state })
  await cluster.degrade(state.degraded === true)
  cluster.grant()
  t.teardown(async () => await cluster.stop())
  await cluster.settled()
  return cluster
}

const portOf = ({ published }: Harness): number =>
  (published.get('dns') as { readonly server: { readonly port: number } }).server.port
const isReady = ({ said }: Harness): boolean | undefined => said.findLast(one => one.type === 'reconciled')?.ready

async function overUdp(cluster: Harness, name: string, type = 'A'): Promise<string> {
  const client = await UdpClient.to(portOf(cluster))
  const answer = await client.query(encodeQuery(`${name}.hive.test ${type}`), 20_000).finally(() => client.close())
  return answer === null ? 'no answer' : decode(answer).head
}

async function overTcp(socket: Socket, query: Buffer): Promise<string> {
  socket.end(Buffer.concat([Buffer.from([0, query.length]), query]))
  return decode(Buffer.concat(await socket.toArray()).subarray(2)).head
}

const transfers = async (cluster: Harness): Promise<readonly string[]> =>
  await Promise.all(
    [encodeQuery('hive.test AXFR'), encodeQuery('hive.test IXFR', { from: 1 })].map(
      async query => await overTcp(connect(portOf(cluster), '127.0.0.1'), query)
    )
  )

for (const workers of [0, 1]) {
  t.test(`a server with ${workers} workers answers only what it knows until all nodes have reported`, async t => {
    const resources = [record('www', 'CNAME', 'web.service.hive.test')]
    const cluster = await start(t, { resources, feeds: [offer('b', 'db')] }, { workers })
    for (const name of ['web.service', '_web._tcp.service', 'none.service', 'one.guest', 'guest', 'www'])
      t.equal(await overUdp(cluster, name), 'SERVFAIL', name)
    t.match(await cluster.ask('query', { name: 'web.service.hive.test' }), { rcode: 'SERVFAIL' })
    for (const name of ['db.service', 'service', 'b.node']) t.equal(await overUdp(cluster, name), 'NOERROR aa', name)
    t.equal(await overUdp(cluster, 'db.service', 'AAAA'), 'NOERROR aa')
    t.equal(await overUdp(cluster, 'none'), 'NXDOMAIN aa')
    t.same(await transfers(cluster), ['SERVFAIL', 'SERVFAIL'])
    t.equal(isReady(cluster), false)

    await cluster.apply({ feeds: [offer('b', 'db'), offer('c', 'web')] }).settled()
    t.equal(await overUdp(cluster, 'web.service'), 'NOERROR aa')
    t.equal(await overUdp(cluster, 'none.service'), 'NXDOMAIN aa')
    t.same(await transfers(cluster), ['NOERROR aa', 'NOERROR aa'])
    t.equal(isReady(cluster), true)
  })
}

for (const workers of [0, 1]) {
  t.test(`a server with ${workers} workers that stays behind fails queries while another one is current`, async t => {
    const state = { resources: [record('www', 'A', '192.0.2.1')], feeds: [offer('b', 'db'), offer('c', 'web')] }
    // The role's module holds one server, so the other one needs its own copy.
    const other = await start(t, state, {}, (await import(`../src/index.ts?other=${workers}`)).role)
    const server = { host: '127.0.0.1', port: portOf(other) }
    const feeds = [...state.feeds, { ...offer('b', 'db'), topic: 'dns', facts: { server } }]
    const cluster = await start(t, { ...state, feeds }, { workers })
    const answersAfter = async (seconds: number, expected: string): Promise<unknown> => {
      nowMs += seconds * 1_000
      return await until(expected, async () => {
        await cluster.run('every.lag')
        return (await overUdp(cluster, 'www')) === expected
      })
    }
    await answersAfter(0, 'NOERROR aa')
    cluster.fallBehind(6_000)
    await answersAfter(0, 'NOERROR aa')
    t.match(JSON.stringify(await cluster.ask('query', { name: '_age.hive.test', type: 'TXT' })), 'behind, for 6 s')
    await answersAfter(25, 'SERVFAIL')
    t.same(await transfers(cluster), ['SERVFAIL', 'SERVFAIL'])
    t.equal(await overUdp(cluster, '_age', 'TXT'), 'NOERROR aa')
    await other.fallBehind(6_000).run('every.lag')
    await answersAfter(15, 'NOERROR aa')
  })
}

t.test('the first NOTIFY announces the complete zone', async t => {
  const secondary = createSocket('udp4').bind(0, '127.0.0.1')
  t.teardown(() => secondary.close())
  await once(secondary, 'listening')
  const notified = once(secondary, 'message')
  const transfer = { allow: ['127.0.0.1'], notify: [`127.0.0.1:${secondary.address().port}`] }
  const cluster = await start(t, {}, { transfer })
  await overUdp(cluster, 'web.service')
  await cluster.apply({ feeds: [offer('b', 'db'), offer('c', 'web')] }).settled()
  const {
    zones: [{ serial }]
  } = (await cluster.ask('zones')) as { readonly zones: [{ readonly serial: number }] }
  const [message] = (await notified) as [Buffer]
  t.match(decode(message).answers[0], ` ${serial} `)
})

t.test('a wildcard does not answer for a service that is not known yet', async t => {
  t.equal(await overUdp(await start(t, { resources: [record('*', 'A', '10.0.0.9')] }), 'web.service'), 'SERVFAIL')
})

t.test('a lone node waits for its own roles for a limited time', async t => {
  const cluster = await start(t, { members: [member('a', ['services'])], feeds: [offer('a', 'db')] }, { workers: 1 })
  t.equal(await overUdp(cluster, 'web.service'), 'SERVFAIL')
  nowMs += 4_000
  await cluster.grant().settled()
  t.equal(await overUdp(cluster, 'web.service'), 'NXDOMAIN aa')
  t.equal(isReady(cluster), true)
})

t.test('a server waits neither for an unreachable node nor for one that joins later', async t => {
  const cluster = await start(t, { members: [member('a', []), member('b', ['services'], false)] })
  t.equal(isReady(cluster), true)
  await cluster.apply({ members }).settled()
  t.equal(isReady(cluster), true)
})

t.test('a server that replaces another under the same agent does not wait again', async t => {
  const facts = { server: { host: '127.0.0.1', port: 53 } }
  const feeds = [{ topic: 'dns', origin: 'a', boot: 1, seq: 1, at: Date.now() - 60_000, facts }]
  t.equal(isReady(await start(t, { feeds })), true)
})

t.test('a new fence closes no connection, and the loss of the role closes the port', async t => {
  const cluster = await start(t, { feeds: [offer('b', 'db'), offer('c', 'web')] })
  const port = portOf(cluster)
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect')
  await cluster.grant().settled()
  await nextTurn()
  t.equal(await overTcp(socket, encodeQuery('web.service.hive.test')), 'NOERROR aa')
  await cluster.revoke()
  await nextTurn()
  await t.rejects(once(connect(port, '127.0.0.1'), 'connect'), { code: 'ECONNREFUSED' })
})

/** Leave the file of a server that knew the services `db` and `web`. */
async function runEarlierServer(t: Test): Promise<void> {
  await (await start(t, { feeds: [offer('b', 'db'), offer('c', 'web')] })).stop()
}

t.test('without a leader, a server answers from its file, denies nothing and transfers nothing', async t => {
  await runEarlierServer(t)
  const cluster = await start(t, { degraded: true }, { workers: 1 })
  nowMs += 60_000
  await cluster.grant().settled()
  t.equal(await overUdp(cluster, 'web.service'), 'NOERROR aa')
  for (const name of ['none.service', 'none.node', 'none']) t.equal(await overUdp(cluster, name), 'SERVFAIL', name)
  t.equal(await overUdp(cluster, '_age', 'TXT'), 'NOERROR aa')
  t.same(await transfers(cluster), ['SERVFAIL', 'SERVFAIL'])

  await cluster.degrade(false)
  await until(
    'the contact with a leader',
    async () =>
      await cluster.ask('query', { name: 'none.hive.test' }).then(answer => Object(answer).rcode === 'NXDOMAIN')
  )
  t.same(await transfers(cluster), ['SERVFAIL', 'SERVFAIL'], 'the wait for the nodes begins only now')
  nowMs += 4_000
  await cluster.grant().settled()
  t.same(await transfers(cluster), ['NOERROR aa', 'NOERROR aa'])
  t.equal(await overUdp(cluster, 'web.service'), 'NOERROR aa')
})

t.test('a server says that it withholds transfers, until it has caught up', async t => {
  const cluster = await start(t, { degraded: true, feeds: [offer('b', 'db'), offer('c', 'web')] })
  const report = (): string | undefined => cluster.said.findLast(one => one.type === 'report')?.text
  t.match(report(), 'waiting for a leader, zone transfers withheld')
  t.match(await cluster.ask('check', {}), { waitsFor: 'a leader' })
  await cluster.degrade(false)
  await until('the end of the wait', async () => {
    await cluster.grant().settled()
    return isReady(cluster) === true
  })
  t.notMatch(report(), 'withheld')
  t.equal(Object(await cluster.ask('check', {})).waitsFor, undefined)
})

t.test('saved facts end when their node reports or is unreachable, and do not return with it', async t => {
  await runEarlierServer(t)
  const cluster = await start(t, {})
  t.equal(await overUdp(cluster, 'db.service'), 'NOERROR aa')
  const withoutC = members.with(2, member('c', ['services'], false))
  await cluster.apply({ feeds: [offer('b', 'queue')], members: withoutC }).settled()
  await cluster.apply({ members }).settled()
  for (const name of ['db.service', 'web.service']) t.equal(await overUdp(cluster, name), 'NXDOMAIN aa', name)
})

const backdate = (minutes: number) => (): void => utimesSync('reports.json', 0, Date.now() / 1_000 - minutes * 60)
const FILES = [
  ['is used after 14 minutes of downtime', backdate(14), 'NOERROR aa'],
  ['is discarded after 16 minutes of downtime', backdate(16), 'SERVFAIL'],
  ['is ignored if it is damaged', () => writeFileSync('reports.json', '{"rows":[1'), 'SERVFAIL']
] as const
for (const [what, alter, expected] of FILES) {
  t.test(`the file ${what}`, async t => {
    await runEarlierServer(t)
    alter()
    t.equal(await overUdp(await start(t, { degraded: true }), 'web.service'), expected)
  })
}
