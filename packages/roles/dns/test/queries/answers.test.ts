/** A table of queries and their answers, from the zones of `fixture.ts`. */
import t from 'tap'
import type { Responder, Transport } from '../../src/queries/responder.ts'
import { type Decoded, decode, encodeQuery, type QueryOptions } from '../dns-messages.ts'
import { host, record, responder, service, Zones } from '../fixture.ts'

const SOA = (zone: string): string => `${zone}. 5 SOA n1.node.hive.test. hostmaster.${zone}. 100 60 10 604800 5`
type Row = readonly [
  question: string,
  head: string,
  answers?: readonly string[],
  authority?: readonly string[],
  additional?: readonly string[]
]

const TABLE: Readonly<Record<string, readonly Row[]>> = {
  'a node has addresses while it is reachable': [
    ['a.node.hive.test A', 'NOERROR aa', ['a.node.hive.test. 30 A 10.0.0.1']],
    ['a.node.hive.test AAAA', 'NOERROR aa', ['a.node.hive.test. 30 AAAA fd00::1']],
    ['b.node.hive.test AAAA', 'NOERROR aa', [], [SOA('hive.test')]],
    ['gone.node.hive.test A', 'NOERROR aa', [], [SOA('hive.test')]],
    [
      '_why.gone.node.hive.test TXT',
      'NOERROR aa',
      ['_why.gone.node.hive.test. 30 TXT "left out, the node is unreachable: 10.0.0.3"']
    ]
  ],
  'a service has the addresses of reachable nodes where its health check passes': [
    [
      'web.service.hive.test A',
      'NOERROR aa',
      ['web.service.hive.test. 5 A 10.0.0.1', 'web.service.hive.test. 5 A 10.9.9.9']
    ],
    ['web.service.hive.test AAAA', 'NOERROR aa', ['web.service.hive.test. 5 AAAA fd00::1']],
    ['dying.service.hive.test A', 'NOERROR aa', [], [SOA('hive.test')]],
    [
      '_why.dying.service.hive.test TXT',
      'NOERROR aa',
      ['_why.dying.service.hive.test. 5 TXT "a 10.0.0.1 fd00::1 port 80: left out, failing: HTTP 503"']
    ],
    ['lost.service.hive.test A', 'NOERROR aa', [], [SOA('hive.test')]],
    ['none.service.hive.test A', 'NXDOMAIN aa', [], [SOA('hive.test')]],
    ['a.web.service.hive.test TXT', 'NOERROR aa', ['a.web.service.hive.test. 5 TXT "tag=blue"']]
  ],
  'an SRV answer includes the addresses of its targets': [
    [
      '_web._tcp.service.hive.test SRV',
      'NOERROR aa',
      [
        '_web._tcp.service.hive.test. 5 SRV 0 0 80 a.web.service.hive.test.',
        '_web._tcp.service.hive.test. 5 SRV 0 0 81 b.web.service.hive.test.'
      ],
      [],
      [
        'a.web.service.hive.test. 5 A 10.0.0.1',
        'a.web.service.hive.test. 5 AAAA fd00::1',
        'b.web.service.hive.test. 5 A 10.9.9.9'
      ]
    ],
    [
      '_log._udp.service.hive.test SRV',
      'NOERROR aa',
      ['_log._udp.service.hive.test. 5 SRV 0 0 514 b.log.service.hive.test.'],
      [],
      ['b.log.service.hive.test. 5 A 10.0.0.2']
    ],
    ['_log._tcp.service.hive.test SRV', 'NXDOMAIN aa', [], [SOA('hive.test')]]
  ],
  'a reverse lookup finds the node of an address': [
    ['2.0.0.10.in-addr.arpa PTR', 'NOERROR aa', ['2.0.0.10.in-addr.arpa. 30 PTR b.node.hive.test.']],
    ['3.0.0.10.in-addr.arpa PTR', 'NXDOMAIN aa', [], [SOA('10.in-addr.arpa')]],
    ['0.0.10.in-addr.arpa PTR', 'NOERROR aa', [], [SOA('10.in-addr.arpa')]],
    [
      '1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa PTR',
      'NOERROR aa',
      ['1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa. 30 PTR a.node.hive.test.']
    ]
  ],
  'an apex has SOA, NS and static records': [
    ['hive.test SOA', 'NOERROR aa', [SOA('hive.test')]],
    ['hive.test NS', 'NOERROR aa', ['hive.test. 30 NS n1.node.hive.test.'], [], ['n1.node.hive.test. 30 A 10.0.0.8']],
    ['shop.test NS', 'NOERROR aa', ['shop.test. 30 NS n1.node.hive.test.']],
    ['shop.test MX', 'NOERROR aa', ['shop.test. 300 MX 10 a.node.hive.test.']],
    ['shop.test TXT', 'NOERROR aa', ['shop.test. 300 TXT "v=spf1 \\"quoted\\""']],
    ['shop.test A', 'NOERROR aa', [], [SOA('shop.test')]]
  ],
  'an empty non-terminal exists without records': [
    ['service.hive.test A', 'NOERROR aa', [], [SOA('hive.test')]],
    ['_tcp.service.hive.test SRV', 'NOERROR aa', [], [SOA('hive.test')]],
    ['service.hive.test ANY', 'NOERROR aa', [], [SOA('hive.test')]]
  ],
  'a CNAME is followed within the zone': [
    [
      'www.hive.test A',
      'NOERROR aa',
      [
        'www.hive.test. 300 CNAME web.service.hive.test.',
        'web.service.hive.test. 5 A 10.0.0.1',
        'web.service.hive.test. 5 A 10.9.9.9'
      ]
    ],
    ['www.hive.test CNAME', 'NOERROR aa', ['www.hive.test. 300 CNAME web.service.hive.test.']],
    ['www.hive.test MX', 'NOERROR aa', ['www.hive.test. 300 CNAME web.service.hive.test.'], [SOA('hive.test')]],
    ['out.hive.test A', 'NOERROR aa', ['out.hive.test. 300 CNAME elsewhere.example.']]
  ],
  'a wildcard matches names that do not exist': [
    ['two.apps.hive.test A', 'NOERROR aa', ['two.apps.hive.test. 60 A 10.5.5.5']],
    ['x.two.apps.hive.test A', 'NOERROR aa', ['x.two.apps.hive.test. 60 A 10.5.5.5']],
    ['one.apps.hive.test A', 'NOERROR aa', [], [SOA('hive.test')]],
    ['x.one.apps.hive.test A', 'NXDOMAIN aa', [], [SOA('hive.test')]],
    ['two.apps.hive.test TXT', 'NOERROR aa', [], [SOA('hive.test')]]
  ],
  'a query for a delegated name gets a referral': [
    [
      'x.sub.hive.test A',
      'NOERROR',
      [],
      ['sub.hive.test. 300 NS ns.sub.hive.test.'],
      ['ns.sub.hive.test. 300 A 10.6.6.6']
    ],
    [
      'ns.sub.hive.test A',
      'NOERROR',
      [],
      ['sub.hive.test. 300 NS ns.sub.hive.test.'],
      ['ns.sub.hive.test. 300 A 10.6.6.6']
    ]
  ],
  'a query for ANY gets one HINFO record': [
    ['hive.test ANY', 'NOERROR aa', ['hive.test. 3600 HINFO "RFC8482" ""']],
    ['nothing.hive.test ANY', 'NXDOMAIN aa', [], [SOA('hive.test')]]
  ],
  'a query for another zone is refused': [
    ['example.com A', 'REFUSED'],
    ['test A', 'REFUSED'],
    ['. NS', 'REFUSED']
  ],
  'a zone transfer over UDP is refused': [['hive.test AXFR', 'REFUSED']]
}

for (const [about, rows] of Object.entries(TABLE)) {
  t.test(about, async t => {
    const one = responder()
    for (const [question, head, answers = [], authority = [], additional = []] of rows) {
      const packets = [...one.respond(encodeQuery(question, { edns: 1_232 }), '127.0.0.1', 'udp', 0)]
      const found = decode(packets[0] as Buffer)
      const sorted = { ...found, answers: [...found.answers].sort() }
      t.match(sorted, { head, answers: [...answers].sort(), authority, additional }, question)
      t.equal(found.answers.length + found.authority.length, answers.length + authority.length, `records: ${question}`)
    }
  })
}

const UNUSUAL: ReadonlyArray<readonly [about: string, question: string, asked: QueryOptions, head: string]> = [
  ['another class', 'a.node.hive.test A', { class: 3 }, 'REFUSED'],
  ['an unknown opcode', 'a.node.hive.test A', { opcode: 5 }, 'NOTIMP'],
  ['NOTIFY', 'hive.test SOA', { opcode: 4 }, 'NOTAUTH'],
  ['an unknown EDNS version', 'a.node.hive.test A', { edns: 1_232, version: 1 }, 'BADVERS'],
  ['a CNAME loop', 'circle.hive.test A', {}, 'NOERROR aa'],
  ['an unknown record type', 'a.node.hive.test TYPE999', {}, 'NOERROR aa']
]
for (const [about, question, asked, head] of UNUSUAL) {
  t.test(`${about} is answered ${head}`, async t => {
    const [packet = Buffer.alloc(0)] = responder().respond(encodeQuery(question, asked), '127.0.0.1', 'udp', 0)
    t.equal(decode(packet).head, head)
  })
}

t.test('the answer repeats the question byte for byte, and names match in any case', async t => {
  const query = encodeQuery('wEb.SERVICE.hive.TEST A')
  const [packet = Buffer.alloc(0)] = responder().respond(query, '127.0.0.1', 'udp', 0)
  t.same(packet.subarray(12, query.length), query.subarray(12))
  t.equal(decode(packet).answers.length, 2)
})

/** Hosts of one service, with an IPv4 and an IPv6 address each. */
const fleet = (count: number): Zones =>
  new Zones({
    hosts: Array.from({ length: count }, (_, at) =>
      host(`h${at}`, {
        addresses: [`10.0.${at >> 8}.${at & 255}`, `fd00::${at.toString(16)}`],
        services: [service('web')]
      })
    ),
    records: []
  })
const ask = (one: Responder, question: string, transport: Transport = 'udp', edns = 1_232): Decoded => {
  const [packet = Buffer.alloc(0)] = one.respond(encodeQuery(question, { edns }), '127.0.0.1', transport, 0)
  return decode(packet)
}

for (const hosts of [2, 5, 40]) {
  for (const transport of ['udp', 'tcp'] as const) {
    t.test(`clients that ask A and AAAA in turn spread over ${hosts} hosts by ${transport}`, async t => {
      const one = responder({ seed: 5 }, fleet(hosts))
      const firsts = new Map<string, number>()
      for (let at = 0; at < 100 * hosts; at++) {
        const first = ask(one, 'web.service.hive.test A', transport).answers[0] ?? ''
        ask(one, 'web.service.hive.test AAAA', transport)
        firsts.set(first, (firsts.get(first) ?? 0) + 1)
      }
      t.equal(firsts.size, hosts)
      t.ok(
        [...firsts.values()].every(times => times > 50 && times < 150),
        'each about 100 times'
      )
    })
  }
}

t.test('of more records than fit, a datagram has a random part, and TCP all', async t => {
  const one = responder({}, fleet(1_300))
  const seen = new Set<string>()
  // Each record is first once in so many answers, whatever the seed. Random parts have all much sooner.
  for (let at = 0; at < 1_300 && seen.size < 1_300; at++) {
    const { head, answers, additional } = ask(one, 'web.service.hive.test A')
    t.equal(head, 'NOERROR aa tc')
    t.ok(answers.length > 70 && additional.length === 0)
    for (const answer of answers) seen.add(answer)
    // In a fixed order, an answer would add one record.
    if (at === 99) t.ok(seen.size > 1_000, `100 answers have ${seen.size} records`)
  }
  t.equal(seen.size, 1_300)
  t.equal(ask(one, 'web.service.hive.test A', 'udp', 512).answers.length, 28)
  for (const type of ['A', 'AAAA', 'SRV']) {
    const { head, answers } = ask(one, `web.service.hive.test ${type}`, 'tcp')
    t.equal(head, 'NOERROR aa')
    t.equal(new Set(answers).size, 1_300, type)
  }
})

t.test('a name that breaks a rule of DNS affects no other', async t => {
  const name = 's'.repeat(63)
  const zones = new Zones({
    hosts: [host('a', { addresses: ['10.0.0.1'], services: [service(name), service('web')] })],
    records: []
  })
  const one = responder({ transfers: { allow: ['127.0.0.1'], key: null } }, zones)
  t.equal(ask(one, `${name}.service.hive.test A`).answers.length, 1)
  t.match(zones.problems, [/^a: a name is left out, since "_s+" has 64 characters, at most 63 are allowed$/])
  t.match(ask(one, 'hive.test AXFR', 'tcp').answers.at(-1), / SOA /)
})

t.test('an alias is followed into another of our zones', async t => {
  const records = [record('www.shop.test|CNAME|a.hive.test'), record('a.hive.test|A|10.0.0.1')]
  t.same(ask(responder({}, new Zones({ hosts: [], records })), 'www.shop.test A').answers, [
    'www.shop.test. 300 CNAME a.hive.test.',
    'a.hive.test. 300 A 10.0.0.1'
  ])
})

t.test('the explanation of a name does not publish what a check printed', async t => {
  const reasons = ['it exited with 1: password=hunter2', 'HTTP 503', 'certificate of db.internal has expired']
  const services = reasons.map((reason, at) => service(`s${at}`, { health: 'failing', reason }))
  const one = responder({}, new Zones({ hosts: [host('a', { addresses: ['10.0.0.1'], services })], records: [] }))
  const texts = reasons.map((_, at) => ask(one, `_why.s${at}.service.hive.test TXT`).answers.join())
  t.same(
    texts.map(text => /failing.*(?=")/.exec(text)?.[0]),
    ['failing: it exited with 1', 'failing: HTTP 503', 'failing']
  )
})

t.test('guests that run have names, and a node can have several instances of a service', async t => {
  const guest = (at: number, isConfirmed = true) => ({
    id: `V${at}`,
    names: [`web-${at}`, 'pool'],
    addresses: [`10.20.0.${at}`],
    isConfirmed
  })
  const hosts = (...numbers: number[]) => [
    host('a', {
      addresses: ['10.0.0.1'],
      guests: [...numbers.map(at => guest(at)), guest(9, false)],
      services: numbers.map(at => service('shop', { instance: `v${at}`, address: `10.20.0.${at}` }))
    })
  ]
  const zones = new Zones({ hosts: hosts(1, 2), records: [] })
  const values = (question: string) =>
    ask(responder({}, zones), question)
      .answers.map(answer => answer.split(' ').at(-1))
      .sort()
  for (const name of ['pool.guest', 'shop.service']) t.same(values(`${name}.hive.test A`), ['10.20.0.1', '10.20.0.2'])
  t.same(values('shop.service.hive.test SRV'), ['v1.a.shop.service.hive.test.', 'v2.a.shop.service.hive.test.'])
  zones.follow({ hosts: hosts(2), records: [] })
  t.same([values('pool.guest.hive.test A'), values('web-1.guest.hive.test A')], [['10.20.0.2'], []])
})

t.test("a registration with a guest's ID on another node takes none of that guest's own names", async t => {
  const hosts = [
    host('a', {
      guests: [{ id: 'V1', names: ['v1'], addresses: ['10.20.0.1'], isConfirmed: true }],
      services: [service('shop', { instance: 'v1', address: '10.20.0.1' })]
    }),
    host('b', { services: [service('shop', { instance: 'v1', address: '10.0.0.66', registered: true })] })
  ]
  const server = responder({}, new Zones({ hosts, records: [] }))
  const addresses = (name: string) => ask(server, `${name}.hive.test A`).answers.map(one => one.split(' ').at(-1))
  for (const name of ['v1.guest', 'v1.a.shop.service']) t.strictSame(addresses(name), ['10.20.0.1'])
  t.strictSame(addresses('v1.b.shop.service'), ['10.0.0.66'])
})
