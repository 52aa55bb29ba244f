/** A node with many peers dials a few at a time, and those that it watches at once. Real sockets on 127.0.0.1. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { createIdentity, libp2pNet, type NetEvents, type PeerOptions } from '../../src/index.ts'
import { NET_LIMITS } from '../../src/limits.ts'

const EVENTS: NetEvents = {
  onFrame() {},
  onOpened() {},
  onClosed() {},
  onGone() {},
  onLog() {},
  async onJoinRequest() {
    return new Uint8Array(1)
  },
  async onPull() {},
  async onCall() {}
}

t.test('unwatched peers that do not answer take turns, and delay no watched one', async t => {
  const sockets = new Map<number, Socket>()
  const peers: PeerOptions[] = []
  const count = NET_LIMITS.unwatchedDialsMax * 2
  for (let at = 0; at <= count; at++) {
    const server = createServer(socket =>
      sockets.set(
        at,
        socket.on('error', () => {})
      )
    ).listen(0, '127.0.0.1')
    t.teardown(() => {
      server.close()
    })
    await once(server, 'listening')
    const addresses = [`127.0.0.1:${(server.address() as AddressInfo).port}`]
    peers.push({
      id: (await createIdentity()).id,
      addresses,
      admitted: true,
      keepConnected: true,
      watched: at === count
    })
  }
  const net = libp2pNet({ identity: await createIdentity(), listen: [] })(EVENTS)
  t.teardown(async () => {
    for (const socket of sockets.values()) socket.destroy()
    await net.stop()
  })
  net.setPeers(peers)
  await net.start()
  await until(() => sockets.has(count) && sockets.size > NET_LIMITS.unwatchedDialsMax)
  await delay(NET_LIMITS.dialBackoffMsMin * 2) // Every first dial is due by then.
  const failed = net.peers().filter(({ counters }) => counters.dialsFailed > 0).length
  t.ok(sockets.size <= NET_LIMITS.unwatchedDialsMax + 1 + failed, `${sockets.size} were dialled`)
  for (const socket of sockets.values()) socket.destroy()
  await until(() => sockets.size > count)
  t.pass('the others follow')
})
