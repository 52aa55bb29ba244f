/**
 * The backup jobs that the log puts on this node, and what it reports about them. Nothing of them is stored: a role
 * that begins again does the jobs that are still there once more.
 */
import { join } from 'node:path'
import { BACKUP_JOB, type BackupJob, type BackupJobFact, readDefinition } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import PQueue from 'p-queue'
import { factName } from '../../../shared/facts.ts'
import { pruneCachedSnapshots } from '../../backups/cache.ts'
import { Repository } from '../../backups/repository.ts'
import { withFileLock } from '../../os/file-lock.ts'
import { removeTree } from '../../os/files.ts'
import { type BackupNode, backupsIn, Job, type Saved } from './backup-job.ts'

/** More than one job runs at a time, so that a first backup of hours does not hold up all others. */
const JOBS_MAX = 2
const PUBLISH_MS = 2_000
const PROBLEM_MAX = 500
const FACT_BYTES_MAX = 8_000

interface Progress {
  readonly end: AbortController
  isQueued: boolean
  doneBytes: number
  result?: BackupJobFact
}

export class BackupJobs {
  readonly #node: BackupNode
  readonly #publish: (facts: Readonly<Record<string, BackupJobFact>>) => void
  readonly #signal: AbortSignal
  readonly #queue = new PQueue({ concurrency: JOBS_MAX })
  readonly #jobs = new Map<string, Progress>()
  /** Resolves when the work files of a crashed process are deleted. They can be as large as a machine's disks. */
  readonly #cleaned: Promise<void>
  #publishedAtMs = 0

  constructor(
    node: BackupNode,
    publish: (facts: Readonly<Record<string, BackupJobFact>>) => void,
    signal: AbortSignal
  ) {
    this.#node = node
    this.#publish = publish
    this.#signal = signal
    this.#cleaned = this.#remove(backupsIn(node.directory()))
  }

  /** Queue new jobs, and cancel those whose resource is gone. */
  update(rows: readonly ResourceRow[]): void {
    const gone = [...this.#jobs].filter(([id]) => !rows.some(row => row.id === id))
    const added = rows.filter(({ id }) => !this.#jobs.has(id))
    for (const [id, { end }] of gone) {
      end.abort()
      this.#jobs.delete(id)
    }
    for (const row of added) {
      const progress = { end: new AbortController(), isQueued: true, doneBytes: 0 }
      this.#jobs.set(row.id, progress)
      void this.#queue.add(async () => await this.#run(row, progress))
    }
    if (gone.length + added.length > 0) this.#publishFacts()
  }

  /** Resolves when all snapshots are released, after the signal was aborted. */
  async ended(): Promise<void> {
    await Promise.all([this.#cleaned, this.#queue.onIdle()])
  }

  get #cacheDir(): string {
    return join(this.#node.directory(), 'restic-cache')
  }

  async #run({ id, definition }: ResourceRow, progress: Progress): Promise<void> {
    const signal = AbortSignal.any([this.#signal, progress.end.signal])
    await this.#cleaned
    try {
      const job = readDefinition(BACKUP_JOB, definition)
      if (typeof job === 'string') throw new Error(job)
      // A cancelled job may still be cleaning up the directories that its successor needs.
      const saved = await withFileLock(job.subject, async () => await this.#carryOut(id, job, progress, signal))
      if (JSON.stringify(saved).length > FACT_BYTES_MAX)
        throw new Error(`a node cannot report ${saved.parts.length} volumes and images of one backup`)
      progress.result = { state: 'done', ...saved }
    } catch (error) {
      if (signal.aborted) return
      const problem = (error as Error).message.slice(0, PROBLEM_MAX)
      this.#node.services().log('warn', `the backup job for ${definition['subject']} has failed: ${problem}`)
      // A damaged file in the cache would make each further backup fail.
      if (this.#queue.pending === 1) await this.#remove(this.#cacheDir)
      progress.result = { state: 'failed', problem }
    }
    this.#publishFacts()
    if (this.#queue.pending === 1)
      await pruneCachedSnapshots(this.#cacheDir, Date.now()).catch((error: Error) => this.#warn(error))
  }

  async #carryOut(id: string, job: BackupJob, progress: Progress, signal: AbortSignal): Promise<Saved> {
    signal.throwIfAborted()
    progress.isQueued = false
    const repository = new Repository(await this.#node.services().secret(job.secret), {
      onDamage: () => this.#node.services().reportDamage(job.secret),
      signal,
      cacheDir: this.#cacheDir,
      tags: [`job=${factName(id)}`],
      advance: bytes => this.#advance(progress, bytes)
    })
    return await new Job(this.#node, repository).run(job)
  }

  /** Queued jobs count as advancing too, so that the backup role does not take them for stuck. */
  #advance(progress: Progress, bytes: number): void {
    progress.doneBytes += bytes
    if (bytes === 0 || performance.now() - this.#publishedAtMs < PUBLISH_MS) return
    for (const other of this.#jobs.values()) if (other.isQueued) other.doneBytes++
    this.#publishFacts()
  }

  #publishFacts(): void {
    if (this.#signal.aborted) return
    this.#publishedAtMs = performance.now()
    const facts = [...this.#jobs].map(
      ([id, { result, doneBytes }]) => [factName(id), result ?? { state: 'running', doneBytes }] as const
    )
    try {
      this.#publish(Object.fromEntries(facts))
    } catch (error) {
      this.#node.services().log('error', `cannot publish the state of backups: ${(error as Error).message}`)
    }
  }

  async #remove(directory: string): Promise<void> {
    await removeTree(directory).catch((error: Error) => this.#warn(error))
  }

  #warn({ message }: Error): void {
    this.#node.services().log('warn', message)
  }
}
