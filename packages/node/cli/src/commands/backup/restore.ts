/** `hivemind backup restore`. */
import { createWriteStream, rmSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import {
  type Context, defineCommand, errorOf, temporaryDirectory, throwIfInterrupted, usageError
} from '@hivemind/command'
import { formatDuration } from '@hivemind/command/output'
import { awaitReady } from '@hivemind/command/roles'
import { BACKUP_ROLE, CLUSTER_BACKUP_FILE } from '@hivemind/contracts'
import { clusterAccess, isMissing, listSnapshots, resticStream } from '@hivemind/system/restic'
import { followBackup } from './backup-role.ts'
import { keysFileOption, type Repository, readExactRecoveryKey, readRepository } from './repository.ts'
import { type Restored, type RestoreGiven, restoreHere, restoreOptions, showRestored } from './restore-options.ts'

const READY_MS = 120_000

export const backupRestore = defineCommand({
  name: 'backup restore',
  about: 'Create a cluster with one node from a backup.',
  details: 'The new cluster has the complete log and starts a new epoch. From a repository it takes the newest ' +
    'backup and starts the agent; hivemind app restore then brings the volumes back. A file has no disks of guests. ' +
    'The data directory must be new, empty, or freed with hivemind agent reset, which keeps them; a ' +
    'damaged backup leaves it unchanged. The old nodes, join tokens, access tokens and login links become invalid: an ' +
    'old node must join again after hivemind agent reset, and people need a new link. ' +
    'Roles that run on every node and scheduled jobs start with the agent, unless you use ' +
    '--paused.',
  examples: [
    'hivemind backup restore s3:https://s3.example.com/backups --keys-file s3.env --recovery-key-file recovery.key',
    'hivemind backup restore monday.hivebak --data-dir ./new --name n1 --listen 10.0.0.5:7400',
    'hivemind backup restore monday.hivebak --data-dir ./drill --paused'
  ],
  operands: [{ name: 'SOURCE', about: 'A backup file, or the repository of hivemind backup enable.' }],
  isLocal: true,
  options: { ...restoreOptions, 'keys-file': keysFileOption },
  async run ({ options, operands: [source = ''] }, context) {
    const found = statSync(source, { throwIfNoEntry: false })
    if (found?.isDirectory() ?? /^(s3|sftp):/.test(source)) {
      const repository = readRepository(found === undefined ? source : resolve(source), options['keys-file'])
      return await restoreFromRepository(context, repository, options)
    }
    if (options['keys-file'] !== undefined)
      throw usageError('--keys-file needs a source such as s3:https://HOST/BUCKET')
    const restored = await restoreHere(context, 'backup-restore', resolve(source), options)
    showRestored(context, 'BackupRestored', restored, options['dry-run'])
    return EXIT.ok
  }
})

async function restoreFromRepository (
  context: Context,
  repository: Repository,
  given: RestoreGiven
): Promise<ExitCode> {
  const recoveryKey = await readExactRecoveryKey(context, given['recovery-key-file'])
  context.io.cleansUp = true
  const directory = temporaryDirectory('restore', dirname(context.location.dataDir))
  let restored: Restored
  try {
    const file = join(directory, CLUSTER_BACKUP_FILE)
    await download(context, repository, recoveryKey, file)
    restored = await restoreHere(context, 'backup-restore', file, { ...given, recoveryKey, starts: true })
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
  const isWorking = !given['dry-run'] && !given.paused
  const work = isWorking ? await reassignRoles(context, restored) : restored.work
  showRestored(context, 'BackupRestored', { ...restored, work }, given['dry-run'])
  if (!isWorking || !work.roles.includes(BACKUP_ROLE)) return EXIT.ok
  const code = await awaitReady(context, { name: BACKUP_ROLE, revision: 1 }, READY_MS)
  if (code !== EXIT.ok) return code
  // The keys in the backup may have been revoked, and the repository may be a copy in another place.
  await followBackup(context, { ask: 'backup-enable', input: { ...repository, recoveryKey, readOnly: true } })
  context.progress.hint('next: join the other machines, and bring the data back: hivemind app restore APP')
  context.progress.hint(`then, unless this is a drill, let it make backups: hivemind backup enable ${repository.location} ` +
    '--yes, with the same keys')
  return EXIT.ok
}

/** Fetch the newest backup of the cluster, without writing to the repository. */
async function download (context: Context, repository: Repository, recoveryKey: string, file: string): Promise<void> {
  const access = clusterAccess(repository, recoveryKey)
  const options = { signal: context.io.stop }
  context.progress.step(`reading ${repository.location}`)
  try {
    const [newest] = await listSnapshots(access, options).catch(error => isMissing(error) ? [] : Promise.reject(error))
    if (newest === undefined) throw new Error('it has no backup for this recovery key')
    await resticStream(access, ['dump', '--no-lock', newest.id, `/${CLUSTER_BACKUP_FILE}`], async output =>
      await pipeline(output, createWriteStream(file, { mode: 0o600 })), options)
    context.progress.print(`the newest backup for this recovery key is from ${new Date(newest.at).toISOString()}, ` +
      `${formatDuration(Math.max(0, Date.now() - newest.at))} ago`)
  } catch (cause) {
    throwIfInterrupted(context.io.stop, 'Nothing was changed.')
    const message = `cannot restore from ${repository.location}: ${(cause as Error).message}`
    throw new HivemindError(errorOf('HIVE_CLI_REPOSITORY', message), { cause })
  }
}

/** A role that named all old nodes gets all new ones, and one that named only some gets this node. */
async function reassignRoles (context: Context, { id, work }: Restored): Promise<Restored['work']> {
  const client = await context.client()
  for (const { role: name, namesAll } of work.namingNodes) {
    const nodes = { members: namesAll ? [] : [id], selector: '' }
    await client.call('role-update', { params: { name }, body: { nodes, reason: 'the nodes that it named are gone' } })
  }
  const moved = work.namingNodes.map(({ role }) => role)
  const rolesWithoutNode = work.rolesWithoutNode.filter(role => !moved.includes(role))
  return { ...work, roles: [...work.roles, ...moved], rolesWithoutNode }
}
