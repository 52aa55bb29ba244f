/** Elected roles prefer members that are prepared, but are never held back by those that are not. */
import { type NodeId, nodeId } from '@hivemind/base'
import { type Role, start } from '@hivemind/control'
import t from 'tap'
import { nextGrant } from '../src/assignments/role-assignment.ts'

t.test('an elected role goes to a preparing member only if no prepared one can take it', async t => {
  const control = start()
  const [a, b] = [nodeId('a'), nodeId('b')]
  control.voters = [a, b]
  control.members.set(a, { id: a } as never).set(b, { id: b, setup: {} } as never)
  control.grants.set('other/a', { role: 'other', member: a } as never)
  const role = { id: 'lead', holders: 1, members: [], proposes: { events: [], resources: [] } } as unknown as Role
  const next = (failedOn: (id: NodeId) => number | null = () => null) =>
    nextGrant(control, role, failedOn, () => 'connected')?.member
  t.equal(next(), a, 'although a has more roles')
  t.equal(
    next(id => (id === a ? 7 : null)),
    b,
    'the role has just failed on a'
  )
  control.members.set(a, { id: a, drainedIndex: 5 } as never)
  t.equal(next(), b)
})
