/**
 * Goal: each ask and action of each shipped role permits whom its declaration names, and nobody else; the log and the
 * audit log say who it was.
 * Method: all roles of the catalogue work on a voter, and then on a member that does not vote. An ask checks its caller
 * before its input, so an invalid input tells who is allowed, and changes nothing.
 *
 * Roles: all.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { AskPermission } from '@hivemind/api'
import { SHIPPED_ROLES, type ShippedRole } from '@hivemind/catalogue'
import t, { type Test } from 'tap'
import { codeOf } from '../rig/clients/calls.ts'
import { type CommandResult, expectOk, until } from '../rig/index.ts'
import { enableRoles, type NodeName, startWithCallers, type TestCaller } from './callers.ts'

const { site, callers, tokens, as } = await startWithCallers(t)
await enableRoles(site, 'a')

const REFUSED = ['HIVE_API_FORBIDDEN', 'HIVE_ROLE_FORBIDDEN', 'HIVE_WRITE_DENIED']
const RANKS = ['viewer', 'operator', 'admin', 'root']

/** For each ask with `stricter`: inputs that need more, and come to nothing or to nothing much. */
const STRICTER: Readonly<Record<string, readonly object[]>> = {
  'fleet pool-change': [
    { image: 'own' },
    { provider: 'local' },
    { sshKeys: ['1'] },
    { firewall: '' },
    { network: '1' }
  ].map(change => ({ name: 'none', ...change })),
  'host register': [{ check: { type: 'script', argv: ['/bin/true'] } }, { address: '127.0.0.1' }].map(fields => ({
    name: 'x',
    port: 1,
    ...fields
  })),
  'hypervisor image-import': [
    { name: 'x', file: site.path('none') },
    { name: 'x', initrd: '/dev/null' }
  ],
  'hypervisor image-upload': [{ name: 'x', content: 'any', tag: 'one' }],
  'nginx route-record': [{ route: 'none', credentials: true }],
  'nginx shadow-start': [{ route: 'none', to: ['http://127.0.0.1:1'], credentials: true }],
  'placement image-add': [{ name: 'x', sha256: 'a'.repeat(64), bytes: 1, format: 'raw', layers: [] }],
  'placement vm-define': [{ command: ['id'] }, { environment: ['A=1'] }, { 'user-data': '#!/bin/sh' }]
    .concat([{ entrypoint: ['id'] }, { user: '0' }, { healthCommand: 'id' }, { unset: ['user'] }] as never[])
    .map(fields => ({ name: 'x', image: 'none', ...fields })),
  'placement volume-define': [{ name: 'none', app: 'none' }]
}

const OTHER = { name: 'other' }

/**
 * Each ask that is open to deployers, with an input about another application. Null for one whose input names none:
 * `test/applications/previews.test.ts` tries those on real applications.
 */
const SCOPED: Readonly<Record<string, object | null>> = {
  'hivemind-backup snapshot-upload': { ...OTHER, release: 1 },
  'hivemind-deployer app-ways-back': { ...OTHER, since: '2027-01-01T00:00:00Z' },
  'hivemind-deployer app-release-backup': { ...OTHER, release: 1 },
  ...Object.fromEntries(
    ['history', 'promote', 'remove', 'replicas', 'restart', 'restore', 'rollback', 'show'].map(verb => [
      `hivemind-deployer app-${verb}`,
      OTHER
    ])
  ),
  'hivemind-backup app-files': { ...OTHER, volume: 'data', path: '', record: '' },
  'hivemind-backup backup-list': null,
  'hivemind-backup warnings': null,
  'hivemind-deployer app-apply': {
    application: { ...OTHER, services: [{ name: 'web', spec: { image: '?' }, private: {} }] }
  },
  'hivemind-deployer app-architectures': { ...OTHER, services: [] },
  'hivemind-deployer app-cancel': { ...OTHER, service: 'web', run: 1 },
  'hivemind-deployer app-copy': { ...OTHER, service: 'web', path: '/' },
  'hivemind-deployer app-exec': { ...OTHER, service: 'web', command: ['id'] },
  'hivemind-deployer app-env-list': OTHER,
  'hivemind-deployer app-env-set': { ...OTHER, variables: [{ name: 'KEY', value: 'x' }] },
  'hivemind-deployer app-env-unset': { ...OTHER, variables: ['KEY'] },
  'hivemind-deployer app-jobs': OTHER,
  'hivemind-deployer app-list': null,
  'hivemind-deployer app-locate': { ...OTHER, service: 'web' },
  'hivemind-deployer app-logs': OTHER,
  'hivemind-deployer app-restore-source': OTHER,
  'hivemind-deployer app-restore-status': OTHER,
  'hivemind-deployer app-run': { ...OTHER, service: 'web' },
  'hivemind-deployer app-runs': OTHER,
  'hivemind-deployer app-scale': { ...OTHER, replicas: {} },
  'hivemind-deployer app-start': OTHER,
  'hivemind-deployer app-stop': OTHER,
  'hivemind-deployer app-trigger': { ...OTHER, service: 'web' },
  'hypervisor app-logs': { app: 'other' },
  'hypervisor attach': { vm: 'other', key: '' },
  'hypervisor attach-input': null,
  'hypervisor copy': { vm: 'other', direction: 'out', path: '/', followsLink: false },
  'hypervisor exec': { vm: 'other', command: ['id'] },
  'hypervisor exec-input': null,
  'hypervisor forward': { vm: 'other', port: 80 },
  'hypervisor image-pull': null,
  'hypervisor image-upload': null,
  'hypervisor logs': { vm: 'other' },
  'hypervisor upload-part': null,
  'nginx route-list': null,
  'placement image-add': { name: `app-other.${'a'.repeat(16)}`, sha256: 'a'.repeat(64), bytes: 1, format: 'rootfs' },
  'placement image-list': null,
  'placement vm-logs': OTHER,
  'placement volume-list': null
}

/** What docs/reference/security.md promises. */
function isAllowed({ needs, ownNode = false, scoped }: AskPermission, caller: TestCaller, on: NodeName): boolean {
  if (caller.permission === 'deployer') return scoped !== undefined && (!scoped.grant || caller.isGranted === true)
  const isVoterRoot = caller.isRoot && caller.node === 'a'
  if (caller.isRoot && caller.node === on && (ownNode || isVoterRoot)) return true
  return RANKS.indexOf(isVoterRoot ? 'admin' : (caller.permission ?? 'viewer')) >= RANKS.indexOf(needs)
}

/** Compare who gets past the permission with who should. @param passed - codes that say so */
async function compare(
  t: Test,
  title: string,
  permission: AskPermission,
  on: NodeName,
  passed: readonly string[],
  call: (caller: TestCaller) => Promise<unknown>
): Promise<void> {
  const found = await Promise.all(
    callers.map(async caller => {
      const code = await codeOf(call(caller))
      return `${caller.name}: ${REFUSED.includes(code) ? 'refused' : passed.includes(code) ? 'allowed' : code}`
    })
  )
  const wanted = callers.map(one => `${one.name}: ${isAllowed(permission, one, on) ? 'allowed' : 'refused'}`)
  t.same(found, wanted, title)
}

async function compareAsks(t: Test, { name: role, asks }: ShippedRole, on: NodeName): Promise<void> {
  for (const { name: ask, reads, permission } of asks) {
    const title = `${role} ${ask}`
    if (permission === undefined) continue // The first test fails.
    await compare(
      t,
      title,
      permission,
      on,
      ['HIVE_ROLE_ASK'],
      async ({ client }) => await client.askRole({ role, ask, reads, on, input: 'invalid' })
    )
    if (!reads) {
      const query = as('viewer at a').askRole({ role, ask, on, reads: true })
      await t.rejects(query, /only with write access/, `${title} is no query`)
    }
    const { stricter } = permission
    for (const input of stricter === undefined ? [] : (STRICTER[title] ?? [])) {
      await compare(
        t,
        `${title} ${JSON.stringify(input)}`,
        { ...permission, ...stricter, scoped: undefined },
        on,
        ['ok', 'HIVE_ROLE_DECLINED'],
        async ({ client }) =>
          await client.call('role-ask', { params: { name: role, ask }, body: { on, input: input as never } })
      )
    }
  }
}

async function compareRoles(t: Test, roles: readonly ShippedRole[], on: NodeName): Promise<void> {
  for (const shipped of roles) {
    await compareAsks(t, shipped, on)
    const { name: role, actions } = shipped
    for (const { name: action, needs = 'operator' } of actions) {
      await compare(
        t,
        `action ${role} ${action}`,
        { needs },
        on,
        ['ok'],
        async ({ client }) => await client.call('task-add', { body: { role, action, members: [on] } })
      )
    }
  }
}

t.test('each ask and action of a shipped role declares who may use it', async t => {
  const all = SHIPPED_ROLES.flatMap(({ name: role, asks, actions }) => [
    ...asks.map(({ name, permission }) => ({ title: `${role} ${name}`, ...permission })),
    ...actions.map(({ name, needs }) => ({ title: `action ${role} ${name}`, needs, stricter: undefined }))
  ])
  t.same(
    all.filter(({ needs }) => needs === undefined).map(({ title }) => title),
    []
  )
  t.same(
    all
      .filter(({ stricter }) => stricter !== undefined)
      .map(({ title }) => title)
      .sort(),
    Object.keys(STRICTER)
  )
})

/** Run a command on a node, signed in as a person. */
const by = async (person: string, node: NodeName, words: readonly string[], input = ''): Promise<CommandResult> =>
  await site.node(node).try(words, { env: { HIVEMIND_TOKEN: tokens.get(person) ?? '' }, input })

/** The authors and reasons of the entries that some work writes. */
async function entriesOf(type: string, work: () => Promise<unknown>): Promise<string[]> {
  const client = as('root on a')
  const {
    meta: { index }
  } = await client.call('role-list')
  await work()
  const { items } = await client.call('log-read', { query: { from: index + 1 } })
  // Roles write some entries on a timer, without a caller.
  return items
    .filter(row => row.type === type && !['', 'used', 'a month is recorded'].includes(row.reason))
    .map(({ actor, reason }) => `${actor}: ${reason}`)
}

t.test('what a role writes for a caller names the caller, the reason, the role and the nodes', async t => {
  const key = site.path('key')
  for (const name of ['ada', 'bob', 'cy'])
    spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', name, '-f', `${key}-${name}`])
  const lineOf = (name: string): string => readFileSync(`${key}-${name}.pub`, 'utf8')
  const table = lineOf('bob') + lineOf('cy')
  t.same(
    await entriesOf('role-wrote', async () => {
      expectOk(await by('operator', 'b', ['user', 'add', 'ada', lineOf('ada').trim(), '--reason', 'hired']))
      expectOk(await by('admin', 'a', ['user', 'import', '-', '--reason', 'moved'], table))
      const ask = { role: 'accounts', ask: 'user-remove', input: { name: 'ada' }, reason: 'left' }
      await as('operator at b').askRole(ask)
    }),
    [
      'person:operator@a via role:accounts@a: hired',
      'person:admin@a via role:accounts@a: moved',
      'person:admin@a via role:accounts@a: moved',
      'person:operator@a via role:accounts@a: left', // The keys of a removed user are remembered.
      'person:operator@a via role:accounts@a: left'
    ]
  )
})

t.test('a secret names who set it, also if a role on another node writes it', async t => {
  const key = site.path('tls.key')
  const file = site.path('tls.pem')
  spawnSync('openssl', [
    'req',
    '-x509',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-keyout',
    key,
    '-out',
    file,
    '-subj',
    '/CN=shop.test',
    '-addext',
    'subjectAltName=DNS:shop.test'
  ])
  await enableRoles(
    site,
    'b',
    SHIPPED_ROLES.filter(({ name }) => name === 'certificates')
  )
  t.same(
    await entriesOf('secret-set', async () => {
      expectOk(await by('admin', 'b', ['secret', 'set', 'token', '--roles', 'fleet', '--reason', 'new'], 'value'))
      expectOk(await by('operator', 'a', ['certificate', 'import', file, '--key', key, '--reason', 'bought']))
    }),
    ['person:admin@a: new', 'person:operator@a via role:certificates@b via voter@a: bought']
  )
  await enableRoles(
    site,
    'a',
    SHIPPED_ROLES.filter(({ name }) => name === 'certificates')
  )
})

t.test('the audit log has who asked for a change, and who was refused, without the input', async t => {
  const ask = { role: 'host', ask: 'register', on: 'a' }
  const check = { type: 'script', argv: ['/bin/true', 'hunter2'] }
  await as('admin at a').askRole({ ...ask, input: { name: 'db', port: 1, check }, reason: 'moved' })
  for (const who of ['operator at a', 'root on b'])
    await t.rejects(as(who).askRole({ ...ask, input: { name: 'db', port: 1, check } }))
  await as('viewer at a').askRole({ ...ask, ask: 'list', reads: true })
  const text = (): string => readFileSync(join(site.a.dataDir, 'audit.log'), 'utf8')
  const records = (): unknown[] =>
    text()
      .split('\n')
      .filter(line => line.includes('"host '))
      .map(line => JSON.parse(line))
  await until('the records', async () => records().length >= 3)
  t.match(records(), [
    {
      event: 'role-asked',
      actor: 'person:admin',
      from: 'a',
      object: 'host register db, checked by /bin/true',
      reason: 'moved'
    },
    { event: 'role-refused', actor: 'person:operator', object: 'host register', code: 'HIVE_ROLE_FORBIDDEN' },
    { event: 'role-refused', actor: /^account:/, from: 'b', object: 'host register', code: 'HIVE_WRITE_DENIED' }
  ])
  t.equal(records().length, 3)
  t.notMatch(text(), /hunter2|PRIVATE KEY/)
})

t.test('audit records name the object, and refusals say what would help', async t => {
  for (const words of [
    ['add', 'ok.test', '--to', 'web'],
    ['remove', 'ok.test']
  ])
    await by('operator', 'a', ['route', ...words])
  const removal = { role: 'nginx', ask: 'route-remove', input: { route: 'ok.test' } }
  await t.rejects(as('viewer at a').askRole(removal), /role command that makes changes needs operator or more/)
  const audited = async (node: NodeName, object: string): Promise<unknown> =>
    await until(object, async () =>
      readFileSync(join(site.node(node).dataDir, 'audit.log'), 'utf8').includes(`"object":"${object}"`)
    )
  for (const object of [
    'nginx route-add ok.test',
    'nginx route-remove ok.test',
    'accounts user-add ada',
    'role-ask nginx route-remove'
  ])
    await audited('a', object)
  await audited('b', 'certificates certificate-import shop.test')
  await t.rejects(as('admin at b').askRole({ role: 'package-server', ask: 'package-add', on: 'a', input: {} }), {
    message: /must be a voter; a answered/,
    details: { hint: /^This cannot be done with a token/ }
  })
})

t.test('an operator gets by a resource or a key no more than by a command', async t => {
  const operator = as('operator at a')
  const admin = as('admin at a')
  const pool = { provider: 'local', region: 'here', size: 'process', image: 'installed', maximum: 0 }
  const image = { sha256: 'a'.repeat(64), bytes: 1, format: 'raw' }
  for (const [kind, definition] of [
    ['pool', pool],
    ['image', image],
    ['vm', { command: ['id'] }],
    ['vm', { environment: { A: '1' } }],
    ['vm', { userData: '#!/bin/sh' }]
  ] as const) {
    const created = await by('operator', 'b', ['resource', 'create', kind, 'x', '-d', JSON.stringify(definition)])
    t.match(created, { code: 4, stderr: new RegExp(`the field ${kind}\\.\\w+ needs admin`) })
  }
  await admin.call('resource-create', { body: { kind: 'pool', name: 'px', definition: pool } })
  const change = async (fields: object): Promise<CommandResult> =>
    await by('operator', 'b', ['resource', 'change', 'pool/px', '-d', JSON.stringify({ ...pool, ...fields })])
  t.match(await change({ image: 'own' }), { code: 4, stderr: /the field pool.image needs admin/ })
  t.match(await change({ freeLow: 7 }), { code: 0 })

  const key = 'name-person/newadmin'
  t.same(
    await Promise.all(
      [
        operator.call('key-claim', { body: { key, holder: 'me' } }),
        operator.call('resource-create', { body: { kind: 'site', name: 'x', keys: [key] } }),
        operator.call('resource-create', { body: { kind: 'site', name: 'x', parent: 'person/admin' } })
      ].map(codeOf)
    ),
    Array(3).fill('HIVE_API_FORBIDDEN')
  )
  await site.a.run('person add newadmin --admin')
})

const deployers = (): TestCaller[] => callers.filter(({ permission }) => permission === 'deployer')

t.test('each ask that is open to deployers refuses them another application', async t => {
  const open = SHIPPED_ROLES.flatMap(({ name: role, asks }) =>
    asks.filter(({ permission }) => permission?.scoped).map(({ name: ask, reads }) => ({ role, ask, reads }))
  )
  t.same(open.map(({ role, ask }) => `${role} ${ask}`).sort(), Object.keys(SCOPED).sort())
  for (const request of open) {
    const input = SCOPED[`${request.role} ${request.ask}`]
    for (const { name, client } of input === null ? [] : deployers().filter(({ isGranted }) => isGranted))
      await t.rejects(
        client.askRole({ ...request, input, on: 'a' }),
        /only for the applications own-\*/,
        `${name}: ${request.ask}`
      )
  }
})

t.test('a deployer reads and writes no resource of any kind, and sees no settings of roles', async t => {
  const { items } = await as('root on a').call('kind-list')
  const kinds = [...items.map(({ name }) => name), 'person', 'access-token', 'site']
  t.ok(kinds.includes('hivemind-app'))
  for (const { name: caller, client } of deployers().filter(({ isGranted }) => isGranted)) {
    for (const kind of kinds) {
      const params = { name: `${kind}/own-1` }
      t.same(
        await Promise.all(
          [
            client.call('resource-list', { query: { kind } }),
            client.call('resource-show', { params }),
            client.call('resource-create', { body: { kind, name: 'own-1', tags: { 'hivemind-app': 'own-1' } } }),
            client.call('resource-change', { params, body: {} }),
            client.call('resource-remove', { params })
          ].map(codeOf)
        ),
        Array(5).fill('HIVE_API_FORBIDDEN'),
        `${caller}: ${kind}`
      )
    }
    t.same(
      (await client.call('role-list')).items.flatMap(({ config }) => Object.keys(config)),
      []
    )
  }
})

t.test('auth can answers as the roles do', async t => {
  const cases = [
    ['operator', 'add user', 0],
    ['viewer', 'add user', 4],
    ['viewer', 'list user', 0],
    ['operator', 'add pool', 4],
    ['admin', 'add pool', 0],
    ['operator', 'console vm', 4],
    ['admin', 'add package', 4],
    ['', 'purge route', 4]
  ] as const
  for (const [person, words, code] of cases)
    t.match(await by(person, 'b', ['auth', 'can', ...words.split(' ')]), { code }, `${person} ${words}`)
  t.match(await by('operator', 'b', ['auth', 'can', 'register', 'service']), {
    code: 0,
    stdout: /^yes: .*\npermission: operator; admin with a check that runs a program/
  })
  t.match(await site.a.try('auth can add package'), { code: 0 })
})

t.test('on a voter, each ask and action permits whom it declares', async t => await compareRoles(t, SHIPPED_ROLES, 'a'))

t.test('on a member that does not vote, each ask and action permits whom it declares', async t => {
  const roles = SHIPPED_ROLES.filter(({ name }) => name !== 'fleet') // It lets nodes join, so only voters hold it.
  await enableRoles(site, 'b', roles)
  await compareRoles(t, roles, 'b')
  t.match(await site.b.try('auth can register service'), { code: 0, stdout: /may on this node, b/ })
})
