/**
 * Goal: what a later release adds to the log is written only when every member understands it. Method: the
 * test registers one entry type as new in 0.1.9, instead of the real additions.
 *
 * Own process: later files need the real additions.
 */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { type Control, exportState, heldBack, importState, precheck } from '../src/index.ts'
import { checkUnderstood } from '../src/previous.ts'
import { ADDITIONS, type Addition, isTooOld } from '../src/stored.ts'
import { apply, asking, draftOf, founded } from './fixtures/entries.ts'

const tagging: Addition = { name: 'tagging members', since: '0.1.9', isIn: ({ type }) => type === 'member-tagged' }
t.before(() => {
  ;(ADDITIONS as Addition[]).splice(0, ADDITIONS.length, tagging)
})

const tagged = draftOf('member-tagged', { member: 'a', put: {}, drop: [] })
const runs = (control: Control, member: string, version: string, boot: number) =>
  apply(control, 'member-moved', { member: member as never, boot, addresses: ['x:1'], version, signature: 'ab' }).error

function twoMembers(): Control {
  const control = founded()
  apply(control, 'join-requested', asking('J1', 'b'))
  apply(control, 'join-approved', { request: 'J1', by: 'operator' })
  return control
}

t.test('the leader refuses it until the last member, voter or not, is upgraded', async t => {
  const control = twoMembers()
  t.equal(runs(control, 'a', '0.1.9', 1), null)
  t.match(precheck(control, tagged), {
    code: 'HIVE_UPGRADE_PENDING',
    retry: 'yes',
    message: 'tagging members needs release 0.1.9 on every node, and an older one runs on b'
  })
  t.same(heldBack(control), [{ name: 'tagging members', since: '0.1.9', behind: ['b'] }])
  t.equal(precheck(control, draftOf('event-appended', { event: 'x', payload: 1 })), null, 'other entries are written')
  t.equal(runs(control, 'b', '0.1.10', 1), null)
  t.equal(precheck(control, tagged), null)
  t.same(heldBack(control), [])
  t.equal(runs(control, 'b', '0.1.8', 2), null)
  t.match(precheck(control, tagged), { code: 'HIVE_UPGRADE_PENDING' }, 'also after a node went back')
})

t.test('a node that does not understand it can join until it is used for the first time', async t => {
  const control = twoMembers()
  for (const id of ['a', 'b']) runs(control, id, '0.1.9', 1)
  t.notOk(isTooOld(control, '0.1.8'), 'although every member could use it')
  t.notOk('releases' in exportState(control))
  apply(control, 'member-tagged', { member: nodeId('a'), put: {}, drop: [] })
  const first = control.appliedIndex
  apply(control, 'member-tagged', { member: nodeId('a'), put: {}, drop: [] })
  t.ok(isTooOld(control, '0.1.8'))
  t.notOk(isTooOld(control, '0.1.9-rc.1'))
  t.same([...control.releases.values()], [{ id: '0.1.9', addition: 'tagging members', index: first }])
  const restored = importState(JSON.parse(JSON.stringify(exportState(control))))
  t.ok(!('code' in restored) && isTooOld(restored, '0.1.8'), 'also after a restart')
})

t.test('what a role writes counts as well', async t => {
  const fact = { type: 'member-tagged', body: {} }
  t.match(checkUnderstood(twoMembers(), { type: 'role-wrote', body: { fact } }), { code: 'HIVE_UPGRADE_PENDING' })
})
