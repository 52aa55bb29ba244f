/**
 * Goal: a CI job with a deployer's token builds and deploys a preview, and reaches nothing of another application. The
 * preview removes itself with its volume. A person with such a token may do what docs/reference/security.md lists.
 * Method: one real agent with buildah, runc and nginx, and a client over HTTPS.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { copyFileSync, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { get } from '../rig/clients/load.ts'
import { type CommandResult, enterOwnNetwork, expectOk, run, runSystem, startCommand, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const PREVIEW = 'shop-pr-42'
const address = site.network.ip('a')
const project = site.path('project')
const file = join(project, 'compose.yaml')
const env = { ...site.commandEnv, HOME: site.path('runner'), HIVEMIND_TOKEN: '' }

mkdirSync(project)
mkdirSync(env.HOME)
copyFileSync('/bin/busybox', join(project, 'busybox'))
for (const app of ['bank', PREVIEW])
  writeFileSync(join(project, `${app}.Dockerfile`), `FROM scratch\nCOPY busybox /bin/sh\nENV APP=${app}\n`)
writeFileSync(
  file,
  `services:
  web:
    build: { context: ., dockerfile: $COMPOSE_PROJECT_NAME.Dockerfile }
    command: [sh, -c, "echo I am $$APP | tee /data/index.html; httpd -f -p 80 -h /data"]
    stop_grace_period: 1s
    storage_opt: { size: 64M }
    volumes: ["data:/data"]
    x-hivemind: { route: $COMPOSE_PROJECT_NAME.test, port: 80, test: GET / }
volumes: { data: { x-hivemind: { size: 64M } } }
`
)

const ci = async (...words: readonly string[]): Promise<CommandResult> =>
  await run([...words, '--timeout', '60s'], undefined, { env })
const apply = async (name: string, ...words: readonly string[]): Promise<CommandResult> =>
  await ci('apply', '-f', file, '--builder', 'buildah', '-p', name, ...words)
const rowsOf = async (kind: string) => (await site.living.client.call('resource-list', { query: { kind } })).items
const volumeFiles = (): string[] => globSync(`${site.living.dataDir}/**/volume.ext4`)

t.test('a deployer builds and deploys a preview beside the application of an admin', async t => {
  await site.init('a')
  expectOk(await applyFile(site, file, ['-p', 'bank', '--yes']))
  const body = { on: true, listen: `${address}:7443` }
  const {
    item: { url, pin }
  } = await site.living.client.call('https-set', { body })
  env.HIVEMIND_TOKEN = (
    await site.run(
      'access-token create ci --permission deployer --accept unprotects:nodes --apps shop-pr-* --hosts shop-pr-*.test'
    )
  ).trim()
  expectOk(await ci('context', 'add', 'ci', `${url}/#${pin}`))
  expectOk(await apply(PREVIEW, '--expires', '3d'))
  t.same(await get(address, `${PREVIEW}.test`), { status: 200, body: `I am ${PREVIEW}\n` })
  t.match(await ci('app', 'logs', PREVIEW), { code: 0, stdout: `I am ${PREVIEW}` })
})

t.test('a build gets its base and a secret of .env, and a later commit sends and restarts nothing', async t => {
  const more = join(project, 'more.yaml')
  writeFileSync(join(project, '.env'), 'TOKEN=hunter2\n')
  writeFileSync(
    join(project, 'Dockerfile'),
    'FROM base\nRUN --mount=type=secret,id=token read -r text < /run/secrets/token; test "$text" = hunter2\n'
  )
  writeFileSync(
    more,
    `services:
  base: { profiles: [never], build: { dockerfile: ${PREVIEW}.Dockerfile } }
  web: { build: { dockerfile: Dockerfile, network: host, secrets: [token], additional_contexts: [base=service:base] } }
secrets: { token: { environment: TOKEN } }`
  )
  const git = (...words: readonly string[]): string =>
    runSystem('git', '-C', project, '-c', 'user.name=Ann', '-c', 'user.email=ann@example.com', ...words).trim()
  git('init')
  git('commit', '--allow-empty', '--message=first')
  const commit = git('rev-parse', '--short=12', 'HEAD')
  t.notMatch(expectOk(await ci('app', 'check', '-f', file, '-f', more, '-o', 'json')).stdout, 'hunter2')
  t.notMatch(expectOk(await apply(PREVIEW, '-f', more, '--reason', 'new base')).stderr, 'the cluster has this image')
  const images = await rowsOf('image')
  git('commit', '--allow-empty', '--message=second')
  t.match(expectOk(await apply(PREVIEW, '-f', more)).stderr, 'built web: the cluster has this image')
  t.strictSame(await rowsOf('image'), images)
  const {
    items: [last]
  } = JSON.parse(expectOk(await ci('app', 'history', PREVIEW, '-o', 'json')).stdout)
  t.strictSame([last.release, last.commit, last.message], [2, commit, 'new base'])
})

t.test('its image is for the processor of the node, and a build for another is refused before it begins', async t => {
  const { items } = JSON.parse(expectOk(await ci('image', 'list', '-o', 'json')).stdout)
  t.equal(items[0].architecture, process.arch === 'x64' ? 'amd64' : process.arch)
  const foreign = join(project, 'foreign.yaml')
  writeFileSync(foreign, 'services: { web: { platform: linux/s390x, volumes: ["./bank.Dockerfile:/file"] } }')
  t.match(await apply(PREVIEW, '-f', foreign), { code: 6, stderr: /service web is for s390x, but its nodes have/ })
})

t.test('it neither sees nor changes the other application, even with its ids and hashes', async t => {
  for (const noun of ['app', 'image', 'route', 'volume']) {
    const { stdout } = expectOk(await ci(noun, 'list', '-o', 'json'))
    t.same([stdout.includes(PREVIEW), stdout.includes('bank')], [true, false], `${noun} list`)
  }
  const refused = { code: 4, stderr: /only for the applications shop-pr-\*.*auth whoami/s }
  t.match(await apply('bank'), refused)
  const replica = (await rowsOf('vm')).find(({ name }) => name.startsWith('bank'))
  t.match(await ci('role', 'ask', 'hypervisor', 'logs', JSON.stringify({ vm: replica?.id }), '--on', 'a'), refused)
  t.match(await ci('role', 'ask', 'hypervisor', 'app-logs', '{"app":"bank"}', '--on', 'a'), refused)
  t.match(await ci('app', 'logs', PREVIEW, '--replica', replica?.name ?? ''), { code: 0, stdout: /^$/ })
  const image = (await rowsOf('image')).find(({ name }) => name.startsWith('app-bank.'))
  const alias = { ...image?.definition, name: `app-${PREVIEW}.${'0'.repeat(16)}` }
  t.match(await ci('role', 'ask', 'placement', 'image-add', JSON.stringify(alias)), { stderr: /import it again/ })
})

t.test('the preview removes itself with the data of its volume, and the other application stays', async t => {
  const before = volumeFiles().length
  expectOk(await apply(PREVIEW, '--expires', '1s', '--detach'))
  await until('the end of the preview', async () => (await rowsOf('hivemind-app')).length === 1)
  const rows = [...(await rowsOf('vm')), ...(await rowsOf('route'))]
  t.same(
    rows.filter(({ name }) => name.includes(PREVIEW)),
    []
  )
  t.same([before, volumeFiles().length], [2, 1])
  t.same(await get(address, 'bank.test'), { status: 200, body: 'I am bank\n' })
})

/** A token's own application, one of its own that is admin-only, and another one. */
const APPS = ['blog', 'vpn', 'bank']
const tokens = { plain: '', granted: '' }
const typeWith = async (token: string, line: string): Promise<CommandResult> =>
  await run(line.replace(/ -- |$/, ' --timeout 60s$&').split(' '), undefined, {
    env: { ...env, HIVEMIND_TOKEN: token },
    input: 'x'
  })

t.test('creating a token warns of the applications that lack a memory limit', async t => {
  const more = join(project, 'more.yaml')
  for (const [app, rights] of [
    ['blog', ''],
    ['vpn', 'cap_add: [NET_ADMIN]']
  ] as const) {
    writeFileSync(more, `services: { web: { build: { dockerfile: bank.Dockerfile }, mem_limit: 64m, ${rights} } }`)
    expectOk(await applyFile(site, file, ['-f', more, '-p', app, '--yes']))
  }
  const create = async (line: string): Promise<CommandResult> =>
    expectOk(
      await site.try(`access-token create ${line} --permission deployer --accept unprotects:nodes --hosts *.test`)
    )
  tokens.plain = (await create('plain --apps blog,vpn')).stdout.trim()
  tokens.granted = (await create('granted --apps blog,vpn --grant exec,run')).stdout.trim()
  t.strictSame((await create('wide --apps b*')).stderr.match(/warning: [^.]*/g), [
    'warning: this token cannot change bank until its file limits these: memory of web'
  ])
})

/** For each command, the outcomes in `APPS` without grants, and with `exec` and `run`. */
const PERMISSIONS = [
  ['app exec APP web -- sh -c true', 'ungranted ungranted ungranted', 'yes admin foreign'],
  [`app cp APP web:/data/index.html ${env.HOME}`, 'ungranted ungranted ungranted', 'yes admin foreign'],
  ['app forward APP web 0:80', 'ungranted ungranted ungranted', 'yes admin foreign'],
  ['app run APP web -- sh -c true', 'ungranted ungranted ungranted', 'yes admin foreign'],
  ['app env set APP KEY', 'yes admin foreign', 'yes admin foreign'],
  ['app env list APP', 'yes yes foreign', 'yes yes foreign'],
  ['app env unset APP KEY', 'yes admin foreign', 'yes admin foreign'],
  ['why APP', 'yes yes foreign', 'yes yes foreign']
] as const

const REFUSALS = {
  misadvised: /\broot\b|sudo/,
  ungranted: /created with --grant (exec|run)/,
  admin: /only an admin may/,
  foreign: /only for the applications blog, vpn|in this token's applications/
}
const refusalIn = (text: string): string => Object.entries(REFUSALS).find(([, form]) => form.test(text))?.[0] ?? text

async function outcomeOf(token: string, line: string): Promise<string> {
  if (line.startsWith('app forward')) return await forwardOutcome(token, line)
  const { code, stderr } = await typeWith(token, line)
  return code === 0 ? 'yes' : refusalIn(stderr)
}

async function forwardOutcome(token: string, line: string): Promise<string> {
  const { child, written, ended } = startCommand(line.split(' '), 'pipe', { ...env, HIVEMIND_TOKEN: token })
  const local = (): string | undefined => /(\S+) forwards to/.exec(written())?.[1]
  await until('the port or a refusal', async () => local() !== undefined || child.exitCode !== null)
  const isServed =
    local() !== undefined &&
    (await fetch(`http://${local()}`).then(
      ({ ok }) => ok,
      () => false
    ))
  child.kill('SIGINT')
  await ended
  return isServed ? 'yes' : refusalIn(written())
}

t.test('a deployer may do what the table of permissions says, and no refusal advises it to become root', async t => {
  await site.a.run('app env set vpn KEY', { input: 'x' })
  for (const [column, [name, token]] of Object.entries(tokens).entries()) {
    for (const [line, ...expected] of PERMISSIONS) {
      const found = await Promise.all(APPS.map(async app => await outcomeOf(token, line.replace('APP', app))))
      t.equal(found.join(' '), expected[column], `${name}: ${line}`)
    }
  }
})

t.test('a deployer sees the problems of its own applications only', async t => {
  await Promise.all(APPS.map(async app => await site.run('app scale', app, 'web=0')))
  const objectsIn = ({ stdout }: CommandResult): string[] =>
    JSON.parse(stdout)
      .items.map(({ object }: { object: string }) => object)
      .sort()
  await until('the problems', async () => {
    const objects = objectsIn(await site.try('problems -o json'))
    return APPS.every(app => objects.includes(`route/${app}.test`))
  })
  for (const token of Object.values(tokens)) {
    const listed = expectOk(await typeWith(token, 'problems --since 1h -o json'))
    const objects = objectsIn(listed)
    t.strictSame(
      objects.filter(one => one.startsWith('route/')),
      ['route/blog.test', 'route/vpn.test']
    )
    t.strictSame(
      objects.filter(one => !/\b(blog|vpn)/.test(one)),
      []
    )
    t.notMatch(listed.stdout, /bank/)
  }
  t.match(await typeWith(tokens.plain, 'why blog.test'), { code: 0, stdout: /scaled to 0 replicas/ })
})
