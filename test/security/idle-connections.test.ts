/**
 * Goal: a client that holds 1,000 idle connections to a listener of an agent keeps nobody else out.
 * Method: a voter `a` and a member `b`. The idle connections come from 127.0.0.2, and are opened again when they close.
 */
import { join } from 'node:path'
import { connect } from '@hivemind/api'
import { parseHostPort } from '@hivemind/base'
import t from 'tap'
import { holdConnections } from '../../packages/core/net/test/fixtures/idle-connections.ts'
import { expectOk, freePort, run, Site, until } from '../rig/index.ts'

const IDLE = 1_000
const OUTSIDE = '127.0.0.2'
const site = new Site({ t })
const a = await site.init()
const b = await site.join('b', 'a')

for (const [name, what, opening] of [
  ['c', 'nothing', ''],
  ['d', 'one byte', '\x13']
] as const) {
  t.test(`a member connects and a node joins beside connections that have sent ${what}`, async t => {
    await site.b.kill()
    await holdConnections(t, { ...parseHostPort(a.address), localAddress: OUTSIDE }, IDLE, { opening, isRenewed: true })
    // At a port that the voter does not know, so that only the member can open the connection.
    await site.b.run('agent start --listen', `127.0.0.1:${await freePort()}`)
    site.b.adoptAgent()
    await t.resolves(until('a write through the member', () => b.client.log.append({ type: 'test.idle', payload: 1 })))
    await t.resolves(site.join(name, 'a'))
  })
}

t.test('a caller with a token reaches the HTTPS port', async t => {
  const port = await freePort()
  const opened = await site.a.try('agent https on --listen', `127.0.0.1:${port}`, '-o', 'json')
  const {
    item: { url, pin }
  } = JSON.parse(expectOk(opened).stdout) as { item: { url: string; pin: string } }
  const created = await site.a.try('access-token create reader --permission viewer')
  const token = expectOk(created).stdout.trim()
  const env = { HOME: site.directory, HIVEMIND_TOKEN: token }
  expectOk(await run(['context', 'add', 'test', `${url}/#${pin}`], undefined, { env }))
  await holdConnections(t, { host: '127.0.0.1', port, localAddress: OUTSIDE }, IDLE, { isRenewed: true })
  t.match(await run(['node', 'list'], undefined, { env }), { code: 0, stdout: /^a /m })
})

t.test('a command reaches the local socket', async t => {
  // In parts that fit into the kernel's backlog. The answer to a later connection shows that a part was accepted.
  for (let count = 0; count < IDLE; count += 250) {
    await holdConnections(t, { path: join(a.dataDir, 'agent.sock') }, 250)
    const client = connect({ dataDirectory: a.dataDir })
    await client.status().finally(() => client.close())
  }
  t.match(await site.a.try('node list'), { code: 0, stdout: /^a /m })
})
