/** `hivemind backup enable`. */
import { EXIT, isOlder } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { reasonOf, reasonOption } from '@hivemind/command/output'
import { awaitReady, outdatedRoles } from '@hivemind/command/roles'
import { BACKUP_ROLE } from '@hivemind/contracts'
import { followBackup, hasBackupRole, summaryOf } from './backup-role.ts'
import { keysFileOption, readExactRecoveryKey, readRepository } from './repository.ts'

const READY_MS = 120_000

export const backupEnable = defineCommand({
  name: 'backup enable',
  about: 'Choose where backups go, and back up the cluster there.',
  details: 'From then on the cluster, the images of serving releases, and all volumes and virtual machines with a ' +
    'backup schedule are backed up there. Run it again to change the keys or the place, or to let a restored ' +
    'cluster write. It needs an admin.',
  examples: [
    'hivemind backup enable s3:https://s3.example.com/backups --keys-file s3.env --recovery-key-file recovery.key',
    'hivemind backup enable sftp:backup@vault.example.com:/srv/backups --recovery-key-file recovery.key'
  ],
  operands: [{ name: 'REPOSITORY', about: 's3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or a path that all nodes share.' }],
  options: {
    'keys-file': keysFileOption,
    'hypervisor-keys-file': { ...keysFileOption, about: 'Keys with fewer rights, which hypervisors get instead.' },
    'recovery-key-file': { kind: 'text', value: 'FILE', about: 'File with the recovery key; - for stdin.' },
    'read-only': { kind: 'flag', about: 'Only restore from it: make no backups, and delete none.' },
    'forget-missing': { kind: 'flag', about: 'Take backups that the repository lacks off the list.' },
    yes: { kind: 'flag', short: 'y', about: 'Confirm that no other cluster writes there, after a restore or --read-only.' },
    reason: reasonOption
  },
  async run ({ operands: [given = ''], options }, context) {
    const { 'hypervisor-keys-file': hypervisorFile, 'read-only': readOnly, yes, reason } = options
    const { location, keys } = readRepository(given, options['keys-file'])
    const input = {
      location, keys, readOnly, yes, forgetMissing: options['forget-missing'],
      recoveryKey: await readExactRecoveryKey(context, options['recovery-key-file']),
      ...hypervisorFile !== undefined && { hypervisorKeys: readRepository(given, hypervisorFile).keys }
    }
    if (!await hasBackupRole(context)) {
      const client = await context.client()
      const old = (await client.members()).find(({ version }) => isOlder(version, '0.1.3'))
      if (old !== undefined)
        throw usageError(
          `${old.name} runs release ${old.version}`,
          'Upgrade all nodes, and run hivemind upgrade finish.'
        )
      // The role would refuse too, but once it is enabled, no node can go back to the release before.
      if ((await outdatedRoles(client)).some(({ name }) => name === 'hypervisor'))
        throw usageError('hypervisors make backups only after the upgrade is finished', 'Run hivemind upgrade finish.')
      context.progress.hint(`$ hivemind role enable ${BACKUP_ROLE}`)
      const body = { source: { type: 'package', at: BACKUP_ROLE } as const, ...reasonOf(reason) }
      const { item: { role } } = await client.call('role-enable', { body })
      const code = await awaitReady(context, role, READY_MS)
      if (code !== EXIT.ok) return code
    }
    const backup = await followBackup(context, { ask: 'backup-enable', input, ...reasonOf(reason) }) ?? null
    context.output.show({
      kind: 'BackupsEnabled',
      item: { repository: location, readOnly, backup },
      text: () =>
        backup === null ? `the cluster only reads ${location}` : `backups go to ${location}\n${summaryOf(backup)}`
    })
    return EXIT.ok
  }
})
