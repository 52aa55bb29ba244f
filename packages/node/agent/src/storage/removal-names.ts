/**
 * Records the names of resources that are removed. The entry has only the ID, the state has lost the resource when the
 * entry arrives here, and the entry that created it may have been compacted long ago.
 */
import { resourceIn } from '@hivemind/api'
import type { Resource } from '@hivemind/control'
import type { Db, ResourceName } from '@hivemind/db'
import type { AppliedRow } from '@hivemind/kernel'

/** Time to collect names for one write. */
const BATCH_MS = 200

export class RemovalNames {
  readonly #db: Pick<Db, 'putResourceNames'>
  readonly #onFailure: (error: unknown) => void
  #existing = new Map<string, Pick<Resource, 'kind' | 'name'>>()
  #unsaved: ResourceName[] = []
  #timer: NodeJS.Timeout | undefined
  #saving = Promise.resolve()

  constructor (db: Pick<Db, 'putResourceNames'>, onFailure: (error: unknown) => void) {
    this.#db = db
    this.#onFailure = onFailure
  }

  /** Begin with the resources of a snapshot. */
  reset (resources: ReadonlyMap<string, Pick<Resource, 'kind' | 'name'>>): void { this.#existing = new Map(resources) }

  /** @returns undefined if the resource is gone */
  nameOf (id: string): string | undefined { return this.#existing.get(id)?.name }

  add (rows: readonly AppliedRow[]): void {
    for (const { entry: { index }, envelope, outcome } of rows) {
      const written = envelope === null ? null : resourceIn(envelope.type, envelope.body)
      if (written === null || outcome.error !== null || outcome.repeats !== null) continue
      const { id, kind, name, isRemoved } = written
      const before = this.#existing.get(id)
      if (!isRemoved) this.#existing.set(id, { kind: kind || (before?.kind ?? ''), name })
      else if (before !== undefined) {
        this.#existing.delete(id)
        this.#unsaved.push({ id, kind: before.kind, name: before.name, index })
        this.#timer ??= setTimeout(() => void this.save(), BATCH_MS).unref()
      }
    }
  }

  /** Resolves when all names are written, or that has failed. */
  async save (): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const names = this.#unsaved.splice(0)
    if (names.length > 0) this.#saving = this.#db.putResourceNames(names).catch(this.#onFailure)
    await this.#saving
  }
}
