/**
 * Knot transfers our zones (AXFR, IXFR, TSIG), and both servers must answer random queries alike.
 *
 * DNS_QUERIES is their number. `isIntended` lists the intended differences.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FeedRow, MemberRow, ResourceRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { role } from '../../src/index.ts'
import { type Decoded, decode, encodeQuery } from '../dns-messages.ts'
import { freePort, Knot, missingProgram, UdpClient } from '../knot.ts'
import { randomQuery, randomSource } from '../random-queries.ts'

const QUERIES = Number(process.env['DNS_QUERIES'] ?? 400)
const SECRET = 'c2VjcmV0IG9mIHRoZSBob3N0cyBhbmQgc2VydmVycw=='
const WAIT_MS = 300
const ZONES = ['hive.test', 'shop.test', '10.in-addr.arpa']
const self = { id: '12D3KooWa', name: 'a' }

const members = (count: number): MemberRow[] =>
  Array.from({ length: count }, (_, at) => ({
    id: at === 0 ? self.id : `M${at}`,
    name: at === 0 ? 'a' : `h${at}`,
    reachable: at % 7 !== 6,
    addresses: [`10.0.${at >> 8}.${at & 255}:7946`, ...(at % 3 === 0 ? [`[fd00::${at.toString(16)}]:7946`] : [])]
  }))
const feeds = (count: number, port: number): FeedRow[] => [
  ...Array.from(
    { length: count - 1 },
    (_, at): FeedRow => ({
      topic: 'services',
      origin: `M${at + 1}`,
      boot: 1,
      seq: 1,
      at: 0,
      facts: Object.fromEntries(
        ['web', `s${at % 9}`].map(name => [
          `service/${name}`,
          {
            port: 8_000 + at,
            protocol: at % 2 === 0 ? 'tcp' : 'udp',
            tags: at % 4 === 0 ? ['blue'] : [],
            health: at % 5 === 4 ? 'failing' : 'passing',
            reason: 'HTTP 500'
          }
        ])
      )
    })
  ),
  { topic: 'dns', origin: self.id, boot: 1, seq: 1, at: 0, facts: { server: { host: '127.0.0.1', port } } }
]
const record = (name: string, type: string, ...values: string[]): ResourceRow => ({
  id: `${type}${name}`,
  kind: 'dns-record',
  name: `${type}.${name}`,
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  definition: { name, type, values }
})
const resources: ResourceRow[] = [
  record('www.hive.test', 'CNAME', 'web.service.hive.test'),
  record('out.hive.test', 'CNAME', 'elsewhere.example'),
  record('dangling.hive.test', 'CNAME', 'nothing.hive.test'),
  record('two.hive.test', 'CNAME', 'www.hive.test'),
  record('*.apps.hive.test', 'A', '10.5.5.5', '10.5.5.6'),
  record('one.apps.hive.test', 'TXT', 'here'),
  record('*.far.hive.test', 'CNAME', 'web.service.hive.test'),
  record('shop.test', 'MX', '10 a.node.hive.test', '20 mail.shop.test'),
  record('mail.shop.test', 'A', '10.7.7.7'),
  record('sub.shop.test', 'NS', 'ns.sub.shop.test', 'ns.elsewhere.example'),
  record('ns.sub.shop.test', 'A', '10.6.6.6'),
  record('long.hive.test', 'TXT', 'x'.repeat(900)),
  record('deep.a.b.c.hive.test', 'A', '10.4.4.4'),
  record('_sip._udp.hive.test', 'SRV', '1 2 3 a.node.hive.test')
]

interface Zones {
  readonly zones: ReadonlyArray<{ readonly name: string; readonly serial: number }>
}
interface Records {
  readonly records: ReadonlyArray<{ readonly name: string }>
}

/** The part of an answer that must be equal. The order of records does not matter. */
function alike(packet: Buffer | null): object | null {
  if (packet === null) return null
  const { head, answers, authority, additional, edns, question }: Decoded = decode(packet)
  const sorted = (rows: readonly string[]): string =>
    [...new Set(rows)]
      .map(row => row.toLowerCase())
      .sort()
      .join('\n')
  // Clients ignore the records of a truncated answer: we send none, knot may send some.
  if (head.includes('tc')) return { head, question }
  return {
    head,
    question,
    answers: sorted(answers),
    authority: sorted(authority),
    additional: sorted(additional),
    edns: edns !== null
  }
}

const skip = missingProgram('knotd', ['--version'])
t.test('knot gives the same answers as we do, after AXFR and after IXFR', skip === null ? {} : { skip }, async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-dns-'))
  const home = process.cwd()
  process.chdir(directory)
  writeFileSync('copy.key', `key "copy" {\n\talgorithm hmac-sha256;\n\tsecret "${SECRET}";\n};\n`)
  const ours = await freePort()
  const theirs = await freePort()
  const config = {
    zone: 'hive.test',
    zones: ['shop.test'],
    reverse: ['10.in-addr.arpa'],
    listen: `127.0.0.1:${ours}`,
    responsesPerSecond: 0,
    transfer: { keyFile: join(directory, 'copy.key'), notify: [`127.0.0.1:${theirs}`] }
  }
  const cluster = harness(role, { config, self })
    .apply({ members: members(40), feeds: feeds(40, ours), resources })
    .grant()
  await cluster.settled()
  const knot = new Knot({ port: theirs, zones: ZONES, primary: ours, key: SECRET })
  t.teardown(async () => {
    await knot.stop()
    await cluster.stop()
    process.chdir(home)
    rmSync(directory, { recursive: true, force: true })
  })
  await compared(t, cluster, knot, [ours, theirs], 1)
  // A node becomes unreachable, a service disappears, a record is added.
  cluster.apply({ members: members(40).map((row, at) => (at === 3 ? { ...row, reachable: false } : row)) })
  await cluster.settled()
  cluster.apply({ resources: [...resources, record('new.hive.test', 'A', '10.3.3.3')], feeds: feeds(39, ours) })
  await cluster.settled()
  await compared(t, cluster, knot, [ours, theirs], 2)
  t.match(knot.output, /hive\.test\.\] IXFR, incoming.*finished/, 'the changes came by IXFR')
})

async function compared(
  t: Test,
  cluster: Harness,
  knot: Knot,
  [ours, theirs]: readonly [number, number],
  seed: number
): Promise<void> {
  const [us, them] = await Promise.all([UdpClient.to(ours), UdpClient.to(theirs)])
  const { zones } = (await cluster.ask('zones')) as Zones
  const below = randomSource(seed)
  try {
    for (const { name, serial } of zones) {
      await until(`serial ${serial} of ${name} in knot`, async () => {
        const answer = await them.query(drawnSoa(name), 500)
        return answer !== null && decode(answer).answers.some(row => row.includes(` ${serial} `))
      }).catch((cause: unknown) => {
        throw new Error(`the output of knot is\n${knot.output}`, { cause })
      })
    }
    const { records } = (await cluster.ask('records')) as Records
    const names = [...new Set(records.map(({ name }) => name))]
    const wrong: string[] = []
    for (let id = 1; id <= QUERIES; id++) {
      const { text, packet } = randomQuery(below, names, id)
      const both = async (waitMs: number): Promise<string | null> => {
        const [one, other] = await Promise.all([us.query(packet, waitMs), them.query(packet, waitMs)])
        const [mine, yours] = [alike(one), alike(other)].map(answer => JSON.stringify(answer))
        return mine === yours || isIntended(one, other) ? null : `${text}\n  ours ${mine}\n  knot ${yours}`
      }
      // On a busy machine an answer may be late: try again with a longer timeout.
      const difference = (await both(WAIT_MS)) === null ? null : await both(10 * WAIT_MS)
      if (difference !== null) wrong.push(difference)
    }
    t.same(wrong.slice(0, 10), [], `${QUERIES} queries get the same answers`)
  } finally {
    us.close()
    them.close()
  }
}

const drawnSoa = (name: string): Buffer => encodeQuery(`${name} SOA`)

/** Whether a difference is intended. */
function isIntended(one: Buffer | null, other: Buffer | null): boolean {
  if (one === null) return false
  // A query without a readable question gets no answer from knot, and FORMERR from us, as from BIND.
  if (other === null) return decode(one).head === 'FORMERR' && decode(one).question === ''
  // If an answer is almost full, each server leaves out other additional records.
  const [mine, yours] = [one, other].map(packet => JSON.stringify({ ...alike(packet), additional: '' }))
  return mine === yours && Math.max(one.length, other.length) > 1_232 - 64
}
