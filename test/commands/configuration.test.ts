/**
 * Goal: a configuration makes a new cluster what it says, once; a refused one changes nothing; and --prune removes only
 * what it created. Method: one agent with real roles, and the command line.
 *
 * Roles: all.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { ADA, BOB } from '../../packages/roles/ssh-proxy/test/keys.ts'
import { type CommandResult, expectOk, freePort, Site } from '../rig/index.ts'

const skip = !existsSync('/usr/sbin/nginx') && 'needs nginx'
const site = new Site()
t.teardown(async () => {
  await site.stopProcesses()
  await site.stop()
})

const exported = async (...more: readonly string[]): Promise<string> => await site.a.run('export --kinds site', ...more)

async function run(verb: 'plan' | 'apply', text: string, ...more: readonly string[]): Promise<CommandResult> {
  const file = site.path('hivemind.yaml')
  writeFileSync(file, text)
  return await site.a.try([verb, '-f', file, ...more])
}

/** Each write of a configuration shows in these. */
async function versions(): Promise<unknown> {
  const { client } = site.a
  const rows = [...(await client.call('resource-list')).items, ...(await client.call('role-list')).items]
  return [rows.map(({ name, changedIndex }) => [name, changedIndex]), (await client.call('cron-list')).items]
}

const ROLE = `import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'pages', version: '1.0.0', holders: 'every', config: z.object({ level: z.string().default('info') }),
  kinds: { site: { type: 'object', properties: { port: { type: 'integer', key: 'port' } } } }, watches: { resources: ['site'] },
  select: () => 0, reconcile () {}, actions: { rest: { input: z.object({}), run () {} } }
})
`
const ROLE_PATH = site.path('pages.ts')

/** As `hivemind export` writes it. */
const configuration = async (): Promise<string> => `hivemind: 1
source: main
roles:
  accounts: {}
  dns:
    settings:
      listen: 127.0.0.1:${await freePort()}
  fleet:
    settings:
      providers:
        local:
          directory: ${site.path('machines')}
  nginx:
    nodes:
      - a
    settings:
      address: 127.0.0.1
      port: ${await freePort()}
  pages:
    path: ${ROLE_PATH}
    settings:
      level: info
  placement: {}
networks:
  lan:
    subnet: 10.213.0.0/24
    vxlan: 4
pools:
  px:
    provider: local
    maximum: 2
    scaleBy: none
    budget: 20.5
routes:
  shop.example.com/api:
    to:
      - service:api
    rate: 5/s
    slowPaths: off
dns:
  www.hive.internal A:
    values:
      - 10.0.0.5
users:
  ada:
    keys:
      - ${ADA}
    quota: 5GB/month
resources:
  site:
    blog:
      port: 81
cron:
  nightly:
    schedule: 30 2 * * *
    role: pages
    action: rest
    paused: true
`

/** The role `dns` gets this setting when it is enabled, and keeps it although the file does not name it. */
const withLocalClients = (text: string): string =>
  text.replace('  dns:\n    settings:\n', '$&      clients:\n        - local\n')

t.test('the configuration of a cluster', { skip }, async t => {
  await site.init()
  mkdirSync(site.path('machines'))
  writeFileSync(ROLE_PATH, ROLE)
  let text = await configuration()

  await t.test('makes a new cluster what it says, and changes nothing the second time', async t => {
    t.match(expectOk(await run('apply', `${text}secrets: [nginx.staff]\n`)).stdout, /secret nginx.staff is missing/)
    t.equal(await exported(), withLocalClients(text))
    const before = await versions()
    t.match(expectOk(await run('apply', text, '--prune')).stdout, /^nothing to change; 13 unchanged\n$/)
    t.same(await versions(), before)
  })

  await t.test('is refused as a whole, with all that the roles find', async t => {
    const before = await versions()
    const refused = await run(
      'apply',
      text
        .replace('level: info', 'level: debug')
        .replace('rate: 5/s', 'directives: [expires soon]')
        .replace('5GB/month', 'much')
        .replace('30 2 *', '30 25 *')
        .replace('www.hive.internal', 'www.example.org')
        .replace('10.213.0.0', '127.0.0.0')
        .replace('maximum: 2', 'maximum: 2\n    spares: 3')
    )
    t.equal(refused.code, 2)
    for (const key of ['networks.lan', 'pools.px', 'routes.shop', 'dns.www', 'users.ada', 'cron.nightly'])
      t.match(refused.stderr, new RegExp(`hivemind.yaml:\\d+: ${key}`))
    t.same(await versions(), before)
  })

  await t.test('is refused if two entries claim one key', async t => {
    const before = await versions()
    const twins = text.replace('    blog:\n', '    one:\n      port: 90\n    two:\n      port: 90\n$&')
    t.match(await run('apply', twins), { code: 2, stderr: /resources.site.two.*port-90.*resources.site.one/ })
    t.same(await versions(), before)
  })

  await t.test('changes settings before what needs them, and keeps state', async t => {
    await site.a.run('scale pause px')
    text = text
      .replace(/(listen: .*)/, '$1\n      zones:\n        - example.org')
      .replace('www.hive.internal', 'example.org')
      .replace(/port: 81$/m, 'port: 82')
      .replace('    rate: 5/s\n', '')
      .replace('maximum: 2', 'maximum: 3')
      .replace('30 2 *', '30 3 *')
      .replace('vxlan: 4', 'vxlan: 5')
      .replace('5GB', '6GB')
    t.match(expectOk(await run('apply', text, '--prune', '--yes')).stdout, /~ pool px\n {4}maximum: 2 -> 3\n/)
    t.equal(await exported(), withLocalClients(text))
    t.match(await site.a.run('pool list'), /paused/)
  })

  await t.test('says what was done when a role refuses something after its new settings', async t => {
    const partly = await run(
      'apply',
      text
        .replace('- example.org', '- example.org\n        - example.net')
        .replace('example.org A', 'example.com A')
        .replace('maximum: 3', 'maximum: 4')
    )
    t.match(partly.stdout, /done: ~ role dns\n0 created, 1 changed, 0 removed; 2 not done/)
    t.match(partly, { code: 10, stderr: /hivemind.yaml:\d+: dns.example.com A/ })
  })

  await t.test('prunes only what it created, and only when told so', async t => {
    await site.a.run('user add bob', BOB)
    expectOk(await run('apply', `hivemind: 1\nsource: main\nusers:\n  bob: { keys: [${BOB}], groups: [ops] }\n`))
    const empty = 'hivemind: 1\nsource: main\n'
    t.match(await run('apply', empty, '--prune'), { code: 6, stdout: /- user ada\n.*0 to change, 7 to remove/s })
    expectOk(await run('apply', empty, '--prune', '--yes'))
    const { item } = JSON.parse(await exported('-o', 'json')) as { item: object }
    const users = { bob: { keys: [BOB], groups: ['ops'] } }
    t.same({ ...item, roles: {} }, { hivemind: 1, source: 'main', roles: {}, users })
  })
})
