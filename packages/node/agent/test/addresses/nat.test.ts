/** Goal: the leader finds exactly the members behind NAT, and the table tells each node whom it need not dial. */
import { join } from 'node:path'
import { createIdentity } from '@hivemind/net'
import t from 'tap'
import { NatDiscovery } from '../../src/addresses/nat-discovery.ts'
import { decodeNatTable, encodeNatTable, hiddenNodes } from '../../src/addresses/nat-table.ts'

const newId = async () => (await createIdentity()).id
const A = await newId()
const B = await newId()
const C = await newId()
const D = await newId()
const ROUTER = '203.0.113.7'
const folder = t.testdir()

/** The table that the leader gives to b, and whether it has dialled b for that. */
async function discover({ seenAs = ROUTER, isDialable = false, hasAddress = false as boolean | null }) {
  const members = new Map([[B, { id: B, addresses: ['192.168.1.2:7400'] }]])
  let dials = 0
  const discovery = new NatDiscovery({
    kernel: {
      self: A,
      leadsFrom: 1,
      control: { members, voters: [A] },
      advertised: new Map(),
      uncommittedAddresses: new Map()
    },
    calls: { ask: async () => hasAddress },
    net: {
      peers: () => [{ id: B, connected: true, remoteAddress: `${seenAs}:50000` }],
      setBehindNat() {},
      async findAddressError() {
        dials++
        return isDialable ? undefined : 'no answer'
      }
    },
    directory: { file: (name: string) => join(folder, name), writeFile() {} },
    log: { info() {} }
  } as never)
  await discovery.handlers['nat-table'](null, B, new AbortController().signal)
  return [discovery.table.get(B), dials]
}

t.test('a member is behind NAT if it comes from a foreign address and cannot be dialled', async t => {
  t.strictSame(await discover({}), [ROUTER, 1])
  t.strictSame(await discover({ seenAs: '192.168.1.2' }), [undefined, 0], 'it comes from its advertised address')
  t.strictSame(await discover({ seenAs: '127.0.0.1' }), [undefined, 0], 'it is on this machine')
  t.strictSame(await discover({ isDialable: true }), [undefined, 1], 'its port is forwarded')
  t.strictSame(await discover({ hasAddress: true }), [undefined, 1], 'it advertises a wrong address')
  t.strictSame(await discover({ hasAddress: null }), [undefined, 1], 'it has stopped')
})

t.test('a node dials its neighbours and the voters, and no other node behind NAT', async t => {
  const table = new Map([
    [B, ROUTER],
    [C, ROUTER],
    [D, '203.0.113.8']
  ])
  t.strictSame([...hiddenNodes(table, A, [A])], [B, C, D])
  t.strictSame([...hiddenNodes(table, B, [A])], [B, D])
  t.strictSame([...hiddenNodes(table, A, [A, D])], [B, C])
})

t.test('a table keeps only node IDs with IP addresses', async t => {
  const table = new Map([
    [B, ROUTER],
    [C, '2001:db8::1']
  ])
  t.strictSame(decodeNatTable(encodeNatTable(table)), table)
  for (const text of ['', 'null', '[1]', JSON.stringify({ b: ROUTER, [B]: 'example.com', [C]: 7 })])
    t.equal(decodeNatTable(text).size, 0, text)
})
