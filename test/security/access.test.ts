/**
 * Goal: on a node that does not vote, people do what their access token permits, and nothing without it.
 * Method: a voter `a`, a member `b`, and the commands of two people on `b`.
 *
 * Roles: ssh-proxy.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { newAccessToken } from '@hivemind/api/internal'
import t from 'tap'
import { type CommandResult, expectOk, Site } from '../rig/index.ts'

const site = new Site()
const homes = mkdtempSync(join(tmpdir(), 'hm-homes-'))
t.teardown(async () => {
  await site.stop()
  rmSync(homes, { recursive: true })
})

/** A command of a person on `b`. */
const as = async (person: string, words: readonly string[], input?: string): Promise<CommandResult> =>
  await site.b.try(words, {
    env: { HOME: join(homes, person) },
    ...(input === undefined ? {} : { input })
  })

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  for (const [person, permission] of [
    ['ann', 'admin'],
    ['otto', 'operator']
  ] as const) {
    mkdirSync(join(homes, person))
    await site.a.run('person add', person, '--permission', permission)
    const token = (
      await site.a.run('access-token create', `${person}-b`, '--person', person, '--permission', 'admin')
    ).trim()
    expectOk(await as(person, ['auth', 'login'], `${token}\n`))
  }
})

t.test('an admin changes the cluster from any node, and the log names who did it', async t => {
  t.match(await as('nobody', ['node', 'tag', 'a', 'zone=ams']), {
    code: 9,
    stderr: /HIVE_WRITE_DENIED: b does not vote/
  })
  expectOk(await as('ann', ['node', 'tag', 'a', 'zone=ams']))
  t.match((await site.a.json('log tail')).items.at(-1), {
    type: 'member-tagged',
    actor: 'person:ann@a'
  })
})

t.test('an operator creates what roles act on, but gives no rights, whatever the token says', async t => {
  expectOk(await as('otto', ['resource', 'create', 'route', 'shop']))
  for (const words of [
    ['config', 'set', 'members.write', 'all'],
    ['person', 'add', 'eve', '--permission', 'admin'],
    ['access-token', 'create', 'more'],
    ['access-token', 'revoke', 'ann-b'],
    ['join-token', 'create', '--voter']
  ])
    t.match(await as('otto', words), {
      code: 4,
      stderr: /HIVE_API_FORBIDDEN: person:otto has the permission operator/
    })
})

t.test('neither a node nor an operator steers a rotation of secrets', async t => {
  const key = `rotation-${'a'.repeat(32)}`
  await site.a.run('key claim', key, '--holder', 'secrets')
  for (const words of [
    ['claim', key.replace(/a$/, 'b')],
    ['release', key]
  ]) {
    t.match(await as('nobody', ['key', ...words, '--holder', 'secrets']), { code: 9, stderr: /HIVE_WRITE_DENIED/ })
    t.match(await as('otto', ['key', ...words, '--holder', 'secrets']), { code: 4, stderr: /HIVE_API_FORBIDDEN/ })
  }
})

t.test('log search finds what a person did through a role, also a removal', async t => {
  await site.a.run('role enable accounts')
  for (const words of [
    ['add', 'ada'],
    ['disable', 'ada'],
    ['remove', 'ada']
  ])
    expectOk(await as('ann', ['user', ...words]))
  const lines = ['created', 'changed', 'removed'].map(what => `person:ann.* resource-${what} +user/ada `).join('.*\n.*')
  for (const filter of [
    ['--actor', 'person:ann'],
    ['--object', 'ada'],
    ['--object', 'user/ada', '--actor', 'ann']
  ])
    t.match(await site.a.run('log search', ...filter), new RegExp(lines), filter.join(' '))
  t.equal((await site.a.run('log search --object ada --actor otto')).trim(), 'no such entries')
})

t.test('a command says when the socket permits it, and not the token', async t => {
  const withToken = async (permission: string, node: string, ...words: readonly string[]): Promise<CommandResult> => {
    const token = (await site.a.run('access-token create', `${permission}-${node}`, '--permission', permission)).trim()
    return expectOk(await site.node(node).try(words, { env: { HIVEMIND_TOKEN: token } }))
  }
  const warning = /this is allowed regardless of the token, because account:\S+ may open the socket/
  t.match((await withToken('viewer', 'a', 'node', 'tag', 'a', 'rack=1')).stderr, warning)
  t.match((await withToken('viewer', 'b', 'resource', 'create', 'shelf', 'left')).stderr, warning)
  t.equal((await withToken('operator', 'b', 'resource', 'create', 'shelf', 'right')).stderr, '')
  t.equal((await withToken('admin', 'a', 'node', 'tag', 'a', 'rack=2')).stderr, '')
  t.match(
    await site.a.run('log tail -o ndjson'),
    /"rack":"1".*"actor":"account:[\s\S]*"rack":"2".*"actor":"token:admin-a@a"/
  )
})

t.test('a lower permission limits the tokens that a person has', async t => {
  t.match(await site.a.run('person change otto --permission viewer'), /changed otto from operator to viewer/)
  t.match(await as('otto', ['node', 'drain', 'a']), { code: 4, stderr: /person:otto has the permission viewer/ })
})

t.test('a command that fails after its first write does not say that nothing was changed', async t => {
  mkdirSync(site.path('no-links'))
  site.write(
    'no-links/index.ts',
    `import { defineRole } from '@hivemind/role'
    export const role = defineRole({ name: 'no-links', version: '1.0.0', holders: 'every', reconcile() {},
      watches: { resources: ['access-token'] }, select: () => 0, checkResource: () => 'no new links' })`
  )
  await site.a.run('role enable', site.path('no-links'))
  t.teardown(async () => await site.a.run('role disable no-links -y'))
  t.match(await site.a.try('person add uwe --admin'), {
    stderr: /HIVE_ROLE_DECLINED: .*the command had already written entry \d+\)\n.*it is unknown/
  })
})

const signIn = async (person: string, home = person): Promise<void> => {
  const {
    item: { link }
  } = await site.a.json('person link', person)
  expectOk(await as(home, ['auth', 'login', link]))
}

t.test('a person revokes all of her own sessions', async t => {
  await site.a.run('person add ida --admin')
  for (const home of ['ida', 'ida-laptop']) await signIn('ida', home)
  expectOk(await as('ida', ['access-token', 'revoke', '--person', 'ida']))
  t.notMatch(await site.a.run('access-token list'), /ida/)
})

t.test('a person removes herself, and a new one of that name gets none of her tokens', async t => {
  await signIn('ida')
  t.match(await as('ida', ['person', 'remove', 'ida']), { code: 0, stdout: /^removed ida/ })
  t.notMatch(await site.a.run('resource list access-token'), /ida/)
  // As release 0.1.1 left it: a token whose person is gone.
  const { text, hash } = newAccessToken('left')
  const definition = { hash, permission: 'admin', owner: 'ida', expiresAt: Date.now() + 600_000 }
  await site.a.client.call('resource-create', { body: { kind: 'access-token', name: 'left', definition } })
  await site.a.run('person add ida --admin')
  for (const env of [{ HOME: join(homes, 'ida') }, { HIVEMIND_TOKEN: text }])
    t.match(await site.b.try('node tag a x=y', { env }), { code: 4, stderr: /UNAUTHENTICATED/ })
})

t.test('a token ends when it is revoked, or with its person', async t => {
  await site.a.run('access-token revoke otto-b')
  await site.a.run('person remove ann')
  for (const person of ['ann', 'otto'])
    t.match(await as(person, ['node', 'tag', 'a', 'zone=fra']), { stderr: /HIVE_API_UNAUTHENTICATED/ }, person)
  t.notMatch(await site.a.run('access-token list'), /ann|otto/)
  expectOk(await as('ann', ['auth', 'logout']))
  t.match(await as('ann', ['node', 'tag', 'a', 'zone=fra']), { stderr: /HIVE_WRITE_DENIED/ })
})
