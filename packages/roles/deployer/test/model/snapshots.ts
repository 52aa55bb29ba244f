/** What hypervisors and the backup role do with the snapshots before releases. */
import {
  BACKUP_RECORD,
  RELEASE_SNAPSHOT,
  RELEASE_SNAPSHOT_SUPPORT,
  type ReleaseSnapshotFact,
  readRows
} from '@hivemind/contracts'
import { TAGS } from '../../src/state/names.ts'
import type { ModelLog } from './log.ts'
import type { Container } from './node.ts'

export class ModelSnapshots {
  capabilities: readonly string[] = Object.values(RELEASE_SNAPSHOT_SUPPORT)
  isBucketUp = true
  /** The nodes that take none, and do not say so. */
  readonly hanging = new Set<string>()
  /** By node, and then by snapshot. */
  readonly facts: Record<string, Record<string, ReleaseSnapshotFact>> = {}
  /** By release, when its first job has started. */
  readonly #jobStarts = new Map<number, number>()
  readonly #log: ModelLog

  constructor(log: ModelLog) {
    this.#log = log
  }

  get all() {
    return readRows(RELEASE_SNAPSHOT, this.#log.rows).map(({ row, definition }) => ({ ...definition, row }))
  }

  /** The releases whose recorded snapshot is not older than their jobs. */
  get tooLate(): readonly number[] {
    return this.all
      .filter(({ release, volumes }) =>
        volumes.some(({ takenAt }) => takenAt >= (this.#jobStarts.get(release) ?? Infinity))
      )
      .map(one => one.release)
  }

  /** @returns whether it is a job that has not waited for the snapshot of its release */
  noteStart({ row, isJob, isClone }: Container, now: number): boolean {
    const release = Number(row.tags[TAGS.release])
    if (!isJob || isClone || row.tags[TAGS.run] !== undefined) return false
    if (!this.#jobStarts.has(release)) this.#jobStarts.set(release, now)
    return this.all.some(one => one.release === release && one.state === 'wanted')
  }

  /** A node that has forgotten its facts takes even a recorded snapshot again, as it does with an outdated log. */
  follow(node: string, now: number): void {
    const facts = this.facts[node] ?? {}
    this.facts[node] = facts
    for (const { row, volumes } of this.hanging.has(node) ? [] : this.all)
      if (volumes.some(one => one.node === node)) facts[row.id.toLowerCase()] ??= { state: 'taken', takenAt: now }
  }

  upload(): void {
    for (const { row, state, at, release } of this.isBucketUp ? this.all : [])
      if (state === 'taken' && !this.#log.find(BACKUP_RECORD.name, row.name)) this.record(row.name, at, release)
  }

  record(name: string, at: number, beforeRelease?: number): void {
    const parts = [{ type: 'volume', name: 'shop_data', snapshot: 'a'.repeat(64), files: 1, bytes: 1, addedBytes: 1 }]
    this.#log.create(BACKUP_RECORD.name, name, { subject: 'app/shop', secret: '', at, parts, beforeRelease })
  }
}
