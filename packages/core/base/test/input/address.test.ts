/** Addresses as people write them. */
import { isIP } from 'node:net'
import * as fc from 'fast-check'
import t from 'tap'
import {
  canonicalIp,
  ipFamily,
  parseHost,
  parseHostPort,
  parsePeerAddress,
  sourceOf,
  withPort
} from '../../src/index.ts'

const RUNS = { seed: 1, numRuns: Number(process.env['RUNS'] ?? 2_000) }

t.test('addresses are read as people write them', async t => {
  for (const [text, host, port] of [
    ['10.0.0.5:53', '10.0.0.5', 53],
    ['10.0.0.5', '10.0.0.5', 7400],
    [' 10.0.0.5:7401\r\n', '10.0.0.5', 7401],
    ['[::1]:53', '::1', 53],
    ['[::1]', '::1', 7400],
    ['fd00::5', 'fd00::5', 7400],
    ['1:2:3:4:5:6:7:7400', '1:2:3:4:5:6:7:7400', 7400],
    ['[fe80::1%eth0]:0', 'fe80::1%eth0', 0],
    ['db_1.example.org.:5432', 'db_1.example.org.', 5432],
    ['localhost', 'localhost', 7400],
    ['[::ffff:10.0.0.5]:1', '::ffff:10.0.0.5', 1]
  ] as const)
    t.same(parseHostPort(text, 7400), { host, port }, text)
  t.same(parsePeerAddress('/ip4/10.0.0.5/tcp/7400/p2p/12D3KooW'), { host: '10.0.0.5', port: 7400 })
  t.same(parsePeerAddress('/ip6/fd00::5/tcp/1'), { host: 'fd00::5', port: 1 })
  t.equal(parseHost('[fd00::5]'), 'fd00::5')
})

t.test('an address that is invalid or unclear is an error that says why', async t => {
  for (const [text, message] of [
    ['10.0.0.5', 'host:port, such as 10.0.0.5:7400; found "10.0.0.5" without a port'],
    ['10.0.0.5:70000', 'a port from 0 to 65535; found "70000"'],
    ['10.0.0.256:1', 'an IPv4 address of four numbers from 0 to 255, without leading zeros; found "10.0.0.256"'],
    ['010.0.0.5:1', 'an IPv4 address of four numbers from 0 to 255, without leading zeros; found "010.0.0.5"'],
    ['[10.0.0.5]:1', 'an IPv6 address in the brackets; found "10.0.0.5"'],
    ['fd00::5', 'an IPv6 address in brackets with a port, such as [fd00::5]:PORT'],
    ['fd00::5:53', 'an IPv6 address in brackets: "fd00::5:53" may be [fd00::5]:53 or [fd00::5:53]:PORT'],
    ['http://10.0.0.5:1', 'host:port without "http://"; found "http://10.0.0.5:1"'],
    ['two words:1', 'host:port, such as 10.0.0.5:7400 or [::1]:7400; found "two words:1"']
  ] as const)
    t.throws(() => parseHostPort(text), { name: 'SyntaxError', message }, text)
  t.throws(() => parseHostPort('fd00::5:7400', 7400), {
    message: 'an IPv6 address in brackets: "fd00::5:7400" may be [fd00::5]:7400 or [fd00::5:7400]:7400'
  })
  for (const text of ['', ':1', 'a:', 'a:b', 'a:1:2', '[::1', '::1]:1', '[::1]1', 'a..b:1', 'a:-1', 'a:1e3', '/a:1'])
    t.throws(() => parseHostPort(text), SyntaxError, text)
})

t.test('IP addresses are the same as in Node', async () => {
  const near = fc.stringMatching(/^[0-9a-f:.]{0,20}$/)
  await fc.assert(
    fc.property(fc.oneof(near, fc.ipV4(), fc.ipV6(), fc.string()), text => {
      if (!text.includes('%')) t.equal(ipFamily(text), isIP(text), text)
    }),
    RUNS
  )
})

t.test('any address is read again; any other text is an error', async () => {
  const port = fc.nat(65_535)
  await fc.assert(
    fc.property(fc.oneof(fc.ipV4(), fc.ipV6(), fc.domain()), port, (host, port) => {
      t.same(parseHostPort(` ${withPort(host, port)} `), { host, port })
    }),
    RUNS
  )
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.stringMatching(/^[\][0-9a:.%/]*$/)), fc.option(port), (text, port) => {
      try {
        const read = parsePeerAddress(text, port)
        t.same(parseHostPort(withPort(read.host, read.port)), read)
      } catch (error) {
        t.type(error, SyntaxError)
      }
    }),
    RUNS
  )
})

t.test('a client is counted by its IPv4 address, or by its /64 of IPv6', async t => {
  for (const [address, canonical, source] of [
    ['192.0.2.1', '192.0.2.1', '192.0.2.1'],
    ['::ffff:192.0.2.1', '192.0.2.1', '192.0.2.1'],
    ['::FFFF:c000:201', '192.0.2.1', '192.0.2.1'],
    ['2001:DB8::1', '2001:db8:0:0:0:0:0:1', '2001:db8:0:0::/64'],
    ['2001:0db8:0:1:2:3:4:5', '2001:db8:0:1:2:3:4:5', '2001:db8:0:1::/64'],
    ['1::4:5:6:7:8', '1:0:0:4:5:6:7:8', '1:0:0:4::/64'],
    ['fe80::1%eth0', 'fe80:0:0:0:0:0:0:1', 'fe80:0:0:0::/64'],
    ['::', '0:0:0:0:0:0:0:0', '0:0:0:0::/64'],
    ['', '', '']
  ] as const)
    t.same([canonicalIp(address), sourceOf(address)], [canonical, source], address)
})
