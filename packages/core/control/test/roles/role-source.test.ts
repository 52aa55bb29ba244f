/** Goal: the state names every archive that a role needs: for its version, for an update, and for a rollback. */
import { type Index, nodeId } from '@hivemind/base'
import t from 'tap'
import { archivesOf, type Control, exportState, importState, type Role, type RoleSource } from '../../src/index.ts'
import { apply, enabling, founded, secretHash } from '../fixtures/entries.ts'

const archive = (name: string): RoleSource => ({ type: 'archive', at: secretHash(name), packedFrom: `/src/${name}` })
const web = (control: Control): Role => control.roles.get('web') as Role
const enable = (control: Control, source: RoleSource, from: number, version = '1.0.0') =>
  apply(control, 'role-enabled', enabling('web', { source, from, version })).error
const names = (control: Control): readonly string[] =>
  archivesOf(web(control)).map(hash => Buffer.from(hash.replace(/(00)+$/, '').padEnd(4, '0'), 'hex').toString())

t.test('the version before is kept for a rollback, and only that one', async t => {
  const control = founded()
  t.equal(enable(control, archive('v1'), 0), null)
  t.same(names(control), ['v1'])
  enable(control, archive('v1'), 1)
  t.equal(web(control).previous, undefined, 'new settings are no new version')
  enable(control, archive('v2'), 2, '2.0.0')
  t.match(web(control).previous, { version: '1.0.0', source: archive('v1') })
  enable(control, archive('v3'), 3)
  t.same(names(control), ['v3', 'v2'])
  enable(control, { type: 'path', at: '/src/v4' }, 4)
  t.same(names(control), ['v3'])
  enable(control, archive('v5'), 5)
  t.equal(web(control).previous, undefined, 'what is at a path now may be something else')
  const again = importState(JSON.parse(JSON.stringify(exportState(control))))
  t.same('code' in again ? again : exportState(again), exportState(control))
})

t.test('a rolling update needs the old and the new archive, until it is over or aborted', async t => {
  for (const go of [true, false]) {
    const control = founded()
    enable(control, archive('v0'), 0)
    enable(control, archive('v1'), 1)
    apply(control, 'role-granted', { role: 'web', member: nodeId('a'), replaces: '', after: 2 as Index })
    const { from: _from, members: _members, ...spec } = enabling('web', { source: archive('v2'), version: '2.0.0' })
    t.equal(apply(control, 'role-update-begun', { ...spec, from: 2 }).error, null)
    t.same(names(control), ['v1', 'v2', 'v0'])
    if (go) apply(control, 'role-update-reported', { role: 'web', member: nodeId('a'), revision: 3, problem: '' })
    else apply(control, 'role-update-decided', { role: 'web', revision: 3, go })
    t.same(names(control), go ? ['v2', 'v1'] : ['v1', 'v0'])
  }
})

t.test('the source of a role is a path, a package, or the hash of an archive', async t => {
  const control = founded()
  for (const [type, at] of [
    ['archive', '../../etc'],
    ['archive', 'AB'.repeat(32)],
    ['url', 'x']
  ])
    t.match(enable(control, { type, at } as RoleSource, 0), { code: 'HIVE_FACT_MALFORMED' }, at ?? '')
  t.equal(control.roles.size, 0)
})
