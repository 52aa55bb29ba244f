/**
 * Goal: a request to a role gives nobody a program or a file of another node, and the role of a team can
 * declare the same.
 * Method: a voter `a` and a member `b` with the roles host and package-server; root, an operator and an admin on `b`.
 *
 * Roles: host, package-server.
 */

import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { type Client, connect } from '@hivemind/api'
import t from 'tap'
import { type CommandResult, expectOk, freePort, run, Site, until } from '../rig/index.ts'

const site = new Site()
const directory = mkdtempSync(join(tmpdir(), 'hm-rights-'))
t.teardown(async () => {
  await site.stop()
  rmSync(directory, { recursive: true })
})

/** `root` has no token; the others are signed in on `b`, or with `@laptop` reach `a` by HTTPS. */
async function as(who: string, words: readonly string[], input = ''): Promise<CommandResult> {
  const where = who.endsWith('@laptop') ? [] : ['--data-dir', site.b.dataDir]
  return await run([...words, ...where], undefined, { env: { HOME: join(directory, who) }, input })
}

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  await site.a.run('agent https on --listen', `127.0.0.1:${await freePort()}`)
  for (const permission of ['operator', 'admin']) {
    for (const who of [permission, `${permission}@laptop`]) mkdirSync(join(directory, who))
    const {
      item: { link }
    } = JSON.parse(await site.a.run('person add', permission, '--permission', permission, '--json'))
    expectOk(await as(`${permission}@laptop`, ['context', 'add', 'prod', link]))
    const token = (await site.a.run('access-token create', `${permission}-b`, '--permission', permission)).trim()
    expectOk(await as(permission, ['auth', 'login'], `${token}\n`))
  }
  await site.a.run('role enable host')
})

const register = (name: string, on: string, check: object | null): string[] => [
  'role',
  'ask',
  'host',
  'register',
  JSON.stringify({ name, port: 1, check }),
  '--on',
  on
]
const touching = (name: string): object => ({
  type: 'script',
  argv: ['/usr/bin/touch', join(directory, `ran-${name}`)]
})
const namesOn = async (node: string): Promise<string[]> =>
  JSON.parse(await site.a.run('service list --on', node, '--json')).items.map(
    (row: { service: { name: string } }) => row.service.name
  )

t.test('only an admin, or root on that very node, has a check run a program', async t => {
  t.match(await as('root', register('x', 'a', touching('x'))), {
    code: 9,
    stderr: /HIVE_WRITE_DENIED: b does not vote/
  })
  for (const who of ['operator', 'operator@laptop'])
    t.match(await as(who, register('x', 'a', touching('x'))), {
      code: 4,
      stderr: /HIVE_ROLE_FORBIDDEN: .* needs an admin/
    })
  t.match(await as('operator@laptop', register('x', 'b', touching('x'))), { code: 4 }, 'nor through a voter')
  t.match(await as('operator@laptop', ['service', 'register', 'x', '--port', '1', '--check', '["/bin/true"]']), {
    code: 4
  })
  t.same([...(await namesOn('a')), ...(await namesOn('b'))], [])

  for (const [who, on] of [
    ['admin', 'a'],
    ['admin@laptop', 'b'],
    ['root', 'b']
  ] as const) {
    const name = who.replace('@', '-')
    expectOk(await as(who, register(name, on, touching(name))))
    await until(`the check of ${who}`, async () => existsSync(join(directory, `ran-${name}`)))
  }
  t.notOk(existsSync(join(directory, 'ran-x')))
})

t.test('a node without a token changes only its own services', async t => {
  expectOk(await as('operator', register('web', 'a', null)))
  const deregister = ['role', 'ask', 'host', 'deregister', '{"name":"web"}', '--on', 'a']
  for (const words of [deregister, register('web', 'a', null)])
    t.match(await as('root', words), { code: 9, stderr: /HIVE_WRITE_DENIED/ })
  t.match((await as('root', ['service', 'list', '--on', 'all'])).stdout, /^NODE +SERVICE.*\na +web .*\nb +root /s)
  expectOk(await as('operator', deregister))
  t.match(await as('operator', deregister), { code: 5, stderr: /HIVE_ROLE_DECLINED: there is no service "web"/ })
})

t.test('only root on a voter adds the package that new machines install', async t => {
  const file = join(directory, 'only-for-root')
  writeFileSync(file, 'secret', { mode: 0o600 })
  const enable = async (on: string): Promise<string> =>
    (
      await site.a.run(
        'role enable package-server --on',
        on,
        '--set',
        `port=${await freePort()}`,
        '--set',
        'address=127.0.0.1'
      )
    ).trim()
  await enable('b')
  t.match(await as('root', ['package', 'add', file]), { code: 9, stderr: /HIVE_WRITE_DENIED/ }, 'not on its own node')
  await enable('a')
  t.match(await as('root', ['package', 'add', file, '--on', 'a']), { code: 9, stderr: /HIVE_WRITE_DENIED/ })
  for (const who of ['operator', 'admin', 'operator@laptop', 'admin@laptop'])
    t.match(
      await as(who, ['package', 'add', file, '--on', 'a']),
      { code: 4, stderr: /needs root on the node that answers/ },
      who
    )
  const definition = JSON.stringify({ sha256: 'a'.repeat(64), bytes: 1 })
  t.match(await as('operator', ['resource', 'create', 'package', 'hivemind', '-d', definition]), {
    code: 4,
    stderr: /HIVE_API_FORBIDDEN/
  })
  t.match(await site.a.run('resource list package'), /no resources/)
  t.match(await site.a.run('package add', file), /only-for-root.*\nindex \d+/)
})

const VAULT = `import { defineAsk, defineRole } from '@hivemind/role'
import * as z from 'zod'
const input = z.object({})
const note = async (_, { resources }) => { await resources.create('grant', 'g' + Math.random(), {}) }
export const role = defineRole({
  name: 'vault', version: '1.0.0', holders: 'one', config: input, select: () => 0, reconcile () {},
  proposes: { resources: ['grant'] },
  protects: { reserved: ['lease'], privileged: ['grant'], admin: ['policy'] },
  asks: { open: defineAsk(input, () => 'open', { needs: 'admin' }) },
  commands: { open: { about: 'Open it.' } },
  actions: { note: { input, needs: 'operator', run: note }, wipe: { input, needs: 'admin', run: note } }
})`
const SILENT = `import { defineAsk, defineRole } from '@hivemind/role'
import * as z from 'zod'
const input = z.object({})
export const role = defineRole({
  name: 'bell', version: '1.0.0', holders: 'one', config: input, select: () => 0, reconcile () {},
  asks: { ring: defineAsk(input, () => 'ding'), look: defineAsk(input, () => 1, { reads: true }) },
  actions: { polish: { input, run () {} } }
})`
function written(name: string, code: string): string {
  writeFileSync(join(directory, `${name}.ts`), code)
  return join(directory, `${name}.ts`)
}

t.test('a role of a team that declares nothing answers every node, and its author is warned', async t => {
  const path = written('bell', SILENT)
  const warning = /no permission is declared for ask ring, action polish:/
  t.match(await run(['role', 'test', path]), { code: 0, stderr: warning })
  await site.a.run('role enable', path, '--on', 'a')
  t.match(await site.a.run('role doctor bell'), warning)
  t.match(await as('root', ['role', 'ask', 'bell', 'ring']), { code: 0, stdout: /ding/ })
})

const TICKER = `import { defineAsk, defineRole } from '@hivemind/role'
import { setTimeout as delay } from 'node:timers/promises'
import * as z from 'zod'
async function* ticks(_input, { signal }) { while (!signal.aborted) yield await delay(200, 1) }
export const role = defineRole({ name: 'ticker', version: '1.0.0', holders: 'one', reconcile() {},
  asks: { ticks: defineAsk(z.unknown(), ticks, { reads: true, needs: 'operator' }) } })
`

t.test('a stream that a member has delegated from its socket ends with its token', async t => {
  await site.a.run('role enable', written('ticker', TICKER), '--on', 'a')
  const token = (await site.a.run('access-token create follower --permission operator')).trim()
  const [stream] = (await once(
    get({
      socketPath: join(site.b.dataDir, 'agent.sock'),
      path: '/v1/roles/ticker/asks/ticks?input=null',
      headers: { accept: 'application/x-ndjson', authorization: `Bearer ${token}` }
    }),
    'response'
  )) as [IncomingMessage]
  t.equal(stream.statusCode, 200)
  const ended = finished(stream.resume(), { signal: AbortSignal.timeout(60_000) }).catch(error => error.code)
  await site.a.run('access-token revoke follower')
  t.equal(await ended, 'ECONNRESET')
  stream.destroy()
})

t.test('a voter keeps the code of a role only for an admin, and any node may try it in a dry run', async t => {
  const folder = join(directory, 'chime')
  mkdirSync(folder)
  writeFileSync(join(folder, 'index.ts'), SILENT.replace('bell', 'chime'))
  const enable = ['role', 'enable', folder, '--on', 'a']
  expectOk(await as('root', [...enable, '--dry-run']))
  t.match(await as('root', enable), { code: 9, stderr: /HIVE_WRITE_DENIED: b does not vote/ })
  t.match(await as('operator', enable), { code: 4, stderr: /needs admin/ })
  t.notOk(existsSync(join(site.a.dataDir, 'role-code')))
  t.match(await as('admin', enable), { code: 0, stdout: /enabled chime/ })
})

t.test('an operator has no code loaded by adding its processes', async t => {
  const mark = join(directory, 'loaded')
  const at = written('other', `(await import('node:fs')).writeFileSync(${JSON.stringify(mark)}, '')`)
  for (const more of [[], ['--dry-run']])
    t.match(await as('operator@laptop', ['node', 'add', 'a', '--role', at, ...more]), {
      code: 4,
      stderr: /needs admin/
    })
  t.notOk(existsSync(mark))
})

t.test('a role of a team keeps asks, actions and kinds for admins and voters', async t => {
  await site.a.run('role enable', written('vault', VAULT))
  const forbidden = { code: 4, stderr: /needs (an )?admin/ }
  t.match(await as('operator', ['vault', 'open']), forbidden)
  t.match(await as('operator', ['auth', 'can', 'open', 'vault']), { code: 4, stdout: /needs an admin/ })
  t.match(await as('admin', ['vault', 'open']), { code: 0 })
  t.match(await as('root', ['resource', 'create', 'lease', 'x']), { code: 9 })
  t.match(await as('operator', ['resource', 'create', 'policy', 'x']), forbidden)
  t.match(await as('operator', ['task', 'run', 'vault', 'wipe']), forbidden)
  t.match(await as('operator', ['cron', 'add', 'w', '0 0 1 1 *', 'vault', 'wipe']), forbidden)
})

t.test('what an action writes names who ordered the task or added the job, and why', async t => {
  const { client } = site.a
  const {
    meta: { index }
  } = await client.call('role-list')
  const authors = async (): Promise<string[]> =>
    (await client.call('log-read', { query: { from: index } })).items
      .filter(({ type }) => type === 'role-wrote')
      .map(({ actor, reason }) => `${actor}: ${reason}`)
  expectOk(await as('operator', ['task', 'run', 'vault', 'note', '--reason', 'audit']))
  expectOk(await as('admin', ['cron', 'add', 'w', '* * * * * *', 'vault', 'wipe', '--reason', 'routine']))
  await until('a tick', async () => (await authors()).length > 1)
  await site.a.run('cron pause w')
  t.same((await authors()).slice(0, 2), [
    'token:operator-b@a via role:vault@a: audit',
    'token:admin-b@a via role:vault@a: routine'
  ])
  for (const verb of ['run', 'resume']) t.match(await as('operator', ['cron', verb, 'w']), { code: 4 }, verb)
})

t.test('a request about the node of a caller who is signed in never acts on a voter instead', async t => {
  expectOk(await as('operator', register('kept', 'a', null)))
  await site.a.run('role enable host --on a')
  await until('b to lose the role', async () => (await as('root', ['service', 'list', '--on', 'b'])).code !== 0)
  t.not((await as('operator', ['service', 'deregister', 'kept'])).code, 0)
  t.ok((await namesOn('a')).includes('kept'))
  t.match(await as('admin', ['package', 'add', '/dev/null']), { stderr: /applies to a specific node/ })
})

t.test('the output of the programs of a role is for operators, and other nodes get it only if they vote', async t => {
  await site.a.run('role enable host --on a,b')
  const viewer = (await site.a.run('access-token create reader --permission viewer')).trim()
  const {
    item: { url, certificate }
  } = JSON.parse(await site.a.run('agent https --json'))
  const laptop = connect({ addr: url, certificate, token: viewer })
  t.teardown(() => laptop.close())
  const nodesWithPrograms = async (client: Client): Promise<string[]> =>
    await until('both nodes', async () => {
      const { items } = await client.call('role-nodes', { params: { name: 'host' } })
      return (
        items.filter(({ here }) => here !== null).length === 2 &&
        items.filter(({ programs }) => programs !== undefined).map(({ node }) => node)
      )
    })
  t.same(await nodesWithPrograms(site.a.client), ['a', 'b'])
  t.same(await nodesWithPrograms(site.b.client), ['b'])
  t.same(await nodesWithPrograms(laptop), [])
})
