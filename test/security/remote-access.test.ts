/**
 * Goal: people use a cluster from a machine without an agent, over HTTPS, as far as their access tokens permit.
 * Method: a voter `a`, a member `b`, and the commands of people whose home directories know the cluster as a context.
 */
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect, type RouteName } from '@hivemind/api'
import { newAccessToken, PATHS, permissionOf, pinnedCertificate, READ_ONLY_HEADER } from '@hivemind/api/internal'
import { includesPermission, PERMISSIONS, type TokenPermission } from '@hivemind/control'
import t from 'tap'
import { type CommandResult, expectOk, freePort, run, Site, startCommand, until } from '../rig/index.ts'
import { openProvider, signInAs } from '../rig/programs/openid-provider.ts'

const ROUTES = Object.keys(PATHS) as RouteName[]
// Single sign-on then uses the requests that know of a proxy, and must bypass this one for a provider on loopback.
const site = new Site({ env: { HIVEMIND_PROXY: 'http://127.0.0.1:1' } })
const homes = mkdtempSync(join(tmpdir(), 'hm-homes-'))
t.teardown(async () => {
  await site.stop()
  rmSync(homes, { recursive: true })
})

/** A command on the laptop of a person. */
const as = async (person: string, words: readonly string[], input?: string): Promise<CommandResult> =>
  await run(words, undefined, { env: { HOME: join(homes, person) }, ...(input === undefined ? {} : { input }) })

const withToken = async (person: string, token: string, ...words: readonly string[]): Promise<CommandResult> =>
  await run(words, undefined, { env: { HOME: join(homes, person), HIVEMIND_TOKEN: token } })

/** Opens the HTTPS port of a node. @returns the link to it */
async function openPort(name: string): Promise<string> {
  const words = ['agent', 'https', 'on', '--listen', `127.0.0.1:${await freePort()}`, '-o', 'json']
  const {
    item: { url, pin }
  } = JSON.parse(await site.node(name).run(words))
  return `${url}/#${pin}`
}

interface Door {
  readonly request: typeof http.request
  readonly options: https.RequestOptions
}
type Answers = Readonly<Record<string, 'none' | 'forbidden' | 'allowed'>>

/** Written out, so that opening another route to deployers takes a decision here too. */
const FOR_DEPLOYERS: readonly RouteName[] = [
  'access-show',
  'logout',
  'member-list',
  'role-list',
  'command-list',
  'role-look',
  'role-ask',
  'convergence-wait',
  'https-list',
  'why',
  'problem-list',
  'problem-history',
  'change-follow'
]

/** What the contract promises a caller for each route. */
const expected = (permission: TokenPermission | null): Answers =>
  Object.fromEntries(
    ROUTES.map(route => {
      const needed = permissionOf(route)
      const isAllowed =
        needed === 'none' ||
        (permission !== null && includesPermission(permission, needed)) ||
        (permission === 'deployer' && FOR_DEPLOYERS.includes(route))
      return [route, isAllowed ? 'allowed' : permission === null ? 'none' : 'forbidden']
    })
  )

/** Ask each route for something that no schema accepts, so that nothing happens where the caller is allowed. */
async function answersOf({ request, options }: Door, token: string, more: object = {}): Promise<Answers> {
  const ask = async (route: RouteName): Promise<[RouteName, Answers[string]]> => {
    const { method, path } = PATHS[route]
    const headers = { 'content-type': 'application/json', ...more, ...(token && { authorization: `Bearer ${token}` }) }
    const sent = request({ ...options, method, path: `${path.replace(/\{\w+\}/g, '1')}?nothing=1`, headers })
    sent.end(method === 'POST' ? '{"nothing":1}' : undefined)
    const [response] = (await once(sent, 'response')) as [http.IncomingMessage]
    const { statusCode } = response
    if (response.headers['content-length'] === undefined)
      sent.destroy() // A stream may have no end.
    else response.resume()
    return [route, statusCode === 401 ? 'none' : statusCode === 403 ? 'forbidden' : 'allowed']
  }
  return Object.fromEntries(await Promise.all(ROUTES.map(ask)))
}

/** A caller without a token, with one of each permission, and with some that are not valid. */
async function tokensOfAllKinds(): Promise<Record<string, { token: string; permission: TokenPermission | null }>> {
  const create = async (name: string, permission: TokenPermission, ...more: readonly string[]): Promise<string> =>
    (await site.a.run('access-token create', name, '--permission', permission, ...more)).trim()
  const revoked = await create('revoked', 'admin')
  const expired = newAccessToken('expired')
  await site.a.run('access-token revoke revoked')
  const definition = { hash: expired.hash, permission: 'admin', owner: '', expiresAt: Date.now() - 1 }
  await site.a.client.call('resource-create', { body: { kind: 'access-token', name: 'expired', definition } })
  const valid = await Promise.all(
    PERMISSIONS.map(
      async permission => [permission, { token: await create(`${permission}-table`, permission), permission }] as const
    )
  )
  return {
    nobody: { token: '', permission: null },
    'a revoked token': { token: revoked, permission: null },
    'an expired token': { token: expired.text, permission: null },
    ...Object.fromEntries(valid),
    deployer: { token: await create('deployer-table', 'deployer', '--apps', '*'), permission: 'deployer' }
  }
}

let link = ''
t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  link = await openPort('a')
  await openPort('b')
})

t.test('a context and a token make commands work without an agent', async t => {
  t.match(await as('otto', ['status']), { code: 3, stderr: /HIVE_AGENT_UNREACHABLE/ })
  expectOk(await as('otto', ['context', 'add', 'prod', link]))
  t.match(await as('otto', ['status']), { code: 4, stderr: /HIVE_API_UNAUTHENTICATED[\s\S]*hivemind auth login/ })
  const token = (await site.a.run('access-token create otto-laptop --permission operator')).trim()
  expectOk(await as('otto', ['auth', 'login'], `${token}\n`))
  t.match(await as('otto', ['node', 'list']), { code: 0, stdout: /\bb\b/ })
  expectOk(await as('otto', ['resource', 'create', 'shelf', 'left']))
  t.match(await as('otto', ['config', 'set', 'members.write', 'all']), { code: 4, stderr: /HIVE_API_FORBIDDEN/ })
  t.match(await as('otto', ['agent', 'start']), { code: 2, stderr: /works only on the local machine/ })
})

t.test('a login link signs a person in once, and the certificate is pinned', async t => {
  const { item } = await site.a.json('person add ann --admin')
  t.match(item.link, /^https:\/\/127\.0\.0\.1:\d+\/#hml_ann-[0-9a-f]+_[\w-]{43}\.[\w-]{43}$/)
  const otherPin = item.link.replace(/.{5}$/, 'AAAAA')
  t.match(await as('ann', ['context', 'add', 'prod', otherPin]), { code: 4, stderr: /HIVE_API_UNTRUSTED/ })
  t.match(await as('ann', ['context', 'add', 'prod', item.link]), {
    code: 0,
    stdout: /as ann, admin; commands use it now/
  })
  t.match(await as('eve', ['context', 'add', 'prod', item.link]), { code: 4, stderr: /was already used, has expired/ })
  expectOk(await as('ann', ['node', 'tag', 'b', 'zone=ams']))
  t.match((await site.a.json('log tail')).items.at(-1), {
    type: 'member-tagged',
    actor: 'person:ann'
  })
})

t.test('a login works through a node that does not vote', async t => {
  const link = (await site.a.run('person link ann')).trim().split('\n').at(-1) ?? ''
  const viaB = `${(await openPort('b')).split('#')[0]}#${link.split('#')[1]?.split('.')[0]}`
  t.match(await as('ann', ['context', 'add', 'b', viaB]), { code: 4, stderr: /HIVE_API_UNTRUSTED/ })
  const {
    item: { url, pin }
  } = await site.b.json('agent https')
  expectOk(await as('ann', ['context', 'add', 'b', `${url}/#${link.split('#')[1]?.split('.')[0]}.${pin}`]))
  expectOk(await as('ann', ['node', 'tag', 'a', 'zone=fra', '--context', 'b']))
})

t.test('every route asks every caller for its permission, on every node', async t => {
  const tokens = await tokensOfAllKinds()
  for (const name of ['a', 'b']) {
    const {
      item: { listen, certificate: ca }
    } = await site.node(name).json('agent https')
    const [host, port] = listen.split(':')
    const agent = new https.Agent({ keepAlive: true, maxSockets: 8 })
    t.teardown(() => agent.destroy())
    const remote = { request: https.request, options: { host, port, ca, servername: 'hivemind', agent } }
    const local = { request: http.request, options: { socketPath: join(site.node(name).dataDir, 'agent.sock') } }
    for (const [caller, { token, permission }] of Object.entries(tokens)) {
      t.same(await answersOf(remote, token), expected(permission), `${caller}, over HTTPS on ${name}`)
      // Who may open the socket is an admin of the node, whatever else is shown.
      t.same(await answersOf(local, token), expected('admin'), `${caller}, over the socket of ${name}`)
    }
    t.same(
      await answersOf(remote, tokens['deployer']?.token ?? '', { [READ_ONLY_HEADER]: 'true' }),
      { ...expected('deployer'), 'role-ask': 'forbidden' },
      'a deployer who only reads does not become a viewer'
    )
  }
})

t.test('people sign in at a real OpenID provider, and their groups give them a permission', async t => {
  const groups = { ida: ['ops', 'all'], max: ['/admins', 'guests'], u1: ['ops'], u2: ['ops'] }
  const names = { u1: 'zoë@example.org', u2: 'ann' }
  const provider = await openProvider(await freePort(), groups, names)
  t.teardown(provider.close)
  await site.a.run('auth provider', provider.issuer, '--groups', 'ops=operator,admins=admin')
  const signOn = async (person: string, home = person): Promise<CommandResult> => {
    expectOk(await as(home, ['context', 'add', 'prod', link]))
    const { child, written, ended } = startCommand(['auth', 'login', '--sso'], 'pipe', { HOME: join(homes, home) })
    const url = await until('the page of the provider', async () => /open (http\S+)/.exec(written())?.[1])
    await signInAs(person, url)
    await ended
    return { code: child.exitCode, stdout: written(), stderr: '' }
  }
  const [ida, max] = await Promise.all(['ida', 'max', 'u1', 'u2'].map(person => signOn(person)))
  t.match(ida, { code: 0 })
  t.match(await as('ida', ['auth', 'whoami']), { stdout: /actor +person:ida\npermission +operator\n/ })
  t.match(max, { code: 4, stdout: /max is in none of the groups.*the provider sent "\/admins", "guests"/ })
  t.match(await as('u2', ['auth', 'whoami']), { stdout: /actor +person:ann-[0-9a-f]{8}\n/ }, 'she is not the other ann')
  names.u1 = 'zoe.smith@example.org'
  await signOn('u1', 'renamed')
  for (const home of ['u1', 'renamed'])
    t.match(await as(home, ['auth', 'whoami']), { stdout: /actor +person:zoe-example\.org\n/ }, home)
  await site.a.run('auth provider', provider.issuer, '--groups', 'ops=operator', '--client-id', 'unknown')
  t.match(await as('max', ['auth', 'login', '--sso']), { stderr: /invalid_client: client authentication failed/ })
})

t.test('people see what they may do, and why', async t => {
  t.match(await as('otto', ['auth', 'whoami']), { stdout: /actor +token:otto-laptop\npermission +operator\n/ })
  t.match(await as('otto', ['auth', 'can', 'remove', 'node']), {
    code: 4,
    stdout: /^no: .* operator, and member-remove needs admin/
  })
  t.match(await as('otto', ['auth', 'can', 'add', 'person']), { code: 4, stdout: /^no: .* needs admin/ })
  t.match(await as('otto', ['auth', 'can', 'add', 'user']), { code: 0, stdout: /^yes: / })
  t.match(await as('ann', ['auth', 'can', 'remove', 'node', '--context', 'b']), {
    code: 0,
    stdout: /the request is forwarded to a voter/
  })
  t.match(await site.b.try('auth can add user'), {
    code: 4,
    stdout: /b does not vote.*hivemind auth login/
  })
  t.match(await site.b.try('auth can create shelf'), { code: 0, stdout: /^yes/ })
})

t.test('a token is bound to networks, shows its last use, and ends with the sessions of its person', async t => {
  const create = async (name: string, from: string): Promise<string> =>
    (await site.a.run('access-token create', name, '--person', 'ann', '--from', from, '--permission', 'viewer')).trim()
  const near = await create('near', '127.0.0.0/8')
  const far = await create('far', '10.9.9.0/24')
  const status = (token: string): Promise<CommandResult> =>
    run(['status'], undefined, { env: { HOME: join(homes, 'ann'), HIVEMIND_TOKEN: token } })
  t.equal((await status(near)).code, 0)
  t.match(await status(far), { code: 4, stderr: /HIVE_API_UNAUTHENTICATED/ })
  const uses = async (): Promise<Record<string, string | null>> => {
    const { items } = await site.a.json('access-token list')
    return Object.fromEntries(items.map(({ name, usedOn }: { name: string; usedOn: string | null }) => [name, usedOn]))
  }
  await until('the last use', async () => (await uses())['near'] !== null)
  t.match(await uses(), { near: /^\d{4}-\d\d-\d\d$/, far: null })
  t.match(await site.a.run('access-token revoke --person ann'), /near/)
  t.equal((await status(near)).code, 4)
})

t.test('refused calls are in the audit log, and changes are found by who made them', async t => {
  const audited = readFileSync(join(site.a.dataDir, 'audit.log'), 'utf8').trim().split('\n')
  t.ok(
    audited
      .map(line => JSON.parse(line))
      .some(
        ({ actor, object, code, from }) =>
          actor === 'token:otto-laptop' &&
          object === 'config-set' &&
          code === 'HIVE_API_FORBIDDEN' &&
          from === '127.0.0.1'
      )
  )
  t.match(audited.join('\n'), /"actor":"token:expired".*HIVE_API_UNAUTHENTICATED/)
  t.notMatch(audited.join('\n'), /"actor":"token:revoked"/, 'its secret cannot be checked any more')
  const { items } = await site.a.json('log search --actor person:ann --object b')
  t.match(items, [{ type: 'member-tagged' }])
})

t.test('a token that is revoked ends at once, also on an open connection', async t => {
  const token = (await site.a.run('access-token create short --permission viewer')).trim()
  const [addr = '', pin = ''] = link.split('/#')
  const certificate = await pinnedCertificate('127.0.0.1', Number(addr.split(':').at(-1)), pin)
  const client = connect({ addr, token, certificate })
  t.teardown(() => client.close())
  for (let calls = 0; calls < 40; calls++) await client.status() // It has upgraded to NDJSON RPC by then.
  await site.a.run('access-token revoke short')
  await t.rejects(client.status(), { code: 'HIVE_API_UNAUTHENTICATED', message: /unknown, revoked or expired/ })
})

t.test('a restore ends all tokens and login links, and says how an admin gets in', async t => {
  const token = (await site.a.run('access-token create stolen --permission admin')).trim()
  await site.a.run('resource create shelf below --parent access-token/stolen') // It prevents a removal.
  const login = (await site.a.json('person link ann')).item.link
  const backup = site.path('monday.hivebak')
  await site.a.run('backup save', backup)
  const { address } = await site.add('new')
  t.match(await site.node('new').try('backup restore', backup, '--name', 'new', '--listen', address), {
    code: 0,
    stderr: /tokens and login links are now invalid.*hivemind person link NAME/
  })
  await site.node('new').start()
  expectOk(await as('thief', ['context', 'add', 'new', await openPort('new')]))
  t.match(await withToken('thief', token, 'status'), { code: 4, stderr: /HIVE_API_UNAUTHENTICATED/ })
  t.match(await as('thief', ['auth', 'login', login]), { code: 4, stderr: /was already used, has expired/ })
  const left = expectOk(await site.node('new').try('resource list access-token -o json'))
  t.match(
    JSON.parse(left.stdout)
      .items.map(({ name }: { name: string }) => name)
      .join(),
    /^sign-on-provider,stolen$/
  )
  const { item } = await site.node('new').json('person link ann')
  t.match(await as('ann', ['context', 'add', 'new', item.link]), { code: 0, stdout: /as ann, admin/ })
})

const ROLE = `import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'safe', version: '1.0.0', holders: 'every', degraded: 'continue', config: z.object({}), samples: [],
  select: () => null, reconcile () {}, asks: { open: defineAsk(z.object({}), () => 'open', { needs: 'admin' }) }
})
`

t.test('a node that is cut off lets a token only read, and a recovery from its older log ends the token', async t => {
  const token = (await site.a.run('access-token create late --permission admin')).trim()
  await site.a.run('join-token create')
  expectOk(await as('late', ['context', 'add', 'b', await openPort('b')]))
  expectOk(await withToken('late', token, 'state', 'export'))
  const directory = site.path('role')
  mkdirSync(directory)
  writeFileSync(join(directory, 'index.ts'), ROLE)
  await site.a.run('role enable', directory, '--on', 'b')
  const ask = (): Promise<CommandResult> => site.b.try('role ask safe open --on b', { env: { HIVEMIND_TOKEN: token } })
  expectOk(await ask())
  await site.b.kill()
  t.match(await withToken('late', token, 'status'), { code: 3, stderr: /the context b is on another machine/ })
  await site.a.run('access-token revoke late')
  await site.a.kill()
  await site.b.start()
  const backup = site.path('late.hivebak')
  for (const words of [
    ['backup', 'save', backup],
    ['state', 'export'],
    ['agent', 'https', 'off']
  ]) {
    t.match(
      await withToken('late', token, ...words),
      {
        code: 7,
        stderr: /tokens are limited to viewer access.*\n.*nothing was changed/
      },
      words.join(' ')
    )
  }
  t.match(await withToken('late', token, 'auth', 'whoami'), { code: 0, stdout: /permission +viewer/ })
  await site.b.run('backup save', backup)
  await until('the role on b', async () => /here +ready/.test((await site.b.try('role show safe')).stdout))
  t.match(await ask(), { stderr: /HIVE_WRITE_DENIED|HIVE_ROLE_FORBIDDEN/ }, 'on the socket, for a role')

  const { dataDir } = site.b
  await site.b.kill()
  const {
    item: { hash }
  } = JSON.parse(expectOk(await run(['recover', 'plan', dataDir, '-o', 'json'])).stdout)
  const apply = ['recover', 'apply', dataDir, '--plan', hash, '--yes']
  t.match(await run(apply), { code: 0, stderr: /tokens and login links are now invalid/ })
  t.match(await run(apply), { code: 0, stdout: /already been applied/ })
  await site.b.start()
  t.match(await withToken('late', token, 'status'), { code: 4, stderr: /HIVE_API_UNAUTHENTICATED/ })
  t.match(
    (await site.b.client.call('join-token-list')).items.map(({ status }) => status).join(),
    /^(?!.*usable).*revoked/,
    'and the join tokens'
  )
})
