/** Clients that connect and then stall do not keep members or joining nodes out. */
import type { TcpNetConnectOpts } from 'node:net'
import t from 'tap'
import { splitAddress } from '../../src/addresses.ts'
import { NET_LIMITS } from '../../src/limits.ts'
import { holdConnections } from '../fixtures/idle-connections.ts'
import { rawNode } from '../fixtures/raw-node.ts'
import { type TestNode, testNetwork } from '../fixtures/test-network.ts'

/** No timeout makes room in these tests. */
const PATIENT = { strangerTimeoutMs: 2 ** 30 }
const OPENINGS = {
  nothing: '',
  'one byte': '\x13',
  'the choice of TLS': '\x13/multistream/1.0.0\n\x0b/tls/1.0.0\n'
}

const portOf = ({ net }: TestNode, localAddress: string): TcpNetConnectOpts => ({
  ...splitAddress(net.addresses()[0] ?? ''),
  localAddress
})

for (const [what, opening] of Object.entries(OPENINGS)) {
  t.test(`a member and a joining node get in while five addresses hold connections that sent ${what}`, async t => {
    const network = testNetwork(t)
    const node = await network.start(PATIENT)
    const joining = await network.start()
    const member = await rawNode(t)
    const [address = ''] = node.net.addresses()
    node.net.setPeers([{ id: member.id, addresses: [], admitted: true, keepConnected: false }])
    for (const host of [2, 3, 4, 5, 6]) await holdConnections(t, portOf(node, `127.0.0.${host}`), 40, { opening })
    await member.dial(address)
    await network.until(() => node.connectionEvents.includes(`opened ${member.id}`))
    t.same([...(await joining.net.requestJoin(address, new Uint8Array([7]), 30_000)).reply], [7])
  })
}

t.test('an address with too many silent connections loses its oldest, and others keep theirs', async t => {
  const node = await testNetwork(t).start(PATIENT)
  const [other] = await holdConnections(t, portOf(node, '127.0.0.2'), 1)
  other?.resume()
  const [oldest] = await holdConnections(t, portOf(node, '127.0.0.3'), NET_LIMITS.waitingMax)
  if (oldest?.destroyed === false) await new Promise(resolve => oldest.resume().once('close', resolve))
  t.equal(other?.destroyed, false)
})
