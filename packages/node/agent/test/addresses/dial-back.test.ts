/** A node that is no member cannot make this agent connect to any host but its own. */
import { nodeId } from '@hivemind/base'
import type { Net, PeerStatus } from '@hivemind/net'
import t from 'tap'
import { dialBack } from '../../src/addresses/reachability.ts'

const MEMBER = nodeId('a')
const STRANGER = nodeId('b')
const OWN = ['127.0.0.1:7400']

function recordingNet(): { readonly dialled: string[]; readonly net: Pick<Net, 'peers' | 'findAddressError'> } {
  const dialled: string[] = []
  return {
    dialled,
    net: {
      peers: () => [{ id: MEMBER, admitted: true } as PeerStatus],
      async findAddressError(_, addresses) {
        dialled.push(...addresses)
        return undefined
      }
    }
  }
}

t.test('a remote non-member cannot make the agent dial its own machine', async t => {
  const { net, dialled } = recordingNet()
  t.match(await dialBack(net, STRANGER, '192.0.2.7:50000')(OWN), { result: 'unchecked', reason: /from 192.0.2.7/ })
  t.match(await dialBack(net, STRANGER, '127.0.0.1:50000')([]), { result: 'unchecked' })
  t.same(dialled, [])
})

t.test('a stranger is dialled at the host from which it asks, and a member at any address', async t => {
  const { net, dialled } = recordingNet()
  t.same(await dialBack(net, STRANGER, '127.0.0.1:50000')(OWN), { result: 'reached', reason: '' })
  t.same(await dialBack(net, MEMBER, '192.0.2.7:50000')(OWN), { result: 'reached', reason: '' })
  t.same(dialled, [...OWN, ...OWN])
})
