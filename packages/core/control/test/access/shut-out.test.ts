/** Goal: only an admin's decision lets in a member that is shut out, and a bump never costs the quorum for that. */
import { epoch, nodeId } from '@hivemind/base'
import t from 'tap'
import { type Control, exportState, importState, isTooOld, precheck, readmissionRequests } from '../../src/index.ts'
import { apply, asking, claimOf, draftOf, founded, secretHash, token } from '../fixtures/entries.ts'

const [a, b, c, d] = [nodeId('a'), nodeId('b'), nodeId('c'), nodeId('d')] as const

/** The voters a, b and c, and the plain member d. */
function cluster(): Control {
  const control = founded()
  for (const id of [b, c, d]) {
    apply(control, 'join-requested', asking(`J${id}`, id, null, id !== d))
    apply(control, 'join-approved', { request: `J${id}`, by: 'operator' })
  }
  apply(control, 'voters-changed', { voters: [a, b, c], learners: [] })
  return control
}

const bump = (control: Control, ...absent: readonly string[]): string | undefined =>
  apply(control, 'epoch-bumped', { from: control.epoch, absent: absent.map(nodeId) }).error?.code
const waiting = (control: Control): readonly string[] => readmissionRequests(control).map(({ claim }) => claim.name)

t.test('neither later bumps nor a snapshot change who is shut out', async t => {
  const control = cluster()
  bump(control, c, d, 'stranger')
  const requests = readmissionRequests(control)
  t.strictSame(waiting(control), ['c', 'd'])
  apply(control, 'epoch-bumped', { from: control.epoch })
  bump(control, d)
  t.equal(control.epoch, 4)
  t.strictSame(readmissionRequests(importState(exportState(control)) as Control), requests)
})

t.test('an approval lets in one member, and does not count after the next bump', async t => {
  const control = cluster()
  const approve = () => apply(control, 'member-readmitted', { member: d, since: epoch(2) }).error?.code
  bump(control, c, d)
  t.equal(approve(), undefined)
  t.strictSame(waiting(control), ['c'])
  bump(control, d)
  t.equal(approve(), 'HIVE_REQUEST_DECIDED')
})

t.test('a token admits neither the member nor its successor', async t => {
  const control = cluster()
  bump(control, d)
  const accusers = [{ id: a, missed: 1, denied: 0, silentTicks: 1, connected: false }]
  apply(control, 'member-failed', { member: d, incarnation: 0, observers: 1, accusers })
  apply(control, 'token-created', token('T', { uses: 2 }))
  apply(control, 'join-requested', asking('J1', d, 'T'))
  apply(control, 'join-approved', { request: 'J1', by: 'token' })
  apply(control, 'join-requested', { ...asking('J2', 'e', 'T'), claim: claimOf('e', 'd'), replaces: true })
  t.equal(apply(control, 'join-approved', { request: 'J2', by: 'token' }).error?.code, 'HIVE_MEMBER_SHUT_OUT')
  t.strictSame(waiting(control), ['d'])
})

t.test('a bump is refused if the remaining voters may be no quorum', async t => {
  const control = cluster()
  t.equal(bump(control, b, c), 'HIVE_EPOCH_QUORUM')
  t.equal(bump(control, c), undefined)
  t.equal(bump(control, b), 'HIVE_EPOCH_QUORUM', 'those of an earlier bump count')
  apply(control, 'voter-wanted', { member: d })
  t.equal(bump(control, d), 'HIVE_EPOCH_QUORUM', 'a future voter may be needed')
  t.strictSame([control.epoch, waiting(control)], [2, ['c']])
})

t.test('a removed member cannot be approved', async t => {
  const control = cluster()
  bump(control, d)
  apply(control, 'member-removed', { member: d })
  t.strictSame(waiting(control), [])
  t.equal(apply(control, 'member-readmitted', { member: d, since: epoch(2) }).error?.code, 'HIVE_MEMBER_UNKNOWN')
})

t.test('a recovery lets in only the voters that it names', async t => {
  const control = cluster()
  bump(control, c, d)
  apply(control, 'cluster-recovered', {
    how: 'recovery',
    plan: secretHash('plan'),
    from: epoch(2),
    lineage: 1,
    survivor: claimOf(a),
    voters: [a, c],
    lost: [b]
  })
  t.strictSame(waiting(control), ['d'])
})

t.test('the option needs 0.1.4 on every member, also on later ones', async t => {
  const control = cluster()
  t.equal(precheck(control, draftOf('epoch-bumped', { from: 1 })), null)
  t.equal(precheck(control, draftOf('epoch-bumped', { from: 1, absent: [] }))?.code, 'HIVE_UPGRADE_PENDING')
  bump(control, d)
  t.ok(isTooOld(control, '0.1.3'))
})
