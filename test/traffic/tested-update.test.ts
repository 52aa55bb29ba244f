/**
 * Goal: a rolling update goes on only when the updated instance passes the test of its route, and gets traffic.
 * Method: two agents with the real nginx, and a role of a team whose versions answer with the status in a file.
 *
 * Roles: certificates, host, nginx.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { skip } from '../../packages/roles/nginx/test/nginx.ts'
import { get } from '../rig/clients/steady-clients.ts'
import { freePort, Site, until } from '../rig/index.ts'
import { type Balancer, endPrograms, startBalancers, stopBalancers } from '../rig/steps/balancers.ts'

const site = new Site()
t.teardown(async () => {
  endPrograms(site)
  await stopBalancers(site)
})

/** It notes the node of each test that it gets. @returns its directory */
function writeRole(version: string, status: number): string {
  mkdirSync(site.path(version))
  site.write(`${version}.status`, String(status))
  site.write(`${version}.tests`, '')
  writeFileSync(
    site.path(`${version}/index.ts`),
    `import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

let node = ''
const server = createServer(({ url }, answer) => {
  if (url === '/healthz') appendFileSync('${site.path(version)}.tests', node)
  answer.writeHead(Number(readFileSync('${site.path(version)}.status', 'utf8')) || 503).end(node + ' ${version}')
})

export const role = defineRole({
  name: 'shop', version: '${version}', holders: 'every', publishes: ['services'], config: z.object({ port: z.int() }),
  select: ({ self }) => self.name,
  async reconcile (name, { config: { port }, serve }) {
    node = name
    const address = name === 'a' ? '127.0.0.1' : '127.0.0.2'
    if (!server.listening) await once(server.listen(port, address), 'listening')
    await serve('shop', { port, address })
  }
})
`
  )
  return site.path(version)
}

const testsAt = (version: string): string => readFileSync(site.path(`${version}.tests`), 'utf8')
const shop = async () => (await site.a.client.call('role-show', { params: { name: 'shop' } })).item

async function servedBy(balancers: readonly Balancer[], version: string): Promise<void> {
  for (const { host, port } of balancers)
    for (const node of ['a', 'b']) {
      await until(
        `${version} of ${node} through ${host}`,
        async () => (await get({ host, port, headers: { host: 'shop.test' } })) === `200 ${node} ${version}`
      )
    }
}

t.test('updates of a role whose route has a test', { skip }, async t => {
  const balancers = await startBalancers(site, 2)
  await site.a.run('role enable', writeRole('1.0.0', 200), '--set', `port=${await freePort()}`)
  await site.a.run('route add shop.test --to service:shop --test', 'GET /healthz')
  await servedBy(balancers, '1.0.0')

  await t.test('a version that answers 500 at the same port stops at the first node, and is aborted', async t => {
    const { code, stderr } = await site.a.try('role update shop', writeRole('1.1.0', 500))
    t.equal(code, 10)
    t.match(stderr, /failed on a, which returned to 1\.0\.0: .*route shop\.test .*healthz: status 500, expected 200/)
    t.match(testsAt('1.1.0'), /^a+$/, 'b has never run it')
    t.match(await site.a.run('problems').catch(String), /update-stopped/)
    await site.a.run('role update shop --abort')
    await servedBy(balancers, '1.0.0')
  })

  await t.test('after a repair it is resumed, and the next node waits for an instance that starts', async t => {
    const port = `port=${await freePort()}`
    t.equal((await site.a.try('role update shop', writeRole('1.2.0', 500), '--set', port)).code, 10)
    site.write('1.2.0.status', '503')
    const before = testsAt('1.2.0').length
    await site.a.run('role update shop --resume --detach')
    await until('more tests than a wrong answer gets', async () => testsAt('1.2.0').length > before + 12)
    t.match((await shop()).update, { turn: 'a', done: 0, failed: null })
    site.write('1.2.0.status', '200')
    await until('the end of the turn of a', async () => (await shop()).update?.turn !== 'a')
    for (const { agent } of balancers) {
      const query = { input: JSON.stringify({ url: 'http://shop.test' }) }
      const { item } = await agent.client.call('role-look', { params: { name: 'nginx', ask: 'route-test' }, query })
      t.match(JSON.stringify(item.answer), /"instances":.*"node":"a"/, `${agent.name} sends traffic to a`)
    }
    await servedBy(balancers, '1.2.0')
    await until('the end of the update', async () => (await shop()).version === '1.2.0')
  })

  await t.test('without a test nothing is judged', async t => {
    await site.a.run('route change shop.test --test', '')
    await site.a.run('role update shop', writeRole('1.3.0', 500))
    t.equal((await shop()).version, '1.3.0')
  })
})
