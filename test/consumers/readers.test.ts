/**
 * Goal: no release leaves events without a reader, unless an admin accepts that. Method: a real agent, and roles that
 * write each event into a file with `each`.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { problemOf } from '../rig/fixtures/roles/recorder.ts'
import { startSite, until } from '../rig/index.ts'

const site = await startSite({ t, timeout: '60s' })
const outbox = site.path('outbox')
const appended: string[] = []
let releases = 0

/** @param types - those of its consumer `mail`, which is left out if there are none */
function release(role: string, types: readonly string[], fields = ''): string {
  const source = site.path(`release-${++releases}`)
  const events = types.map(type => `${type}: z.string()`)
  const each = `each: ({ payload }) => appendFileSync(${JSON.stringify(outbox)}, payload + '\\n')`
  mkdirSync(source)
  writeFileSync(
    join(source, 'index.ts'),
    `
import { appendFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: '${role}', version: '1.${releases}.0', holders: 'one',
  consumes: { ${types.length === 0 ? '' : `mail: { events: { ${events} }, ${each}, ${fields} }`} }
})`
  )
  return source
}

async function append(type: string): Promise<number> {
  const payload = `${type}-${appended.length}`
  appended.push(payload)
  return (await site.a.client.log.append({ type, payload })).index
}

const sent = (): string[] => (existsSync(outbox) ? readFileSync(outbox, 'utf8').trim().split('\n') : [])

/** All mail, once that for a new event has been sent. */
async function allSent(): Promise<string[]> {
  await append('paid')
  await until('the last mail', () => sent().at(-1) === appended.at(-1))
  return sent()
}

await site.a.run(`role enable ${release('shop', ['paid'])}`)

t.test('after a rollback, a consumer waits at the type that it no longer reads, until a release reads it', async t => {
  const withRefunds = `role update shop ${release('shop', ['paid', 'refunded'])}`
  await site.a.run(withRefunds)
  await site.a.run('role update shop --rollback')
  await append('paid')
  const entry = await append('refunded')
  await append('paid')
  const { cause } = await problemOf(site, 'a', 'consumer-stopped', 'shop')
  t.match(cause, `at entry ${entry}: this version does not read refunded`)
  t.strictSame(sent(), appended.slice(0, 1))
  await site.a.run(withRefunds)
  t.strictSame(await allSent(), appended)
})

t.test('a type is dropped only with --accept', async t => {
  await site.a.run('role update shop --rollback')
  await append('refunded')
  appended.pop()
  const update = `role update shop ${release('shop', ['paid'])}`
  t.match(await site.a.try(`${update} --yes`), { code: 6, stderr: '--accept skips:shop/mail' })
  await site.a.run(`${update} --accept skips:shop/mail`)
  t.strictSame(await allSent(), appended)
})

t.test('a consumer moves to another role and back, with its successor released first', async t => {
  const removal = `role update shop ${release('shop', [])}`
  t.match(await site.a.try(removal), { code: 6, stderr: "formerly: 'shop/mail'" })
  for (const command of [
    `role enable ${release('post', ['paid'], "formerly: 'shop/mail'")}`,
    removal,
    'role update shop --rollback',
    'role disable post --yes'
  ]) {
    await append('paid')
    await site.a.run(command)
    t.strictSame(await allSent(), appended, command)
  }
})

t.test('a renamed role that declares no type needs formerly', async t => {
  await site.a.run('role disable shop --yes')
  await append('paid')
  t.match(await site.a.try(`role enable ${release('store', ['paid'])}`), { code: 6, stderr: 'skips:store/mail' })
  await site.a.run(`role enable ${release('store', ['paid'], "formerly: 'shop/mail'")}`)
  t.strictSame(await allSent(), appended)
})

t.test('role test refuses a formerly that is no name of another consumer', async t => {
  for (const formerly of ['mail', 'store/mail']) {
    const { code, stderr } = await site.a.try(`role test ${release('store', ['paid'], `formerly: '${formerly}'`)}`)
    t.match({ failed: code !== 0, stderr }, { failed: true, stderr: 'formerly: expected' })
  }
})
