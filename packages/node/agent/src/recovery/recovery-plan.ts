/**
 * Recovery of a cluster that lost its quorum: compares the disks and reports of the survivors, and applies the plan.
 *
 * All data directories are read under their locks. One of them is written, once.
 */
import { hash } from 'node:crypto'
import { statSync } from 'node:fs'
import { canonical, HivemindError, type NodeId, nodeId, wallMs } from '@hivemind/base'
import { planRecovery, type RecoveryPlan, type SurvivorReport } from '@hivemind/kernel'
import { decodeEnvelope } from '@hivemind/wire'
import { errorOf } from '../errors.ts'
import { clearQuarantine } from '../storage/rejoin.ts'
import { VERSION } from '../version.ts'
import {
  accessRevocations,
  type ForcedEntry,
  forceConfiguration,
  joinRevocations,
  tasksToCancel
} from './forced-configuration.ts'
import { type Survey, surveyMembers } from './member-survey.ts'
import { openSurvivor, readReport, type Survivor } from './survivor.ts'

/** A plan and its hash: SHA-256 of its canonical JSON, hexadecimal. */
export interface NamedPlan {
  readonly hash: string
  readonly plan: RecoveryPlan
  readonly directories: Readonly<Record<string, string>>
}

/** A plan as it is shown to the operator. The hash does not cover these parts, since running nodes change. */
export interface ShownPlan extends NamedPlan {
  /** Null when all sources are reports: without a data directory there is no identity to ask with. */
  readonly survey: Survey | null
  /** Where the others find the node that continues, and whether they know it as a voter. */
  readonly peer: { readonly address: string; readonly wasVoter: boolean }
}

export interface Applied {
  readonly hash: string
  readonly survivor: string
  readonly directory: string
  readonly already: boolean
  readonly written: ForcedEntry | null
}

/** Digits of a plan's hash that are enough to name it. */
const PREFIX_MIN = 12

/** @param sources - data directories of stopped agents, and report files from other nodes */
export async function planFromSources(
  sources: readonly string[],
  progress: (step: string) => void
): Promise<ShownPlan> {
  return await withSurvivors(sources, progress, async (survivors, reports) => {
    const found = planOf(reports, survivors)
    const { id } = found.plan.survivor
    const report = reports.find(one => one.id === id)
    const asker = survivors.find(({ identity }) => identity.id === id) ?? survivors[0]
    if (asker !== undefined) progress('asking the other members how much of the log they have')
    const survey = asker === undefined ? null : await surveyMembers(asker, found.plan)
    const peer = { address: report?.addresses[0] ?? 'ADDRESS', wasVoter: report?.voters.includes(id) === true }
    return { ...found, survey, peer }
  })
}

/** Report what the disk of one stopped agent holds. */
export async function inspectDirectory(path: string): Promise<SurvivorReport> {
  return await withSurvivors(
    [path],
    () => {},
    async (_survivors, [report]) => {
      if (report === undefined) throw new Error('a directory gave no report')
      return report
    }
  )
}

/**
 * Apply a plan: compare everything again, then write one disk.
 *
 * @throws {HivemindError} HIVE_RECOVER_MOVED, HIVE_RECOVER_ELSEWHERE, or an error of planning; nothing was written
 */
export async function applyPlan(
  sources: readonly string[],
  { plan: wanted, reason, actor }: { readonly plan: string; readonly reason: string; readonly actor: string },
  progress: (step: string) => void
): Promise<Applied> {
  return await withSurvivors(sources, progress, async (survivors, reports) => {
    const before = await appliedBefore(survivors, wanted)
    if (before !== null) return before
    const { hash, plan } = planOf(reports, survivors)
    if (wanted.length < PREFIX_MIN || !hash.startsWith(wanted.toLowerCase()))
      throw new HivemindError(errorOf('HIVE_RECOVER_MOVED', `the plan for these survivors is ${hash}, not ${wanted}`))
    const survivor = survivors.find(({ identity }) => identity.id === plan.survivor.id)
    if (survivor === undefined)
      throw new HivemindError(
        errorOf('HIVE_RECOVER_ELSEWHERE', `the plan needs the data directory of ${plan.survivor.name}`)
      )
    progress(`writing the recovery into the log of ${plan.survivor.name}`)
    const written = await writePlan(survivor, plan, hash, reason, actor)
    return { hash, survivor: plan.survivor.name, directory: survivor.directory.path, already: false, written }
  })
}

async function writePlan(
  survivor: Survivor,
  plan: RecoveryPlan,
  hash: string,
  reason: string,
  actor: string
): Promise<ForcedEntry> {
  const { wal, control, directory, identity } = survivor
  const member = control.members.get(identity.id)
  if (member === undefined) throw new HivemindError(errorOf('HIVE_RECOVER_UNUSABLE', `${identity.id} is no member`))
  const { id, name, addresses } = member
  const at = wallMs(Date.now())
  const revocations = plan.maybeLost.possible ? [...accessRevocations(control), ...joinRevocations(control, at)] : []
  const cancelledTasks = plan.maybeLost.possible ? tasksToCancel(control) : []
  const written = await forceConfiguration(wal, control, {
    how: 'recovery',
    plan: hash,
    survivor: { id, name, addresses, version: VERSION },
    lineage: plan.lineage.to,
    others: plan.voters.map(one => one.id).filter(one => one !== id),
    lost: plan.lost.map(one => one.id),
    term: plan.term,
    revocations,
    cancelledTasks,
    reason,
    actor,
    at
  })
  // The plan accounts for entries that the damaged log has lost, so the log counts as repaired.
  if (wal.restored.repair !== null) await wal.setRepaired()
  directory.writeRepair(null)
  clearQuarantine(directory)
  return written
}

/** Find an earlier application of the same plan, which its entry names by hash. */
async function appliedBefore(survivors: readonly Survivor[], wanted: string): Promise<Applied | null> {
  if (wanted.length < PREFIX_MIN) return null
  for (const { wal, control, directory, identity } of survivors) {
    // Each recovery begins an epoch. Any number of revocations may follow its entry.
    for (const { index } of control.epochs.filter(({ index }) => index >= wal.first())) {
      const [row] = await wal.read(index, index, 1)
      const envelope = row?.kind === 'command' ? decodeEnvelope(row.payload) : null
      if (envelope?.type !== 'cluster-recovered') continue
      const { plan } = envelope.body as { readonly plan: string }
      const survivor = control.members.get(identity.id)?.name ?? identity.id
      if (plan.startsWith(wanted.toLowerCase()))
        return { hash: plan, survivor, directory: directory.path, already: true, written: null }
    }
  }
  return null
}

function planOf(reports: readonly SurvivorReport[], survivors: readonly Survivor[]): NamedPlan {
  const plan = planRecovery(reports)
  if ('code' in plan) throw new HivemindError(plan)
  const directories: Record<NodeId, string> = {}
  for (const { identity, directory } of survivors) directories[nodeId(identity.id)] = directory.path
  return { hash: hash('sha256', canonical(plan), 'hex'), plan, directories }
}

/** Open all sources, and keep the directories locked while `work` runs. */
async function withSurvivors<Result>(
  sources: readonly string[],
  progress: (step: string) => void,
  work: (survivors: readonly Survivor[], reports: readonly SurvivorReport[]) => Promise<Result>
): Promise<Result> {
  const survivors: Survivor[] = []
  const reports: SurvivorReport[] = []
  try {
    for (const [at, source] of sources.entries()) {
      progress(`reading ${source} (${at + 1} of ${sources.length})`)
      if (!isDirectory(source)) {
        reports.push(readReport(source))
        continue
      }
      const survivor = await openSurvivor(source)
      survivors.push(survivor)
      reports.push(survivor.report)
    }
    return await work(survivors, reports)
  } finally {
    for (const survivor of survivors) await survivor.close()
  }
}

function isDirectory(path: string): boolean {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found === undefined) throw new HivemindError(errorOf('HIVE_RECOVER_UNUSABLE', `${path} does not exist`))
  return found.isDirectory()
}
