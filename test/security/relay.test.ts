/**
 * Goal: a client cannot choose where a balancer connects, and a balancer does not trust files that a power cut may
 * have emptied. Method: one real agent with nginx, an application that sends Early Hints, and a server on loopback.
 *
 * Roles: nginx.
 */
import { once } from 'node:events'
import { globSync, truncateSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { skip } from '../../packages/roles/nginx/test/nginx.ts'
import { get } from '../rig/clients/steady-clients.ts'
import { freePort, Site, until } from '../rig/index.ts'

const site = new Site({ t, timeout: '60s' })
t.teardown(async () => await site.stopProcesses())

const host = '127.0.0.1'
const port = await freePort()
async function serve(listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, host)
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}
const shopPort = await serve((_, answer) => {
  answer.writeEarlyHints({ link: '</a.css>; rel=preload' })
  answer.end('shop')
})
const target = `${host} ${await serve((_, answer) => answer.end('private'))} x`
const ask = async (headers = {}): Promise<string> =>
  await get({ host, port, headers: { host: 'shop.test', ...headers } })

t.test('neither a client nor a route names the target of the relay', { skip }, async t => {
  await site.init('a')
  await site.a.run('role enable nginx --config', JSON.stringify({ port, address: host }))
  await site.a.run('route add shop.test --to', `http://${host}:${shopPort}`, '--https', 'off')
  await until('an answer through the relay', async () => (await ask()) === '200 shop')
  // Another worker may not know of the hints yet, and then asks to repeat the request.
  t.equal(
    await until('a final answer', async () => /^(?!307).*/.exec(await ask({ X_Hivemind_Relay: target }))?.[0]),
    '200 shop'
  )
  await t.rejects(
    site.a.run('route change shop.test --request-header', `X_Hivemind_Relay: ${target}`),
    /writes the header/
  )
})

t.test('nginx starts after a power cut has emptied the copy of its Lua code', { skip }, async t => {
  await site.a.run('agent stop --processes')
  const copies = globSync(join(site.a.dataDir, 'roles/nginx/lua-*/*'))
  t.not(copies.length, 0)
  for (const copy of copies) truncateSync(copy)
  await site.a.start()
  t.ok(await until('the shop', async () => (await ask()) === '200 shop', 90_000))
})
