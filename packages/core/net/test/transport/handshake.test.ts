/** Join requests to an address where another program answers, or none, fail with the error that says so. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server } from 'node:net'
import t from 'tap'
import { codeOf, testNetwork } from '../fixtures/test-network.ts'

async function listening(t: { teardown: (end: () => void) => void }, server: Server): Promise<string> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

t.test('a server of another protocol fails the handshake', async t => {
  const address = await listening(
    t,
    createServer(socket => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'))
  )
  const { net } = await testNetwork(t).start()
  t.equal(await codeOf(net.requestJoin(address, new Uint8Array([1]), 5_000)), 'HIVE_NET_HANDSHAKE')
})

t.test('a server that does not answer causes a timeout', async t => {
  const sockets = new Set<{ destroy: () => void }>()
  const address = await listening(
    t,
    createServer(socket => sockets.add(socket))
  )
  t.teardown(() => {
    for (const socket of sockets) socket.destroy()
  })
  const { net } = await testNetwork(t).start()
  t.equal(await codeOf(net.requestJoin(address, new Uint8Array([1]), 200)), 'HIVE_NET_TIMEOUT')
})

t.test('a node cannot send a join request to itself', async t => {
  const { net } = await testNetwork(t).start()
  t.equal(await codeOf(net.requestJoin(net.addresses()[0] ?? '', new Uint8Array([1]), 5_000)), 'HIVE_NET_HANDSHAKE')
})

t.test('an invalid address is rejected', async t => {
  const { net } = await testNetwork(t).start()
  for (const text of ['', 'localhost', 'a:b', '::1:7400', '1.2.3.4:70000', '/ip4/1.2.3.4/udp/1']) {
    t.equal(await codeOf(net.requestJoin(text, new Uint8Array([1]), 5_000)), 'HIVE_NET_ADDRESS', `"${text}"`)
  }
})

t.test('a node that is not started sends no join request', async t => {
  const { net } = await testNetwork(t).create()
  t.equal(await codeOf(net.requestJoin('127.0.0.1:1', new Uint8Array([1]), 5_000)), 'HIVE_NET_STOPPED')
})
