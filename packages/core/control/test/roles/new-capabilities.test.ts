/** A shipped role with a new capability writes what its earlier code would misread. */
import t from 'tap'
import { checkUnderstood, isTooOld } from '../../src/index.ts'
import { apply, enabling, founded } from '../fixtures/entries.ts'

for (const [capability, before, since] of [
  ['nginx.admin-rules/1', '0.1.5', '0.1.6'],
  ['deployer.rule-owners/1', '0.1.5', '0.1.6'],
  ['host.instance-ids/1', '0.1.6', '0.1.7'],
  ['hypervisor.present-memory/1', '0.1.6', '0.1.7'],
  ['backup.needed-space/1', '0.1.6', '0.1.7'],
  ['fleet.retire-nodes/1', '0.1.7', '0.1.8'],
  ['fleet.teardown/1', '0.1.8', '0.1.9'],
  ['backup.rotated-folders/1', '0.1.8', '0.1.9'],
  ['deployer.private-programs/1', '0.1.8', '0.1.9'],
  ['hypervisor.long-arguments/1', '0.1.7', '0.1.8'],
  ['hypervisor.transient-memory/1', '0.1.7', '0.1.8'],
  ['hypervisor.kept-writes/1', '0.1.8', '0.1.9']
] as const) {
  const role = enabling('web', { performs: ['web.pages/1', capability] })

  t.test(`a manifest with ${capability} waits for members of earlier releases`, async t => {
    for (const type of ['role-enabled', 'role-update-begun'])
      t.equal(checkUnderstood(founded(), { type, body: role })?.code, 'HIVE_UPGRADE_PENDING', type)
  })

  t.test(`a node of ${before} can join until a role has ${capability}`, async t => {
    const control = founded()
    t.equal(apply(control, 'role-enabled', enabling('other', { performs: ['web.pages/1'] })).error, null)
    t.notOk(isTooOld(control, before))
    t.equal(apply(control, 'role-enabled', role).error, null)
    t.ok(isTooOld(control, before))
    t.notOk(isTooOld(control, since))
  })
}
