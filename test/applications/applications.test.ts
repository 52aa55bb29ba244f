/**
 * Goal: one Compose file and `hivemind apply` give a service that is updated without a failed request, and a bad
 * version does no harm. No write reaches the real database twice during a shadow. Method: three real agents with
 * networks of their own, buildah, runc and nginx, and steady requests.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import type { Explanation } from '@hivemind/api'
import { resourceIn } from '@hivemind/api/internal'
import t from 'tap'
import { get, Load } from '../rig/clients/load.ts'
import { readLog } from '../rig/clients/logs.ts'
import { endsOf, otherEnds } from '../rig/clients/why.ts'
import { APP, DB, migrationsAt, Shop, WEB } from '../rig/fixtures/shop.ts'
import { type CommandResult, enterOwnNetwork, expectOk, run, until } from '../rig/index.ts'
import {
  applyFile,
  appSite,
  appStatus,
  appsUnavailable,
  balancersOf,
  containersOf,
  HOSTS
} from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const shop = new Shop(site.directory)
const [first = ''] = balancersOf(site)
let load: Load | null = null
t.teardown(async () => await load?.stop())

const replicasOf = async (service: string): Promise<readonly string[]> =>
  (await appStatus(site, APP)).replicas.filter(one => one.service === service).map(({ name }) => name)

t.test('on a new cluster, plan shows what is exposed, and apply enables no role unasked', async t => {
  await site.voters(HOSTS.length)
  const file = shop.write('1')
  t.match(await site.try('plan -f', file), {
    code: 0,
    stdout: /web +add +3.*exposed: shop.test\/ .* web:8000, to everybody.*role enable nginx/s
  })
  t.match(await site.try('apply -f', file, '--builder', 'buildah'), { code: 6, stderr: /Add --yes/ })
  t.same((await site.living.client.call('role-list', {})).items, [])
})

t.test('one command enables the roles, builds, migrates and serves on all nodes', async t => {
  const { code, rollout, stderr } = await applyFile(site, shop.file, ['--yes'])
  t.match({ code, ...rollout }, { code: 0, outcome: 'serving', release: 1 }, stderr)
  for (const address of balancersOf(site)) t.same(await get(address, WEB), { status: 200, body: '1' })
  const { replicas } = await appStatus(site, APP)
  t.same(
    replicas
      .filter(({ service }) => service === 'web')
      .map(({ node }) => node)
      .sort(),
    HOSTS
  )
  t.same(await migrationsAt(first), ['1'])
  load = new Load(balancersOf(site), WEB)
})

t.test('the same files change nothing, although they are built again', async t => {
  t.match(await applyFile(site, shop.file), { code: 0, rollout: { changed: false, release: 1, outcome: 'serving' } })
})

t.test('a canary waits for promote, and an unchanged service keeps its container', async t => {
  const db = await replicasOf('db')
  t.match(await applyFile(site, shop.write('2'), ['--canary', '50%']), { code: 0, rollout: { outcome: 'canary' } })
  await until('an answer of the canary', async () => load?.answers.has('2'))
  t.match(await site.try('app promote', APP), { code: 0, stdout: /release 2 of shop serves/ })
  t.same(await get(first, WEB), { status: 200, body: '2' })
  t.same(await replicasOf('db'), db)
})

t.test('a version that crashes is rolled back, and an operator on a laptop sees its last lines', async t => {
  const env = { ...site.commandEnv, HOME: site.path('laptop') }
  const laptop = async (words: readonly string[], input = ''): Promise<CommandResult> =>
    await run([...words, '--timeout', '60s'], undefined, { env, input })
  const body = { on: true, listen: `${first}:7443` }
  const {
    item: { url, pin }
  } = await site.a.client.call('https-set', { body })
  const token = await site.run('access-token create laptop --permission operator')
  mkdirSync(env.HOME)
  expectOk(await laptop(['context', 'add', 'prod', `${url}/#${pin}`]))
  expectOk(await laptop(['auth', 'login'], token))
  t.match(await laptop(['apply', '-f', shop.write('3', 'crash'), '--builder', 'buildah']), {
    code: 1,
    stdout: /release 3 of shop was rolled back, and release 2 serves: .*\n {2}cannot read the settings\n/s
  })
})

t.test('a clone gets each write, reaches the real database in no way, and is promoted', async t => {
  const inside = async (guest: string, line: string): Promise<string> =>
    await site.run(`vm exec ${guest} -- sh -c`, line)
  const [real = ''] = await replicasOf('db')
  const clone = 'shop.shadow-4.db.1.1'
  await get(first, WEB, '/cgi-bin/order?before', 'POST')
  // Only the answers of `db` are compared, and it gets no request before the end of this test.
  const options = ['--shadow', '--promote', '--route', DB, '--answers', '5']
  const applied = applyFile(site, shop.write('4', 'none', 'site'), options)
  await until('the clone', async () => /answers were compared/.test((await appStatus(site, APP)).shadow?.note ?? ''))
  for (const address of balancersOf(site)) await get(address, WEB, '/cgi-bin/order?during', 'POST')
  const ORDERS = 'before\nduring\nduring\nduring\n'
  await until('the orders in the clone', async () => (await inside(clone, 'cat /data/orders')) === ORDERS)
  const { items } = await site.living.client.call('resource-list', { query: { kind: 'network-address' } })
  const balancers = [...balancersOf(site), ...items.map(({ definition }) => String(definition['address']))]
  const ways = [`${(await inside(real, 'hostname -i')).trim()}:8000`, ...balancers]
  const order = `wget -q -O /dev/null --header 'Host: ${DB}' http://$way/cgi-bin/order?astray && echo $way`
  const tries = `for way in ${ways.join(' ')}; do timeout 2 ${order} & done; wait; way=db:8000; ${order}`
  t.equal(await inside(clone, tries), 'db:8000\n', 'only its own database answers')
  t.equal(await inside(real, 'cat /data/orders /data/migrations'), `${ORDERS}1\n2\n3\n`)
  t.equal(await inside(clone, 'cat /data/migrations'), '1\n2\n3\n4\n')
  await until('the verdict', async () => {
    await get(first, DB, '/cgi-bin/about')
    return (await appStatus(site, APP)).releases[0]?.verdict !== ''
  })
  t.match(await applied, { code: 0, rollout: { outcome: 'serving', verdict: 'same', shadows: [{ route: DB }] } })
  t.equal(await inside(real, 'cat /data/orders'), ORDERS)
  t.notMatch(await site.run('resource list'), /\.shadow-4/)
  t.match(await site.run('shadow report shop.4'), /verdict: same/)
})

t.test('a renamed service has taken over its route, and the output of the migration stays', async t => {
  await until('the new name in the route', async () => /shop-site/.test(await site.run('route list')))
  t.match(await site.run('app logs', APP, 'migrate'), /\b4$/m)
})

t.test('no request has failed, and each migration has run once', async t => {
  await load?.stop()
  t.same(load?.failures, [])
  t.same([...(load?.answers.keys() ?? [])], ['1', '2', '4'])
  t.same(await migrationsAt(first), ['1', '2', '3', '4'])
})

t.test('remove ends all containers, and keeps the volume', async t => {
  await site.run('app remove', APP, '--yes')
  await until('the end of the containers', async () => containersOf(site).length === 0)
  t.match(await site.run('volume list'), /shop_data/)
})

t.test('each replica that there ever was goes back to who applied its release, or to a failed check', async t => {
  // An agent waits only two seconds for its index, and then answers with what it has.
  const why = async (object: string): Promise<readonly Explanation[]> =>
    await until('a whole answer', async () => {
      const { items } = await site.living.client.call('why', { query: { object } })
      return !items.some(({ notes }) => notes.join().includes('still reading its log')) && items
    })
  const replicas = (await readLog(site.living))
    .flatMap(({ type, payload }) => resourceIn(type, payload) ?? [])
    .filter(({ kind, name }) => kind === 'vm' && name.startsWith(`${APP}.`))
  const told = (await Promise.all(replicas.map(async ({ id }) => await why(id)))).flat()
  t.ok(told.length > 10)
  t.same(
    otherEnds(told, [
      /^person: .* (root on node \w+|the token laptop) (ordered|scaled|gave) .* app\/shop/,
      /^measurement: .* hivemind-deployer gave up release 3 of app\/shop: /,
      /^measurement: .* placement changed (it|\S+): it has ended/
    ]),
    []
  )
  const createdBy = (name: string): string | undefined =>
    told
      .filter(({ object }) => object === `vm/${name}`)
      .flatMap(endsOf)
      .at(-1)
  t.match(createdBy('shop.web.1.1'), /root on node \w+ ordered release 1 of app\/shop\.$/)
  t.match(createdBy('shop.web.3.1'), /the token laptop ordered release 3 of app\/shop\.$/)
})

t.test('a global service on each node reaches another application by name, and its own names come first', async t => {
  const deploy = async (name: string, keys: string, network: string): Promise<void> => {
    writeFileSync(
      shop.file,
      `name: ${name}
services:
  web: { build: image, mem_limit: 32M, storage_opt: { size: 64M }, init: true, ${keys} }
networks: { default: ${network} }`
    )
    t.match(await applyFile(site, shop.file), { code: 0, rollout: { outcome: 'serving' } })
  }
  const serve = (text: string): string => `command: [sh, -c, "echo ${text} > index.html; exec httpd -f"]`
  await deploy('stock', `${serve('stock')}, container_name: inventory`, '{ name: backend }')
  const check =
    'wget -q -O - http://inventory | grep stock && ' +
    'for nth in 1 2 3 4 5 6 7 8; do wget -q -O - http://web | grep till || exit 1; done'
  const keys = `${serve('till')}, deploy: { mode: global }, healthcheck: { test: "${check}", start_period: 5m }`
  await deploy('till', keys, '{ name: backend, external: true }')
  t.same((await appStatus(site, 'till')).replicas.map(({ node }) => node).sort(), HOSTS)
  t.match((await site.try('app remove stock --yes')).stderr, /have left it: till/)
})
