/** Networks whose frames may cross the internet as clear text. Pure. */
import { addressesOf, type Problem } from '@hivemind/role'
import { contains } from '../../shared/network.ts'
import { numberOf, parseSubnet } from '../../shared/subnet.ts'
import type { PlacementView } from '../view.ts'

/** What the internet does not route, and sites use: RFC 1918, 6598, 1122, 3927 and 2544. */
const PRIVATE = [
  '10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', '127.0.0.0/8', '169.254.0.0/16', '198.18.0.0/15'
].flatMap(text => parseSubnet(text) ?? [])

export function clearNetworkProblems (
  { networks, nodeAddresses, members }: Pick<PlacementView, 'networks' | 'nodeAddresses' | 'members'>
): readonly Problem[] {
  return networks.filter(({ encrypted }) => encrypted !== true).flatMap(({ id, name }): readonly Problem[] => {
    const nodes = nodeAddresses.filter(({ network }) => network === id).flatMap(({ node }) => members.get(node) ?? [])
    const exposed = nodes.filter(member => {
      // The VXLAN uses the first IPv4 address.
      const host = addressesOf(member).find(address => numberOf(address) !== null)
      return host !== undefined && !PRIVATE.some(subnet => contains({ subnet }, host))
    }).map(member => member.name).sort()
    return nodes.length < 2 || exposed.length === 0 ? [] : [{
      type: 'network-unencrypted', object: `network/${name}`, severity: 'warning', adminOnly: true,
      cause: `network ${name} is not encrypted, and crosses the public addresses of ${exposed.slice(0, 5).join(', ')}` +
        `${exposed.length > 5 ? ' and others' : ''}: anyone on the path can read and forge its frames`,
      remedy: 'Move its guests to an encrypted one: hivemind network add NAME SUBNET --encrypted'
    }]
  })
}
