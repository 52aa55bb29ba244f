/** Who may change the snapshots of a guest that an admin has closed to operators. */
import { ADMIN_ONLY_MARK } from '@hivemind/contracts'
import t from 'tap'
import { snapshotAsks } from '../../src/hypervisor/commands/disks.ts'
import { restoreVm } from '../../src/shared/vm.ts'

/** The guest has no snapshots, so a caller who is admitted is told that. */
async function change(ask: string, tags: object, isAdmin: boolean): Promise<unknown> {
  const guest = { place: { vm: { ...restoreVm('V1', 'web', {}), tags } }, snapshots: { list: async () => [] } }
  const asks = snapshotAsks(() => guest as never)
  const messages = asks[ask]?.answer({ vm: 'V1', snapshot: 'old' } as never, { caller: { isAdmin } } as never)
  return await (messages as AsyncGenerator<unknown>).next()
}

t.test('only an admin restores or removes a snapshot of an admin-only guest', async t => {
  for (const ask of ['restore', 'snapshot-remove']) {
    await t.rejects(change(ask, ADMIN_ONLY_MARK, false), /web is admin-only/)
    await t.rejects(change(ask, ADMIN_ONLY_MARK, true), /there is no snapshot/)
    await t.rejects(change(ask, {}, false), /there is no snapshot/)
  }
})
