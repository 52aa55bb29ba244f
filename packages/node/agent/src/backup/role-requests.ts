/** Answers `context.backup` of a role. */
import { writeFile } from 'node:fs/promises'
import { HivemindError, type NodeId } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import { BACKUP_REQUESTS } from '@hivemind/role/protocol'
import { errorOf } from '../errors.ts'
import type { RoleRequestHandler } from '../roles/role-requests.ts'

export interface BackupRequestsNeeds {
  readonly self: { readonly id: NodeId }
  readonly control: () => Pick<Control, 'voters'>
  readonly backup: {
    readonly create: (deadlineMs: number) => Promise<AsyncIterable<Uint8Array>>
    readonly recoveryKeys: () => readonly string[]
  }
}

/** For the applied state to reach the disk. */
const DURABLE_MS = 30_000

export function backupRequests ({ self, control, backup }: BackupRequestsNeeds): Record<string, RoleRequestHandler> {
  const guarded = (answer: (input: unknown) => unknown): RoleRequestHandler => ({ role }, input) => {
    if (role.user === undefined && control().voters.includes(self.id)) return answer(input)
    const message = `role ${role.id} can back up the cluster only on a voter, and without --user`
    throw new HivemindError(errorOf('HIVE_SECRET_DENIED', message))
  }
  return {
    [BACKUP_REQUESTS.recoveryKeys]: guarded(backup.recoveryKeys),
    [BACKUP_REQUESTS.save]: guarded(async file =>
      await writeFile(String(file), await backup.create(DURABLE_MS), { flag: 'wx', mode: 0o600 }))
  }
}
