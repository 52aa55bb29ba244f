/**
 * Goal: the bundled agent interoperates with other libp2p nodes, although the code for that is not in the bundle.
 * Method: a real agent, and libp2p nodes that support one encrypter each.
 */
import t from 'tap'
import { noise, rawNode, tls } from '../../packages/core/net/test/fixtures/raw-node.ts'
import { startSite } from '../rig/index.ts'

t.test('a libp2p node connects with Noise and with TLS', async t => {
  const site = await startSite({ t })
  const { address } = site.a
  for (const [encrypter, name] of [
    [noise(), '/noise'],
    [tls(), '/tls/1.0.0']
  ] as const) {
    const { dial } = await rawNode(t, [encrypter])
    const connection = await dial(address)
    t.same([connection.encryption, connection.status], [name, 'open'])
  }
})
