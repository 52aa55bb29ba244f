import t from 'tap'
import { overlapProblem } from '../../../src/hypervisor/networks/plan.ts'
import { parseSubnet } from '../../../src/shared/subnet.ts'

const eth0 = { ifindex: 2, ifname: 'eth0', mtu: 1_500, flags: [], addr_info: [{ local: '10.0.0.1', prefixlen: 24 }] }
const problemOf = (subnet: string, nameServer: string): string | null =>
  overlapProblem({ name: 'lan', subnet: parseSubnet(subnet) } as never, new Map([['eth0', eth0]]), [nameServer])

t.test('a network of guests does not cut a node off from its name server', async t => {
  t.match(problemOf('10.0.0.128/25', '10.0.0.254'), /has its name server 10\.0\.0\.254 on eth0/)
  t.equal(problemOf('10.0.0.128/25', '10.0.0.53'), null)
  t.equal(problemOf('10.20.0.0/16', '10.20.0.53'), null, 'a guest may be the name server')
})
