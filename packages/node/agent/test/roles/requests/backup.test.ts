/** Which roles get the recovery key and a backup of the cluster. */
import type { NodeId } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import t from 'tap'
import { backupRequests, type RoleCaller } from '../../../src/roles/requests/role-requests.ts'

const request = (name: 'backup-save' | 'recovery-keys', node: string, user?: string): unknown =>
  backupRequests({
    self: { id: node as NodeId, name: node },
    control: () => ({ voters: ['voter' as NodeId] }) as unknown as Control,
    backup: {
      recoveryKeys: () => ['key'],
      create: async () => {
        throw new Error('it was not refused')
      }
    }
  })[name]({ role: { id: 'saver', user } } as RoleCaller, null)

t.test('only a role that runs as the agent on a voter gets backups and recovery keys', async t => {
  t.same(request('recovery-keys', 'voter'), ['key'])
  for (const name of ['recovery-keys', 'backup-save'] as const) {
    t.throws(() => request(name, 'member'), { code: 'HIVE_SECRET_DENIED' })
    t.throws(() => request(name, 'voter', 'www-data'), { code: 'HIVE_SECRET_DENIED' })
  }
})
