/** A shipped role with a capability of 0.1.6 writes what its code of 0.1.5 would misread. */
import t from 'tap'
import { checkUnderstood, isTooOld } from '../../src/index.ts'
import { apply, enabling, founded } from '../fixtures/entries.ts'

for (const capability of ['nginx.admin-rules/1', 'deployer.rule-owners/1']) {
  const role = enabling('web', { performs: ['web.pages/1', capability] })

  t.test(`a manifest with ${capability} waits for members of earlier releases`, async t => {
    for (const type of ['role-enabled', 'role-update-begun'])
      t.equal(checkUnderstood(founded(), { type, body: role })?.code, 'HIVE_UPGRADE_PENDING', type)
  })

  t.test(`a node of 0.1.5 can join until a role has ${capability}`, async t => {
    const control = founded()
    t.equal(apply(control, 'role-enabled', enabling('other', { performs: ['web.pages/1'] })).error, null)
    t.notOk(isTooOld(control, '0.1.5'))
    t.equal(apply(control, 'role-enabled', role).error, null)
    t.ok(isTooOld(control, '0.1.5'))
    t.notOk(isTooOld(control, '0.1.6'))
  })
}
