/**
 * Goal: what a team's role writes in the kind `user` is checked, and never harms another user. Method: a voter and a
 * plain member, each with a role that writes the users that it is given, in the ways that the SDK offers.
 *
 * Roles: ssh-proxy.
 */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { Site, until } from '../rig/index.ts'

const site = new Site({ t })

async function enable(name: string, definition: string, ...options: string[]) {
  const path = site.path(`${name}.ts`)
  writeFileSync(
    path,
    `import { defineAsk, defineEvent, defineRole, isRefusal } from '@hivemind/role'
    import { SSH_USAGE, USER } from '@hivemind/role/ssh'
    import { z } from 'zod'
    const resultOf = error => !error ? 'written' : (isRefusal(error) ? 'refused: ' : 'retry: ') + error.message
    export const role = defineRole({ name: '${name}', version: '1.0.0', holders: 'every', ${definition} })`
  )
  await site.a.run('role enable', path, ...options)
}

const SHOP = `
  watches: { resources: [USER] },
  proposes: { resources: [USER] },
  events: [defineEvent('signed-up', {}, { needs: 'admin' })],
  checkResource: ({ name }) => name === 'zoe' ? 'the writer was asked' : null,
  asks: {
    write: defineAsk(z.any(), async ({ way, users }, { resources, propose, proposeAll }) => {
      const rows = users.map(([name, definition], at) =>
        ({ id: 'R' + Date.now() + at, kind: 'user', name, definition, tags: {}, parent: '', keys: [] }))
      if (way === 'undo') {
        const [body] = rows
        const facts = [{ type: 'resource-created', body }, { type: 'resource-removed', body: { id: body.id, from: 1 } }]
        return await Promise.all(facts.map(fact => propose(fact).then(() => 'written', resultOf)))
      }
      if (way === 'batch')
        return (await proposeAll(rows.map(body => ({ type: 'resource-created', body })))).map(one => resultOf(one.error))
      const write = async ({ name, definition }) => way === 'change'
        ? await resources.of(USER).change(await resources.of(USER).find(name), now => ({ definition: { ...now.definition, ...definition } }))
        : await resources.create('user', name, { definition })
      return await Promise.all(rows.map(row => write(row).then(() => 'written', resultOf)))
    }, { needs: 'operator', ownNode: true, dryRun: true })
  }`

type Order = readonly [name: string, definition: object]
async function write(users: readonly Order[], { way = 'create', node = 'b', options = [] as string[] } = {}) {
  const words = ['role', 'ask', 'shop', 'write', JSON.stringify({ way, users }), '--on', node, '-o', 'json', ...options]
  return JSON.parse(await site.a.run(words)).items as string[]
}

const HEADER = Buffer.from('AAAAC3NzaC1lZDI1NTE5AAAAIA==', 'base64')
const newKey = () => `ssh-ed25519 ${Buffer.concat([HEADER, randomBytes(32)]).toString('base64')}`
const userNamed = async (name: string) => (await site.a.json('resource show', `user/${name}`)).item
const ZOE = newKey()

await site.init('a')
await site.join('b', 'a')
await enable('shop', SHOP, '--on', 'a,b')

t.test('before accounts is enabled, a write is refused for now', async t => {
  t.same(await write([['zoe', { keys: [ZOE] }]]), [
    'retry: the role accounts cannot check user/zoe now: it is not enabled'
  ])
  await site.a.run('role enable accounts')
  t.same(await write([['zoe', { keys: [ZOE] }]]), ['written'], 'the check of the writer itself is left out')
})

t.test('every invalid user is refused for good, and changes nothing', async t => {
  const before = await userNamed('zoe')
  const cases: ReadonlyArray<readonly [...Order, RegExp]> = [
    ['aaa', { keys: [`from="10.0.0.1" ${ZOE} another comment`] }, /key SHA256:\S+ belongs to zoe$/],
    ['zoe', { keys: [newKey()] }, /the name "zoe" is taken by another user$/],
    ['zoe.', { keys: [newKey()] }, /the name "zoe." is taken by another user$/],
    ['Ada', {}, /the name "Ada" is invalid/],
    ['', {}, /the name "" is invalid/],
    ['a'.repeat(300), {}, /is invalid; expected 1 to 63 lower-case/],
    ['a'.repeat(5_000), {}, /is invalid; expected 1 to 63 lower-case/],
    ['Ada Lovelace', {}, /is invalid; expected 1 to 63 lower-case/],
    ['ada', { keys: ['hello'] }, /is not a public key/],
    ['ada', { keys: [`command="sh" ${newKey()}`] }, /options other than from=/],
    ['ada', { keys: 7 }, /keys of user\/ada/],
    ['ada', { quota: 'much' }, /expected a value such as 50GB/],
    ['ada', { quota: ' ' }, /expected a value such as 50GB/],
    ['ada', { suspended: 'unpaid' }, /set "enabled" to false/]
  ]
  for (const node of ['a', 'b']) {
    const results = await write(
      cases.map(([name, definition]) => [name, definition]),
      { node }
    )
    for (const [at, [, , reason]] of cases.entries()) t.match(results[at], RegExp(`^refused: .*${reason.source}`))
  }
  t.match(await write([['aaa', { keys: [ZOE] }]], { options: ['--dry-run'] }), [/belongs to zoe/], 'also in a dry run')
  t.strictSame(await userNamed('zoe'), before)
  t.equal((await site.a.json('resource list user')).items.length, 1)
})

t.test('the commands refuse a taken name and a blank quota in the same words', async t => {
  const refusalOf = async (...words: string[]) => (await site.a.try('user', ...words)).stderr
  t.match(await refusalOf('add', 'zoe', newKey()), 'the name "zoe" is taken by another user')
  t.match(await refusalOf('quota', 'zoe', ' '), 'found only spaces')
})

t.test('of several users with one key, only the first is written', async t => {
  for (const way of ['create', 'batch']) {
    const keys = [newKey()]
    const users = ['c', 'b', 'a'].map((name): Order => [`${way}-${name}`, { keys }])
    const refusal = RegExp(`^refused: .* belongs to ${way}-c$`)
    t.match(await write([...users, [`${way}-d`, {}]], { way }), ['written', refusal, refusal, 'written'], way)
  }
})

t.test('a change is checked too, and a key that one node has just freed can be used on the other', async t => {
  t.match(await write([['batch-d', { keys: [ZOE] }]], { way: 'change' }), [/^refused: .* belongs to zoe$/])
  t.same(await write([['zoe', { keys: [] }]], { way: 'change', node: 'a' }), ['written'])
  t.same(await write([['batch-d', { keys: [ZOE] }]], { way: 'change' }), ['written'])
})

t.test('a write that needs no check does not overtake one that does', async t => {
  t.same(await write([['brief', {}]], { way: 'undo' }), ['written', 'written'])
})

t.test('the checks of other roles apply', async t => {
  await enable('ban', "watches: { resources: [USER] }, checkResource: row => row.name === 'eve' ? 'banned' : null")
  t.same(await write([['eve', {}]]), ['refused: cannot write user/eve: ban: banned'])
})

t.test('a disabled accounts role holds up the writes of roles, and a copied key is then reported', async t => {
  await site.a.run('role disable accounts --yes')
  t.match(await write([['ada', {}]], { way: 'batch' }).catch(String), /cannot check user\/ada now/)
  await site.a.run('resource create user aaa --definition', JSON.stringify({ keys: [ZOE] }))
  await site.a.run('role enable accounts')
  const problem = /key-shared .*\n +user aaa has the key \S+ of the older user batch-d/
  t.ok(await until('the problem', async () => problem.test((await site.a.try('problems')).stdout)))
})

t.test('the remedies bring back accounts and its usage events, and keep the settings of the proxies', async t => {
  const client = site.a.client
  const find = async (type: string) => (await client.call('problem-list', {})).items.find(one => one.type === type)
  async function follow(type: string): Promise<void> {
    const { steps = [] } = await until(type, async () => await find(type))
    await site.a.run((steps[0]?.command ?? []).slice(1))
    await until(`the end of ${type}`, async () => (await find(type)) === undefined)
  }
  const configOf = async (role: string) => (await site.a.json('role show', role)).item.config
  await site.a.run('role enable ssh-proxy -l proxy=yes --set targets=db:5432')
  await site.a.run('role update accounts --set usageEvents=5m')
  await enable('bill', "holders: 'one', consumes: { totals: { events: [SSH_USAGE], each() {} } }")
  await site.a.run('role disable accounts --yes')
  await follow('unattended')
  t.same((await configOf('ssh-proxy')).targets, ['db:5432'])
  t.equal((await configOf('accounts')).usageEvents, '5m')
  t.match(await site.a.try('role update accounts --unset usageEvents'), { code: 6, stderr: 'bill will get no more' })
  await site.a.run('role update accounts --unset usageEvents --accept skips:event-type/hivemind.ssh-usage')
  await follow('events-off')
  t.equal((await configOf('accounts')).usageEvents, '1h')
})

t.test('a token warns of a type that nobody declares, and its name can be taken', async t => {
  const create = async () => (await site.a.try('access-token create web --events signed-up,typo')).stderr
  t.same(
    (await create()).match(/no role declares .*/g)?.map(line => /"(.*?)"/.exec(line)?.[1]),
    ['typo']
  )
  const refusal = await create()
  t.match(refusal, 'the name "web" is taken by another access-token')
  t.notMatch(refusal, 'another key')
})
