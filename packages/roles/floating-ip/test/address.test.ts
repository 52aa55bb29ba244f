/** What operators write about an address, and what is refused. */

import { ANYBODY } from '@hivemind/contracts'
import t from 'tap'
import { parseAddress, readAddress } from '../src/address.ts'
import { storedCheck } from '../src/stored.ts'

t.test('an address is read with the length of its prefix', async t => {
  t.same(parseAddress('203.0.113.10/24'), { ip: '203.0.113.10', prefix: 24 })
  t.same(parseAddress(' 203.0.113.10 '), { ip: '203.0.113.10', prefix: 32 })
  t.same(parseAddress('2001:DB8:0:0::10/64'), { ip: '2001:db8::10', prefix: 64 })
  const invalid = [
    '',
    '203.0.113.10/33',
    '203.0.113.10/0',
    '203.0.113',
    'fe80::1%eth0/64',
    'host/24',
    '::1/129',
    '1.2.3.4/24; reboot'
  ]
  for (const text of invalid) t.throws(() => parseAddress(text), /expected an address/, text)
})

t.test('a resource that cannot be used tells why', async t => {
  const read = (definition: object): unknown =>
    readAddress({ id: 'R1', name: 'web', version: 1, definition: { ip: '203.0.113.10', prefix: 24, ...definition } })
  t.match(read({}), { ip: '203.0.113.10', holder: '', former: ANYBODY, nodes: { length: 0 }, check: '' })
  for (const check of [
    'http://127.0.0.1:80/',
    'https://localhost/healthz',
    'tcp://[::1]:443',
    'tcp:[::1]:443',
    'tcp://my_host:80/'
  ])
    t.match(read({ check }), { check })
  for (const [definition, problem] of [
    [{ ip: 'x' }, /^ip: expected an IPv4/],
    [{ prefix: 64 }, /^prefix: expected at most 32/],
    [{ interface: 'eth0; id' }, /^interface: /],
    [{ interface: 'a/../b' }, /^interface: /],
    [{ check: 'tcp://127.0.0.1' }, /^check: expected/],
    [{ check: 'file:///etc/passwd' }, /^check: expected/],
    [{ check: 'nginx' }, /^check: expected/],
    [{ nodes: ['a b'] }, /^nodes\.0: /],
    [{ other: 1 }, /other/]
  ] as const)
    t.match(read(definition), problem)
})

t.test('each spelling of a TCP check is stored in the same form', async t => {
  for (const check of ['tcp:80', 'tcp:127.0.0.1:80', 'tcp://127.0.0.1:80'])
    t.equal(storedCheck(check), 'tcp://127.0.0.1:80')
  t.equal(storedCheck('tcp:[::1]:443'), 'tcp://[::1]:443')
  t.equal(storedCheck('http://127.0.0.1/'), 'http://127.0.0.1/')
})
