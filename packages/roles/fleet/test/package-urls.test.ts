/** Where new machines look for their package. */
import { SERVED_PACKAGE } from '@hivemind/contracts'
import type { RoleState } from '@hivemind/role'
import t from 'tap'
import { selectView } from '../src/view.ts'

t.test('a new machine tries the nodes behind NAT last', async t => {
  const members = [
    { id: 'a', name: 'home', reachable: true, addresses: ['10.0.0.2:7400'], isBehindNat: true },
    { id: 'b', name: 'cloud', reachable: true, addresses: ['203.0.113.7:7400'] },
    { id: 'c', name: 'lost', reachable: false, addresses: ['203.0.113.8:7400'] }
  ]
  const facts = { sha256: 'f'.repeat(64), port: 7_480 }
  const feeds = members.map(({ id }) => ({ topic: SERVED_PACKAGE.name, origin: id, facts }))
  const { packages } = selectView({ members, feeds, resources: [] } as unknown as RoleState)
  t.same(
    packages.map(url => new URL(url).hostname),
    ['203.0.113.7', '10.0.0.2']
  )
})
