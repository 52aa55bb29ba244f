/** What keeps a restored cluster from doing the work of its original. */
import { LIMITS, nodeId, wallMs } from '@hivemind/base'
import t from 'tap'
import { fitsHold, restoredWork } from '../../src/backup/paused-work.ts'
import { LoggedCluster } from '../why/logged-cluster.ts'

t.test('a state with the most resources has no room for the hold', async t => {
  const { control } = await LoggedCluster.found(t)
  const work = { ...restoredWork(control, nodeId('n')), rolesOnHold: ['mailer'] }
  const fits = (): boolean => fitsHold(control, work, { reason: '', actor: 'root', at: wallMs(1) })
  t.ok(fits())
  Object.defineProperty(control.resources, 'size', { value: LIMITS.resourcesMax })
  t.notOk(fits())
})
