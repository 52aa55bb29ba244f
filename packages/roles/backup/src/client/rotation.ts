/** The repository's part of `hivemind secret rotate`. */
import { EXIT, type ExitCode } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { BACKUP_ROLE, ROTATED_FOLDERS } from '@hivemind/contracts'
import { followBackup, listBackups } from './requests.ts'

/** Make a backup that the new recovery key opens, since the admin may discard the old key afterwards. */
export async function backUpWithNewKey(context: Context): Promise<ExitCode> {
  const partial = (text: string): ExitCode => {
    context.progress.failed(text)
    return EXIT.partial
  }
  try {
    const { items: roles } = await (await context.client()).call('role-list', {})
    const role = roles.find(({ name }) => name === BACKUP_ROLE)
    if (role === undefined || (await listBackups(context, 'cluster')).length === 0) return EXIT.ok
    await followBackup(context, { ask: 'app-backup', input: { name: 'cluster' } })
    if (role.performs.includes(ROTATED_FOLDERS)) return EXIT.ok
    return partial('the old key also opens new backups of volumes, until you run hivemind upgrade finish')
  } catch (error) {
    return partial(`keep the old key, since no backup can be opened with the new one yet: ${(error as Error).message}`)
  }
}
