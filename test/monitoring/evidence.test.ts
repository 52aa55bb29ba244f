/**
 * Goal: a cluster is not HEALTHY while nothing shows that it serves, and is HEALTHY after ordinary commands. Method: a
 * voter, and a node with the real nginx and sshd.
 *
 * Roles: host, nginx, ssh-proxy.
 */
import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { verdictOf } from '@hivemind/api/health'
import t from 'tap'
import { freePort, Site, unavailable, until } from '../rig/index.ts'
import { askStatus, endPrograms, stopBalancers } from '../rig/steps/balancers.ts'

const site = new Site()
const application = createServer((_, answer) => answer.end('shop'))
const problems = async (): Promise<readonly string[]> =>
  (await site.a.problems()).map(({ type, object }) => `${type} ${object}`)

async function isHealthy(): Promise<boolean> {
  const { item, meta } = await site.a.client.call('status')
  return verdictOf(item, meta).level === 'ok'
}

site.cleanup.add(() => endPrograms(site))
t.teardown(async () => {
  application.close().closeAllConnections()
  await stopBalancers(site)
})

await t.test('evidence', { skip: unavailable('nginx', 'sshd') }, async t => {
  const host = '127.0.0.1'
  const port = await freePort()
  const servicePort = await freePort()
  const sshPort = await freePort()
  await once(application.listen(servicePort, host), 'listening')
  await site.init('a')

  await t.test('joining and enabling roles raise no problem', async t => {
    await site.a.run('role enable host')
    await site.join('b', 'a')
    t.strictSame(await problems(), [])
    for (const line of [
      `role enable nginx --on b --set port=${port} --set address=${host}`,
      `role enable ssh-proxy --on b --set port=${sshPort} --set address=${host}`,
      `service register shop --port ${servicePort}`,
      'route add shop.test --to service:shop'
    ]) {
      await site.a.run(line)
      t.strictSame(await problems(), [], line)
    }
  })

  await t.test('after a start of all nodes, the first HEALTHY comes when the route serves', async t => {
    for (const node of ['b', 'a']) await site.node(node).run('agent stop --processes')
    await site.a.start()
    await site.b.start()
    await until('the verdict', isHealthy)
    t.equal(await askStatus({ host, port }, 'shop.test'), 200)
  })

  await t.test('after a node was replaced, the first HEALTHY comes when its successor serves', async t => {
    await site.b.run('agent stop --processes')
    await until('b to be missed', async () => (await problems()).includes('unreachable node/b'))
    rmSync(site.b.dataDir, { recursive: true })
    await site.join('b', 'a', ['--replace', 'b', '--token', await site.token(['--replace', 'b'])])
    await until('the verdict', isHealthy)
    t.equal(await askStatus({ host, port }, 'shop.test'), 200)
  })

  await t.test('if the application has not come back, no HEALTHY comes before its problem', async t => {
    for (const node of ['a', 'b']) await site.node(node).kill()
    application.close().closeAllConnections()
    for (const node of ['a', 'b']) await site.node(node).start()
    const verdicts = new Set<boolean>()
    await until('only the real problems', async () => {
      verdicts.add(await isHealthy())
      const listed = (await problems()).join()
      return listed.includes('route/shop.test') && !listed.includes('unconfirmed')
    })
    t.strictSame([...verdicts], [false])
  })

  await t.test('a frozen listener of the ssh proxy is a problem', async t => {
    const problem = 'not-answering role/ssh-proxy'
    t.notOk((await problems()).includes(problem))
    const { pid } = JSON.parse(readFileSync(join(site.b.dataDir, 'roles/ssh-proxy/connections.json'), 'utf8'))
    process.kill(pid, 'SIGSTOP')
    t.teardown(() => {
      process.kill(pid, 'SIGCONT')
    })
    t.ok(await until(problem, async () => (await problems()).includes(problem)))
  })
})
