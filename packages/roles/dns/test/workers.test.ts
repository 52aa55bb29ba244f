/** Workers, which receive datagrams in batches, against queries over real sockets. */
import { spawnSync } from 'node:child_process'
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { cpSync, mkdirSync, symlinkSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { FeedRow, MemberRow, Role } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t from 'tap'
import { parseKey } from '../src/config-check.ts'
import { role } from '../src/index.ts'
import type { Counters } from '../src/queries/counters.ts'
import { decode, encodeQuery } from './dns-messages.ts'
import { freePort, UdpClient } from './knot.ts'
import { malformedPacket } from './malformed-packets.ts'
import { randomQuery, randomSource } from './random-queries.ts'
import { useTemporaryDirectory } from './temporary-directory.ts'

const { directory, home } = useTemporaryDirectory(t)
const skip =
  process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)
    ? {}
    : { skip: 'batching needs Linux on x64 or arm64' }

const self = { id: '12D3KooWa', name: 'a' }
const members: MemberRow[] = Array.from({ length: 12 }, (_, at) => ({
  id: at === 0 ? self.id : `M${at}`,
  name: at === 0 ? 'a' : `h${at}`,
  addresses: [`10.0.0.${at}:7`],
  reachable: true
}))
const report = (seq: number, health: string): FeedRow => ({
  topic: 'services',
  origin: 'M1',
  boot: 1,
  seq,
  at: 0,
  facts: { 'service/web': { port: 80, protocol: 'tcp', tags: [], health } }
})
const feeds: readonly FeedRow[] = [report(1, 'passing')]

interface Zones {
  readonly port: number
  readonly workers: number
  readonly counters: Counters
}
const zones = async (cluster: Harness): Promise<Zones> => (await cluster.ask('zones')) as Zones

type Test = Pick<typeof t, 'teardown'>

/** Only one at a time: a role has one name server. */
async function startRole(t: Test, config: Readonly<Record<string, unknown>>, of: Role = role): Promise<Harness> {
  const settings = { zone: 'hive.test', listen: '127.0.0.1:0', responsesPerSecond: 0, ...config }
  const cluster = harness(of, { config: settings, self })
    .apply({ members, feeds: [...feeds] })
    .grant()
  await cluster.settled()
  t.teardown(() => cluster.stop())
  return cluster
}
const openClient = async (t: Test, cluster: Harness): Promise<UdpClient> => {
  const client = await UdpClient.to((await zones(cluster)).port)
  t.teardown(() => client.close())
  return client
}
const web = encodeQuery('web.service.hive.test A')
const count = (answer: Buffer | null): number => (answer === null ? -1 : decode(answer).answers.length)

t.test('workers give the same answers as the main thread', skip, async t => {
  const batched = await answersOf(t, 2)
  const inMain = await answersOf(t, 0)
  for (const [at, { text, first, again }] of inMain.entries()) {
    t.same(batched[at]?.first, first, text)
    t.same(batched[at]?.again, again, `${text}, again`)
  }
})

interface Answered {
  readonly text: string
  readonly first: unknown
  readonly again: unknown
}

/** The answers to 300 queries, each sent twice. */
async function answersOf(t: Test, workers: number): Promise<readonly Answered[]> {
  const cluster = await startRole(t, { workers })
  if ((await zones(cluster)).workers !== workers) throw new Error(`there are ${(await zones(cluster)).workers} workers`)
  const client = await openClient(t, cluster)
  const { records } = (await cluster.ask('records')) as { readonly records: ReadonlyArray<{ readonly name: string }> }
  const below = randomSource(3)
  const found: Answered[] = []
  for (let id = 1; id <= 300; id++) {
    const { text, packet } = randomQuery(
      below,
      records.map(({ name }) => name),
      id
    )
    // The second query always gets an answer. If the first has none by then, it never will.
    const form = async (nth: number): Promise<unknown> =>
      comparable(await client.queryBefore(packet, encodeQuery('hive.test SOA', { id: 1_000 * nth + id })))
    found.push({ text, first: await form(1), again: await form(2) })
  }
  await cluster.stop()
  return found
}

/** An answer without serials, and with sorted records. */
function comparable(answer: Buffer | null): unknown {
  if (answer === null) return null
  const { head, question, answers, authority, additional, edns } = decode(answer)
  const plain = (rows: readonly string[]): string[] => rows.map(row => row.replace(/\d{9,}/g, 'SERIAL')).sort()
  return { head, question, answers: plain(answers), authority: plain(authority), additional: plain(additional), edns }
}

t.test('a query after a change gets an answer from the new zone', skip, async t => {
  const cluster = await startRole(t, { workers: 1 })
  const client = await openClient(t, cluster)
  for (let seq = 2; seq < 60; seq++) {
    const passing = seq % 2 === 0
    cluster.apply({ feeds: [report(seq, passing ? 'passing' : 'failing')] })
    await cluster.settled()
    t.equal(count(await client.query(web, 5_000)), passing ? 1 : 0)
  }
})

t.test('workers share one rate limit', skip, async t => {
  const cluster = await startRole(t, { workers: 2, responsesPerSecond: 20 })
  const { port } = await zones(cluster)
  const clients = await Promise.all(Array.from({ length: 16 }, () => UdpClient.to(port)))
  const startedAt = Date.now()
  for (let round = 0; round < 25; round++) await Promise.all(clients.map(client => client.query(web, 1)))
  const asked = 16 * 25
  let counters = (await zones(cluster)).counters
  for (; counters.queries < asked; counters = (await zones(cluster)).counters)
    await clients[0]?.query(encodeQuery('nothing.example A'), 5) // Other packets may still be in flight, or lost.
  const seconds = Math.floor((Date.now() - startedAt) / 1_000) + 2
  const whole = (counters.rcodes['NOERROR'] ?? 0) - counters.cut - counters.dropped
  t.ok(whole <= 20 * seconds, `${whole} were answered in full in ${seconds} s at most`)
  t.ok(counters.cut > 0 && counters.dropped > 0)
  for (const client of clients) client.close()
})

t.test('the server answers after any malformed packet', skip, async t => {
  const key = parseKey('key "copy" { algorithm hmac-sha256; secret "c2VjcmV0"; };')
  const cluster = await startRole(t, { workers: 1 })
  const { port } = await zones(cluster)
  const client = await openClient(t, cluster)
  const sender = createSocket('udp4')
  const below = randomSource(2)
  const names = members.map(({ name }) => `${name}.node.hive.test.`)
  for (let left = Number(process.env['DNS_PACKETS'] ?? 20_000); left > 0; left--) {
    sender.send(below(50) === 0 ? Buffer.alloc(below(9_000)) : malformedPacket(below, names, key), port, '127.0.0.1')
    if (left % 500 === 0) t.equal(count(await client.query(web, 5_000)), 1)
  }
  sender.close()
  t.same(
    cluster.said.filter(one => one.type === 'log' && one.level === 'error'),
    []
  )
  t.ok((await zones(cluster)).counters.queries > 0)
})

t.test('an address in use is reported, and a released one can be used again at once', skip, async t => {
  const port = await freePort()
  const listen = `127.0.0.1:${port}`
  const taken: Socket = createSocket('udp4').bind(port, '127.0.0.1')
  await once(taken, 'listening')
  const cluster = harness(role, { config: { listen }, self }).apply({ members }).grant()
  while (cluster.failures.length === 0) await new Promise(resolve => setImmediate(resolve))
  t.match(cluster.failures[0], /EADDRINUSE/)
  taken.close()
  await once(taken, 'close')
  await cluster.settled()
  t.equal((await zones(cluster)).port, port)
  for (let times = 0; times < 3; times++) {
    const failed = cluster.failures.length
    await cluster.revoke()
    cluster.restart().grant()
    await cluster.settled()
    t.equal(cluster.failures.length, failed)
    t.equal((await zones(cluster)).workers, 1)
  }
  await cluster.stop()
})

t.test('without koffi, datagrams are received one at a time, and the log has the reason', async t => {
  const root = join(directory, 'copy')
  const modules = join(home, 'node_modules')
  mkdirSync(join(root, 'node_modules', '@hivemind'), { recursive: true })
  cpSync(join(import.meta.dirname, '..', 'src'), join(root, 'src'), { recursive: true })
  for (const name of ['@hivemind/contracts', '@hivemind/role', '@hivemind/system', 'zod'])
    symlinkSync(join(modules, name), join(root, 'node_modules', name))
  const { role: copied } = (await import(pathToFileURL(join(root, 'src', 'index.ts')).href)) as { readonly role: Role }
  const cluster = await startRole(t, { workers: 1 }, copied)
  t.match(
    cluster.said.filter(({ type }) => type === 'log'),
    [
      {
        level: 'info',
        message: /one at a time/,
        fields: { reason: /C library cannot be called.*koffi|batching needs/ }
      }
    ]
  )
  t.equal((await zones(cluster)).workers, 0)
  const client = await openClient(t, cluster)
  t.equal(count(await client.query(web, 5_000)), 1)
  cluster.apply({ feeds: [report(2, 'failing')] })
  await cluster.settled()
  t.equal(count(await client.query(web, 5_000)), 0)
})

for (const [what, end, status, words] of [
  ['an error in a worker ends the process', "workers[0].emit('error', new Error('of a worker'))", 1, /of a worker/],
  ['a process with workers can exit', 'process.exit(9)', 9, /^$/]
] as const) {
  t.test(what, skip, async t => {
    const program = `
      import { harness } from '@hivemind/role/harness'
      import { role } from '@hivemind/role-dns'
      const workers = []
      process.on('worker', worker => workers.push(worker))
      process.chdir(${JSON.stringify(directory)})
      const cluster = harness(role, { config: { listen: '127.0.0.1:0' } }).grant()
      await cluster.settled()
      console.log(workers.length)
      setInterval(() => {}, 1_000)
      ${end}`
    const given = ['--conditions=hivemind-src', '--input-type=module', '-e', program]
    const cwd = join(import.meta.dirname, '..')
    const ended = spawnSync(process.execPath, given, { cwd, encoding: 'utf8', timeout: 20_000, killSignal: 'SIGKILL' })
    t.equal(ended.stdout.trim(), '1')
    t.not(ended.signal, 'SIGKILL', 'it had to be killed')
    t.equal(ended.status, status)
    t.match(ended.stderr, words)
  })
}

for (const [listen, asked] of [
  ['0.0.0.0', '127.0.0.1'],
  ['0.0.0.0', '127.0.0.2'],
  ['[::]', '::1'],
  ['[::]', '127.0.0.3']
] as const) {
  t.test(`a server on ${listen} answers from ${asked} when that address was asked`, skip, async t => {
    const type = asked.includes(':') ? 'udp6' : 'udp4'
    const sender = createSocket(type)
    t.teardown(() => sender.close())
    sender.bind(0, asked.includes(':') ? '::1' : '127.0.0.1')
    const hasFamily = await Promise.race([
      once(sender, 'listening').then(() => true),
      once(sender, 'error').then(() => false)
    ])
    if (!hasFamily) return void t.pass('this machine has no IPv6')
    const cluster = await startRole(t, { workers: 1, listen: `${listen}:0` })
    sender.send(web, (await zones(cluster)).port, asked)
    const [answer, from] = (await once(sender, 'message')) as [Buffer, AddressInfo]
    t.equal(count(answer), 1)
    t.equal(from.address, asked)
    await cluster.stop()
  })
}

t.test('workers answer over IPv6', skip, async t => {
  const sender = createSocket('udp6')
  sender.bind(0, '::1')
  const listening = await Promise.race([
    once(sender, 'listening').then(() => true),
    once(sender, 'error').then(() => false)
  ])
  if (!listening) return void t.pass('this machine has no IPv6')
  const cluster = await startRole(t, { workers: 1, listen: '[::1]:0' })
  sender.send(web, (await zones(cluster)).port, '::1')
  const [answer, from] = (await once(sender, 'message')) as [Buffer, AddressInfo]
  t.equal(count(answer), 1)
  t.equal(from.address, '::1')
  sender.close()
})
