/** Goal: a role with a selector runs on the members that have its tags now, and on no others. */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { type Control, exportState, fenceOf, holdersOf, importState, type Member, type Role } from '../../src/index.ts'
import { checkUnderstood } from '../../src/previous.ts'
import { apply, enabling, founded } from '../fixtures/entries.ts'

const a = nodeId('a')
const b = nodeId('b')
const role = (control: Control): Role => control.roles.get('web') as Role
const tag = (control: Control, put: Readonly<Record<string, string>>, drop: readonly string[] = []) =>
  apply(control, 'member-tagged', { member: a, put, drop })
const enable = (control: Control, more: object = {}) =>
  apply(control, 'role-enabled', enabling('web', { selector: 'zone=ams', ...more }))

t.test('a role starts on a member that gets its tags, and stops when they change', async t => {
  const control = founded()
  t.equal(enable(control, { holders: 0 }).error, null)
  t.same(holdersOf(control, role(control)), [])
  t.same(tag(control, { zone: 'ams' }).changes, [{ type: 'roles-changed' }])
  t.same(holdersOf(control, role(control)), [a])
  t.same(tag(control, { disk: 'ssd' }).changes, [], 'other tags change nothing')
  tag(control, { zone: 'fra' })
  t.equal(fenceOf(control, 'web', a), null)
})

t.test('a member that loses the tags loses its grant, and gets none without them', async t => {
  const control = founded()
  enable(control, { holders: 1 })
  const grant = () =>
    apply(control, 'role-granted', {
      role: 'web',
      member: a,
      replaces: '',
      after: role(control).grantedIndex
    })
  t.match(grant().error, { code: 'HIVE_ROLE_HOLDER' })
  tag(control, { zone: 'ams' })
  t.equal(grant().error, null)
  const again = importState(JSON.parse(JSON.stringify(exportState(control))))
  t.same('code' in again ? again : exportState(again), exportState(control))
  tag(control, {}, ['zone'])
  t.equal(control.grants.size, 0)
})

t.test('named members run it as well, and an invalid selector is refused', async t => {
  const control = founded()
  enable(control, { holders: 0, members: [a] })
  t.same(holdersOf(control, role(control)), [a])
  t.match(enable(founded(), { selector: 'Zone=' }).error, { code: 'HIVE_FACT_MALFORMED' })
})

t.test('no selector is written beside a member of an older release', async t => {
  const control = founded()
  const body = enabling('web', { selector: 'zone=ams' })
  const member = { ...(control.members.get(a) as Member), version: '0.1.1' }
  control.members.set(a, member)
  t.equal(checkUnderstood(control, { type: 'role-enabled', body }), null)
  control.members.set(b, { ...member, id: b, name: 'b', version: '0.1.0' })
  t.match(checkUnderstood(control, { type: 'role-enabled', body }), { message: /an older one runs on b$/ })
  t.equal(checkUnderstood(control, { type: 'role-enabled', body: enabling('web') }), null)
})
