/** What keeps a restored cluster from doing the work of its original. */
import { LIMITS, nodeId, wallMs } from '@hivemind/base'
import t from 'tap'
import { apply, enabling, founded } from '../../../../core/control/test/fixtures/entries.ts'
import { fitsHold, restoredWork } from '../../src/backup/paused-work.ts'

t.test('a state with the most resources has no room for the hold', async t => {
  const control = founded()
  apply(control, 'role-enabled', enabling('mailer'))
  const fits = (): boolean =>
    fitsHold(control, restoredWork(control, nodeId('n')), { reason: '', actor: 'root', at: wallMs(1) })
  t.ok(fits())
  Object.defineProperty(control.resources, 'size', { value: LIMITS.resourcesMax })
  t.notOk(fits())
})
