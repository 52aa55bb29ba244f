/** Encoding and parsing of messages: size limits, truncation, malformed and random packets. */
import * as fc from 'fast-check'
import t from 'tap'
import { parseKey } from '../../src/config-check.ts'
import { TYPE } from '../../src/wire/constants.ts'
import { keyOf, labelsOf, type Name, nameText, parseName } from '../../src/wire/name.ts'
import { parseRdata, rdataText } from '../../src/wire/rdata.ts'
import { decode, encodeQuery } from '../dns-messages.ts'
import { responder, Zones } from '../fixture.ts'
import { malformedPacket } from '../malformed-packets.ts'
import { randomSource } from '../random-queries.ts'

const one = responder()
const answered = (packet: Buffer, transport: 'udp' | 'tcp' = 'udp'): Buffer[] => [
  ...one.respond(packet, '127.0.0.1', transport, 0)
]

t.test('an answer that does not fit is truncated without records, and complete over TCP', async t => {
  for (const [edns, cut] of [
    [undefined, true],
    [512, true],
    [700, false],
    [4_096, false]
  ] as const) {
    const [packet = Buffer.alloc(0)] = answered(encodeQuery('long.hive.test TXT', edns === undefined ? {} : { edns }))
    const { head, answers } = decode(packet)
    t.equal(head, cut ? 'NOERROR aa tc' : 'NOERROR aa', `with ${edns ?? 'no'} EDNS`)
    t.equal(answers.length, cut ? 0 : 1)
    t.ok(packet.length <= (edns ?? 512))
  }
  const [whole = Buffer.alloc(0)] = answered(encodeQuery('long.hive.test TXT'), 'tcp')
  t.equal(decode(whole).answers.length, 1)
})

t.test('only a query with EDNS gets an answer with EDNS', async t => {
  t.same(decode(answered(encodeQuery('a.node.hive.test A', { edns: 4_096 }))[0] as Buffer).edns, {
    udpBytes: 1_232,
    version: 0
  })
  t.equal(decode(answered(encodeQuery('a.node.hive.test A'))[0] as Buffer).edns, null)
})

t.test('a malformed query gets FORMERR; responses and fragments get no answer', async t => {
  const query = encodeQuery('a.node.hive.test A', { edns: 1_232 })
  t.same(answered(query.subarray(0, 11)), [])
  const answer = Buffer.from(query)
  answer[2] = 0x81
  t.same(answered(answer), [])
  const head = (change: (packet: Buffer) => Buffer): string =>
    decode(answered(change(Buffer.from(query)))[0] as Buffer).head
  t.equal(
    head(packet => packet.subarray(0, 14)),
    'FORMERR'
  )
  t.equal(
    head(packet => {
      packet[5] = 2
      return packet
    }),
    'FORMERR',
    'two questions'
  )
  t.equal(
    head(packet => {
      packet[11] = 2
      return packet
    }),
    'FORMERR',
    'a missing record'
  )
  t.equal(
    head(packet => {
      packet[12] = 0xc0
      packet[13] = 12
      return packet
    }),
    'FORMERR',
    'a name that points to itself'
  )
  t.equal(
    head(packet => {
      packet[11] = 2
      return Buffer.concat([packet, packet.subarray(-11)])
    }),
    'FORMERR',
    'EDNS twice'
  )
})

t.test('random bytes and damaged queries get a well-formed answer or none', async t => {
  const key = parseKey('key "copy" { algorithm hmac-sha256; secret "c2VjcmV0"; };')
  const open = responder({ transfers: { allow: ['127.0.0.0/8'], key } })
  const names = [...new Zones().zones.values()].flatMap(({ nodes }) => [...nodes.keys()].map(nameText))
  const below = randomSource(1)
  let answers = 0
  for (let count = Number(process.env['DNS_PACKETS'] ?? 20_000); count > 0; count--) {
    const transport = below(4) === 0 ? 'tcp' : 'udp'
    for (const answer of open.respond(malformedPacket(below, names, key), '127.0.0.1', transport, 1_000_000)) {
      decode(answer)
      answers++
    }
  }
  t.ok(answers > 0)
})

t.test('a name with any bytes survives conversion to text and back', async () => {
  const labels = fc.array(fc.uint8Array({ minLength: 1, maxLength: 20 }), { minLength: 1, maxLength: 8 })
  await fc.assert(
    fc.property(labels, parts => {
      const name = `${parts.map(part => String.fromCharCode(part.length, ...part)).join('')}\0` as Name
      const read = parseName(nameText(name))
      return (
        read === name && labelsOf(name).length === parts.length && keyOf(keyOf(name) as string as Name) === keyOf(name)
      )
    }),
    { numRuns: 500 }
  )
})

for (const [type, text, shown = text] of [
  [TYPE.A, '10.0.0.1'],
  [TYPE.AAAA, 'fd00::1'],
  [TYPE.AAAA, '::'],
  [TYPE.AAAA, '::1'],
  [TYPE.AAAA, '1::'],
  [TYPE.AAAA, '2001:db8:0:1:1:1:1:1'],
  [TYPE.AAAA, '2001:db8:0:0:1:0:0:1', '2001:db8::1:0:0:1'],
  [TYPE.AAAA, '::ffff:10.0.0.1', '::ffff:a00:1'],
  [TYPE.CNAME, 'a.b', 'a.b.'],
  [TYPE.SRV, '1 2 3 a.b', '1 2 3 a.b.'],
  [TYPE.MX, '5 a.b.', '5 a.b.'],
  [TYPE.TXT, 'a "b"', '"a \\"b\\""']
] as ReadonlyArray<readonly [number, string, string?]>) {
  t.test(`${text} is parsed and formatted`, async t => {
    const parsed = parseRdata(type, text)
    t.equal('problem' in parsed ? parsed.problem : rdataText(type, parsed.rdata), shown)
  })
}
for (const [type, text] of [
  [TYPE.A, '10.0.0.256'],
  [TYPE.AAAA, '10.0.0.1'],
  [TYPE.SRV, '1 2 70000 a.b'],
  [TYPE.CNAME, 'a..b'],
  [TYPE.SOA, 'a'],
  [TYPE.NS, `${'x'.repeat(64)}.a`]
] as const)
  t.test(`${text.slice(0, 20)} is rejected`, async t => {
    t.match(parseRdata(type, text), { problem: /./ })
  })
