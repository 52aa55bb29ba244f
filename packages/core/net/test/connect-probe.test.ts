/**
 * A killed peer is noticed by its closed connection, and a connect probe confirms that its process has ended.
 *
 * Method: the peer is a child process, and keepalives are switched off. A process whose listener closes after its
 * connections is played by a proxy.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { fileURLToPath } from 'node:url'
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { isOpen, peerOptions, testNetwork } from './fixtures/test-network.ts'

const NEVER_MS = 2 ** 30
const PEER = `
  import { createIdentity, libp2pNet } from '@hivemind/net'
  const net = libp2pNet({ identity: await createIdentity(), listen: ['127.0.0.1:0'] })({
    onFrame () {}, onOpened () {}, onClosed () {}, onGone () {}, onLog () {}, async onPull () {}, async onCall () {},
    onJoinRequest: async frame => frame
  })
  await net.start()
  net.setPeers([{ id: process.argv[1], addresses: [], admitted: true, keepConnected: false }])
  console.log(JSON.stringify({ id: net.self, addresses: net.addresses() }))
`

t.test('a killed peer is closed at once and reported as gone', async t => {
  const network = testNetwork(t)
  const node = await network.start({ keepaliveMs: NEVER_MS })
  const args = ['--conditions=hivemind-src', '--input-type=module', '-e', PEER, node.id]
  const cwd = fileURLToPath(new URL('.', import.meta.url))
  const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => child.kill('SIGKILL'))
  const [line] = (await once(child.stdout, 'data')) as [Buffer]
  const { id, addresses } = JSON.parse(line.toString()) as { id: string; addresses: string[] }
  node.net.setPeers([{ id: nodeId(id), addresses, admitted: true, keepConnected: true }])
  await network.until(() => node.connectionEvents.length === 1)
  const killedAt = performance.now()
  child.kill('SIGKILL')
  await network.until(() => node.connectionEvents.length === 2)
  t.comment(`closed ${(performance.now() - killedAt).toFixed(1)} ms after the kill`)
  t.same(node.connectionEvents, [`opened ${id}`, `closed ${id}`])
  await network.until(() => node.gone.length > 0)
  t.same(node.gone, [id])
})

t.test('a peer whose listener closes after its connections is reported as gone', async t => {
  const network = testNetwork(t, { keepaliveMs: NEVER_MS })
  const node = await network.start()
  const other = await network.start()
  other.net.setPeers([peerOptions(node, { keepConnected: false })])
  const sockets: Socket[] = []
  let ending = false
  const proxy = createServer(socket => {
    if (ending) proxy.close() // After it has accepted the first probe.
    const port = Number(other.net.addresses()[0]?.split(':').at(-1))
    const inner = connect(port, '127.0.0.1')
    sockets.push(socket, inner)
    socket
      .on('error', () => {})
      .pipe(inner.on('error', () => {}))
      .pipe(socket)
  }).listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  t.teardown(() => {
    for (const socket of sockets) socket.destroy()
  })
  node.net.setPeers([peerOptions(other, { addresses: [`127.0.0.1:${(proxy.address() as AddressInfo).port}`] })])
  await network.until(() => node.connectionEvents.length === 1)
  ending = true
  for (const socket of sockets.splice(0)) socket.destroy()
  await network.until(() => node.gone.length > 0)
  t.same(node.gone, [other.id])
})

t.test('an unwatched peer is not probed, and is connected again when it returns', async t => {
  const network = testNetwork(t)
  const node = await network.start({ keepaliveMs: NEVER_MS })
  const watched = await network.start()
  const other = await network.start()
  for (const peer of [watched, other]) peer.net.setPeers([peerOptions(node, { keepConnected: false })])
  node.net.setPeers([peerOptions(watched), peerOptions(other, { watched: false })])
  await network.until(() => isOpen(node, watched) && isOpen(node, other))
  const listen = other.net.addresses()
  await other.net.stop()
  await network.until(() => !isOpen(node, other))
  await watched.net.stop()
  await network.until(() => node.gone.length > 0)
  t.same(node.gone, [watched.id])
  const again = await network.start({ identity: other.identity, listen })
  again.net.setPeers([peerOptions(node, { keepConnected: false })])
  await network.until(() => isOpen(node, again))
})
