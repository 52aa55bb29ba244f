/** Zone transfers to secondaries: AXFR, IXFR, permissions and signatures. */
import { createHmac } from 'node:crypto'
import t from 'tap'
import { parseKey } from '../../src/config-check.ts'
import { transferPackets } from '../../src/queries/zone-transfer.ts'
import { encodeNotify } from '../../src/serving/notify-sender.ts'
import { ResponseVerifier, Signer, verify } from '../../src/tsig.ts'
import { keyOf, type Name, parseName } from '../../src/wire/name.ts'
import { readQuery } from '../../src/wire/query-reader.ts'
import { readResponse } from '../../src/wire/response-reader.ts'
import { isLater, type ZoneHistory } from '../../src/zone/history.ts'
import { decode, encodeQuery } from '../dns-messages.ts'
import { host, responder, service, VIEW, type View, Zones } from '../fixture.ts'

const KEY = parseKey('key "copy" {\n\talgorithm hmac-sha256;\n\tsecret "c2VjcmV0IG9mIHRoZSBob3N0cw==";\n};')
const APEX = keyOf(parseName('hive.test') as Name)
const historyOf = (zones: Zones): ZoneHistory => zones.histories.get(APEX) as ZoneHistory
const rows = (history: ZoneHistory, question: string, from?: number): string[] => {
  const read = readQuery(encodeQuery(question, from === undefined ? {} : { from }))
  if (read.type !== 'query') throw new Error(read.type)
  return [...transferPackets(read.query, history)].flatMap(packet => decode(packet).answers)
}

t.test('AXFR sends the whole zone between two copies of its SOA', async t => {
  const history = historyOf(new Zones())
  const all = rows(history, 'hive.test AXFR')
  t.match(all.at(0), /SOA/)
  t.equal(all.at(0), all.at(-1))
  t.equal(new Set(all).size, all.length - 1)
  t.equal(
    all.length,
    1 +
      [...history.zone.nodes.values()].reduce(
        (sum, { sets }) => sum + sets.reduce((one, { rdatas }) => one + rdatas.length, 0),
        0
      )
  )
})

t.test('AXFR splits a large zone into several messages', async t => {
  const hosts = Array.from({ length: 1_500 }, (_, at) =>
    host(`h${at}`, { addresses: [`10.1.${at >> 8}.${at & 255}`], services: [service('web')] })
  )
  const history = historyOf(new Zones({ ...VIEW, hosts: [...VIEW.hosts, ...hosts] }))
  const read = readQuery(encodeQuery('hive.test AXFR'))
  const packets = read.type === 'query' ? [...transferPackets(read.query, history)] : []
  t.ok(packets.length > 10)
  t.ok(packets.every(packet => packet.length <= 65_000))
  t.equal(
    packets.flatMap(packet => decode(packet).answers).filter(row => row.includes('h1499.node.hive.test. 30 A')).length,
    1
  )
})

t.test('IXFR sends each change since the serial of the client, and the serial never goes back', async t => {
  const zones = new Zones(VIEW, 100)
  const history = historyOf(zones)
  const serialAfter = (view: View, minSerial: number): number => {
    zones.follow(view, minSerial)
    return history.zone.serial
  }
  const without = { ...VIEW, hosts: VIEW.hosts.map(one => (one.name === 'b' ? { ...one, reachable: false } : one)) }
  t.same([history.zone.serial, serialAfter(without, 50), serialAfter(VIEW, 200)], [100, 101, 200])
  t.equal(serialAfter(VIEW, 300), 200, 'equal contents are no change')
  const steps = rows(history, 'hive.test IXFR', 101)
  t.match(steps[0], /SOA .* 200 /)
  t.match(steps[1], /SOA .* 101 /)
  t.ok(steps.includes('b.node.hive.test. 30 A 10.0.0.2'))
  t.equal(steps.filter(row => row.includes(' SOA ')).length, 4)
  t.equal(rows(history, 'hive.test IXFR', 100).filter(row => row.includes(' SOA ')).length, 6)
  t.same(rows(history, 'hive.test IXFR', 200).length, 1, 'an up-to-date client gets the SOA only')
  t.same(
    rows(history, 'hive.test IXFR', 77),
    rows(history, 'hive.test AXFR'),
    'a client with an unknown serial gets the whole zone'
  )
  t.ok(isLater(1, 0xffff_ffff))
  t.notOk(isLater(0xffff_ffff, 1))
})

t.test('a zone transfer needs an allowed address, the key, or both', async t => {
  const heads = (
    transfers: { readonly allow: readonly string[]; readonly key: typeof KEY | null },
    address: string,
    signed = false
  ): string => {
    const one = responder({ transfers })
    const query = encodeQuery('hive.test AXFR')
    const packet = signed ? new Signer(KEY, null).sign(query, 1_000) : query
    const [answer = Buffer.alloc(0)] = one.respond(packet, address, 'tcp', 1_000_000)
    return decode(answer).head
  }
  t.equal(heads({ allow: [], key: null }, '127.0.0.1'), 'REFUSED')
  t.equal(heads({ allow: ['10.0.0.0/8'], key: null }, '10.1.2.3'), 'NOERROR aa')
  t.equal(heads({ allow: ['10.0.0.0/8'], key: null }, '11.1.2.3'), 'REFUSED')
  t.equal(heads({ allow: [], key: KEY }, '11.1.2.3'), 'REFUSED')
  t.equal(heads({ allow: [], key: KEY }, '11.1.2.3', true), 'NOERROR aa')
  t.equal(heads({ allow: ['10.0.0.0/8'], key: KEY }, '11.1.2.3', true), 'REFUSED')
  t.equal(heads({ allow: ['10.0.0.0/8'], key: null }, '10.1.2.3', true), 'NOTAUTH', 'an unknown key')
})

t.test('a signature is rejected when it is wrong, old, or made with another key', async t => {
  if (KEY === null) throw new Error('the key cannot be read')
  const signed = new Signer(KEY, null).sign(encodeQuery('hive.test SOA'), 1_000)
  const read = readQuery(signed)
  const tsig = read.type === 'query' ? read.query.tsig : null
  if (tsig === null) throw new Error('the signature is not found')
  t.match(verify(signed, tsig, KEY, 1_100), { type: /^valid$/ })
  t.match(verify(signed, tsig, KEY, 2_000), { type: 'invalid', error: 18, mac: tsig.mac })
  const otherSecret = { ...KEY, secret: Buffer.from('other') }
  t.same(verify(signed, tsig, otherSecret, 1_000), { type: 'invalid', error: 16, mac: null })
  const otherName = { ...KEY, name: parseName('other') as Name }
  t.same(verify(signed, tsig, otherName, 1_000), { type: 'invalid', error: 17, mac: null })
  const changed = Buffer.from(signed)
  changed[15] = (changed[15] ?? 0) ^ 1
  t.same(verify(changed, tsig, KEY, 1_000), { type: 'invalid', error: 16, mac: null })
})

t.test('the answer to a signature with a wrong time is signed, and has the time of the server', async t => {
  if (KEY === null) throw new Error('the key cannot be read')
  const signer = new Signer(KEY, null)
  const query = signer.sign(encodeQuery('hive.test SOA'), 1_000)
  const one = responder({ transfers: { allow: [], key: KEY } })
  const [answer = Buffer.alloc(0)] = one.respond(query, '::1', 'udp', 9_000_000)
  const { tsig } = readResponse(answer) ?? {}
  t.match(tsig, { error: 18, signedAt: 1_000, other: Buffer.from([0, 0, 0, 0, 9_000 >> 8, 9_000 & 0xff]) })
  // RFC 8945 4.3: the MAC of the request, the answer without its signature, and the fields of the signature.
  const plain = Buffer.from(answer.subarray(0, tsig?.at))
  plain.writeUInt16BE(0, 10)
  const fields = Buffer.concat([
    Buffer.from('00ff00000000', 'hex'),
    Buffer.from('\x0bhmac-sha256\0', 'latin1'), // Class, TTL, algorithm.
    Buffer.from('0000000003e8012c00120006000000002328', 'hex') // Time, fudge, error, and the time of the server.
  ])
  const request = signer.mac as Buffer
  const mac = createHmac('sha256', KEY.secret)
    .update(Buffer.from([0, request.length]))
    .update(request)
    .update(plain)
    .update('\x04copy\0', 'latin1')
    .update(fields)
    .digest()
  t.same(tsig?.mac, mac)
})

t.test('NOTIFY includes the new SOA', async t => {
  const packet = encodeNotify(historyOf(new Zones(VIEW, 42)).zone, 9, null, 0)
  t.equal(packet.readUInt16BE(2), 0x2400)
  t.match(decode(packet), { question: 'hive.test. SOA', answers: [/ 42 /] })
})

t.test('the answer to a signed request is not believed without a signature', async t => {
  const signer = new Signer(KEY, null)
  const request = encodeQuery('hive.test SOA')
  signer.sign(request, 0)
  t.equal(new ResponseVerifier(KEY, signer.mac as Buffer).verify(request, null, 0), 'the answer is not signed')
})
