/** Bulk transfers have their own connection, so that they do not delay small frames. The last pull closes it. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import t, { type Test } from 'tap'
import { type Relay, startRelay } from '../fixtures/relay.ts'
import {
  connect,
  isOpen,
  peerOptions,
  readAll,
  type TestNetwork,
  type TestNode,
  testNetwork
} from '../fixtures/test-network.ts'

const never = new AbortController().signal

/** Two nodes, connected through a relay that counts connections. */
async function relayed(t: Test): Promise<{ network: TestNetwork; a: TestNode; b: TestNode; relay: Relay }> {
  const network = testNetwork(t)
  const a = await network.start()
  const b = await network.start()
  const relay = await startRelay(t, b.net.addresses()[0] ?? '')
  b.net.setPeers([peerOptions(a, { keepConnected: false })])
  a.net.setPeers([peerOptions(b, { addresses: [relay.address] })])
  await network.until(() => isOpen(a, b) && isOpen(b, a))
  return { network, a, b, relay }
}

t.test('a pull dials a connection of its own, and closes it', async t => {
  const { network, a, b, relay } = await relayed(t)
  t.equal(relay.connections(), 1)
  b.onPull = async (_request, stream) => {
    while (true) await stream.write(new Uint8Array(100_000))
  }
  for await (const _frame of a.net.pull(b.id, new Uint8Array([1]), never)) {
    t.equal(relay.connections(), 2)
    b.net.send(a.id, 'raft', new Uint8Array([7]))
    await network.until(() => a.received.length === 1)
    break
  }
  while (relay.connections() > 1) await new Promise(setImmediate)
  b.net.send(a.id, 'raft', new Uint8Array([8]))
  await network.until(() => a.received.length === 2)
  t.same([a.connectionEvents.length, b.connectionEvents.length], [1, 1], 'the peers stay open')
})

t.test('only a call with a large answer dials a connection of its own', async t => {
  const { a, b, relay } = await relayed(t)
  b.onCall = async (_request, stream) => await stream.write(new Uint8Array([3]))
  for (const large of [false, true]) {
    for await (const _frame of a.net.call(b.id, new Uint8Array([1]), never, large))
      t.equal(relay.connections(), large ? 2 : 1)
  }
})

t.test('a small pull uses the shared connection', async t => {
  const { a, b, relay } = await relayed(t)
  b.onPull = async (_request, stream) => await stream.write(new Uint8Array([3]))
  for await (const frame of a.net.pull(b.id, new Uint8Array([1]), never, true)) {
    t.same(frame, new Uint8Array([3]))
    t.equal(relay.connections(), 1)
  }
})

t.test('concurrent pulls share a connection, and each gets its own answer', async t => {
  const network = testNetwork(t)
  const a = await network.start()
  const b = await network.start()
  await connect(network, a, b)
  b.onPull = async (request, stream) => await stream.write(new Uint8Array([...request, 9]))
  const pull = async (mark: number) => await readAll(a.net.pull(b.id, new Uint8Array([mark]), never))
  const answers = await Promise.all([1, 2, 3].map(pull))
  t.same(
    answers,
    [1, 2, 3].map(mark => [new Uint8Array([mark, 9])])
  )
  t.ok(isOpen(a, b))
})

/** `a` has dialled `b`, which knows no address of `a`. */
async function withoutAddress(t: Test): Promise<{ a: TestNode; b: TestNode }> {
  const network = testNetwork(t)
  const a = await network.start()
  const b = await network.start()
  b.net.setPeers([peerOptions(a, { keepConnected: false, addresses: [] })])
  a.net.setPeers([peerOptions(b)])
  await network.until(() => isOpen(a, b) && isOpen(b, a))
  return { a, b }
}

t.test('a pull from a peer without an address uses the shared connection', async t => {
  const { a, b } = await withoutAddress(t)
  a.onPull = async (_request, stream) => await stream.write(new Uint8Array([3]))
  t.same(await readAll(b.net.pull(a.id, new Uint8Array([1]), never)), [new Uint8Array([3])])
})

/** `b` has dialled `a`, which knows `b` at the address of a server that accepts connections and never answers. */
async function withSilentServer(t: Test): Promise<{ a: TestNode; b: TestNode; accepted: readonly Socket[] }> {
  const accepted: Socket[] = []
  const server = createServer(socket => {
    accepted.push(socket.on('error', () => {}).resume())
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.close()
    for (const socket of accepted) socket.destroy()
  })
  const network = testNetwork(t)
  const a = await network.start()
  const b = await network.start()
  const addresses = [`127.0.0.1:${(server.address() as AddressInfo).port}`]
  a.net.setPeers([peerOptions(b, { keepConnected: false, addresses })])
  b.net.setPeers([peerOptions(a)])
  await network.until(() => isOpen(a, b) && isOpen(b, a))
  b.onPull = async (_request, stream) => await stream.write(new Uint8Array([3]))
  return { a, b, accepted }
}

t.test('a pull uses the shared connection when its own takes long to dial', async t => {
  const { a, b, accepted } = await withSilentServer(t)
  t.same(await readAll(a.net.pull(b.id, new Uint8Array([1]), never)), [new Uint8Array([3])])
  t.equal(accepted.length, 1)
  t.notOk(accepted[0]?.closed, 'the pull ends before the dial does')
})

t.test('a pull can be aborted while its connection is dialled', async t => {
  const { a, b, accepted } = await withSilentServer(t)
  const abort = new AbortController()
  const first = a.net
    .pull(b.id, new Uint8Array([1]), abort.signal)
    [Symbol.asyncIterator]()
    .next()
  while (accepted.length === 0) await new Promise(setImmediate)
  abort.abort(new Error('enough'))
  await t.rejects(first, { message: 'enough' })
  t.notOk(accepted[0]?.closed)
})

t.test('a pool of tunnels has one connection of its own', async t => {
  const { a, b, relay } = await relayed(t)
  await Promise.all(Array.from({ length: 20 }, async () => await a.net.tunnel(b.id, Buffer.of(1), never)))
  t.equal(relay.connections(), 2)
})

t.test('a peer that cannot be dialled gets two tunnels at a time', async t => {
  const { a, b } = await withoutAddress(t)
  const open = async () => await b.net.tunnel(a.id, Buffer.of(1), never)
  const [first] = await Promise.all([open(), open()])
  await t.rejects(open(), /only 2 tunnels/)
  await once(first.destroy(), 'close')
  await t.resolves(open())
})
