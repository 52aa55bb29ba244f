/**
 * The order in which inbound handshakes begin. All clients of a test arrive in one iteration of the event loop, right
 * after another handshake has begun.
 *
 * Own process: it replaces the clock.
 */
import type { MultiaddrConnection } from '@libp2p/interface'
import { multiaddrConnectionPair } from '@libp2p/utils'
import t, { type Test } from 'tap'
import { toMultiaddr } from '../../src/addresses.ts'
import { HandshakeQueue } from '../../src/connections/handshake-queue.ts'
import { NET_LIMITS } from '../../src/limits.ts'

const MEMBER = '2001:db8:0:0:0:0:0:7'

interface Busy {
  /** Let a client connect, and send some bytes. */
  connect(name: string, host: string, bytes?: number): MultiaddrConnection
  /** Wait until each client that has sent something is in one of the lists. */
  outcome(): Promise<{ readonly begun: readonly string[]; readonly refused: readonly string[] }>
  readonly clock: { ms: number }
}

function busyQueue(t: Test): Busy {
  const queue = new HandshakeQueue(host => host === MEMBER)
  const begun = [] as string[]
  const refused = [] as string[]
  const decisions = [] as Array<Promise<unknown>>
  const clock = { ms: 0 }
  t.capture(performance, 'now', () => clock.ms)
  const connect: Busy['connect'] = (name, host, bytes = 1) => {
    const [, connection] = multiaddrConnectionPair()
    connection.remoteAddr = toMultiaddr(`${host}:7400`)
    const decision = queue.wait(connection).then(mayBegin => (mayBegin ? begun : refused).push(name))
    if (bytes > 0) decisions.push(decision)
    connection.pause()
    connection.push(new Uint8Array(bytes))
    if (connection.status === 'open') connection.resume()
    return connection
  }
  connect('first', '192.0.2.99')
  const outcome: Busy['outcome'] = async () => {
    await Promise.all(decisions)
    return { begun: begun.filter(name => name !== 'first'), refused }
  }
  return { connect, outcome, clock }
}

t.test('sources take turns, and the newest connection of each begins first', async t => {
  const { connect, outcome } = busyQueue(t)
  for (const name of ['a1', 'a2', 'a3']) connect(name, '192.0.2.1')
  for (const name of ['b1', 'b2']) connect(name, `[2001:db8:1::${name}]`)
  connect('c1', '192.0.2.3')
  t.same((await outcome()).begun, ['a3', 'b2', 'c1', 'a2', 'b1', 'a1'])
})

t.test('the address of a member waits for one turn at most, also beside strangers in its own network', async t => {
  const { connect, outcome } = busyQueue(t)
  for (let host = 1; host < 20; host++) connect('stranger', `192.0.2.${host}`)
  connect('member', '[2001:db8::7]')
  for (let count = 0; count < 5; count++) connect('neighbour', '[2001:db8::8]')
  t.same((await outcome()).begun.slice(0, 2).toSorted(), ['member', 'stranger'])
})

t.test('members behind one address keep their places beside many sources of silent connections', async t => {
  const { connect, outcome } = busyQueue(t)
  for (let count = 0; count < NET_LIMITS.waitingMax; count++) connect('silent', `198.51.100.${count % 256}`, 0)
  for (let count = 0; count < 20; count++) connect('member', '[2001:db8::7]')
  t.same((await outcome()).begun, Array(20).fill('member'))
})

t.test('connections that are silent, closed or too talkative get no turn', async t => {
  const { connect, outcome } = busyQueue(t)
  connect('silent', '192.0.2.1', 0)
  connect('closed', '192.0.2.2').abort(new Error('the client has given up'))
  connect('talkative', '192.0.2.3', NET_LIMITS.waitingBytesMax + 1)
  connect('ready', '192.0.2.4')
  t.same(await outcome(), { begun: ['ready'], refused: ['closed', 'talkative'] })
})

t.test('a connection that has waited too long is closed without a handshake', async t => {
  const { connect, outcome, clock } = busyQueue(t)
  connect('late', '192.0.2.1')
  clock.ms += NET_LIMITS.handshakeWaitMsMax + 1
  connect('fresh', '192.0.2.2')
  t.same(await outcome(), { begun: ['fresh'], refused: ['late'] })
})

t.test('the listener can accept many connections between the beginnings of two handshakes', async t => {
  const { connect, outcome } = busyQueue(t)
  connect('second', '192.0.2.1')
  let iterations = 0
  // Each iteration outlasts the interval between handshakes, as on a node that is short of CPU time.
  const iterate = (): void => {
    iterations++
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, NET_LIMITS.handshakeIntervalMs)
    next = setImmediate(iterate)
  }
  let next = setImmediate(iterate)
  await outcome()
  clearImmediate(next)
  t.ok(iterations >= NET_LIMITS.yieldIterations - 1, `${iterations} iterations`)
})
