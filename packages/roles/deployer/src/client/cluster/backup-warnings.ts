/** Warns of backup schedules that nothing carries out. `apply` cannot enable that role, which needs a repository. */
import type { Warning } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { askWarnings, withRetries } from '@hivemind/command/roles'
import type { Project } from '@hivemind/compose'
import { BACKUP_ROLE } from '@hivemind/contracts'
import { someOf } from '../../lists.ts'
import { warningOf } from '../../warning-types.ts'
import { NOT_ORDERED } from './requests.ts'

const NOT_ENABLED = {
  cause: 'backups are not enabled',
  remedy: 'An admin must choose where they go: hivemind backup enable REPOSITORY --recovery-key-file FILE'
}

export async function backupWarnings(context: Context, { services }: Project): Promise<readonly Warning[]> {
  const names = new Set(services.flatMap(({ spec }) => spec.volumes).flatMap(one => (one.backup ? one.name : [])))
  if (names.size === 0) return []
  const client = await context.client()
  const { items: roles } = await withRetries(context, NOT_ORDERED, async () => await client.call('role-list'))
  const isEnabled = roles.some(({ name }) => name === BACKUP_ROLE)
  const reasons = isEnabled ? await askWarnings(client, BACKUP_ROLE) : [NOT_ENABLED]
  return reasons.map(({ cause, remedy }) =>
    warningOf('no-repository', `nothing backs up ${someOf([...names])}: ${cause}. ${remedy}`)
  )
}
