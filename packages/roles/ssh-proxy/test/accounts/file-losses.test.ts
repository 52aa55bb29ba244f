/** A file or a table undoes nothing that commands have taken from a user, and a new user inherits no bill. */

import { USER } from '@hivemind/contracts'
import type { Loss, ResourceRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { role } from '../../src/accounts/index.ts'
import { USAGE_KIND } from '../../src/accounts/usage/usage-log.ts'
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

/** The input of `user-apply` for these users. Null removes one. */
const batchOf = (holder: Harness, users: Readonly<Record<string, object | null>>) => ({
  users: Object.entries(users).map(([name, settings]) => ({
    name,
    version: rowsOf(holder).find(row => row.name === name)?.version ?? 0,
    settings
  }))
})

const applyUsers = async (holder: Harness, users: Parameters<typeof batchOf>[1], accept: readonly string[] = []) =>
  await refusalOf(holder.ask('user-apply', batchOf(holder, users), { accept }))

for (const [ask, input] of REMOVALS)
  t.test(`only a command gives another user a key that ${ask} has removed`, async t => {
    const holder = await start(t)
    await holder.ask(ask, input)
    t.strictSame(await applyUsers(holder, { eve: { keys: [ADA] } }), ['opens:user/eve'])
    t.strictSame(await refusalOf(holder.ask('user-import', { file: ADA, name: 'eve' })), ['opens:user/eve'])
    await holder.ask('user-add', { name: 'eve', key: ADA })
    for (const keys of [[], [ADA]]) t.strictSame(await applyUsers(holder, { eve: { keys } }), [])
  })

const BARS: ReadonlyArray<readonly [ask: string, input: object]> = [
  ['user-disable', { name: 'ada' }],
  ['user-enable', { name: 'ada', expires: '2001-01-01' }]
]

for (const [ask, input] of BARS) {
  t.test(`a new name does not admit a user whom ${ask} has shut out`, async t => {
    const holder = await start(t)
    await holder.ask(ask, input)
    const renaming = { ada: null, eve: { keys: [ADA] } }
    t.strictSame(await applyUsers(holder, renaming), ['opens:user/eve'])
    const table = `name,key\nada,${BOB}\neve,${ADA}\n`
    t.strictSame(await refusalOf(holder.ask('user-import', { file: table })), ['opens:user/eve'])
    t.strictSame(await applyUsers(holder, renaming, ['opens:user/eve']), [])
    for (const keys of [[], [ADA]]) t.strictSame(await applyUsers(holder, { eve: { keys } }), [])
  })

  for (const settings of [null, { keys: [] }])
    t.test(`the key stays shut out after ${ask} and a file with ${JSON.stringify(settings)}`, async t => {
      const holder = await start(t)
      await holder.ask(ask, input)
      t.strictSame(await applyUsers(holder, { ada: settings }), [])
      await holder.restart().settled()
      for (const name of settings === null ? ['ada', 'eve'] : ['eve'])
        t.strictSame(await applyUsers(holder, { [name]: { keys: [ADA] } }), [`opens:user/${name}`])
      t.strictSame(await applyUsers(holder, { eve: { keys: [ADA], enabled: false } }), [])
    })
}

t.test('a file may rename, remove and restore a user who has access, but a new name keeps the limits', async t => {
  const holder = await start(t)
  const settings = { keys: [ADA], expires: '2999-01-01' }
  t.strictSame(await applyUsers(holder, { ada: null, eve: { keys: [ADA] } }), ['unprotects:user/eve'])
  for (const users of [{ ada: null, eve: settings }, { eve: null }, { ada: settings }])
    t.strictSame(await applyUsers(holder, users), [])
})

t.test('a table may move a key between users who have access', async t => {
  const holder = await start(t)
  await holder.ask('user-add', { name: 'bob', key: BOB })
  for (const file of [`name,key\nada,${BOB}\nbob,${ADA}\n`, `name,key\nada,${ADA}\nbob,${BOB}\n`])
    t.has(await holder.ask('user-import', { file }), { changed: 2 })
})

const FILED = { keys: [ADA], groups: ['dba', 'ops'], quota: '50GB/month', expires: '2999-01-01' }
const CUTS: ReadonlyArray<readonly [ask: string, input: object, loss: string, deliberate: object]> = [
  ['user-group', { groups: ['ops'] }, 'opens:user/ada', { groups: ['ops', 'web'] }],
  ['user-quota', { quota: '1GB/day' }, 'unprotects:user/ada', { quota: '80GB/month' }],
  ['user-enable', { expires: '2998-01-01' }, 'unprotects:user/ada', { expires: '2999-06-01' }]
]

for (const [ask, input, loss, deliberate] of CUTS)
  t.test(`an unchanged file does not undo ${ask}, but an edited one decides`, async t => {
    const holder = await start(t)
    const cut = async () => await holder.ask(ask, { name: 'ada', ...input })
    await applyUsers(holder, { ada: FILED })
    await cut()
    await holder.restart().settled()
    t.strictSame(await applyUsers(holder, { ada: FILED }), [loss])
    const file = 'name,groups,quota,expires\nada,"dba,ops",50GB/month,2999-01-01\n'
    t.strictSame(await refusalOf(holder.ask('user-import', { file })), [loss])
    t.strictSame(await applyUsers(holder, { ada: FILED }, [loss]), [])
    for (const changed of [input, {}]) t.strictSame(await applyUsers(holder, { ada: { ...FILED, ...changed } }), [])
    await cut()
    for (const changed of [deliberate, {}])
      t.strictSame(await applyUsers(holder, { ada: { ...FILED, ...changed } }), [])
  })

t.test('a file may undo a command that has raised a limit', async t => {
  const holder = await start(t)
  await applyUsers(holder, { ada: FILED })
  await holder.ask('user-quota', { name: 'ada', quota: '1GB/month' })
  await holder.ask('user-quota', { name: 'ada', quota: '90GB/month' })
  t.strictSame(await applyUsers(holder, { ada: FILED }), [])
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

for (const [ask, input] of REMOVALS)
  t.test(`${ask} takes the key away, but exits with 10 if it cannot record that`, async t => {
    const holder = await start(t)
    // A record that the role cannot read is in the way of a new one.
    const record = { ...rowsOf(holder)[0], id: 'R1', kind: USAGE_KIND, name: 'removed-keys.ada', definition: {} }
    await holder.apply({ resources: [...holder.resources, record as ResourceRow] }).settled()
    await t.rejects(holder.ask(ask, input), { message: /an outdated file could undo it/, details: { exit: 10 } })
    t.notOk(rowsOf(holder).some(row => userOf(row).keys.includes(ADA)))
  })
