/**
 * Service discovery: register a service with a health check, and find it with DNS. An unhealthy service has no records.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/03-names-and-health.ts
 *
 * docs/how-to/dns.md has the commands for the shell.
 */
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { connect } from '@hivemind/api'

const client = connect({ addr: process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock' })

/** Outside of the range from which the system takes ports for connections, so that it is probably free. */
const DNS_PORT = 5390

async function until(condition: () => Promise<boolean>): Promise<void> {
  const end = Date.now() + 20_000
  while (!(await condition().catch(() => false))) {
    if (Date.now() > end) throw new Error('timed out')
    await new Promise(resolve => setTimeout(resolve, 50))
  }
}

// The service: a web server that answers with this status.
let status = 200
const web = createServer((_request, response) => {
  response.writeHead(status).end('hello\n')
}).listen(0, '127.0.0.1')
await once(web, 'listening')
const { port } = web.address() as AddressInfo

// Two built-in roles: `host` registers and checks services, `dns` answers queries. Here, one node runs both.
const { name: node } = await client.status()
await client.call('role-enable', { body: { source: { type: 'package', at: 'host' }, members: [node] } })
await client.call('role-enable', {
  body: {
    source: { type: 'package', at: 'dns' },
    members: [node],
    config: { zone: 'example.test', listen: `127.0.0.1:${DNS_PORT}` }
  }
})
for (const name of ['host', 'dns']) {
  await until(async () => (await client.call('role-show', { params: { name } })).item.here?.state === 'ready')
  console.log(`the role ${name} is ready`)
}

// The same as: hivemind service register hello --port PORT --check http://127.0.0.1:PORT/ --interval 100ms
const input = { name: 'hello', port, check: { type: 'http', url: `http://127.0.0.1:${port}/` }, intervalMs: 100 }
await client.call('role-ask', { params: { name: 'host', ask: 'register' }, body: { input } })

const resolver = new Resolver({ timeout: 1_000 })
resolver.setServers([`127.0.0.1:${DNS_PORT}`])
const isInDns = async (): Promise<boolean> => {
  const records = await resolver.resolveSrv('_hello._tcp.service.example.test').catch(error => {
    if (error.code === 'ENODATA' || error.code === 'ENOTFOUND') return []
    throw error
  })
  return records.some(record => record.port === port)
}
await until(isInDns)
console.log('the service is in DNS')

status = 503
await until(async () => !(await isInDns()))
const [explanation = []] = await resolver.resolveTxt('_why.hello.service.example.test')
console.log(`its health check fails, so it was removed: ${/failing: HTTP 503/.test(explanation.join(''))}`)

status = 200
await until(isInDns)
console.log('its health check passes, and it is in DNS again')

for (const name of ['dns', 'host']) await client.call('role-disable', { params: { name } })
web.close()
client.close()
