/** The parser of networks, compared with `BlockList` of Node. Nothing connects anywhere. */
import { BlockList, isIPv4 } from 'node:net'
import * as fc from 'fast-check'
import t from 'tap'
import { containsRange, hostBitsFlaw, parseRange } from '../../src/index.ts'

const SEEDED = { seed: 48, numRuns: 500 }
const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv4(address) ? 'ipv4' : 'ipv6')

const ipv4 = fc.array(fc.nat(255), { minLength: 4, maxLength: 4 })
const ipv6 = fc.array(fc.oneof(fc.nat(0xffff), fc.constant(0)), { minLength: 8, maxLength: 8 })
const dotted = (bytes: readonly number[]): string => bytes.join('.')
const grouped = (groups: readonly number[]): string => groups.map(group => group.toString(16)).join(':')

/** An address with a prefix, and a client that differs from it in one bit, so that both answers are common. */
const cases = fc.oneof(
  fc.tuple(ipv4, fc.nat(32), fc.nat(31), fc.constantFrom('', '::ffff:')).map(([bytes, prefix, bit, mapped]) => ({
    address: dotted(bytes),
    prefix,
    client: mapped + dotted(bytes.map((byte, at) => (at === bit >> 3 ? byte ^ (0x80 >> (bit & 7)) : byte)))
  })),
  fc.tuple(ipv6, fc.nat(128), fc.nat(127)).map(([groups, prefix, bit]) => ({
    address: grouped(groups),
    prefix,
    client: grouped(groups.map((group, at) => (at === bit >> 4 ? group ^ (0x8000 >> (bit & 15)) : group)))
  })),
  fc.record({ address: fc.ipV6(), prefix: fc.nat(128), client: fc.oneof(fc.ipV4(), fc.ipV6()) })
)

t.test('a network contains the same addresses as for Node, whatever its host bits', async () => {
  await fc.assert(
    fc.property(cases, ({ address, prefix, client }) => {
      const list = new BlockList()
      list.addSubnet(address, prefix, familyOf(address))
      const network = parseRange(`${address}/${prefix}`)
      return [client, address].every(one => containsRange(network, parseRange(one)) === list.check(one, familyOf(one)))
    }),
    SEEDED
  )
})

t.test('both corrections of host bits are accepted, and the second one is the same network', async () => {
  await fc.assert(
    fc.property(cases, ({ address, prefix }) => {
      const text = `${address}/${prefix}`
      const [, one = address, network = text] = /write (\S+) .* or (\S+) /.exec(hostBitsFlaw([text]) ?? '') ?? []
      const [given, corrected] = [parseRange(text), parseRange(network)]
      const isSame = containsRange(given, corrected) && containsRange(corrected, given)
      return one === address && isSame && hostBitsFlaw([one, network]) === null
    }),
    SEEDED
  )
})

t.test('host bits are refused only in new entries', async t => {
  t.equal(
    hostBitsFlaw(['local', '10.0.0.0/8', '203.0.113.7/3']),
    '203.0.113.7/3 has host bits set; write 203.0.113.7 for that one address, or 192.0.0.0/3 for the network'
  )
  t.match(hostBitsFlaw([' 2001:db8::7/32']), /write 2001:db8::7 .* or 2001:db8::\/32 /)
  t.equal(hostBitsFlaw(['203.0.113.7/3', '203.0.113.7/32', '::/0'], ['203.0.113.7/3']), null)
  t.match(hostBitsFlaw(['203.0.113.7/3', '203.0.113.7/2'], ['203.0.113.7/3']), /^203.0.113.7\/2 /)
})

t.test('other text is no network, and none is too strange', async t => {
  const others = ['', '/8', '10/8', '010.0.0.0/8', '10.0.0.0/', '10.0.0.0/33', '10.0.0.0/8/8', '10.0.0.0/-1', '::/129']
  for (const text of [...others, '10.0.0.1%eth0', '[::1]', 'db/8']) t.equal(parseRange(text), null, text)
  t.has(parseRange('fe80::1%eth0/64'), { address: 'fe80::1', family: 6, prefix: 64, hasHostBits: true })
  const text = fc.string({ unit: fc.constantFrom(...'019af:./% ') })
  await fc.assert(
    fc.property(text, one => void hostBitsFlaw([one])),
    SEEDED
  )
})
