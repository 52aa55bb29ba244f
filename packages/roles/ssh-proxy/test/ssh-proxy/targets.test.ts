/** Which addresses targets and the option from= permit. These are decisions only: nothing connects anywhere. */
import * as fc from 'fast-check'
import t from 'tap'
import { invalidOrigin, matchesFromOption } from '../../src/shared/address-ranges.ts'
import {
  denies,
  isDeniable,
  isTarget,
  lostTargets,
  parseTarget,
  partlyClosed,
  permits
} from '../../src/ssh-proxy/gate/targets.ts'

const OWN = ['198.51.100.1']
const targetsOf = (text: string) => text.split(' ').map(parseTarget)
const isOpen = (targets: string, host: string, port = '80'): boolean => permits(targetsOf(targets), { host, port }, OWN)

t.test('* permits public addresses only', t => {
  for (const host of [
    '203.0.113.5',
    '172.32.0.1',
    '100.128.0.1',
    '2001:db8::1',
    '::ffff:203.0.113.5',
    '64:ff9b::cb00:7105'
  ])
    t.ok(isOpen('*:*', host), host)
  for (const host of [
    '127.0.0.1',
    '127.255.0.1',
    '0.0.0.0',
    '10.0.0.1',
    '172.31.255.255',
    '192.168.0.1',
    '169.254.169.254',
    '100.100.100.200',
    '168.63.129.16',
    '192.0.0.192',
    '255.255.255.255',
    '198.51.100.1',
    '::',
    '::1',
    'fe80::1',
    'fe80::1%eth0',
    'fd00:ec2::254',
    '::ffff:169.254.169.254',
    '::ffff:7f00:1',
    '64:ff9b::a9fe:a9fe',
    '2002:a00:1::',
    'localhost',
    ''
  ])
    t.notOk(isOpen('*:*', host), host)
  t.notOk(isOpen('*:443', '203.0.113.5'))
  t.end()
})

t.test('an address or a range opens what it names, on its port', t => {
  t.ok(isOpen('*:* 169.254.169.254:80', '169.254.169.254'))
  t.notOk(isOpen('*:* 169.254.169.254:81', '169.254.169.254'))
  t.ok(isOpen('10.0.0.0/8:*', '::ffff:10.1.2.3'))
  t.notOk(isOpen('10.0.0.0/8:*', '203.0.113.5'))
  t.ok(isOpen('[fd00::]/8:80', 'fd12::1'))
  for (const text of ['10.0.0.1/8:80', '10.0.0.0/33:80', 'db/8:80', '*/8:80', '10.0.0.0/8'])
    t.notOk(isTarget(text), text)
  t.end()
})

t.test('a range opens a closed address only if it lies within the closed range', t => {
  const networks = [{ subnet: '10.208.0.0/22', application: 'ci' }]
  for (const [target, host, isPermitted] of [
    ['0.0.0.0/0', '127.0.0.1', false],
    ['0.0.0.0/0', '0.0.0.0', false],
    ['0.0.0.0/0', '169.254.169.254', false],
    ['0.0.0.0/0', '10.208.0.4', false],
    ['0.0.0.0/1', '::ffff:127.0.0.1', false],
    ['[::]/0', '::1', false],
    ['[::]/0', '127.0.0.1', false],
    ['[::]/0', 'fe80::1%eth0', false],
    ['[fd00::]/8', 'fd00:ec2::254', false],
    ['10.0.0.0/8', '10.208.3.254', false],
    ['100.64.0.0/10', '100.100.100.200', false],
    ['0.0.0.0/0', '10.0.0.5', true],
    ['10.0.0.0/8', '10.208.4.1', true],
    ['10.208.0.0/22', '10.208.0.4', true],
    ['127.0.0.0/8', '127.0.0.1', true],
    ['[::1]', '::1', true]
  ] as const)
    t.equal(permits(targetsOf(`${target}:*`), { host, port: '80' }, OWN, networks), isPermitted, `${target} ${host}`)
  t.end()
})

t.test('widening a target withdraws no access', t => {
  for (const [earlier, now, lost] of [
    ['git:80', 'git:*', 0],
    ['*:80', '*:*', 0],
    ['10.1.0.0/16:22', '10.0.0.0/8:*', 0],
    ['10.0.0.5:22', '10.0.0.0/8:22', 0],
    ['203.0.113.0/24:22', '*:22', 0],
    ['git:*', 'git:80', 1],
    ['127.0.0.1:22', '0.0.0.0/0:22', 1],
    ['10.0.0.5:22', '*:*', 1],
    ['0.0.0.0/0:22', '*:*', 1],
    ['10.0.0.0/8:22', '10.0.0.0/9:22', 1],
    ['git:80 db:1', 'db:1', 1]
  ] as const)
    t.equal(lostTargets(targetsOf(now), targetsOf(earlier), OWN).length, lost, `${earlier} to ${now}`)
  t.end()
})

t.test('from= admits the addresses that it lists and does not negate', t => {
  const from = '10.0.0.0/8,!10.0.0.1,192.0.2.1?,2001:db8:*'
  for (const address of ['10.2.3.4', '::ffff:192.0.2.15', '2001:db8::5'])
    t.ok(matchesFromOption(from, address), address)
  for (const address of ['10.0.0.1', '192.0.2.1', '2001:db9::5']) t.notOk(matchesFromOption(from, address), address)
  t.equal(invalidOrigin(from), undefined)
  for (const entry of ['*.example.org', 'office', '10.0.0.1/8', '', '*1*1*1*1*1']) t.equal(invalidOrigin(entry), entry)
  t.end()
})

t.test('a range with closed addresses is reported, until a target names one of them', async t => {
  const networks = [{ subnet: '10.208.0.0/22', application: 'ci' }]
  t.same(partlyClosed(['0.0.0.0/0:*', '10.0.0.0/8:*', '*:*', 'db.test:5432'], []), ['0.0.0.0/0:*'])
  t.same(partlyClosed(['10.0.0.0/8:*', '127.0.0.0/8:*'], networks), ['10.0.0.0/8:*'])
  t.same(partlyClosed(['10.0.0.0/8:*', '10.208.0.5:80'], networks), [])
})

t.test('a range of ports permits and denies exactly the ports between its ends', async t => {
  const port = fc.integer({ min: 0, max: 65_540 })
  await fc.assert(
    fc.property(port, port, port, (first, last, other) => {
      const text = `*:${first}-${last}`
      if (first < 1 || first > last || last > 65_535) return !isTarget(text)
      return (
        isTarget(text) &&
        [first - 1, first, last, last + 1, other].every(one =>
          [isOpen(text, '203.0.113.5', `${one}`), denies(targetsOf(text), { host: '::1', port: `${one}` })].every(
            found => found === (one >= first && one <= last)
          )
        )
      )
    }),
    { seed: 1 }
  )
  t.same(['db:1-', 'db:-2', 'db:1-2-3', 'db:1-*'].filter(isTarget), [])
  t.same(lostTargets(targetsOf('db:10-20'), targetsOf('db:10 db:11-20 db:9-12 db:*'), OWN), targetsOf('db:9-12 db:*'))
})

t.test('an address is denied in each of its spellings, and a name cannot be denied', t => {
  const hosts = ['203.0.113.5', '::ffff:203.0.113.5', '64:ff9b::cb00:7105', '203.0.114.5']
  for (const text of ['203.0.113.5:*', '203.0.113.0/24:25'])
    t.same(
      hosts.map(host => denies(targetsOf(text), { host, port: '25' })),
      [true, true, true, false]
    )
  t.same(['*:25', '[2001:db8::]/32:*', 'mail.test:25', '25'].map(isDeniable), [true, true, false, false])
  t.end()
})
