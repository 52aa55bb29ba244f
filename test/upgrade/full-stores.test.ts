/**
 * Goal: a registry of services that 0.1.7 has overfilled works again after the upgrade, and signed-in admins can enable
 * roles from plain members while releases are mixed. Method: a voter and two members of 0.1.7 are upgraded in turn.
 *
 * Roles: host.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { stopAgent } from '../rig/fixtures/roles/ledger.ts'
import { expectOk, run, Site, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.7'])
const skip = old === null && 'the history does not contain the commit'
const site = new Site({ t, each: () => (old === null ? {} : { hivemind: old.hivemind }) })

const TAGS = Array.from({ length: 16 }, (_, tag) => String(tag).padStart(63, 't'))

/** Type a command with today's command line. */
const type = async (node: string, line: string, env = {}) =>
  await run([...line.split(' '), '--data-dir', site.node(node).dataDir], undefined, { env })

async function register(number: number, more = {}): Promise<unknown> {
  const input = { name: `s${number}`, port: 1_000 + number, tags: TAGS, ...more }
  return await site.b.client.call('role-ask', { params: { name: 'host', ask: 'register' }, body: { input } })
}

const seenByVoter = async () => (await site.a.client.call('service-list', {})).items

async function upgrade(node: string): Promise<void> {
  await stopAgent(site, node)
  await site.node(node).start()
  await until(`the new version of ${node}`, async () =>
    (await site.a.client.members()).some(({ name, version }) => name === node && version !== '0.1.7')
  )
}

async function enableAsAdmin(node: string): Promise<number | null> {
  const name = `from-${node}`
  const folder = site.path(name)
  mkdirSync(folder)
  const code = `import { defineRole } from '@hivemind/role'
export const role = defineRole({ name: '${name}', version: '1.0.0', holders: 'every', reconcile () {} })`
  writeFileSync(join(folder, 'index.ts'), code)
  const token = expectOk(await type('a', `access-token create ${name} --permission admin`)).stdout.trim()
  return (await type(node, `role enable ${folder} --on a`, { HIVEMIND_TOKEN: token })).code
}

t.test('a voter of 0.1.7 sees the services of an upgraded node that had stored too many', { skip }, async t => {
  await site.init('a')
  for (const name of ['b', 'c']) await site.join(name, 'a')
  await site.a.run('role enable host --on b')
  for (let number = 0; number < 28; number++) await register(number)
  for (const number of [28, 29]) await t.rejects(register(number), { code: 'HIVE_ROLE_FACTS' })
  await upgrade('b')
  await until('the problem', async () => /services of b exceed 32 KiB/.test((await type('a', 'problems')).stdout))
  await t.rejects(register(30), /hivemind upgrade finish/)
  expectOk(await type('b', 'service deregister s0'))
  await until('the next instance', async () => (await seenByVoter()).some(({ service }) => service === 's28'))
  t.equal((await seenByVoter()).length, 28)
})

t.test('an admin enables a role from a plain member whose release is not that of the voter', { skip }, async t => {
  t.equal(await enableAsAdmin('b'), 0)
  await upgrade('a')
  t.equal(await enableAsAdmin('c'), 0)
})

t.test('after the upgrade, 100 instances are published with the reasons of their failing checks', { skip }, async t => {
  await upgrade('c')
  expectOk(await type('a', 'upgrade finish'))
  await until('the instance that was left out', async () => (await seenByVoter()).length === 29)
  const check = { type: 'script', argv: ['/bin/sh', '-c', 'echo "$0"; exit 1', 'x'.repeat(100)] }
  for (let number = 0; number < 100; number++) await register(number, { check, intervalMs: 600_000, timeoutMs: 60_000 })
  const failing = async () => (await seenByVoter()).filter(({ reason }) => reason.includes('x'.repeat(100)))
  await t.resolves(until('all reasons', async () => (await failing()).length === 100))
  await until('the end of the problem', async () => !/exceed 32 KiB/.test((await type('a', 'problems')).stdout))
})
