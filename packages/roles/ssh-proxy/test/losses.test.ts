/** What new settings of the proxies, and a file that replaces a user, take away. */
import type { Impact } from '@hivemind/role'
import t from 'tap'
import { lostByUser } from '../src/accounts/losses.ts'
import { NEW_USER } from '../src/shared/user.ts'
import { config } from '../src/ssh-proxy/config.ts'
import { lostBySecret, lostBySettings } from '../src/ssh-proxy/losses.ts'

import { ADA } from './keys.ts'

const lineOf = (one: Impact): string => (typeof one === 'string' ? one : `${one.kind}:${one.name} ${one.text}`)

t.test('new settings name the users whose sessions end', async t => {
  const users = [{ name: 'ada', groups: ['dba'] }, { name: 'bob' }, { name: 'eve', enabled: false }].map(user => ({
    ...NEW_USER,
    id: user.name,
    ...user
  }))
  const before = config.parse({ targets: ['10.0.0.5:80'], groups: { dba: ['db:5432'] } })
  const lost = (changed: object) => [...lostBySettings(before, { ...before, ...changed }, { users, adminNetworks: [] })]
  t.same(lost({ targets: ['10.0.0.0/24:*'], capacity: 9 }), [])
  t.same(lost({ groups: {} }), ['ends all ssh-proxy sessions of ada, who can no longer reach db:5432'])
  t.same(
    lost({ targets: ['www:80'] }),
    ['ada', 'bob'].map(name => `ends all ssh-proxy sessions of ${name}, who can no longer reach 10.0.0.5:80`)
  )
  t.same(lost({ forwardLogDays: 7 }), [
    'ends the ssh-proxy sessions whose forwards cannot be checked for "deny" or logged'
  ])
})

t.test('a target that "deny" no longer covers is a loss', async t => {
  const before = config.parse({ deny: ['10.0.0.5:25'] })
  const lost = (...deny: string[]) => [...lostBySettings(before, { ...before, deny }, { users: [], adminNetworks: [] })]
  t.strictSame(lost('10.0.0.6:25').map(lineOf), ['opens:ssh-proxy/deny takes 10.0.0.5:25 out of "deny"'])
  t.strictSame([lost('*:25'), lost('10.0.0.0/8:*')], [[], []])
})

t.test('a new host key is announced if there are users who may know the present one', async t => {
  const users = [{ ...NEW_USER, id: 'ada', name: 'ada' }]
  t.match(lostBySecret('ssh-proxy-host-key', { users }), [/^replaces the host key of the running ssh proxies/])
  t.same(lostBySecret('ssh-proxy-host-key', { users: [] }), [])
  t.same(lostBySecret('other', { users }), [])
})

t.test('a replaced user loses each limit that is lifted', async t => {
  const lost = (present?: object, wanted?: object) =>
    [...lostByUser('ada', present, wanted, Date.UTC(2030, 0))].map(lineOf)
  t.same(lost(undefined, {}), [])
  t.same(lost({ enabled: false, quota: '1GB/day' }, { enabled: false }), [])
  t.same(lost({ enabled: false }, {}), ['opens:user/ada enables the disabled user ada'])
  t.same(lost({ expires: '2029-01-31' }, {}), [
    'opens:user/ada restores access for the user ada, whose access ended on 2029-01-31'
  ])
  t.same(lost({ expires: '2031-01-31', quota: '1GB/day' }, {}), [
    'unprotects:user/ada removes the expiry date of the user ada',
    'unprotects:user/ada removes the quota of the user ada'
  ])
  const restricted = { keys: [`from="192.0.2.1" ${ADA}`] }
  t.match(lost(restricted, { keys: [ADA] }).join(), /^opens:user\/ada lets ada use the key \S+ from any address$/)
  t.same([lost({ keys: [ADA] }, restricted), lost(restricted, {})], [[], []])
  t.same(lost({}, undefined), ['ends the sessions of the user ada'])
})
