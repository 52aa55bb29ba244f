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
import { forwardersTo, unwrapTicket, wrapTicket } from '../../src/calls/forwarding.ts'
import { PeerCalls } from '../../src/calls/peer-calls.ts'
import { NO_HANDLERS } from '../../src/membership/join-preflight.ts'
import { NO_AUDIT } from '../fixtures/calls.ts'

const never = new AbortController().signal
const ASK = { role: 'shop', ask: 'x', deadlineMs: 1_000 }
const behindNat = new Set<NodeId>()

async function startNode() {
  const identity = await createIdentity()
  const kernel = { self: identity.id, control: start(), open: new Set<NodeId>(), conditions: new Map() }
  const calls = new PeerCalls(kernel, to => behindNat.has(to))
  const net = calls.connect(libp2pNet({ identity, listen: ['127.0.0.1:0'] }))({
    ...NO_HANDLERS,
    onOpened: peer => {
      kernel.open.add(peer)
    }
  })
  async function* echo(input: unknown, from: NodeId) {
    yield { answer: from }
    yield { answer: input }
  }
  calls.serve({ 'roll-call': () => true, 'role-ask': echo, api: echo } as never, NO_AUDIT)
  await net.start()
  t.teardown(() => net.stop())
  return { id: identity.id, kernel, calls, net }
}

const a = await startNode()
const b = await startNode()
const c = await startNode()
const nodes = [a, b, c]
for (const { net } of nodes) {
  net.setPeers(
    nodes.map(({ id }) => ({
      id,
      addresses: id === a.id ? a.net.addresses() : [],
      admitted: true,
      keepConnected: false
    }))
  )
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

const forward = (name: string, input: unknown = ASK) => b.calls.ask(a.id, 'forward', { node: c.id, name, input }, never)

t.test('the receiver sees the origin as its caller, and the whole answer arrives', async t => {
  const values = await Readable.from(b.calls.stream(c.id, 'role-ask', ASK, never)).toArray()
  t.strictSame(values, [{ answer: b.id }, { answer: ASK }])
  const read = { route: 'service-list', token: '', deadlineMs: 1_000 } as const
  t.strictSame(await b.calls.ask(c.id, 'api', read, never), { answer: b.id })
})

t.test('neither the origin, the voter nor the receiver lets secrets, tokens, code or a second hop pass', async t => {
  for (const name of ['secret-read', 'api', 'role-code-read', 'forward', 'forwarded'] as const) {
    const input = { token: 'secret' } as never
    await t.rejects(b.calls.ask(c.id, name, input, never), { code: 'HIVE_NET_NOT_CONNECTED' })
    await t.rejects(forward(name, input), { code: 'HIVE_API_BAD_REQUEST' })
    const forwarded = a.calls.ask(c.id, 'forwarded', { node: b.id, name, input }, never)
    await t.rejects(forwarded, { code: 'HIVE_API_BAD_REQUEST' })
  }
  await t.rejects(b.calls.ask(a.id, 'forward', null as never, never), { code: 'HIVE_API_BAD_REQUEST' })
})

t.test('a former voter is not believed, and forwards nothing', async t => {
  c.kernel.control.voters = []
  await t.rejects(forward('role-ask'), { code: 'HIVE_NET_REFUSED' })
  a.kernel.control.voters = []
  await t.rejects(forward('role-ask'), { code: 'HIVE_NET_NOT_CONNECTED' })
})

t.test('the receiver refuses an origin that is shut out, no member, or itself', async t => {
  setMember(c, b.id, { shutOutEpoch: 2 })
  for (const node of [b.id, 'stranger' as NodeId, c.id]) {
    const forwarded = a.calls.ask(c.id, 'forwarded', { node, name: 'role-ask', input: ASK }, never)
    await t.rejects(forwarded, { code: 'HIVE_NET_REFUSED' })
  }
})

t.test('a call to a member that is not connected passes through a voter', async t => {
  t.strictSame(forwardersTo(b.kernel, c.id), [a.id])
})

t.test('a tunnel reaches the role that has issued its ticket, over one hop', async t => {
  const ticket = randomUUID()
  const role = createServer(socket => socket.on('error', () => {}).pipe(socket)).listen(socketOf(ticket))
  t.teardown(() => {
    role.close()
  })
  const tunnel = await b.calls.tunnel({ actor: 'root', isAdmin: true }, c.id, ticket, never)
  t.equal(String(await once(tunnel, 'data')), ticket)
  tunnel.destroy()
  t.equal(unwrapTicket(wrapTicket(a.id, wrapTicket(c.id, ticket))), null)
})

t.test('across NAT, the errors of calls and tunnels have the names of nodes', async t => {
  const root = { actor: 'root', isAdmin: true }
  setMember(b, c.id, { name: 'home-office' })
  a.kernel.control.voters = []
  await t.rejects(b.calls.ask(c.id, 'role-ask', ASK, never), { message: new RegExp(c.id) })
  behindNat.add(c.id)
  t.teardown(() => behindNat.clear())
  const named = { code: 'HIVE_NET_NOT_CONNECTED', message: /home-office/ }
  await t.rejects(b.calls.ask(c.id, 'role-ask', ASK, never), named)
  await t.rejects(b.calls.stream(c.id, 'role-ask', ASK, never, root).next(), named)
  await t.rejects(b.calls.tunnel(root, c.id, randomUUID(), never), named)
})
