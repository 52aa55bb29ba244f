/** The dynamic update client keeps our records in a zone of a real server (knot), and leaves all others alone. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FeedRow, MemberRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import type { DynamicUpdateStatus } from '../../src/dynamic-update/client.ts'
import { role } from '../../src/index.ts'
import { readResponse } from '../../src/wire/response-reader.ts'
import { decode, encodeQuery } from '../dns-messages.ts'
import { responder } from '../fixture.ts'
import { freePort, Knot, missingProgram, UdpClient } from '../knot.ts'
import { randomSource } from '../random-queries.ts'

const skip = missingProgram('knotd', ['--version']) ?? missingProgram('knsupdate', ['--version'])
const SECRET = 'c2VjcmV0LW9mLXRoZS10ZXN0cw=='
const ZONE = `hive.test. 60 SOA ns.hive.test. admin.hive.test. 7 60 10 604800 5
hive.test. 60 NS ns.hive.test.
ns.hive.test. 60 A 127.0.0.1
old.hive.test. 60 A 10.9.9.9
hive.test. 60 MX 10 old.hive.test.
h3.node.hive.test. 60 CNAME old.hive.test.
h1.node.hive.test. 60 A 10.9.9.9
`
const self = { id: '12D3KooWa', name: 'a' }
const members: MemberRow[] = Array.from({ length: 400 }, (_, at) => ({
  id: at === 0 ? self.id : `M${at}`,
  name: at === 0 ? 'a' : `h${at}`,
  reachable: true,
  addresses: [`10.0.${at >> 8}.${at & 255}:7`]
}))
const report = (seq: number, health: string): FeedRow => ({
  topic: 'services',
  origin: 'M1',
  boot: 1,
  seq,
  at: 0,
  facts: { 'service/web': { port: 80, protocol: 'tcp', tags: ['x'], health } }
})
const server = (origin: string): FeedRow => ({
  topic: 'dns',
  origin,
  boot: 1,
  seq: 1,
  at: 0,
  facts: { server: { host: '127.0.0.1', port: 53 } }
})

const pushed = async (cluster: Harness): Promise<DynamicUpdateStatus> =>
  ((await cluster.ask('check')) as { readonly driver: DynamicUpdateStatus }).driver

t.test('the zone in knot has our records beside its own', skip === null ? {} : { skip }, async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-dns-'))
  const home = process.cwd()
  process.chdir(directory)
  writeFileSync('key.conf', `key "copy" { algorithm hmac-sha256; secret "${SECRET}"; };\n`)
  const port = await freePort()
  const choices = { port, zone: 'hive.test', file: ZONE, key: SECRET }
  let knot = new Knot(choices)
  const client = await UdpClient.to(port)
  const driver = { kind: 'update', server: `127.0.0.1:${port}`, keyFile: join(directory, 'key.conf') }
  const cluster = harness(role, { config: { zone: 'hive.test', listen: '127.0.0.1:0', driver }, self })
    .apply({ members, feeds: [report(1, 'passing')] })
    .grant()
  t.teardown(async () => {
    client.close()
    await cluster.stop()
    await knot.stop()
    process.chdir(home)
    rmSync(directory, { recursive: true, force: true })
  })
  await cluster.settled()
  const state = async (): Promise<string> => {
    const { state, problem } = await pushed(cluster)
    return problem === null ? state : problem
  }
  const comes = async (to: string): Promise<boolean> =>
    await until(`the state ${to}`, async () => {
      const found = await state()
      if (found !== to) throw new Error(`${found}; knot: ${knot.output.slice(-400)}`)
      return true
    })
  const answers = async (question: string): Promise<readonly string[] | null> => {
    const answer = await client.query(encodeQuery(question), 1_000)
    return answer === null ? null : decode(answer).answers
  }
  await comes('equal')
  t.same(await answers('h1.node.hive.test A'), ['h1.node.hive.test. 30 A 10.0.0.1'], 'a different record is replaced')
  t.same(await answers('old.hive.test A'), ['old.hive.test. 60 A 10.9.9.9'], 'a foreign record stays')
  t.same(await answers('hive.test MX'), ['hive.test. 60 MX 10 old.hive.test.'])
  t.strictSame(((await cluster.ask('check')) as { readonly problems: unknown }).problems, [
    `h3.node.hive.test. A is not copied, because ${driver.server} has other records of that name; delete them there`
  ])
  t.same(await answers('hive.test NS'), ['hive.test. 60 NS ns.hive.test.'], 'its name servers stay')
  t.same(await answers('ns.hive.test A'), ['ns.hive.test. 60 A 127.0.0.1'], 'the addresses of its name servers stay')
  t.same(await answers('h399.node.hive.test A'), ['h399.node.hive.test. 30 A 10.0.1.143'], 'the last record arrived')
  t.same(await answers('web.service.hive.test SRV'), ['web.service.hive.test. 5 SRV 0 0 80 h1.web.service.hive.test.'])
  const first = await pushed(cluster)
  t.equal(first.copies, 1)
  t.ok(first.updates > 1, 'the zone needs several messages')

  cluster.apply({ feeds: [report(2, 'failing')] })
  await cluster.settled()
  await comes('equal')
  t.same(await answers('web.service.hive.test SRV'), [])
  t.equal((await pushed(cluster)).copies, 1, 'a change needs no zone transfer')

  const words = `server 127.0.0.1 ${port}\nzone hive.test.\nupdate add stranger.hive.test. 60 A 10.1.1.1\nupdate delete h2.node.hive.test. A\nsend\n`
  const { status } = spawnSync('knsupdate', ['-y', `hmac-sha256:copy:${SECRET}`], { input: words })
  t.equal(status, 0)
  t.same(await answers('stranger.hive.test A'), ['stranger.hive.test. 60 A 10.1.1.1'])
  cluster.apply({ feeds: [report(3, 'passing')] })
  await cluster.settled()
  await comes('equal')
  t.same(await answers('stranger.hive.test A'), ['stranger.hive.test. 60 A 10.1.1.1'])
  t.same(await answers('h2.node.hive.test A'), ['h2.node.hive.test. 30 A 10.0.0.2'], 'our next update repairs a record')
  t.equal((await pushed(cluster)).copies, 2)

  await knot.stop()
  cluster.apply({ feeds: [report(4, 'failing')] })
  await cluster.settled()
  await until(async () => (await pushed(cluster)).problem !== null)
  knot = new Knot(choices)
  await comes('equal')
  t.same(
    await answers('h2.node.hive.test A'),
    ['h2.node.hive.test. 30 A 10.0.0.2'],
    'a reset server gets the whole zone'
  )

  const another = { id: 'M0', name: '0', reachable: true, addresses: ['10.7.7.7:1'] }
  cluster.apply({ feeds: [report(5, 'passing'), server(self.id), server('M0')], members: [...members, another] })
  await cluster.settled()
  t.equal(await state(), 'elsewhere', 'another node is the primary server')
})

t.test('a server that does not know the key is reported as a problem', skip === null ? {} : { skip }, async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-dns-'))
  const home = process.cwd()
  process.chdir(directory)
  writeFileSync('key.conf', 'key "copy" { algorithm hmac-sha256; secret "b3RoZXI="; };\n')
  const port = await freePort()
  const knot = new Knot({ port, zone: 'hive.test', file: ZONE, key: SECRET })
  const driver = { kind: 'update', server: `127.0.0.1:${port}`, keyFile: join(directory, 'key.conf') }
  const cluster = harness(role, { config: { zone: 'hive.test', listen: '127.0.0.1:0', driver }, self })
    .apply({ members })
    .grant()
  t.teardown(async () => {
    await cluster.stop()
    await knot.stop()
    process.chdir(home)
    rmSync(directory, { recursive: true, force: true })
  })
  await cluster.settled()
  await until('the refusal', async () => /signature|refuses/.test((await pushed(cluster)).problem ?? ''))
  t.equal((await pushed(cluster)).updates, 0)
})

t.test('a damaged response is parsed or rejected, and never throws', async t => {
  const one = responder()
  const below = randomSource(4)
  let read = 0
  for (let left = 5_000; left > 0; left--) {
    const name = ['a.node.hive.test SRV', 'web.service.hive.test SRV', 'shop.test MX', 'hive.test SOA'][below(4)] ?? ''
    const [answer = Buffer.alloc(0)] = one.respond(encodeQuery(name, { edns: 1_232 }), '127.0.0.1', 'tcp', 0)
    for (let damages = below(4); damages > 0; damages--) answer[below(answer.length)] = below(256)
    if (readResponse(answer.subarray(0, below(8) === 0 ? below(answer.length) : answer.length)) !== null) read++
  }
  t.ok(read > 500 && read < 5_000, `${read} were read`)
})
