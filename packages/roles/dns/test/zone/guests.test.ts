/** The log decides which hypervisor may report a guest, and with which names and addresses. */
import { GUEST_NETWORKS, type NamedGuest } from '@hivemind/contracts'
import type { ResourceRow, StateChanges } from '@hivemind/role'
import t from 'tap'
import { Directory } from '../../src/directory.ts'
import { role } from '../../src/index.ts'
import { CONFIG } from '../fixture.ts'

const row = (kind: string, name: string, definition: ResourceRow['definition'], parent = ''): ResourceRow => ({
  id: `R${name}`,
  kind,
  name,
  definition,
  tags: {},
  parent,
  keys: [],
  version: 1
})
const MACHINE = row('vm', 'Web_1', { aliases: ['pool'], networks: [{ network: 'lan', address: '10.1.0.5' }] }, 'a')
const REPLICA = row('vm', 'db', { replica: {}, networks: [{ network: 'shop.back', address: '10.2.0.5' }] }, 'a')
const LAN = row('network', 'lan', { subnet: '10.1.0.0/24' })
const LOG = [MACHINE, REPLICA, LAN, row('network', 'shop.back', { subnet: '10.2.0.0/24' })]
const NONE = { put: [], drop: [] }

const guest = ({ id }: Pick<ResourceRow, 'id'>, ...addresses: string[]): NamedGuest => ({
  id,
  names: ['claimed'],
  addresses,
  isConfirmed: true
})

/** @returns a function that applies further changes, and lists the guests that have records */
function reported(origin: string, ...guests: NamedGuest[]): (changes?: Partial<StateChanges>) => string[] {
  const directory = new Directory(CONFIG)
  const facts = GUEST_NETWORKS.encode({ guests })
  directory.apply({
    capabilities: role.manifest.performs,
    members: { put: ['a', 'b'].map(id => ({ id, name: id, addresses: [], reachable: true })), drop: [] },
    resources: { put: LOG, drop: [] },
    feeds: { put: [{ topic: GUEST_NETWORKS.name, origin, boot: 1, seq: 1, at: 1, facts }], drop: [] }
  })
  return changes => {
    directory.apply({ members: NONE, resources: NONE, feeds: NONE, ...changes })
    directory.commit(() => 1)
    return directory.hosts.flatMap(host => host.guests ?? []).map(({ names, addresses }) => `${names} ${addresses}`)
  }
}

t.test('a guest has the names of the log, and only its own node reports it', async t => {
  t.strictSame(reported('a', guest(MACHINE, '10.1.0.5'), guest({ id: 'R0' }, '10.1.0.6'))(), ['web-1,pool 10.1.0.5'])
  t.strictSame(reported('b', guest(MACHINE, '10.1.0.5'))(), [])
})

t.test('only a guest that is no replica keeps a former address, and not in the network of an application', async t => {
  const addresses = ['10.1.0.9', '10.2.0.5', '10.2.0.9']
  t.strictSame(reported('a', guest(REPLICA, ...addresses))(), ['db 10.2.0.5'])
  t.strictSame(reported('a', guest(MACHINE, ...addresses))(), ['web-1,pool 10.1.0.9'])
})

t.test('a report is judged again when the log changes', async t => {
  const after = reported('b', guest(MACHINE, '10.1.0.5', '10.3.0.5'))
  const put = (one: ResourceRow): string[] => after({ resources: { put: [one], drop: [] } })
  t.strictSame(after(), [])
  t.strictSame(put({ ...MACHINE, parent: 'b' }), ['web-1,pool 10.1.0.5,10.3.0.5'])
  t.strictSame(put(row('network', 'blog.back', { subnet: '10.3.0.0/24' })), ['web-1,pool 10.1.0.5'])
  t.strictSame(after({ resources: { put: [], drop: [MACHINE.id] } }), [])
})

t.test('guests keep their names while the manifest of an earlier release withholds the log', async t => {
  const after = reported('a', guest(MACHINE, '10.1.0.5'))
  t.strictSame(after({ capabilities: [], resources: { put: [], drop: LOG.map(({ id }) => id) } }), ['claimed 10.1.0.5'])
  t.strictSame(after({ capabilities: role.manifest.performs }), [])
})
