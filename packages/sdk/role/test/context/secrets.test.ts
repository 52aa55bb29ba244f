/** A role reads the secrets that it declares, and reconciles when one changes. */
import t from 'tap'
import { z } from 'zod'
import { harness } from '../../src/harness.ts'
import { defineRole } from '../../src/index.ts'

const seen: string[] = []
const role = defineRole({
  name: 'fleet',
  version: '1.0.0',
  holders: 'every',
  secrets: ['token', 'key'],
  config: z.object({}),
  select: () => null,
  async reconcile(_view, { secret }) {
    seen.push(await secret('token'))
  }
})

t.test('each value of a secret reaches reconcile', async t => {
  const one = harness(role, { secrets: { token: 'first' } }).grant()
  await one.settled()
  one.setSecret('token', 'second')
  await one.settled()
  t.same(seen, ['first', 'second'])
  one.setSecret('token', null)
  while (one.failures.length === 0) await new Promise(resolve => setImmediate(resolve))
  t.match(one.failures[0], /no secret "token"/)
  await one.stop()
})

t.test('a role reads bytes, and only what it declares', async t => {
  const errors: unknown[] = []
  const bytes = Buffer.from([0xff, 0, 0xfe])
  const reader = defineRole({
    name: 'reader',
    version: '1.0.0',
    holders: 'every',
    secrets: ['key'],
    config: z.object({}),
    select: () => null,
    async reconcile(_view, { secret, secretBytes }) {
      t.same(await secretBytes('key'), bytes)
      for (const name of ['key', 'other']) await secret(name).catch((error: unknown) => errors.push(error))
    }
  })
  const one = harness(reader, { secrets: { key: bytes, other: 'x' } }).grant()
  await one.settled()
  t.match(errors, [{ code: 'HIVE_SECRET_BINARY' }, { code: 'HIVE_ROLE_UNDECLARED' }])
  await one.stop()
})

t.test('a role writes, reads and removes secrets with its name in front, and no others', async t => {
  const errors: unknown[] = []
  const writer = defineRole({
    name: 'tls',
    version: '1.0.0',
    holders: 'one',
    secrets: ['shared.*'],
    config: z.object({}),
    select: () => null,
    async reconcile(_view, { secret, writeSecret, removeSecret }) {
      await writeSecret('tls.key', 'value', ['web'])
      t.equal(await secret('tls.key'), 'value')
      t.equal(await secret('shared.one'), '1')
      await writeSecret('shared.one', '2').catch((error: unknown) => errors.push(error))
      await removeSecret('tls.key')
      await removeSecret('tls.key')
    }
  })
  const one = harness(writer, { secrets: { 'shared.one': '1' } }).grant()
  await one.settled()
  t.match(errors, [{ code: 'HIVE_SECRET_DENIED', message: /begin with "tls\."/ }])
  t.same(one.secrets, ['shared.one'])
  await one.stop()
})
