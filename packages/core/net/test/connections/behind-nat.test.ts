/** Goal: a peer behind NAT is never dialled, and still gets the connections that other peers get. */
import { once } from 'node:events'
import t, { type Test } from 'tap'
import { startRelay } from '../fixtures/relay.ts'
import { isOpen, peerOptions, readAll, testNetwork } from '../fixtures/test-network.ts'

const never = new AbortController().signal

/** The router counts the connections that the hidden node makes. */
async function behindRouter(t: Test) {
  const network = testNetwork(t, { keepaliveMs: 3_600_000 })
  const voter = await network.start()
  const hidden = await network.start()
  const router = await startRelay(t, voter.net.addresses()[0] ?? '')
  for (const { net } of [voter, hidden]) net.setBehindNat(new Set([hidden.id]))
  voter.net.setPeers([peerOptions(hidden)])
  const dial = async (): Promise<void> => {
    hidden.net.setPeers([peerOptions(voter, { addresses: [router.address] })])
    await network.until(() => isOpen(voter, hidden) && isOpen(hidden, voter))
  }
  return { network, voter, hidden, router, dial }
}

t.test('a call does not dial a peer behind NAT, which is dialled again once it has left', async t => {
  const { network, voter, hidden } = await behindRouter(t)
  t.equal(await voter.net.connectsPromptly(hidden.id, never), false)
  await t.rejects(readAll(voter.net.call(hidden.id, Buffer.of(1), never)), /is behind NAT/)
  voter.net.setBehindNat(new Set())
  await network.until(() => isOpen(voter, hidden))
  t.equal(await voter.net.connectsPromptly(hidden.id, never), true)
})

t.test('a peer behind NAT dials the connection for the tunnels to it', async t => {
  const { voter, hidden, router, dial } = await behindRouter(t)
  await dial()
  const echoes = await Promise.all(
    Array.from({ length: 20 }, async () => {
      const tunnel = await voter.net.tunnel(hidden.id, Buffer.of(1), never)
      tunnel.write('x')
      return String(await once(tunnel, 'data'))
    })
  )
  t.equal(echoes.join(''), 'x'.repeat(20))
  t.equal(router.connections(), 2)
})

t.test('frames leave a connection that the router has dropped, without waiting for a keepalive', async t => {
  const { network, voter, hidden, router, dial } = await behindRouter(t)
  await dial()
  hidden.net.send(voter.id, 'swim', Buffer.of(1))
  await network.until(() => voter.received.length === 1)
  for (const end of ['client', 'server'] as const) router.dropFrom(end)
  hidden.net.setPeers([])
  hidden.net.setPeers([peerOptions(voter)])
  await network.until(() => isOpen(hidden, voter))
  hidden.net.send(voter.id, 'swim', Buffer.of(2))
  await network.until(() => voter.received.length === 2)
  voter.net.send(hidden.id, 'swim', Buffer.of(3))
  await network.until(() => hidden.received.length === 1)
  t.strictSame(voter.connectionEvents, [`opened ${hidden.id}`])
})
