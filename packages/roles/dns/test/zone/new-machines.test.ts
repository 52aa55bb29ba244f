/** The services of a new machine are in DNS when it was reached, and those for clients at its public address. */
import { availabilityOf, serviceAddresses } from '@hivemind/role'
import t from 'tap'
import { Machines } from '../../src/zone/machines.ts'
import { host, service } from '../fixture.ts'

const NODE = host('px-1', { addresses: ['10.0.0.9'] })
const SERVICES = [service('proxy', { port: 2_222 }), service('app', { port: 8_010 }), service('db', { port: 5_432 })]

t.test('the state of a machine in the fleet decides how its services are offered', async t => {
  const machines = new Machines()
  const publicPorts = ['2222/tcp', '5432/udp', '8000-8099']
  const table = [
    [{ state: 'joined' }, '10.0.0.9 10.0.0.9 10.0.0.9'],
    [{ state: 'joined', reached: false }, ''],
    [{ state: 'ready', reached: true, publicAddress: '203.0.113.9', publicPorts }, '203.0.113.9 203.0.113.9 10.0.0.9'],
    [{ state: 'ready', reached: true, publicAddress: 'none', publicPorts }, '10.0.0.9 10.0.0.9 10.0.0.9']
  ] as const
  for (const [definition, addresses] of table) {
    const row = { id: 'R1', kind: 'machine', name: NODE.name, definition, tags: {}, parent: '', keys: [], version: 1 }
    t.equal(machines.set(row.id, row), NODE.name)
    const offered = machines.servicesOf(NODE.name, SERVICES).filter(one => availabilityOf(NODE, one) !== null)
    t.equal(offered.flatMap(one => serviceAddresses(NODE, one)).join(' '), addresses)
  }
})
