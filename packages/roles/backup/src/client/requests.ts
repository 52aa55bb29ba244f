/** Requests to the role that makes backups. */
import type { RoleReply, RoleRequest } from '@hivemind/api'
import { type Context, throwIfInterrupted, usageError } from '@hivemind/command'
import { valueIn } from '@hivemind/command/roles'
import { BACKUP_ROLE, type BackupEntry, type BackupProgress } from '@hivemind/contracts'

/** How long a command waits for the role to start. */
export const READY_MS = 120_000

type Request = Pick<RoleRequest, 'ask' | 'input' | 'reads' | 'reason'>

export const hasBackupRole = async (context: Context): Promise<boolean> =>
  (await (await context.client()).call('role-list', {})).items.some(({ name }) => name === BACKUP_ROLE)

export async function askBackupRole(context: Context, request: Request): Promise<RoleReply> {
  const {
    globals: { timeout: deadlineMs },
    io: { stop: signal }
  } = context
  const client = await context.client()
  return await client.askRole({ role: BACKUP_ROLE, signal, deadlineMs, ...request }).catch(async (error: unknown) => {
    if (await hasBackupRole(context)) throw error
    throw usageError('backups are not enabled', 'An admin enables them with: hivemind backup enable REPOSITORY')
  })
}

/** Send a request, and show its progress. @returns the backup, if the request has made one */
export async function followBackup(context: Context, request: Request): Promise<BackupEntry | undefined> {
  const answer = await askBackupRole(context, request)
  if (answer.type === 'reply') return undefined
  let backup: BackupEntry | undefined
  for await (const row of answer.rows) {
    const progress = valueIn(row) as BackupProgress
    if ('backup' in progress) backup = progress.backup
    else if (progress.isNote === true) context.progress.print(progress.text)
    else context.progress.step(progress.text)
  }
  throwIfInterrupted(context.io.stop, 'A backup that has already started continues: hivemind backup list')
  return backup
}

/** @param name - of a subject; by default all */
export async function listBackups(context: Context, name?: string): Promise<readonly BackupEntry[]> {
  const answer = await askBackupRole(context, { ask: 'backup-list', input: { name }, reads: true })
  return (answer.type === 'reply' ? answer.reply.item.answer : []) as unknown as readonly BackupEntry[]
}
