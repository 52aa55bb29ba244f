/** Names of nodes, roles, resources and domains. */
import * as fc from 'fast-check'
import t from 'tap'
import { NAMES, parseDomainName, parseName } from '../../src/index.ts'

const RUNS = { seed: 1, numRuns: Number(process.env['RUNS'] ?? 2_000) }

t.test('names without capitals are read in small letters, others as they are', async t => {
  t.equal(parseName('label', ' PX-09\r\n'), 'px-09')
  t.equal(parseName('resource', 'Site.A'), 'Site.A')
  t.throws(() => parseName('label', 'px_09'), {
    name: 'SyntaxError',
    message: `${NAMES.label.expected}; found "px_09"`
  })
  for (const text of ['', '-', 'a-', '-a', 'a b', 'ä', 'x'.repeat(64)])
    t.throws(() => parseName('label', text), SyntaxError, text)
})

t.test('domain names are read as people write them', async t => {
  for (const [text, name] of [
    ['WWW.Example.org.', 'www.example.org'],
    ['*.example.org', '*.example.org'],
    ['_sip._udp.a', '_sip._udp.a'],
    ['0/25.2.0.192.in-addr.arpa', '0/25.2.0.192.in-addr.arpa']
  ] as const)
    t.equal(parseDomainName(text), name)
  t.throws(() => parseDomainName('a..b'), {
    message: 'a domain name, such as www.example.org; found "a..b" with the label ""'
  })
  for (const text of ['', '.', 'a b', 'a.*.b', '-a.b', `${'x'.repeat(64)}.a`, 'ab.'.repeat(90), 'http://a.b', 'ü.de'])
    t.throws(() => parseDomainName(text), SyntaxError, text)
})

t.test('any name is read again; any other text is an error', async () => {
  const kinds = Object.keys(NAMES) as ReadonlyArray<keyof typeof NAMES>
  const names = fc.oneof(...kinds.map(kind => fc.tuple(fc.constant(kind), fc.stringMatching(NAMES[kind].pattern))))
  await fc.assert(
    fc.property(names, fc.string({ maxLength: 200 }), ([kind, name], text) => {
      t.equal(parseName(kind, ` ${name}\n`), name)
      try {
        t.match(parseName(kind, text), NAMES[kind].pattern)
      } catch (error) {
        t.type(error, SyntaxError)
      }
    }),
    RUNS
  )
  await fc.assert(
    fc.property(fc.domain(), fc.string(), (name, text) => {
      t.equal(parseDomainName(`${name.toUpperCase()}.`), name.toLowerCase())
      try {
        t.equal(parseDomainName(parseDomainName(text)), parseDomainName(text))
      } catch (error) {
        t.type(error, SyntaxError)
      }
    }),
    RUNS
  )
})
