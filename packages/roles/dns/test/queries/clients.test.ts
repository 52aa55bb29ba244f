import t from 'tap'
import { ClientFilter, nodeAddressTest, rangesOf } from '../../src/addresses.ts'
import { initialConfig, config as schema } from '../../src/config.ts'
import { StatusTable } from '../../src/queries/status-records.ts'
import { socketAddress } from '../../src/serving/libc.ts'
import { decode, encodeQuery } from '../dns-messages.ts'
import { responder } from '../fixture.ts'

/** Addresses that may query, as text and as the bytes of a datagram's sender. */
function allowed(ranges: readonly string[] | undefined, addresses: readonly string[]): readonly string[] {
  const filter = new ClientFilter(ranges)
  const byText = addresses.filter(address => filter.allows(address))
  const byBytes = addresses.filter(address => filter.allowsSockaddr(socketAddress(address, 53), 0))
  t.same(byBytes, byText)
  return byText
}

t.test('ranges end at any bit, and hold IPv4 addresses in IPv6 ones', async t => {
  const ranges = ['10.1.2.0/23', '192.0.2.7', 'fd00:1::/33']
  const inside = ['10.1.2.0', '10.1.3.255', '192.0.2.7', '::ffff:10.1.2.9', 'fd00:1:7fff::1']
  const outside = ['10.1.1.255', '10.1.4.0', '192.0.2.6', '::ffff:9.9.9.9', 'fd00:1:8000::1', '::']
  t.same(allowed(ranges, [...inside, ...outside]), inside)
  t.same(allowed(undefined, ['203.0.113.1', '2001:db8::1']), ['203.0.113.1', '2001:db8::1'])
})

t.test('"local" means private addresses and the networks of the node', async t => {
  const inside = ['127.0.0.1', '10.9.8.7', '172.31.0.1', '192.168.1.1', '::1', 'fe80::1', 'fd12::1']
  t.same(allowed(rangesOf(['local']), [...inside, '172.32.0.1', '203.0.113.1', '2001:db8::1']), inside)
})

t.test('"local" includes the addresses of all nodes, since name servers check each other', async t => {
  const status = new StatusTable()
  const host = (...addresses: readonly string[]) => ['b', { name: 'b', seq: null, addresses }] as const
  const change = status.unchanged
  status.apply({ ...change, versions: [host('203.0.113.2', '2001:db8::2')] })
  const filter = new ClientFilter(rangesOf(['local']), nodeAddressTest(['local'], status))
  const allows = (address: string): boolean => {
    t.equal(filter.allowsSockaddr(socketAddress(address, 53), 0), filter.allows(address), address)
    return filter.allows(address)
  }
  t.same(['203.0.113.2', '2001:db8::2', '203.0.113.3'].map(allows), [true, true, false])
  status.apply({ ...change, versions: [host('203.0.113.3')] })
  t.same(['203.0.113.2', '203.0.113.3'].map(allows), [false, true])
  status.apply({ ...change, versions: [['b', null]] })
  t.notOk(allows('203.0.113.3'))
  t.equal(nodeAddressTest(['10.0.0.0/8'], status), undefined)
})

t.test('a new server admits "local", and an existing one still admits everybody', async t => {
  t.same(initialConfig(schema.parse({})), { clients: ['local'] })
  t.same(initialConfig(schema.parse({ listen: { a: '10.0.0.1:53', '*': '[::]:53' } })), { clients: ['local'] })
  t.same(initialConfig(schema.parse({ listen: '203.0.113.1:53' })), { clients: ['local'] })
  t.equal(schema.parse({ listen: '0.0.0.0:53' }).clients, undefined)
})

t.test('other clients are refused over UDP and TCP, but a secondary may query', async t => {
  const server = responder({ clients: ['10.0.0.0/8'], transfers: { allow: ['192.0.2.1'], key: null } })
  const rcode = (address: string, transport: 'udp' | 'tcp'): string => {
    const [packet = Buffer.alloc(0)] = server.respond(encodeQuery('a.node.hive.test A'), address, transport, 0)
    return decode(packet).head.split(' ')[0] ?? ''
  }
  for (const transport of ['udp', 'tcp'] as const)
    t.same(
      ['10.0.0.9', '203.0.113.9', '10.0.0.9', '192.0.2.1'].map(address => rcode(address, transport)),
      ['NOERROR', 'REFUSED', 'NOERROR', 'NOERROR']
    )
})
