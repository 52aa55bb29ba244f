/** The ID of a registered instance gives it none of the rights of a guest. */
import type { RoleState } from '@hivemind/role'
import t from 'tap'
import { config } from '../../src/config.ts'
import { membersOf } from '../../src/routes/groups.ts'
import { instanceAt } from '../../src/routes/instance.ts'
import { selectOffers } from '../../src/selection/offers.ts'
import { selectView } from '../../src/view.ts'

const fact = { port: 80, protocol: 'tcp', tags: [], health: 'passing', registered: true }
const state: RoleState = {
  self: { id: 'a', name: 'a' },
  resources: [],
  degraded: false,
  members: [{ id: 'a', name: 'a', addresses: ['10.0.0.1:7400'], reachable: true }],
  feeds: [{ topic: 'services', origin: 'a', boot: 1, seq: 1, at: 0, facts: { 'service/shop/replica1': fact } }]
}

t.test('a group that lists a guest does not admit a registered instance with the same ID', async t => {
  const { targetRule, ownGuests } = selectView(state, config.parse({}))
  const instances = selectOffers(state, targetRule).map(({ host, port, node, name, tags }) => ({
    ...instanceAt(host, port, node),
    name,
    tags
  }))
  const admitted = (listed: string) =>
    membersOf({ groups: [{ name: 'new', weight: 1, instances: [listed] }] }, instances).map(({ name }) => name)
  t.strictSame([admitted('replica1'), admitted('a'), ownGuests], [[], ['replica1.a'], []])
})
