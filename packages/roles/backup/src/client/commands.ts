/** `hivemind backup enable`, `backup list` and `app backup`. */

import { EXIT, formatSize } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import { announce } from '@hivemind/command/input'
import { formatCount, reasonOf, reasonOption, renderTable, showOrWatch } from '@hivemind/command/output'
import { awaitReady, hasMoved, withRetries } from '@hivemind/command/roles'
import { BACKUP_ROLE, type BackupEntry, conversionPauses } from '@hivemind/contracts'
import { warningOf } from '../health/warning-types.ts'
import { awaitSchedules, fetchCoverage, reportGaps } from './coverage.ts'
import { keysFileOption, readExactRecoveryKey, readRepository } from './repository.ts'
import { followBackup, hasBackupRole, listBackups, READY_MS } from './requests.ts'
import { requireFinishedUpgrade } from './stored.ts'

export const backupEnable = defineCommand({
  name: 'backup enable',
  about: 'Choose a backup repository, and back up the cluster to it.',
  details:
    'Backups cover the cluster, the images of serving releases, and all volumes and virtual machines with a backup ' +
    'schedule. The first time, it also turns on daily backups for applications that have no schedule. Their services ' +
    'stop while their volumes are converted, and exit code 10 means that some of their data has no backup. Run it again to change the keys or the location, or to let a restored cluster write backups. Requires ' +
    'an admin.',
  examples: [
    'hivemind backup enable s3:https://s3.example.com/backups --keys-file s3.env --recovery-key-file recovery.key',
    'hivemind backup enable sftp:backup@vault.example.com:/srv/backups --recovery-key-file recovery.key'
  ],
  operands: [
    { name: 'REPOSITORY', about: 's3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or a path that all nodes share.' }
  ],
  options: {
    'keys-file': keysFileOption,
    'hypervisor-keys-file': {
      ...keysFileOption,
      about: 'Separate keys with fewer permissions, for hypervisors to use.'
    },
    'recovery-key-file': { kind: 'text', value: 'FILE', about: 'File with the recovery key; - for stdin.' },
    'read-only': { kind: 'flag', about: 'Use the repository only for restores; never create or delete backups.' },
    'forget-missing': {
      kind: 'flag',
      about: 'Forget backups that are missing from the repository, and accept damaged ones.'
    },
    yes: {
      kind: 'flag',
      short: 'y',
      about:
        'Do not ask before pausing services. After a restore or --read-only, confirm that no other cluster writes there.'
    },
    reason: reasonOption
  },
  async run({ operands: [given = ''], options }, context) {
    const { 'hypervisor-keys-file': hypervisorFile, 'read-only': readOnly, yes, reason } = options
    const { location, keys } = readRepository(given, options['keys-file'])
    const input = {
      location,
      keys,
      readOnly,
      yes,
      forgetMissing: options['forget-missing'],
      recoveryKey: await readExactRecoveryKey(context, options['recovery-key-file']),
      ...(hypervisorFile !== undefined && { hypervisorKeys: readRepository(given, hypervisorFile).keys })
    }
    const coverage = readOnly ? null : await fetchCoverage(context)
    const isFirst = coverage?.hasRepository === false
    if (isFirst) await announce(context, warningOf('conversion', conversionPauses(coverage.applications)), { yes })
    if (!(await hasBackupRole(context))) {
      const client = await context.client()
      await requireFinishedUpgrade(client)
      context.progress.hint(`$ hivemind role enable ${BACKUP_ROLE}`)
      const body = { source: { type: 'package', at: BACKUP_ROLE } as const, ...reasonOf(reason) }
      const {
        item: { role }
      } = await client.call('role-enable', { body })
      const code = await awaitReady(context, role, READY_MS)
      if (code !== EXIT.ok) return code
    }
    const backup = (await followBackup(context, { ask: 'backup-enable', input, ...reasonOf(reason) })) ?? null
    const isComplete = !isFirst || (await backUpByDefault(context))
    context.output.show({
      kind: 'BackupsEnabled',
      item: { repository: location, readOnly, backup },
      text: () =>
        backup === null ? `the cluster only reads ${location}` : `backups go to ${location}\n${summaryOf(backup)}`
    })
    return isComplete ? EXIT.ok : EXIT.partial
  }
})

/** Make the first backups that the default schedule brings. @returns whether they cover all of their applications */
async function backUpByDefault(context: Context): Promise<boolean> {
  const applications = (await awaitSchedules(context)).filter(({ takesDefault }) => takesDefault)
  for (const { app } of applications.filter(({ hasSchedules }) => hasSchedules)) {
    const backup = await orderBackup(context, `app/${app}`, false)
    if (backup !== undefined) context.progress.done(summaryOf(backup))
  }
  return !reportGaps(context, applications)
}

/** A drain moves the role, whose next holder does not know of the order. */
const orderBackup = async (context: Context, name: string, detach: boolean): Promise<BackupEntry | undefined> =>
  await withRetries(
    context,
    'A backup that has already started continues.',
    async () => await followBackup(context, { ask: 'app-backup', input: { name, detach } }),
    hasMoved
  )

export const backupList = defineCommand({
  name: 'backup list',
  about: 'List the backups in the repository, newest first.',
  examples: ['hivemind backup list', 'hivemind backup list shop'],
  operands: [{ name: 'APP', about: 'An application, volume/NAME, vm/NAME, or cluster.', optional: true }],
  options: {},
  watches: true,
  async run({ operands: [name] }, context) {
    return await showOrWatch(context, async () => {
      const items = await listBackups(context, name)
      return {
        kind: 'BackupList',
        items,
        text: style =>
          renderTable(
            {
              columns: [
                { title: 'OF' },
                { title: 'TIME' },
                { title: 'FILES', right: true },
                { title: 'SIZE', right: true },
                { title: 'NEW', right: true },
                { title: 'CONTENT', cut: true }
              ],
              rows: items.map(backup => [
                backup.subject,
                new Date(backup.at).toISOString(),
                formatCount(backup.files),
                formatSize(backup.bytes),
                formatSize(backup.addedBytes),
                contentOf(backup)
              ]),
              empty: name === undefined ? 'no backups' : `no backups of ${name}`
            },
            style
          )
      }
    })
  }
})

export const appBackup = defineCommand({
  name: 'app backup',
  role: BACKUP_ROLE,
  about: 'Back up an application now, while it runs.',
  details:
    'It saves the volumes that have a backup schedule, the images of the serving release, and then the cluster. ' +
    'Afterwards the repository contains everything needed to restore on new machines. Exit code 10 means that it leaves out ' +
    'a volume or host path for which the file does not say "backup: none". Requires an operator.',
  examples: ['hivemind app backup shop', 'hivemind app backup volume/uploads --detach'],
  operands: [{ name: 'APP', about: 'An application, volume/NAME, vm/NAME, or cluster.' }],
  options: { detach: { kind: 'flag', about: 'Return without waiting.' } },
  async run({ operands: [name = ''], options: { detach } }, context) {
    const app = name === 'cluster' ? undefined : /^(?:app\/)?([^/]+)$/.exec(name)?.[1]
    if (app !== undefined && !detach) await awaitSchedules(context, app)
    const backup = await orderBackup(context, name, detach)
    context.output.show(
      backup === undefined
        ? { kind: 'BackupOrdered', item: { name }, text: () => `ordered a backup of ${name}` }
        : { kind: 'BackupMade', item: backup, text: () => summaryOf(backup) }
    )
    const coverage = app === undefined ? null : await fetchCoverage(context, app)
    return reportGaps(context, coverage?.applications ?? []) ? EXIT.partial : EXIT.ok
  }
})

const contentOf = ({ parts, beforeRelease }: BackupEntry): string =>
  parts[0]?.type === 'image'
    ? `${parts.length} ${parts.length === 1 ? 'image' : 'images'}`
    : parts.map(({ name }) => name).join(', ') +
      (beforeRelease === undefined ? '' : `, before release ${beforeRelease}`)

export const summaryOf = (backup: BackupEntry): string =>
  `backed up ${contentOf(backup)}: ` +
  `${formatCount(backup.files)} files, ${formatSize(backup.bytes)}, ${formatSize(backup.addedBytes)} new`
