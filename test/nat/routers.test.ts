/** Goal: the routers of the test network are as strict as the other scenarios assume. Method: plain connections. */
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { run } from '@hivemind/system'
import t from 'tap'
import { IDLE_FLOW_SECONDS } from '../rig/hosts/nat-router.ts'
import { Network } from '../rig/hosts/network.ts'
import { Cleanup, enterOwnNetwork, networkUnavailable, unavailable } from '../rig/index.ts'

const skip = networkUnavailable() || unavailable('curl')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const cleanup = new Cleanup()
const network = new Network(cleanup, ['own', 'b', 'c', 'd', 'e'], 'own', [
  { hosts: ['b', 'c'] },
  { hosts: ['d'], kind: 'random-ports' },
  { hosts: ['e'], kind: 'one-to-one' }
])
const server = createServer().listen(80).unref()
t.teardown(() => cleanup.run())

/** @returns the exit code of curl */
async function dial(from: string, address: string, options = '--max-time 2'): Promise<number> {
  const [program = '', ...words] = network.prefix(from)
  const line = `curl -s --noproxy '*' ${options} http://${address}/; echo $?`
  return Number((await run(program, [...words, 'sh', '-c', line], { timeoutMs: 60_000 })).stdout)
}
const REFUSED = 7
const SILENT = 28

async function accept(from: string, options: string): Promise<{ socket: Socket; ended: Promise<number> }> {
  const ended = dial(from, network.ip('own'), options)
  const [socket] = (await once(server, 'connection')) as [Socket]
  return { socket, ended }
}

async function sourceOf(from: string, port: number): Promise<string> {
  const { socket, ended } = await accept(from, `--local-port ${port}`)
  const source = `${socket.remoteAddress?.replace('::ffff:', '')}:${socket.remotePort}`
  socket.destroy()
  await ended
  return source
}

t.test('a router masquerades, and keeps the port unless it chooses random ones', async t => {
  t.equal(await sourceOf('b', 5_000), `${network.publicIp('b')}:5000`)
  const address = network.publicIp('d')
  t.notSame([await sourceOf('d', 5_000), await sourceOf('d', 5_001)], [`${address}:5000`, `${address}:5001`])
})

t.test('unasked packets vanish, except within a home and through 1:1 NAT, which does not hairpin', async t => {
  t.strictSame(
    await Promise.all([
      dial('own', network.ip('b')),
      dial('own', network.publicIp('b')),
      dial('d', network.ip('b')),
      dial('c', network.ip('b')),
      dial('own', network.publicIp('e')),
      dial('e', network.publicIp('e'))
    ]),
    [SILENT, SILENT, SILENT, REFUSED, REFUSED, SILENT]
  )
})

t.test('a router gets a new address', async t => {
  const before = network.publicIp('b')
  network.renumberRouter('b')
  t.not(network.publicIp('b'), before)
  t.equal(await sourceOf('c', 5_002), `${network.publicIp('b')}:5002`)
})

t.test('a router forgets an idle connection', async t => {
  const { socket, ended } = await accept('b', `--no-keepalive --max-time ${IDLE_FLOW_SECONDS + 5}`)
  await delay((IDLE_FLOW_SECONDS + 2) * 1_000)
  socket.end('HTTP/1.0 204 Late\r\n\r\n')
  t.equal(await ended, SILENT)
  socket.destroy()
})
