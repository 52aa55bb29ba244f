/**
 * Goal: calls and tunnels between two members without a connection pass through a voter, and nothing else does. Method:
 * three real networks on loopback, of which b and c have only the address of the voter a.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { Readable } from 'node:stream'
import type { NodeId } from '@hivemind/base'
import { start } from '@hivemind/control'
import { createIdentity, libp2pNet } from '@hivemind/net'
import { socketOf } from '@hivemind/system/tunnel'
import t from 'tap'
import { FORWARD, FORWARDED, forwardersTo, unwrapTicket, wrapTicket } from '../../src/calls/forwarding.ts'
import { PeerCalls } from '../../src/calls/peer-calls.ts'
import { NO_HANDLERS } from '../../src/membership/join-preflight.ts'
import { connectRollCall } from '../../src/membership/roll-call.ts'

const never = new AbortController().signal
const behindNat = new Set<NodeId>()

async function startNode () {
  const identity = await createIdentity()
  const kernel = { self: identity.id, control: start(), open: new Set<NodeId>(), conditions: new Map() }
  const calls = new PeerCalls(kernel, to => behindNat.has(to))
  const net = calls.connect(libp2pNet({ identity, listen: ['127.0.0.1:0'] }))({
    ...NO_HANDLERS, onOpened: peer => { kernel.open.add(peer) }
  })
  connectRollCall(kernel, calls)
  for (const name of ['role-ask', 'secret-read', 'role-code-read', 'api'])
    calls.handle(name, async function * (input, from) { yield from; yield input })
  await net.start()
  t.teardown(() => net.stop())
  return { id: identity.id, kernel, calls, net }
}

const [a, b, c] = [await startNode(), await startNode(), await startNode()]
const nodes = [a, b, c]
for (const { net } of nodes) {
  net.setPeers(nodes.map(({ id }) =>
    ({ id, addresses: id === a.id ? a.net.addresses() : [], admitted: true, keepConnected: false })))
}
for (const { calls } of [b, c]) await calls.ask(a.id, 'roll-call', null, never)

const setMember = ({ kernel }: typeof a, id: NodeId, fields = {}): unknown =>
  kernel.control.members.set(id, { id, version: '0.1.5', ...fields } as never)

t.beforeEach(() => {
  for (const node of nodes) {
    node.kernel.control.voters = [a.id]
    for (const { id } of nodes) setMember(node, id)
  }
})

const forward = (name: string, input: unknown = null) => b.calls.ask(a.id, FORWARD, { node: c.id, name, input }, never)

t.test('the receiver sees the origin as its caller, and the whole answer arrives', async t => {
  const values = await Readable.from(b.calls.call(c.id, 'role-ask', { ask: 'x' }, never)).toArray()
  t.strictSame(values, [b.id, { ask: 'x' }])
  t.equal(await b.calls.ask(c.id, 'api', { token: '' }, never), b.id)
})

t.test('neither the origin, the voter nor the receiver lets secrets, tokens, code or a second hop pass', async t => {
  for (const name of ['secret-read', 'api', 'role-code-read', FORWARD, FORWARDED]) {
    const input = { token: 'secret' }
    await t.rejects(b.calls.ask(c.id, name, input, never), { code: 'HIVE_NET_NOT_CONNECTED' })
    await t.rejects(forward(name, input), { code: 'HIVE_API_BAD_REQUEST' })
    await t.rejects(a.calls.ask(c.id, FORWARDED, { node: b.id, name, input }, never), { code: 'HIVE_API_BAD_REQUEST' })
  }
  await t.rejects(b.calls.ask(a.id, FORWARD, null, never), { code: 'HIVE_API_BAD_REQUEST' })
})

t.test('a former voter is not believed, and forwards nothing', async t => {
  c.kernel.control.voters = []
  await t.rejects(forward('role-ask'), { code: 'HIVE_NET_REFUSED' })
  a.kernel.control.voters = []
  await t.rejects(forward('role-ask'), { code: 'HIVE_NET_NOT_CONNECTED' })
})

t.test('the receiver refuses an origin that is shut out, no member, or itself', async t => {
  setMember(c, b.id, { shutOutEpoch: 2 })
  for (const node of [b.id, 'stranger', c.id])
    await t.rejects(a.calls.ask(c.id, FORWARDED, { node, name: 'role-ask' }, never), { code: 'HIVE_NET_REFUSED' })
})

t.test('nothing passes through or to a node of 0.1.4', async t => {
  t.strictSame(forwardersTo(b.kernel, c.id), [a.id])
  for (const { id } of [a, c]) {
    setMember(b, id, { version: '0.1.4' })
    t.strictSame(forwardersTo(b.kernel, c.id), [])
    setMember(b, id)
  }
})

t.test('a tunnel reaches the role that has issued its ticket, over one hop', async t => {
  const ticket = randomUUID()
  const role = createServer(socket => socket.on('error', () => {}).pipe(socket)).listen(socketOf(ticket))
  t.teardown(() => { role.close() })
  const tunnel = await b.calls.tunnel({ actor: 'root', isAdmin: true }, c.id, ticket, never)
  t.equal(String(await once(tunnel, 'data')), ticket)
  tunnel.destroy()
  t.equal(unwrapTicket(wrapTicket(a.id, wrapTicket(c.id, ticket))), null)
})

t.test('across NAT, the errors of calls and tunnels have the names of nodes', async t => {
  const root = { actor: 'root', isAdmin: true }
  setMember(b, c.id, { name: 'home-office' })
  a.kernel.control.voters = []
  await t.rejects(b.calls.ask(c.id, 'role-ask', null, never), { message: new RegExp(c.id) })
  behindNat.add(c.id)
  t.teardown(() => behindNat.clear())
  const named = { code: 'HIVE_NET_NOT_CONNECTED', message: /home-office/ }
  await t.rejects(b.calls.ask(c.id, 'role-ask', null, never), named)
  await t.rejects(b.calls.callFor(root, c.id, 'role-ask', null, never).next(), named)
  await t.rejects(b.calls.tunnel(root, c.id, randomUUID(), never), named)
})
