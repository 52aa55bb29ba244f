/** Cleans up after a role whose process did not: starts its code once more, only for `release`. */
import { isCompatible, type ReleaseReason } from '@hivemind/role/protocol'
import type { WorkedRole } from './cleanup-records.ts'
import type { DesiredState, RoleSupervisorNeeds } from './desired-state.ts'
import { PendingCalls } from './pending-calls.ts'
import { RoleMessages } from './role-messages.ts'
import { RoleProcess } from './role-process.ts'
import { RunningActions } from './running-actions.ts'
import { StateUpdates } from './state-updates.ts'

/** @returns why it could not clean up; null when it did */
export async function cleanUp (
  needs: RoleSupervisorNeeds, { role, fence }: WorkedRole, reason: ReleaseReason,
  control: DesiredState['control']
): Promise<string | null> {
  const { self, main, directory, log, topics } = needs
  const { account, path } = await needs.prepare(role)
  const messages = new RoleMessages(needs, new PendingCalls(), new RunningActions(() => {}))
  const { promise, resolve } = Promise.withResolvers<string | null>()
  const process = new RoleProcess({
    role: role.id, main, directory, account, log,
    received (message) {
      switch (message.type) {
        case 'hello': {
          const { name, version } = message.manifest
          if (name !== role.id || !isCompatible(version, role.version))
            return resolve(`its code is ${name} ${version} now, expected ${role.id} ${role.version}`)
          const updates = new StateUpdates()
          for (let rows = updates.next(control, topics, role.watches); rows !== null;) {
            process.send(rows)
            rows = updates.next(control, topics, role.watches)
          }
          return process.revoke(reason, fence)
        }
        case 'unfit': return resolve(`${message.refusal.code}: ${message.refusal.message}`)
        case 'revoked': return resolve(null)
        case 'log': case 'propose': case 'request': case 'publish': case 'observe': case 'answered': case 'acted':
          messages.receive(message, { role, control, isWorking: false }, answer => process.send(answer))
      }
    },
    exited: end => resolve([end, ...process.lastLines.slice(-1)].join('; '))
  })
  process.send({ type: 'begin', path, self, cluster: control.cluster, config: { ...role.config } })
  try {
    return await promise
  } finally { process.kill('it has cleaned up') }
}
