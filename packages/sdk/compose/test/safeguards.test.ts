/** Goal: a project tells where its unset variables go and which volumes its keys name, and drops no access rule. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: they are those of Compose.
import t from 'tap'
import { type Files, read, refusal, web } from './project.ts'

const unsetIn = (files: Files | string, environment = {}): string[] =>
  read(files, { environment }).unset.map(
    ({ name, service = '-', field = ['-'] }) => `${name} ${service} ${field.join('.')}`
  )

const CHAINED = { 'compose.yaml': web('environment: [URL]'), '.env': 'LOGIN=x:$KEY\nURL=$LOGIN@db' }

t.test('a variable that is not set is followed on every way into a service', async t => {
  for (const [files, expected] of [
    [web('environment: { URL: "x:$KEY@db" }'), 'web private.environment.URL'],
    [web('environment: [URL=$KEY]'), 'web private.environment.URL'],
    [web(`environment: { URL: "\${KEY:-dev}" }`), 'web private.environment.URL'],
    [web(`environment: { URL: "\${KEY:+on}" }`), 'web private.environment.URL'],
    [{ 'compose.yaml': web('env_file: a'), a: `URL="\${KEY-dev}"` }, 'web private.environment.URL'],
    [web(`ports: ["\${KEY:-8080}:80"]`), 'web -'],
    [web('environment: [KEY]'), 'web private.environment.KEY'],
    [{ 'compose.yaml': web('env_file: a'), a: 'KEY' }, 'web private.environment.KEY'],
    [{ 'compose.yaml': web('env_file: [{ path: a, format: raw }]'), a: 'KEY' }, 'web private.environment.KEY'],
    [web('command: serve --key=$KEY'), 'web spec.container.command'],
    [web('volumes: ["/srv/$KEY:/data"]'), 'web spec.rights.hostPaths'],
    [web('configs: [c]', 'configs: { c: { content: key=$KEY } }'), '- private.secrets.config.c'],
    [
      { '.env': 'URL=${KEY:-dev}', 'compose.yaml': web('secrets: [s]', 'secrets: { s: { environment: URL } }') },
      '- private.secrets.s'
    ],
    [{ 'compose.yaml': web('build: { context: ., args: [KEY] }'), Dockerfile: '' }, '- -']
  ] as const) {
    t.strictSame([...new Set(unsetIn(files))], [`KEY ${expected}`], JSON.stringify(files))
    t.strictSame(unsetIn(files, { KEY: '' }), [])
    t.ok(read(files, { environment: { KEY: '81' } }).variables?.filled.includes('KEY'))
  }
})

t.test('a dangling reference in an env file is followed under the name of its entry', async t => {
  for (const [files, entry] of [
    [CHAINED, 'LOGIN'],
    [{ 'compose.yaml': web('env_file: a'), a: 'URL=$KEY\nMODE=1' }, 'URL']
  ] as const) {
    t.strictSame([...new Set(unsetIn(files))], ['KEY - -', `${entry} web private.environment.URL`])
    t.strictSame(unsetIn(files, { KEY: '' }), [])
    t.ok(read(files, { environment: { KEY: '81' } }).variables?.filled.includes('KEY'))
  }
})

t.test('a variable does not count if its value is not used', async t => {
  for (const files of [
    web('labels: [commit=$KEY]'),
    web('', '  debug: { image: app, profiles: [debug], command: $KEY }'),
    { 'compose.yaml': web('command: $KEY'), 'compose.override.yaml': web('command: serve') },
    { 'compose.yaml': web('env_file: a\nenvironment: [URL=db]'), a: 'URL=$KEY' },
    { ...CHAINED, 'compose.yaml': web('') }
  ])
    t.strictSame(unsetIn(files), [], JSON.stringify(files))
  t.strictSame(unsetIn(CHAINED, { URL: 'db' }), [])
})

t.test('a variable that has a value in only some places counts neither as filled nor as blank', async t => {
  const files = { 'compose.yaml': web('command: $A $B $C'), '.env': 'A=x${B:-}\nB=1\nC=' }
  t.strictSame(read(files).variables, { filled: ['A'], blank: ['C'] })
})

t.test('the name of a volume counts if it begins with that of the project, in either spelling', async t => {
  const aliasesOf = (name: string) =>
    read(web('volumes: ["new:/data"]', `volumes: { new: { name: ${name} } }`), { name: 'my_shop' }).volumeAliases
  for (const name of ['my_shop_old', 'my-shop_old']) t.strictSame(aliasesOf(name), { new: 'old' })
  for (const name of ['old', 'bank_old', 'my_shop_new', 'my_shop_']) t.strictSame(aliasesOf(name), {})
})

t.test('a route is refused if it would lack the protection that the labels of a proxy configure', async t => {
  const LOGIN = 'labels: ["traefik.http.middlewares.staff.basicauth.users=ann:x"]'
  const LIST = 'labels: { traefik.http.middlewares.vpn.ipAllowList.sourceRange: 10.8.0.0/24 }'
  for (const [labels, keys, expected] of [
    [LOGIN, 'route: a.test', /route: the label traefik.* configures a login.*"auth: false"/],
    [`deploy: { ${LOGIN} }`, 'route: a.test', /configures a login/],
    ['labels: ["traefik.http.routers.web.middlewares=gzip,authelia@docker"]', 'route: a.test', /configures a login/],
    ['labels: { caddy.basic_auth.ann: x }', 'route: a.test', /configures a login/],
    [LIST, 'route: a.test, auth: false', /configures an allow list/],
    [LOGIN, 'route: a.test, auth: false', /^$/],
    [LOGIN, 'route: [{ route: a.test, auth: false }]', /^$/],
    [LIST, 'route: a.test, allow: 10.8.0.0/24', /^$/],
    [LOGIN, '', /^$/],
    ['labels: ["traefik.http.routers.auth.rule=Host(`auth.test`)"]', 'route: a.test', /^$/]
  ] as const)
    t.match(refusal(web(`${labels}\nexpose: [80]\nx-hivemind: { ${keys} }`)), expected, `${labels} ${keys}`)
})

t.test('a port on a private address is refused, unless the file says who gets in', async t => {
  for (const [keys, expected] of [
    ['ports: ["100.101.102.103:9090:80"]', /cannot listen only on 100.101.102.103.*remove the address/],
    ['ports: [{ host_ip: 10.8.0.1, published: 80, target: 80 }]', /cannot listen only on 10.8.0.1/],
    ['ports: ["[fd7a::1]:53:53/udp"]', /cannot listen only on fd7a::1/],
    ['ports: ["10.8.0.1:9090:80"]\nx-hivemind: { public: false }', /^$/],
    ['ports: ["10.8.0.1:80:80"]\nx-hivemind: { route: a.test, allow: 10.8.0.0/24 }', /^$/],
    ['ports: ["203.0.113.7:9090:80", "0.0.0.0:81:81", "127.0.0.1:82:82"]', /^$/]
  ] as const)
    t.match(refusal(web(keys)), expected, keys)
})

t.test('a password that a $ in an env file would cut is refused, by the name of its entry', async t => {
  for (const [keys, text, entry, rest] of [
    ['command: serve $DB_PASSWORD', 'DB_PASSWORD=$Tail9', 'DB_PASSWORD'],
    ['environment: [DB_PASSWORD]', 'DB_PASSWORD="head$Tail9"', 'DB_PASSWORD'],
    ['env_file: .env', 'API_TOKEN=head$Tail9', 'API_TOKEN'],
    ['environment: [DB_PASSWORD=$P]', 'P=head$Tail9', 'P'],
    ['command: serve $DB_PASSWORD', 'P=head$Tail9\nDB_PASSWORD=$P', 'P'],
    ['secrets: [s]', 'P=head$Tail9', 'P', 'secrets: { s: { environment: P } }']
  ] as const) {
    const files = { 'compose.yaml': web(keys, rest), '.env': text }
    t.match(refusal(files), new RegExp(`^\\.env:1: in the value of ${entry}, .*single quotes`), text)
    t.notMatch(refusal(files), 'Tail9')
    t.equal(refusal(files, { environment: { Tail9: 'x' } }), '')
  }
  for (const text of ["DB_PASSWORD='a$b'", 'DB_PASSWORD=${B:-}', 'B=b\nDB_PASSWORD=a$B', 'UNUSED_TOKEN=a$b'])
    t.equal(refusal({ 'compose.yaml': web('environment: [DB_PASSWORD]'), '.env': text }), '', text)
})

t.test('what follows a dangling $ in an env file is neither recorded nor shown', async t => {
  for (const keys of ['environment: [P]', 'env_file: .env', 'command: serve $P', '']) {
    const { variables, notes, services } = read({ 'compose.yaml': web(keys), '.env': 'P=head$Tail9' })
    t.notMatch(JSON.stringify([variables, notes, services.map(({ spec }) => spec)]), 'Tail9', keys)
    t.match(notes[0]?.message, 'in the value of P, a $')
  }
})
