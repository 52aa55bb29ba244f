/** `backup enable`: checks a target, and then lets the cluster use it. */
import { isDeepStrictEqual } from 'node:util'
import { backupLocation, repositoryAccess } from '@hivemind/contracts'
import { accessProblem, clusterAccess, isMissing } from '@hivemind/system/restic'
import * as z from 'zod'
import { type Holder, readTarget } from './holder.ts'
import { accessTo, derive, TARGET_SECRET, type Target } from './target.ts'
import { type Backup, CLUSTER } from './view.ts'
import { type BackupContext, backupsUnder, isWhole } from './worker.ts'

export const enableInput = z.strictObject({
  location: backupLocation,
  keys: repositoryAccess.shape.keys.default({}),
  hypervisorKeys: repositoryAccess.shape.keys.optional(),
  recoveryKey: z.string().max(256),
  readOnly: z.boolean().default(false),
  /** This is separate from `yes`, so that a mistyped location does not cost a restored cluster its list of backups. */
  forgetMissing: z.boolean().default(false),
  yes: z.boolean().default(false)
})
type EnableInput = z.output<typeof enableInput>

/** @throws if the target cannot be used; the cluster then goes on with the one that it had */
export async function enable (holder: Holder, input: EnableInput, context: BackupContext): Promise<void> {
  const { recoveryKey, readOnly, forgetMissing, yes } = input
  await context.refresh()
  if (context.view.awaitsUpgrade) throw new Error('hypervisors make backups only after hivemind upgrade finish')
  // The cluster knows the key. This proves that the admin has it too, before anybody relies on the backups.
  if ((await context.backup.recoveryKeys()).at(-1) !== recoveryKey)
    throw new Error('that is not the present recovery key of this cluster; hivemind secret rotate makes a new one')
  const before = await readTarget(context)
  const target = targetOf(input, before, context.view.lineage)
  const store = holder.openStore(clusterAccess(target, recoveryKey), context.signal)
  const found = await store.snapshots().catch(error => { if (readOnly || !isMissing(error)) throw error })
  // A cluster without a target may have been restored from a file that is older than the first `backup enable`.
  const isTakeover = before === null ? (found ?? []).length > 0 : before.writer !== target.writer
  if (isTakeover && !readOnly && !yes)
    throw new Error('this cluster may be a copy; if no other cluster writes to that repository any more, add --yes')
  const lost = readOnly ? [] : await lostBackups(holder, target, recoveryKey, context)
  if (lost.length > 0 && !forgetMissing) {
    throw new Error(`${target.location} lacks ${lost.length} of the listed backups; copy them there, or add ` +
      '--forget-missing to take them off the list')
  }
  if (found === undefined) await store.create()
  await holder.interrupt(async () => {
    await context.writeSecret(TARGET_SECRET, JSON.stringify({ ...target, confirmedAt: holder.now() }))
    for (const backup of lost) await context.resources.remove(backup, { reason: 'the repository lacks it' })
  })
}

function targetOf (input: EnableInput, before: Target | null, lineage: string): Target {
  const { location, keys, recoveryKey, readOnly } = input
  const hadOwnKeys = before !== null && !isDeepStrictEqual(before.keys, before.hypervisorKeys)
  const ownKeys = input.hypervisorKeys ?? (hadOwnKeys && before.location === location ? before.hypervisorKeys : null)
  const borrowsKeys = (hadOwnKeys || before?.borrowsKeys === true) && ownKeys === null && location.startsWith('s3:')
  if (borrowsKeys && !readOnly)
    throw new Error('hypervisors have keys of their own, and would get these instead; add --hypervisor-keys-file')
  const hypervisorKeys = ownKeys ?? keys
  const [problem] = [keys, hypervisorKeys].flatMap(keys => accessProblem({ repository: location, keys }) ?? [])
  if (problem !== undefined) throw new Error(problem)
  const seed = before?.seed ?? derive(recoveryKey, 'passwords of repositories')
  return { location, keys, hypervisorKeys, borrowsKeys, seed, writer: readOnly ? null : lineage, confirmedAt: 0 }
}

/** The recorded backups that a new target does not have. */
async function lostBackups (
  { openStore }: Holder, target: Target, recoveryKey: string, { view, signal }: BackupContext
): Promise<readonly Backup[]> {
  const lost: Backup[] = []
  for (const subject of Object.values(view.subjects)) {
    const backups = backupsUnder(subject, recoveryKey)
    if (backups.length === 0) continue
    const access = subject.name === CLUSTER ? clusterAccess(target, recoveryKey) : accessTo(target, subject.name)
    const found = await openStore(access, signal).snapshots().catch(error => { if (!isMissing(error)) throw error })
    lost.push(...backups.filter(backup => !isWhole(backup, found ?? [])))
  }
  return lost
}
