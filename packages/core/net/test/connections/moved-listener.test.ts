/** A running node moves its listener to another address. */
import t from 'tap'
import { probeAddresses } from '../../src/dialing/connect-probe.ts'
import { codeOf, testNetwork } from '../fixtures/test-network.ts'

t.test('a node that moves listens at the new address only', async t => {
  const { net } = await testNetwork(t).start()
  const before = net.addresses()
  await net.moveTo(['127.0.0.2:0'])
  t.same(
    net.addresses().map(address => address.split(':')[0]),
    ['127.0.0.2']
  )
  t.equal(await probeAddresses(net.addresses()), 'accepted')
  t.equal(await probeAddresses(before), 'refused')
})

t.test('a node keeps its listener if the new address is in use', async t => {
  const network = testNetwork(t)
  const { net } = await network.start()
  const other = await network.start()
  const before = net.addresses()
  t.equal(await codeOf(net.moveTo(other.net.addresses())), 'HIVE_NET_LISTEN')
  t.same(net.addresses(), before)
  t.equal(await probeAddresses(before), 'accepted')
})
