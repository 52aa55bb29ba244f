/** Limits for sources, and what a refused user is told. */
import t from 'tap'
import { decideAccess } from '../../src/shared/access.ts'
import { sourceOf } from '../../src/shared/address-ranges.ts'
import { NEW_USER, type User } from '../../src/shared/user.ts'
import { type Client, DEFAULT_LIMITS, decideConnection, sessionRefusal } from '../../src/ssh-proxy/limits.ts'
import { authorizedKeys, refusedKeys, withoutPatterns } from '../../src/ssh-proxy/sshd/files.ts'
import { ADA } from '../keys.ts'

const LIMITS = { ...DEFAULT_LIMITS, connectionsMax: 1_000 }
const many = (count: number, source: string, user = ''): Client[] =>
  Array.from({ length: count }, () => ({ source, user }))

t.test('a source is an IPv4 address, or a /64', t => {
  t.equal(sourceOf('2001:db8:0:1::1'), sourceOf('2001:db8:0:1:ffff::2'))
  t.not(sourceOf('2001:db8:0:1::1'), sourceOf('2001:db8:0:2::1'))
  t.equal(sourceOf('::ffff:192.0.2.1'), sourceOf('192.0.2.1'))
  t.not(sourceOf('::ffff:192.0.2.1'), sourceOf('::ffff:192.0.2.2'))
  t.end()
})

t.test('an office logs in at once, and its sessions do not count against further logins', t => {
  t.same(decideConnection('office', [...many(200, 'office', 'ada'), ...many(49, 'office')], LIMITS), {
    displaces: null
  })
  t.match(decideConnection('office', many(50, 'office'), LIMITS), { refusal: /50 connections that have not logged in/ })
  t.end()
})

t.test('without room, a client displaces one of the source that holds most, and never a session', t => {
  const clients = [...many(20, 'a'), ...many(45, 'b'), ...many(35, 'c')]
  const entry = decideConnection('d', clients, LIMITS)
  t.equal('displaces' in entry && entry.displaces, clients[20])
  t.match(decideConnection('b', clients, LIMITS), { refusal: /100 of them/ })
  t.match(decideConnection('d', many(1_000, 'a', 'ada'), LIMITS), { refusal: /1000 connections/ })
  t.end()
})

t.test('the many sources of one /48 displace nobody else', t => {
  const site = Array.from({ length: 98 }, (_, at) => ({ source: sourceOf(`2001:db8:1:${at}::1`), user: '' }))
  const office = sourceOf('2001:db8:2::1')
  const clients = [...many(2, office), ...site]
  t.same(decideConnection(office, clients, LIMITS), { displaces: site[0] })
  t.match(decideConnection(sourceOf('2001:db8:1:ffff::1'), clients, LIMITS), { refusal: /100 of them/ })
  t.end()
})

t.test('by default, a user has any number of sessions', t => {
  t.equal(sessionRefusal({ source: 'a', user: 'ada' }, many(999, 'b', 'ada'), LIMITS), null)
  t.end()
})

t.test('without a guard, a user keeps his named targets', t => {
  const permitted = (...targets: string[]): unknown =>
    authorizedKeys(
      withoutPatterns(decideAccess([{ ...NEW_USER, id: 'R1', name: 'ada', keys: [ADA] }], { targets, groups: {} }, 0))
    )
      .join()
      .match(/permitopen="[^"]+"/g)
  t.same(permitted('*:443', '10.0.0.0/8:22', 'git:22'), ['permitopen="git:22"'])
  t.same(permitted('*:443'), ['permitopen="*:443"'], 'the listener refuses one who has none')
  t.end()
})

t.test('a refused key permits nothing, and its reason has no text of admins or of other nodes', t => {
  const linesFor = (over: Partial<User>): string =>
    refusedKeys(
      decideAccess([{ ...NEW_USER, id: 'R1', name: 'ada', keys: [ADA], ...over }], { targets: ['db:1'], groups: {} }, 0)
    ).replace(/^restrict ssh-ed25519 \S+ ada /, '')
  t.equal(linesFor({}), '')
  t.equal(linesFor({ enabled: false, reason: `fraud\n${ADA}` }), 'user ada: disabled\n')
  t.equal(
    linesFor({ suspended: 'quota of 1GB/day used up: 2GB, reported by b' }),
    'user ada: quota of 1GB/day used up\n'
  )
  t.equal(linesFor({ suspended: `x\n${ADA}` }), 'user ada: no access\n')
  t.equal(linesFor({ name: `ada\n${ADA}` }), '')
  t.end()
})
