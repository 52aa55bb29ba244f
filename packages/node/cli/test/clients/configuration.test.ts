/**
 * Configuration files: what is read, what is refused, what differs from a cluster, and what is exported.
 *
 * Roles: all.
 */
import type { CronJob, Resource, Role } from '@hivemind/api'
import { type Cluster, isConfiguration, type Outcome, type Session } from '@hivemind/command/configuration'
import { formatRemark, RefusedFile, writeYaml } from '@hivemind/compose'
import { POOL, ROUTE, USER } from '@hivemind/contracts'
import t from 'tap'
import { compare, documentOf, fieldsOf } from '../../src/configuration/changes.ts'
import { readConfiguration } from '../../src/configuration/file.ts'
import { HIDDEN, hide, restore } from '../../src/configuration/hidden.ts'
import { titleOf } from '../../src/configuration/plan.ts'
import { actionOf } from '../../src/configuration/plan-text.ts'
import { loadSections } from '../../src/configuration/sections/index.ts'

const HEAD = 'hivemind: 1\nsource: main\n'
const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJFGIvFuYWVwPWIAz4jYMCoowl2LHN40CFMqW5lLZwrF ada@laptop'
const OURS = { 'hivemind-source': 'main' }
const sectionsWith = await loadSections()
const SECTIONS = sectionsWith(['site'])

const row = (kind: string, name: string, definition: object, tags = {}): Resource =>
  ({ id: `${kind}-${name}`, kind, name, definition, tags, parentName: '', version: 3 }) as Resource
const route = (host: string, fields: object = {}, tags = {}): Resource =>
  row('route', host, ROUTE.schema.parse({ host, to: ['service:web'], ...fields }), tags)
const role = (name: string, config: object, more: object = {}): Role =>
  ({
    name,
    config,
    source: { type: 'package', at: name },
    members: [],
    selector: null,
    user: null,
    kinds: [],
    ...more
  }) as unknown as Role
const job = (name: string, addedIndex: number): CronJob =>
  ({
    name,
    addedIndex,
    schedule: '@daily',
    zone: 'UTC',
    catchUp: 'last',
    overlaps: false,
    jitterMs: 1_500,
    paused: true,
    task: {
      role: 'pages',
      action: 'trim',
      input: {},
      members: ['b', 'a'],
      any: false,
      queue: '',
      holds: false,
      triesMax: 1
    }
  }) as CronJob
const clusterOf = (rows: readonly Resource[], more: Partial<Cluster> = {}): Cluster => ({
  roles: [],
  jobs: [],
  kinds: [],
  nodes: [],
  secrets: [],
  resources: Map.groupBy(rows, ({ kind }) => kind),
  ...more
})

const exported = (cluster: Cluster): string => writeYaml(documentOf('main', SECTIONS, cluster))
const changesOf = (text: string, cluster: Cluster, prunes = false) =>
  compare(readConfiguration([{ name: 'f', text }], sectionsWith), SECTIONS, cluster, prunes).changes
const planOf = (text: string, cluster: Cluster, prunes = false): readonly string[] =>
  changesOf(text, cluster, prunes).map(change => `${actionOf(change)} ${titleOf(change)}`)

function reasonsOf(run: () => unknown): readonly string[] {
  try {
    run()
    return []
  } catch (error) {
    if (error instanceof RefusedFile) return error.reasons.map(formatRemark)
    throw error
  }
}

const ROWS = [
  route('shop.example.com', { rate: '5/s', purges: [{ path: '/', number: 1 }], limitsLiftedFor: 'sale' }),
  route('plain.example.com', { slowPaths: 'off' }),
  route('tcp:5432'),
  route('app.example.com', {}, { 'hivemind-app': 'shop' }),
  row(
    'pool',
    'old',
    POOL.schema.parse({
      provider: 'local',
      region: 'here',
      size: 'process',
      image: 'installed',
      maximum: 3,
      price: 451,
      paused: 'by hand'
    })
  ),
  row('network', 'lan', { subnet: '10.20.0.0/16', gateway: '10.20.0.1', vxlan: 1 }),
  row('network', 'closed', { subnet: '10.21.0.0/24', vxlan: 7 }),
  row('dns-record', 'txt._any.example.com', { name: '*.example.com', type: 'TXT', values: ['"token=1"'] }),
  row('user', '007', USER.schema.parse({ keys: [KEY], suspended: 'quota used up' })),
  row('site', 'blog', { port: 80, host: 'blog' })
]
const CLUSTER: Partial<Cluster> = {
  roles: [
    role('dns', { zone: 'hive.internal', workers: 2, ttlSeconds: { node: 30, service: 9 }, transfer: { allow: [] } }),
    role('pages', { b: 1, a: 2 }, { source: { type: 'archive', at: 'ff', packedFrom: '/src/pages' }, selector: 'web' })
  ],
  jobs: [job('trim', 9)],
  secrets: [
    'nginx.staff',
    'certificates.key.shop',
    'certificates.order.shop',
    'placement.transfer',
    'hivemind-deployer.0a'
  ]
}

t.test('an export has no defaults, no state, and nothing of applications', t => {
  t.same(documentOf('main', SECTIONS, clusterOf(ROWS, CLUSTER)), {
    hivemind: 1,
    source: 'main',
    secrets: ['nginx.staff'],
    roles: {
      dns: { settings: { ttlSeconds: { service: 9 }, workers: 2 } },
      pages: { directory: '/src/pages', selector: 'web', settings: { a: 2, b: 1 } }
    },
    networks: {
      closed: { subnet: '10.21.0.0/24', gateway: 'none', vxlan: 7 },
      lan: { subnet: '10.20.0.0/16', vxlan: 1 }
    },
    pools: { old: { provider: 'local', portCheck: 'off', maximum: 3, price: 4.51 } },
    routes: {
      'plain.example.com': { to: ['service:web'], slowPaths: 'off' },
      'shop.example.com': { to: ['service:web'], rate: '5/s' },
      'tcp:5432': { to: ['service:web'], timeoutSeconds: 60 }
    },
    dns: { '*.example.com TXT': { values: ['"token=1"'] } },
    users: { '007': { keys: [KEY] } },
    resources: { site: { blog: { host: 'blog', port: 80 } } },
    cron: {
      trim: { schedule: '@daily', role: 'pages', action: 'trim', nodes: ['a', 'b'], jitterSeconds: 1.5, paused: true }
    }
  })
  t.end()
})

t.test('an export does not depend on the order of writes, and applying it changes nothing', t => {
  const text = exported(clusterOf(ROWS, CLUSTER))
  t.equal(exported(clusterOf(ROWS.toReversed(), { ...CLUSTER, roles: CLUSTER.roles?.toReversed() ?? [] })), text)
  const saved = [text, `\ufeff${text}`, text.replaceAll('\n', '\r\n'), `# ours\n${text.replace(/^/gm, '  ')}`]
  for (const one of saved) {
    t.ok(isConfiguration(one))
    t.same(planOf(one, clusterOf(ROWS, CLUSTER), true), [])
  }
  t.end()
})

t.test('defaults and other spellings are no change', t => {
  t.same(
    planOf(
      `${HEAD}
roles:
  pages: { directory: ../elsewhere, selector: web, settings: { a: 2, b: 1 } }
routes:
  https://Shop.Example.com/: { to: [service:web], rate: 5/s, https: redirect, allow: [] }
networks:
  lan: { subnet: 10.20.0.0/16, gateway: 10.20.0.1, encrypted: false }
users:
  007: { keys: [${KEY}], enabled: true }
cron:
`,
      clusterOf(ROWS, CLUSTER)
    ),
    []
  )
  t.end()
})

t.test('a Compose file with a service named hivemind is no configuration', t => {
  t.notOk(isConfiguration('services:\n  hivemind:\n    image: x\nx-hivemind: {}\n'))
  t.end()
})

t.test('a mistake is refused with its file, line and reason', t => {
  const cases: ReadonlyArray<readonly [string, RegExp]> = [
    ['route:\n  a: 1', /^f:3: route: there is no such section.*routes/],
    ['routes:\n  - a.example', /^f:3: routes: expected lines/],
    ['routes:\n  a.example:\n    to: service:a', /^f:5: routes.a.example.to: expected a list/],
    ['routes:\n  a.example:\n    to: [x]\n    stiky: cookie', /^f:6: .*no such field.*sticky/],
    ['routes:\n  a.example:\n    to: [x]\n    purges: []', /^f:6: .*no such field/],
    ['routes:\n  a.example: { to: [x] }\n  A.example/: { to: [x] }', /^f:5: .*f:4 has the same route/],
    ['routes:\n  a b: { to: [x] }', /^f:4: .*expected a lower-case name/],
    ['roles:\n  ngnix:', /^f:4: .*no shipped role.*nginx/],
    ['roles:\n  dns: { nodes: [a], selector: web }', /^f:4: .*not both/],
    ['pools:\n  px: { provider: hetzner, maximum: 1 }', /^f:4: .*need region, size, image/],
    ['pools:\n  px: { provider: local }', /^f:4: pools.px.maximum: it needs a value/],
    ['networks:\n  a: { subnet: 10.0.0.0/16 }\n  b: { subnet: 10.0.5.0/24 }', /^f:5: .*overlaps with the network a/],
    ['dns:\n  a.example A: { values: [x] }', /^f:4: .*IPv4/],
    ['dns:\n  a.example CNAME: { values: [b.example] }\n  a.example A: { values: [10.0.0.1] }', /^f:5: .*CNAME/],
    [`users:\n  ada: { keys: [${KEY}] }\n  bob: { keys: [${KEY} too] }`, /^f:5: .*ada has the same key/],
    ['users:\n  ada: { enabled: no }', /^f:4: .*true or false/],
    ['resources:\n  person: { eve: { permission: admin } }', /^f:4: .*a custom kind/],
    ['secrets: { db: hunter2 }', /^f:3: secrets: expected a list of names/]
  ]
  for (const [text, reason] of cases) {
    const reasons = reasonsOf(() => readConfiguration([{ name: 'f', text: HEAD + text }], sectionsWith))
    t.match({ reasons, count: reasons.length }, { reasons: [reason], count: 1 }, text)
  }
  t.end()
})

t.test('several files are parts of one source', t => {
  const read = (text: string) =>
    readConfiguration(
      [
        { name: 'f', text: `${HEAD}users: { ada: }` },
        { name: 'g', text }
      ],
      sectionsWith
    )
  t.equal(read('hivemind: 1\nusers: { bob: }').entries.get('users')?.length, 2)
  t.match(
    reasonsOf(() => read('hivemind: 1\nusers: { ada: }')),
    [/^g:2: .*f:3 has the same user/]
  )
  t.match(
    reasonsOf(() => read('hivemind: 1\nsource: other')),
    [/^g:2: .*another file sets the source to main/]
  )
  t.match(
    reasonsOf(() => read('services: {}')),
    [/^g:1: .*hivemind: 1/]
  )
  t.end()
})

t.test('only what the source has created is pruned', t => {
  const cluster = clusterOf(
    [
      route('ours.example', {}, OURS),
      route('older.example'),
      route('other.example', {}, { 'hivemind-source': 'team' }),
      route('taken.example', {}, { ...OURS, 'hivemind-app': 'shop' }),
      row('site', 'blog', {}, OURS),
      row('hivemind-source', 'cron.ours', { addedIndex: 5 }, OURS),
      row('hivemind-source', 'cron.again', { addedIndex: 6 }, OURS)
    ],
    { jobs: [job('ours', 5), job('again', 8)], roles: [role('dns', {})] }
  )
  t.same(planOf(HEAD, cluster), [])
  t.same(planOf(HEAD, cluster, true), ['remove route ours.example', 'remove site blog', 'remove cron job ours'])
  t.same(planOf('hivemind: 1', cluster, true), [])
  const changing = (host: string) => () => planOf(`${HEAD}routes:\n  ${host}: { to: [service:new] }`, cluster)
  t.same(changing('older.example')(), ['change route older.example'])
  t.match(reasonsOf(changing('other.example')), [/^f:4: .*the source team/])
  t.match(reasonsOf(changing('taken.example')), [/^f:4: .*the application shop/])
  const unchanged = 'routes:\n  other.example: { to: [service:web] }'
  t.match(
    reasonsOf(() => planOf(HEAD + unchanged, cluster)),
    [/^f:4: .*the source team .*would prune it/]
  )
  t.same(planOf(`hivemind: 1\n${unchanged}`, cluster), [], 'a file without a source claims nothing')
  t.end()
})

t.test('a pool that an application names stays in the file, keeps its service, and is not pruned', async t => {
  const px = { provider: 'local', region: 'here', size: 'process', image: 'installed', minimum: 1, maximum: 3 }
  const definition = POOL.schema.parse({ ...px, portCheck: 'on', service: 'shop-web' })
  const cluster = clusterOf([row('pool', 'px', definition, { ...OURS, 'hivemind-app': 'shop' })])
  const text = `${HEAD}pools:\n  px:\n    provider: local\n    minimum: 1\n    maximum: 3\n`
  t.equal(exported(cluster), text)
  t.same(planOf(`${text}    scaleBy: none\n`, cluster, true), [])

  const [requests, outcomes]: [unknown[], Outcome[]] = [[], []]
  const client = { call: async (_route: string, request: unknown) => requests.push(request) }
  const session = { client, context: { io: { stop: new AbortController().signal } } } as unknown as Session
  for (const change of [...changesOf(text.replace('3', '4'), cluster), ...changesOf(HEAD, cluster, true)])
    await change.section.perform([change], session, (_change, outcome) => {
      outcomes.push(outcome)
    })
  t.match(requests, { length: 1, 0: { body: { definition: { maximum: 4, service: 'shop-web' } } } })
  t.match(outcomes[1]?.error?.message, /scales with the application shop/)
})

t.test('passwords reach neither the file nor the plan, and a change keeps them', t => {
  const requestHeaders = ['Authorization: Bearer hunter2', 'X-Api-Key: hunter2', 'X-Team: ops']
  const settings = {
    smtp: { password: 'hunter2' },
    apiKey: 'hunter2',
    url: 'https://ann:hunter2@db.example/?token=hunter2&a=1',
    command: ['ipmitool', '-P', 'hunter2', 'off'],
    keyFile: '/etc/key',
    targets: ['keycloak:443']
  }
  const directives = ['proxy_set_header X-Token hunter2']
  const cluster = clusterOf([route('a.example', { requestHeaders, directives })], { roles: [role('pages', settings)] })
  const text = exported(cluster)
  t.notMatch(text, 'hunter2')
  t.match(text, 'keycloak:443')
  t.same(planOf(text, cluster), [])
  const changes = changesOf(text.replace('/etc/key', '/etc/new').replace('X-Team: ops', 'X-Team: dev'), cluster)
  t.match(
    changes.map(({ wanted }) => wanted?.spec),
    [
      { settings: { ...settings, keyFile: '/etc/new' } },
      { directives, requestHeaders: requestHeaders.with(2, 'X-Team: dev') }
    ]
  )
  t.notMatch(JSON.stringify(changes.map(fieldsOf)), 'hunter2')
  t.match(
    reasonsOf(() => planOf(text, clusterOf([]))),
    [/^f:4: .*was hidden by export/, /requestHeaders|directives/]
  )
  t.end()
})

t.test('passwords are found in lists, numbers, commands and JSON', t => {
  const settings = {
    tokens: ['hunter2'],
    credentials: { db: 'hunter2' },
    password: 7777,
    DB_PASS: 'hunter2',
    smtpPass: 'hunter2',
    SECRET_KEY_BASE: 'hunter2',
    headers: ['Cookie: id=hunter2'],
    body: '{"a": 1, "apiKey": "hunter2"}',
    command: ['tool', '--api-key', 'hunter2', 'DB_PASS=hunter2', 'password="a hunter2"'],
    shell: ['ipmitool -P hunter2 off', 'curl -H "Authorization: Bearer hunter2"'],
    urls: ['https://hooks.slack.com/services/T0/B0/hunter2', 'https://discord.com/api/webhooks/123456789/hunter2'],
    pem: 'Bag Attributes\n-----BEGIN PRIVATE KEY-----\nhunter2'
  }
  t.notMatch(JSON.stringify(hide(settings)), /hunter2|7777/)
  t.same(restore({ ...hide(settings), more: 1 }, settings), { ...settings, more: 1 })
  const harmless = { maxTokens: 9, bypass: 'on', passwordFile: '/etc/pw', rateBy: 'cookie:id', tokens: [] }
  t.same(hide(harmless), harmless)
  t.end()
})

t.test('a hidden password does not move to another option', t => {
  const present = { command: ['-P', 'one', '--token', 'two'] }
  t.same(restore({ command: ['--token', HIDDEN] }, present), { command: ['--token', 'two'] })
  t.throws(() => restore({ command: ['--secret', HIDDEN] }, present), /was hidden by export/)
  t.end()
})
