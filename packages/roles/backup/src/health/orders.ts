/** What people order for a repository: `backup verify --read-back` and `backup repair`. */
import { setTimeout as delay } from 'node:timers/promises'
import { incomplete } from '@hivemind/role'
import type { Holder } from '../holder.ts'
import type { BackupContext, Worker } from '../worker.ts'
import { ONLY_DAMAGED, repairStep } from './advice.ts'
import { newHealth, writeHealth } from './damage.ts'
import { generationOf, hasOnlyDamagedBackups, presentFolder } from './generations.ts'

const POLL_MS = 200

/** `unread`: an outage has prevented a verdict. */
export interface ReadResult {
  readonly subject: string
  readonly outcome: 'whole' | 'damaged' | 'unread'
  readonly cause: string
  readonly remedy: string
}

function requireHealth({ view }: BackupContext): void {
  if (!view.keepsHealth) throw new Error('repositories can be checked and repaired only after hivemind upgrade finish')
}

export async function readWhole(holder: Holder, worker: Worker, context: BackupContext): Promise<ReadResult> {
  requireHealth(context)
  const {
    reader,
    subject: { name: subject }
  } = worker
  const request = reader.request()
  while (!request.hasEnded && reader.hasBackups) {
    if (holder.workers.get(subject) !== worker) throw incomplete(`reading ${subject} was interrupted; start it again`)
    await delay(POLL_MS, null, { signal: context.signal })
  }
  const { damage } = reader
  if (damage !== undefined) return { subject, outcome: 'damaged', cause: damage, remedy: repairStep(subject).text }
  if (hasOnlyDamagedBackups(worker.subject)) {
    const remedy =
      worker.subject.sources.length > 0 ? `Make a new one: hivemind app backup ${subject}` : ONLY_DAMAGED.remedy
    return { subject, outcome: 'damaged', cause: ONLY_DAMAGED.cause, remedy }
  }
  const cause = request.hasEnded ? reader.failure?.cause : 'its current repository has no backup yet'
  return { subject, outcome: cause === undefined ? 'whole' : 'unread', cause: cause ?? '', remedy: '' }
}

/** Begin the next generation, which is one write to the log. @returns its folder; undefined if nothing is wrong */
export async function repair(holder: Holder, worker: Worker, context: BackupContext): Promise<string | undefined> {
  requireHealth(context)
  if (worker.reader.damage === undefined && worker.missing === 0) return undefined
  const { subject } = worker
  const recoveryKey = (await context.backup.recoveryKeys()).at(-1) ?? ''
  const health = newHealth(subject, recoveryKey, holder.now(), generationOf(subject, recoveryKey) + 1)
  await holder.interrupt(async () => await writeHealth(context, subject, health, 'an admin has ordered a repair'))
  return presentFolder(worker.subject, recoveryKey)
}
