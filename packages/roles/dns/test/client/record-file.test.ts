/** Files of DNS records, as name servers, machines and spreadsheets write them. */
import * as fc from 'fast-check'
import t from 'tap'
import { type RecordFile, readRecordFile } from '../../src/client/record-file.ts'

const rowsOf = ({ sets }: RecordFile): string[] =>
  sets.map(({ name, type, ttlSeconds, values }) => `${name} ${ttlSeconds ?? '-'} ${type} ${values.join(' | ')}`)
const read = (text: string, zone: string | null = null): string[] => rowsOf(readRecordFile(text, null, zone))

const ZONE = `$TTL 1h ; default
@\tIN\tSOA\tns1 hostmaster (
\t\t2024010101 ; serial
\t\t3600 900 1w 300 )
\tIN\tNS\tns1
\tIN\tMX\t10 mail
\t300 IN TXT\t"v=spf1 mx " "-all; \\"x\\""
www\tA\t10.0.0.2
\tA\t10.0.0.3
\tIN 5m AAAA fd00::2
mail 1h30m IN A 10.0.0.4
shop\tCNAME\tWWW
_sip._tcp\tSRV\t0 0 0 .
caa\tCAA\t0 issue "ca.example"
*.dev\tA\t10.0.0.9
sub NS ns.other.net.
$ORIGIN sub.example.org.
a\tA\t10.0.1.1
`

t.test('a zone file is read as name servers read it', async t => {
  const file = readRecordFile(ZONE, null, 'example.org')
  t.same(rowsOf(file), [
    'example.org 3600 MX 10 mail.example.org',
    'example.org 300 TXT v=spf1 mx -all; "x"',
    'www.example.org 3600 A 10.0.0.2 | 10.0.0.3',
    'www.example.org 300 AAAA fd00::2',
    'mail.example.org 5400 A 10.0.0.4',
    'shop.example.org 3600 CNAME WWW.example.org',
    '_sip._tcp.example.org 3600 SRV 0 0 0 .',
    '*.dev.example.org 3600 A 10.0.0.9',
    'sub.example.org 3600 NS ns.other.net',
    'a.sub.example.org 3600 A 10.0.1.1'
  ])
  t.equal(file.ignored, 2, 'the SOA and the name server of the zone')
  t.same(file.unsupported, [{ line: 14, name: 'caa.example.org', type: 'CAA' }])
  t.same(readRecordFile(ZONE.replaceAll('\n', ' \r\n'), null, 'example.org'), file)
})

t.test('a hosts file gives the addresses of other machines', async t => {
  const text =
    '127.0.0.1 localhost\n127.0.1.1 me\n10.0.0.5\tweb.example.org web # old\n\n::1 ip6-localhost\nfd00::7 web\n'
  t.same(read(text, 'hive.test'), [
    'web.example.org - A 10.0.0.5',
    'web.hive.test - A 10.0.0.5',
    'web.hive.test - AAAA fd00::7'
  ])
})

t.test('a table is read with and without a header', async t => {
  const rows = ['www.a.b 60 A 10.0.0.1 | 10.0.0.2', 't.a.b - TXT x;"y"']
  for (const text of [
    'www.a.b,A,10.0.0.1,60\nwww.a.b,A,10.0.0.2,90\nt.a.b,TXT,"x;""y"""\n',
    'Records of May\n\nType;Host name;TTL;Value\nA;www.a.b;60;10.0.0.1\na;WWW.a.b.;90;10.0.0.2\nTXT;t.a.b;;"x;""y"""\n;;;\n',
    'name\ttype\tvalue\tttl\nwww.a.b\tA\t10.0.0.1\t60\nwww.a.b\tA\t10.0.0.2\t\nt.a.b\tTXT\t"x;""y"""\t\n'
  ])
    t.same(read(text), rows, text)
})

t.test('what is invalid or unclear is an error with its line', async t => {
  for (const [text, message] of [
    ['www A 10.0.0.1', 'line 1: "www" is relative, and the file does not specify its zone; add --zone'],
    ['\n\na.b. A 10.0.0.256', 'line 3: "10.0.0.256" is not a valid A value; expected an IPv4 address'],
    ['$INCLUDE other.db', 'line 1: $INCLUDE is not supported; write out its records, as named-compilezone does'],
    ['a.b. A 10.0.0.1\na.b. CNAME c.d.', 'line 2: a.b has a CNAME, so it cannot have other records'],
    ['a.b. CH TXT x', 'line 1: the class is CH, expected IN'],
    ['a.b. TXT ( "x"', 'line 1: a "(" is not closed'],
    ['a.b. TXT "x', 'line 1: expected a closing quotation mark, found ""x"'],
    [' A 10.0.0.1', 'line 1: the first record has no name'],
    ['a.b,A\na.b,A,1.2.3.4', 'line 1: expected name, type and value, found "a.b,A"'],
    ['10.0.0.5 web', 'line 1: "web" has no domain; specify one with --zone']
  ] as const)
    t.throws(() => read(text), { name: 'SyntaxError', message }, text)
})

t.test('any records are read again from a zone file; any other text is an error', async () => {
  const runs = { seed: 1, numRuns: Number(process.env['RUNS'] ?? 2_000) }
  const record = fc.tuple(fc.domain(), fc.ipV4(), fc.nat(86_400))
  const blank = fc.constantFrom(' ', '\t', ' ( ', ' ) ', ' ; x\n ')
  await fc.assert(
    fc.property(fc.uniqueArray(record, { selector: ([name]) => name.toLowerCase() }), records => {
      const text = records.map(([name, address, ttl]) => `${name}. (\n${ttl} ; A\n) IN A ${address}\n`).join('')
      t.same(
        read(text, 'x'),
        records.map(([name, address, ttl]) => `${name.toLowerCase()} ${ttl} A ${address}`)
      )
    }),
    runs
  )
  const word = fc.constantFrom('a.b.', 'A', 'TXT', 'IN', '60', '10.0.0.1', '"', '\\', '$TTL', '$ORIGIN', ',', '\n', '@')
  await fc.assert(
    fc.property(fc.array(fc.oneof(word, blank, fc.string())), fc.constantFrom(null, 'x.y'), (words, zone) => {
      try {
        read(words.join(''), zone)
      } catch (error) {
        t.type(error, SyntaxError)
      }
    }),
    runs
  )
})
