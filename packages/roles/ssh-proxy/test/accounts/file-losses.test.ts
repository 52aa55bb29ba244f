/** A file or a table undoes nothing that commands have taken from a user, and a new user inherits no bill. */

import { USER } from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { role } from '../../src/accounts/index.ts'
import { dayOf, USAGE } from '../../src/shared/accounting.ts'
import { fingerprintsOf } from '../../src/shared/public-key.ts'
import { userOf } from '../../src/shared/user.ts'
import { ADA, BOB } from '../keys.ts'

const [remove] = fingerprintsOf(ADA)

async function start(t: Test): Promise<Harness> {
  const holder = harness(role)
  t.teardown(async () => await holder.stop())
  await holder.apply({ resources: [], members: [] }).grant().settled()
  await holder.ask('user-add', { name: 'ada', key: ADA, expires: '2999-01-01' })
  return holder
}

const rowsOf = (holder: Harness) => holder.resources.filter(({ kind }) => kind === USER.name)

/** The input of `user-apply` for a file that has these settings for ada. */
const fileOf = (holder: Harness, settings: object) => ({
  users: [{ name: 'ada', version: rowsOf(holder)[0]?.version ?? 0, settings }]
})

const refusalOf = async (request: Promise<unknown>): Promise<readonly string[]> =>
  await request.then(
    () => [],
    (error: { readonly details?: { readonly losses?: readonly Loss[] } }) =>
      error.details?.losses?.map(({ kind, name }) => `${kind}:${name}`) ?? [String(error)]
  )

t.test('a file that omits them keeps a disabled user and the expiry', async t => {
  const holder = await start(t)
  await holder.ask('user-disable', { name: 'ada', reason: 'left' })
  await holder.ask('user-apply', fileOf(holder, { keys: [ADA], groups: ['dba'] }))
  t.has(rowsOf(holder).map(userOf), [{ enabled: false, reason: 'left', expires: '2999-01-01', groups: ['dba'] }])
  const lifting = fileOf(holder, { keys: [ADA], enabled: true, expires: '' })
  const accept = await refusalOf(holder.ask('user-apply', lifting))
  t.strictSame(accept, ['opens:user/ada', 'unprotects:user/ada'])
  t.strictSame(await refusalOf(holder.ask('user-import', { file: 'name,enabled\nada,yes\n' })), ['opens:user/ada'])
  await holder.ask('user-apply', lifting, { accept })
  t.has(rowsOf(holder).map(userOf), [{ enabled: true, reason: '', expires: '' }])
})

const REMOVALS: ReadonlyArray<readonly [ask: string, input: object]> = [
  ['user-key', { name: 'ada', remove }],
  ['user-remove', { name: 'ada' }],
  ['user-import', { file: `name,key\nada,${BOB}\n` }]
]

for (const [ask, input] of REMOVALS)
  t.test(`the next holder refuses a file with a key that ${ask} has removed`, async t => {
    const holder = await start(t)
    await holder.ask(ask, input)
    await holder.restart().settled()
    const renamed = `${ADA.split(' ').slice(0, 2).join(' ')} other comment`
    t.strictSame(await refusalOf(holder.ask('user-apply', fileOf(holder, { keys: [renamed] }))), ['opens:user/ada'])
    t.strictSame(await refusalOf(holder.ask('user-import', { file: ADA, name: 'ada' })), ['opens:user/ada'])
  })

t.test('a file may remove and restore a key that a command has given back', async t => {
  const holder = await start(t)
  await holder.ask('user-key', { name: 'ada', remove })
  await holder.ask('user-key', { name: 'ada', key: ADA })
  for (const keys of [[], [ADA]]) t.strictSame(await refusalOf(holder.ask('user-apply', fileOf(holder, { keys }))), [])
})

t.test('the name of a removed user who has traffic in this month is refused', async t => {
  const holder = await start(t)
  const facts = { ada: { bytes: 15_000_000, days: { [dayOf(Date.now())]: 15_000_000 } } }
  await holder.apply({ feeds: [{ topic: USAGE, origin: 'a', boot: 1, seq: 1, at: Date.now(), facts }] }).settled()
  await holder.ask('user-remove', { name: 'ada' })
  await holder.settled()
  for (const [ask, input] of [
    ['user-add', { name: 'ada' }],
    ['user-apply', fileOf(holder, {})],
    ['user-import', { file: 'name\nada\n' }]
  ] as const)
    t.strictSame(await refusalOf(holder.ask(ask, input)), ['repeats:user/ada'], ask)
  t.strictSame(await refusalOf(holder.ask('user-add', { name: 'bob' })), [])
})
