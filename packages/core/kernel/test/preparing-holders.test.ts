/** Elected roles prefer members that are prepared, but are never held back by those that are not. */
import { type NodeId, nodeId } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import t from 'tap'
import { apply, asking, enabling, founded } from '../../control/test/fixtures/entries.ts'
import { nextGrant } from '../src/assignments/role-assignment.ts'

t.test('an elected role goes to a preparing member only if no prepared one can take it', async t => {
  const control = founded()
  apply(control, 'role-enabled', enabling('firewall', { holders: 0, prepares: true }))
  apply(control, 'join-requested', asking('r1', 'b'))
  apply(control, 'join-approved', { request: 'r1', by: 'operator' })
  for (const role of ['first', 'second']) apply(control, 'role-enabled', enabling(role))
  const { grantedIndex: after } = control.roles.get('first') as Role
  apply(control, 'role-granted', { role: 'first', member: nodeId('a'), replaces: '', after })
  const next = (failedOn: (id: NodeId) => number | null = () => null) =>
    nextGrant(control, control.roles.get('second') as Role, failedOn, () => 'connected')?.member
  t.equal(next(), 'a', 'although a has more roles')
  t.equal(
    next(id => (id === 'a' ? 7 : null)),
    'b',
    'the role has just failed on a'
  )
  apply(control, 'member-drained', { member: nodeId('a'), draining: true })
  t.equal(next(), 'b')
})
