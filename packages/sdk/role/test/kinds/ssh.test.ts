/** A team's role with the kind and the event of `@hivemind/role/ssh`. */
import t from 'tap'
import { z } from 'zod'
import { harness } from '../../src/harness.ts'
import { defineAsk, defineKind, defineRole, isRefusal } from '../../src/index.ts'
import { SSH_USAGE, USER } from '../../src/ssh.ts'

const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJFGIvFuYWVwPWIAz4jYMCoowl2LHN40CFMqW5lLZwrF'
const base = { name: 'shop', version: '1.0.0', holders: 'one' } as const

const shopOf = (kind: typeof USER) =>
  defineRole({
    ...base,
    proposes: { resources: [kind] },
    asks: {
      add: defineAsk(z.object({ name: z.string(), key: z.string() }), async ({ name, key }, { resources }) => {
        try {
          return (await resources.of(kind).create(name, { definition: { keys: [key] } })).name
        } catch (error) {
          if (isRefusal(error)) return error.code
          throw error
        }
      })
    }
  })

t.test('the harness refuses users as a cluster does, and shows the others with their defaults', async t => {
  const cluster = harness(shopOf(USER)).grant()
  t.teardown(() => cluster.stop())
  const cases = [
    ['ada', KEY, 'ada'],
    ['ada', KEY, 'ada'],
    ['ada', `${KEY}x`, 'HIVE_KEY_TAKEN'],
    ['eve', `${KEY} copied`, 'HIVE_ROLE_DECLINED'],
    ['eve', 'hello', 'HIVE_ROLE_DECLINED'],
    ['Eve', `${KEY}x`, 'HIVE_ROLE_DECLINED'],
    ['e v e', `${KEY}x`, 'HIVE_FACT_MALFORMED'],
    ['eve', KEY.repeat(100), 'HIVE_RESOURCE_DEFINITION']
  ]
  for (const [name, key, expected] of cases) t.equal(await cluster.ask('add', { name, key }), expected, String(name))
  t.same(
    cluster.resourcesOf(USER).map(({ name, definition }) => [name, definition.enabled]),
    [['ada', true]]
  )
  cluster.refuseWith({ code: 'HIVE_ROLE_UNCHECKED', message: 'not now' })
  await t.rejects(cluster.ask('add', { name: 'bob', key: `${KEY}x` }), /not now/, 'this one is worth a retry')
})

t.test('a refusal that quotes hostile input can be stored as text', async t => {
  const cluster = harness(shopOf(USER)).grant()
  t.teardown(() => cluster.stop())
  cluster.refuseWith({ code: 'HIVE_BUSY', message: `"\0${'😀'.slice(0, 1)}" is wrong` })
  await t.rejects(cluster.ask('add', { name: 'ada', key: KEY }), /"\uFFFD\uFFFD" is wrong/)
})

t.test("a team's own kind of that name is not checked", async t => {
  const cluster = harness(shopOf(defineKind('user', USER.schema.shape))).grant()
  t.teardown(() => cluster.stop())
  t.equal(await cluster.ask('add', { name: 'Eve', key: 'hello' }), 'Eve')
})

t.test('a role that imports them needs the SDK that has them, and cannot declare them', t => {
  const consumes = { usage: { events: [SSH_USAGE], apply() {} } }
  t.equal(shopOf(USER).manifest.sdk, '0.1.8')
  t.equal(defineRole({ ...base, consumes }).manifest.sdk, '0.1.8')
  t.throws(() => defineRole({ ...base, kinds: [USER] }), /kinds: user belongs to the accounts role/)
  t.throws(() => defineRole({ ...base, consumes, events: [SSH_USAGE] }), /ssh-usage belongs to the accounts role/)
  t.end()
})
