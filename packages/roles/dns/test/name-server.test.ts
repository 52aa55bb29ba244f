/** The role in the harness, with real sockets: answers, work without a quorum, serials, and admin queries. */
import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { connect } from 'node:net'
import type { FeedRow, MemberRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import { conform } from '@hivemind/role/suite'
import t from 'tap'
import { role } from '../src/index.ts'
import { decode, encodeQuery } from './dns-messages.ts'
import { useTemporaryDirectory } from './temporary-directory.ts'

useTemporaryDirectory(t)

const self = { id: '12D3KooWa', name: 'a' }
const members: MemberRow[] = [
  { id: self.id, name: 'a', addresses: ['127.0.0.1:7'], reachable: true },
  { id: 'b', name: 'b', addresses: ['127.0.0.2:7'], reachable: true }
]
const report = (seq: number, health = 'passing'): FeedRow => ({
  topic: 'services',
  origin: 'b',
  boot: 2,
  seq,
  at: 0,
  facts: { 'service/web': { port: 80, protocol: 'tcp', tags: [], health, reason: 'x' }, 'service/Odd': { port: 80 } }
})
const config = { zone: 'hive.test', listen: { a: '127.0.0.1:0', '*': '127.0.0.1:1' } }
const serverOf = (cluster: Harness): { readonly host: string; readonly port: number } =>
  cluster.published.get('dns')?.['server'] as never
async function texts(cluster: Harness, name: string): Promise<string> {
  const resolver = new Resolver({ timeout: 5_000, tries: 2 })
  resolver.setServers([`127.0.0.1:${serverOf(cluster).port}`])
  return (await resolver.resolveTxt(name))
    .map(parts => parts.join(''))
    .sort()
    .join('\n')
}
const serial = async (cluster: Harness): Promise<number> =>
  ((await cluster.ask('zones')) as { readonly zones: ReadonlyArray<{ readonly serial: number }> }).zones[0]?.serial ?? 0

t.test('the server answers over UDP, shows the versions of services, and works without a quorum', async t => {
  const cluster = harness(role, { config, self })
    .apply({ members, feeds: [report(5)] })
    .grant()
  await cluster.settled()
  t.ok(serverOf(cluster).port > 1)
  t.match(await texts(cluster, '_seq.b.node.hive.test'), /^boot 2 seq 5 age \d+$/)
  t.match(await texts(cluster, '_age.hive.test'), /^quorum yes\nserial \d+, changed \d+ s ago$/)
  await cluster.degrade(true)
  await cluster.settled()
  t.match(
    await texts(cluster, '_age.hive.test'),
    /quorum no, for \d s: names of nodes and static records have not been updated since/
  )
  t.match(await cluster.ask('query', { name: 'web.service', type: 'SRV' }), {
    rcode: 'NOERROR',
    degraded: true,
    answers: [{ value: '0 0 80 b.web.service.hive.test.' }]
  })
  t.match(await cluster.ask('check'), {
    problems: [/b published an invalid service: service\/Odd/],
    hosts: [{ host: 'a' }, { host: 'b', boot: 2, seq: 5, lag: 0, passing: 1 }]
  })
  await cluster.stop()
})

t.test('a request to a server that cannot listen fails with the reason', async t => {
  const taken = createSocket('udp4').bind(0, '127.0.0.1')
  t.teardown(() => taken.close())
  await once(taken, 'listening')
  const listen = `127.0.0.1:${taken.address().port}`
  const cluster = harness(role, { config: { zone: 'hive.test', listen, workers: 0 }, self })
    .apply({ members })
    .grant()
  while (cluster.failures.length === 0) await new Promise(resolve => setImmediate(resolve))
  await t.rejects(cluster.ask('zones'), { message: /is not running: .*EADDRINUSE/ })
  const [problem] = await cluster.problems()
  t.match(problem, { type: 'not-answering', severity: 'critical', cause: `(pid ${process.pid}) listens on that port` })
  await cluster.stop()
})

t.test('the serial rises with each change and each restart only', async t => {
  const cluster = harness(role, { config, self })
    .apply({ members, feeds: [report(5)] })
    .grant()
  await cluster.settled()
  const first = await serial(cluster)
  cluster.apply({ feeds: [report(6)] })
  await cluster.settled()
  t.equal(await serial(cluster), first, 'a fact that changes no record')
  cluster.apply({ feeds: [report(7, 'failing')] })
  await cluster.settled()
  const second = await serial(cluster)
  t.ok(second > first)
  await cluster.ask('resync')
  const third = await serial(cluster)
  t.ok(third > second)
  cluster.restart()
  await cluster.settled()
  t.ok((await serial(cluster)) > third)
  await cluster.stop()
})

t.test('a large zone is transferred as a whole, as fast as the client reads it', async t => {
  const hosts = Array.from({ length: 1_000 }, (_, at) => ({
    id: at === 0 ? self.id : `M${at}`,
    name: `h${at}`,
    addresses: [`10.0.${at >> 8}.${at & 255}:7`],
    reachable: true
  }))
  const tags = Array.from({ length: 16 }, (_, at) => `${'x'.repeat(60)}${at}`)
  const feeds = hosts.map(
    ({ id }): FeedRow => ({
      topic: 'services',
      origin: id,
      boot: 1,
      seq: 1,
      at: 0,
      facts: Object.fromEntries(
        Array.from({ length: 10 }, (_, at) => [
          `service/s${at}`,
          { port: 80, protocol: 'tcp', tags, health: 'passing' }
        ])
      )
    })
  )
  const cluster = harness(role, { config: { ...config, transfer: { allow: ['127.0.0.1'] } }, self })
  cluster.apply({ members: hosts, feeds }).grant()
  await cluster.settled()
  const socket = connect(serverOf(cluster).port, '127.0.0.1')
  const query = encodeQuery('hive.test AXFR')
  socket.end(Buffer.concat([Buffer.from([0, query.length]), query])) // It sends no more, and still reads.
  await once(socket, 'readable')
  await new Promise(resolve => setImmediate(resolve))
  const bytes = Buffer.concat(await socket.toArray())
  const answers: string[] = []
  for (let at = 0; at < bytes.length; at += 2 + bytes.readUInt16BE(at))
    answers.push(...decode(bytes.subarray(at + 2, at + 2 + bytes.readUInt16BE(at))).answers)
  t.ok(bytes.length > 8 * 1024 * 1024)
  t.match(answers.at(-1), / SOA /)
  t.equal(answers.filter(row => row.startsWith('h999.s9.service.hive.test.')).length, 2)
  await cluster.stop()
})

t.test('records can be listed and exported as a master file', async t => {
  const cluster = harness(role, { config, self })
    .apply({ members, feeds: [report(5)] })
    .grant()
  await cluster.settled()
  t.match(await cluster.ask('records', { name: 'web.service.hive.test' }), { total: 4 })
  const {
    zones: [zone]
  } = (await cluster.ask('export')) as { readonly zones: ReadonlyArray<{ readonly text: string }> }
  t.match(zone?.text, /^hive\.test\.\t5\tIN\tSOA\t[^\n]*\n(.*\n)*web\.service\.hive\.test\.\t5\tIN\tA\t127\.0\.0\.2\n/)
  await t.rejects(cluster.ask('export', { zone: 'other.test' }), {
    code: 'HIVE_ROLE_DECLINED',
    message: /the zone other\.test is not served here/
  })
  await t.rejects(cluster.ask('query', { name: 'a', type: 'B' }), {
    code: 'HIVE_ROLE_DECLINED',
    message: /not a record type/
  })
  await cluster.stop()
})

t.test('the role passes the conformance suite', async t => {
  for (const { check, ok, reason } of await conform(role)) t.ok(ok, check, { reason })
})
