/** `backup enable`: checks a target, and then lets the cluster use it. */
import { isDeepStrictEqual } from 'node:util'
import { backupLocation, repositoryAccess } from '@hivemind/contracts'
import { accessProblem, isDamaged, isMissing } from '@hivemind/system/restic'
import * as z from 'zod'
import { damageOf, newHealth, showsDamage, writeHealth } from './health/damage.ts'
import { backupsIn, formerPlaces, healthOf, presentAccess, presentBackups } from './health/generations.ts'
import { type Holder, readTarget } from './holder.ts'
import { accessTo, seedOf, TARGET_SECRET, type Target } from './target.ts'
import { type Backup, type BackupView, CLUSTER, emptySubject, isWhole, type Subject, storedBytes } from './view.ts'
import type { BackupContext } from './worker.ts'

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
export async function enable(holder: Holder, input: EnableInput, context: BackupContext): Promise<void> {
  const { recoveryKey, readOnly, forgetMissing, yes } = input
  await context.refresh()
  if (context.view.awaitsUpgrade) throw new Error('hypervisors make backups only after hivemind upgrade finish')
  // The cluster knows the key. This proves that the admin has it too, before anybody relies on the backups.
  if ((await context.backup.recoveryKeys()).at(-1) !== recoveryKey)
    throw new Error('that is not the current recovery key of this cluster; hivemind secret rotate makes a new one')
  const before = await readTarget(context)
  const target = targetOf(input, before, context.view)
  const cluster = context.view.subjects[CLUSTER] ?? emptySubject(CLUSTER)
  const access = presentAccess(target, cluster, recoveryKey)
  const store = holder.openStore(access, context.signal)
  const found = await store
    .probe()
    .then(store.snapshots)
    .catch((error: unknown) => {
      if (isMissing(error) && !readOnly) return undefined
      // A damaged repository must not keep out new keys, which its repair may need.
      if (before !== null && !isMissing(error) && showsDamage(error, access)) return []
      throw error
    })
  // A cluster without a target may have been restored from a file that is older than the first `backup enable`.
  const isTakeover = before === null ? (found ?? []).length > 0 : before.writer !== target.writer
  if (isTakeover && !readOnly && !yes)
    throw new Error('this cluster may be a copy; if no other cluster writes to that repository any more, add --yes')
  const findings = readOnly ? [] : await inspect(holder, target, recoveryKey, context)
  const lost = readOnly
    ? []
    : [...findings.flatMap(one => one.lost), ...(await lostFromFormerFolders(holder, target, context))]
  if (lost.length > 0 && !forgetMissing) {
    throw new Error(
      `${target.location} is missing ${lost.length} of the listed backups; copy them there, or add ` +
        '--forget-missing to take them off the list'
    )
  }
  const isMove = before?.location !== target.location
  const damaged = findings.find(({ damage }) => damage !== undefined)
  if (damaged !== undefined && isMove && !forgetMissing) {
    throw new Error(
      `${target.location} has no intact copy of ${damaged.subject.name}: ${damaged.damage}; copy it ` +
        'again, or add --forget-missing to use it as it is'
    )
  }
  // The worker tries again, and then reports the remains of a repository as damage.
  if (found === undefined)
    await store.create().catch(error => {
      if (!isDamaged(error)) throw error
    })
  await holder.interrupt(async () => {
    const { laterSeeds } = (await readTarget(context)) ?? {} // The key may have been rotated during the checks.
    await context.writeSecret(TARGET_SECRET, JSON.stringify({ ...target, laterSeeds, confirmedAt: holder.now() }))
    for (const backup of lost) await context.resources.remove(backup, { reason: 'the repository lacks it' })
    for (const { subject, damage, lost } of context.view.keepsHealth ? findings : []) {
      const health =
        healthOf(context.view.subjects[subject.name] ?? subject, recoveryKey) ??
        newHealth(subject, recoveryKey, holder.now())
      // Known damage is no longer certain in another place, or without the lost backups, so it is checked again.
      const cause = damage ?? (isMove || lost.length > 0 ? health.damage?.cause : undefined)
      if (cause !== undefined)
        await writeHealth(context, subject, { ...health, damage: damageOf(cause) }, 'backup enable has checked it')
    }
  })
}

function targetOf(input: EnableInput, before: Target | null, { lineage, knowsDefault }: BackupView): Target {
  const { location, keys, recoveryKey, readOnly } = input
  const hadOwnKeys = before !== null && !isDeepStrictEqual(before.keys, before.hypervisorKeys)
  const ownKeys = input.hypervisorKeys ?? (hadOwnKeys && before.location === location ? before.hypervisorKeys : null)
  const borrowsKeys = (hadOwnKeys || before?.borrowsKeys === true) && ownKeys === null && location.startsWith('s3:')
  if (borrowsKeys && !readOnly)
    throw new Error("these keys would replace the hypervisors' separate keys; add --hypervisor-keys-file")
  const hypervisorKeys = ownKeys ?? keys
  const [problem] = [keys, hypervisorKeys].flatMap(keys => accessProblem({ repository: location, keys }) ?? [])
  if (problem !== undefined) throw new Error(problem)
  const seed = before?.seed ?? seedOf(recoveryKey)
  const laterSeeds = before?.laterSeeds
  const savesByDefault = before === null ? knowsDefault && !readOnly : before.savesByDefault
  const writer = readOnly ? null : lineage
  return { location, keys, hypervisorKeys, borrowsKeys, savesByDefault, seed, laterSeeds, writer, confirmedAt: 0 }
}

interface Finding {
  readonly subject: Subject
  readonly lost: readonly Backup[]
  readonly damage?: string
}

/** Which recorded backups a target lacks, and whether it has all files that the others need. */
async function inspect(
  { openStore }: Holder,
  target: Target,
  recoveryKey: string,
  { view, signal }: BackupContext
): Promise<readonly Finding[]> {
  const findings: Finding[] = []
  for (const subject of Object.values(view.subjects)) {
    const backups = presentBackups(subject, recoveryKey)
    if (backups.length === 0) continue
    const access = presentAccess(target, subject, recoveryKey)
    const store = openStore(access, signal)
    let lost: readonly Backup[] = []
    try {
      const found = await store.snapshotIds()
      lost = backups.filter(backup => !isWhole(backup, found))
      await store.check(storedBytes(backups))
      findings.push({ subject, lost })
    } catch (error) {
      if (isMissing(error)) findings.push({ subject, lost: backups })
      else if (showsDamage(error, access)) findings.push({ subject, lost, damage: (error as Error).message })
      else throw error
    }
  }
  return findings
}

/** Which recorded backups of former repositories a target lacks. These may be known to be damaged, so it only lists. */
async function lostFromFormerFolders(
  { openStore }: Holder,
  target: Target,
  { view, signal }: BackupContext
): Promise<readonly Backup[]> {
  const lost: Backup[] = []
  for (const subject of Object.values(view.subjects)) {
    for (const place of formerPlaces(subject)) {
      const backups = backupsIn(subject, place)
      if (backups.length === 0) continue
      const access = accessTo(target, subject.name, place)
      try {
        const found = await openStore(access, signal).snapshotIds()
        lost.push(...backups.filter(backup => !isWhole(backup, found)))
      } catch (error) {
        if (isMissing(error)) lost.push(...backups)
        else if (!showsDamage(error, access)) throw error
      }
    }
  }
  return lost
}
