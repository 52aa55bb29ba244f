/** Clients that stall, or send in tiny pieces, neither lock a local listener nor fill the agent's memory. */
import { once } from 'node:events'
import { connect, type NetConnectOpts } from 'node:net'
import { text } from 'node:stream/consumers'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { index, servicesSocketOf, wallMs } from '@hivemind/base'
import t, { type Test } from 'tap'
import { LiteSockets } from '../../src/lite/lite-socket.ts'
import { liteSummary } from '../../src/lite/lite-summary.ts'
import { FakeNode } from './fixtures/fake-node.ts'
import { newSocketPath, raw, startServer } from './fixtures/server.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

function usedBytes(): number {
  collectGarbage()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

async function holdConnections(t: Test, to: NetConnectOpts, count: number): Promise<void> {
  for (let opened = 0; opened < count; opened++) {
    const socket = connect(to).on('error', () => undefined)
    t.teardown(() => {
      socket.destroy()
    })
    await once(socket, 'connect')
  }
}

t.test('a body in chunks of one byte takes about as much memory as it has bytes', async t => {
  const BODY_BYTES = 128 * 1024
  const { socketPath } = await startServer(t)
  await raw({ socketPath }, 'POST', '/v1/tasks', { body: '{}' }) // The first call loads the application.
  const chunks = Buffer.from('1\r\n \r\n'.repeat(BODY_BYTES))
  const socket = connect(socketPath)
  t.teardown(() => {
    socket.destroy()
  })
  const before = usedBytes()
  socket.write('POST /v1/tasks HTTP/1.1\r\nhost: localhost\r\n')
  socket.write('content-type: application/json\r\ntransfer-encoding: chunked\r\n\r\n')
  // The kernel buffers only a small part, so the server has read the rest when the write ends.
  await new Promise(resolve => socket.write(chunks, resolve))
  const grown = usedBytes() - before
  t.ok(grown < 32 * BODY_BYTES, `the unfinished body takes ${grown} bytes`)
  socket.write('2\r\n{}\r\n0\r\n\r\n')
  t.match(String((await once(socket, 'data'))[0]), /^HTTP\/1.1 400 /, 'the server was still waiting for it')
})

t.test('idle connections do not lock the loopback port', async t => {
  const {
    server: { tcpPort }
  } = await startServer(t, { tcpToken: 'secret-token' })
  const port = tcpPort ?? 0
  await holdConnections(t, { host: '127.0.0.1', port }, 1_000)
  t.equal((await raw({ port }, 'GET', '/v1/status', { headers: { authorization: 'Bearer secret-token' } })).status, 200)
})

t.test('accounts that do not read their answers do not lock the lite socket', async t => {
  const node = new FakeNode()
  node.control().settings.set('lite.access', { id: 'lite.access', value: 'everyone', index: index(1), at: wallMs(0) })
  // An answer that does not fit into the kernel's buffer keeps its connection open.
  node.over = { members: node.members.map(member => ({ ...member, name: 'x'.repeat(200_000) })) }
  const lite = new LiteSockets(node, { warn: () => undefined })
  const path = newSocketPath()
  await lite.start(path)
  t.teardown(() => {
    lite.stop()
  })
  await holdConnections(t, { path }, 100)
  const { nodes } = await liteSummary(node)
  t.equal((await text(connect(path))).includes(`"nodes":${JSON.stringify(nodes)}`), true)
})

t.test('only a client of the socket for services makes the agent fetch the instances', async t => {
  const node = new FakeNode()
  const lite = new LiteSockets(node, { warn: () => undefined })
  const path = newSocketPath()
  const setAccess = (value: string): unknown =>
    node.control().settings.set('lite.access', { id: 'lite.access', value, index: index(1), at: wallMs(0) })
  const fetches = t.capture(node.monitor.records, 'instances', node.monitor.records.instances)
  await lite.start(path)
  t.teardown(() => {
    lite.stop()
  })
  setAccess('everyone')
  t.match(await text(connect(path)), '"nodes"')
  t.equal(fetches().length, 0)
  t.equal(await text(connect(servicesSocketOf(path))), '{"items":[],"complete":true}\n')
  setAccess('owner')
  t.equal(await text(connect(servicesSocketOf(path))), 'null\n')
})
