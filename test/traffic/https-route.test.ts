/**
 * Goal: as the README says, a route gets a certificate by itself. Method: one real agent with nginx, and the CA pebble;
 * `https.test.ts` has several balancers, renewals and failures.
 *
 * Roles: certificates, nginx.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { skip as lacksNginx } from '../../packages/roles/nginx/test/nginx.ts'
import { get } from '../rig/clients/steady-clients.ts'
import { freePort, Site, until } from '../rig/index.ts'
import { hasPebble, Pebble } from '../rig/programs/pebble.ts'

const skip = lacksNginx || (!hasPebble && 'needs pebble')
const site = new Site({ t, timeout: '60s' })
const pebble = new Pebble(site.directory)
const server = createServer(({ headers }, answer) => answer.end(`${headers['x-forwarded-proto']} ${headers.host}`))
t.teardown(async () => {
  server.close().closeAllConnections()
  await site.stopProcesses()
  await pebble.stop()
})

t.test('a new route is served by HTTPS, to which HTTP redirects', { skip }, async t => {
  const host = '127.0.0.1'
  const port = await freePort()
  const httpsPort = await freePort()
  await Promise.all([site.init('a'), pebble.start(port), once(server.listen(0, host), 'listening')])
  const authority = { agreed: true, directory: pebble.url, caFile: pebble.caFile }
  await site.a.run('role enable nginx --config', JSON.stringify({ port, httpsPort, address: host }))
  await site.a.run('role enable certificates --config', JSON.stringify(authority))
  await site.a.run('route add shop.test --to', `http://${host}:${(server.address() as AddressInfo).port}`)
  const plain = { host, port, headers: { host: 'shop.test' } }
  const secure = { ...plain, port: httpsPort, servername: 'shop.test', ca: await pebble.root() }
  await until('the redirect', async () => /^308 /.test(await get(plain)))
  t.equal(await until('the certificate', async () => await get(secure)), '200 https shop.test')
})
