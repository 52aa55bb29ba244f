/**
 * Removes old releases, and what interrupted orders have left behind. A role cannot list secrets, so a resource must
 * name each secret for as long as that exists. The pruner therefore removes in the reverse order of writing: releases
 * before revisions, and each of them after its secret.
 */
import type { Context, ResourceRow, RoleState } from '@hivemind/role'
import { inBatches, writeAll } from '../batches.ts'
import { REVISION, type Revision } from '../kinds.ts'
import { readRow } from '../state/applications.ts'
import { type Inventory, inventoryOf, secretOwners, secretsOf } from '../state/inventory.ts'
import { type Garbage, garbageOf } from './garbage.ts'

type PrunerContext = Context<unknown, RoleState>

/** The last write of an order that has timed out may still be on its way. */
export const GRACE_MS = 10_000
/** `apply` uploads all images before it gives its order. */
export const UPLOAD_GRACE_MS = 3_600_000

const keyOf = ({ id, version }: ResourceRow): string => `${id}/${version}`
const revisionsIn = (rows: readonly ResourceRow[]): Revision[] => rows.flatMap(row => readRow(REVISION, row) ?? [])

export class Pruner {
  readonly #now: () => number
  /** Since when a row has been garbage. */
  #sinceMs: ReadonlyMap<string, number> = new Map()

  constructor(now: () => number) {
    this.#now = now
  }

  /** Whether garbage waits for the end of its grace period. */
  get isWaiting(): boolean {
    return this.#sinceMs.size > 0
  }

  /** This must not run during an order, whose new rows look like garbage until its last write. */
  async run(context: PrunerContext): Promise<void> {
    if (Object.values(this.#due(inventoryOf(context.view))).every(rows => rows.length === 0)) return
    await context.refresh()
    const inventory = inventoryOf(context.view)
    const { releases, revisions, variables, images, accessRecords } = this.#due(inventory)
    const leaving = new Set([...releases, ...revisions, ...variables])
    const namesOf = (rows: readonly ResourceRow[]) => new Set(secretsOf(rows).map(({ secret }) => secret))
    const staying = namesOf(secretOwners(inventory).filter(row => !leaving.has(row))).add('')
    const unshared = (rows: readonly ResourceRow[]): string[] => [...namesOf(rows)].filter(name => !staying.has(name))
    await inBatches(unshared([...releases, ...variables]), context.removeSecret)
    await removeAll([...releases, ...variables], inventory, context)
    await inBatches(unshared(revisions), context.removeSecret)
    await removeAll([...images, ...revisions, ...accessRecords], inventory, context)
  }

  #due(inventory: Inventory): Garbage {
    const garbage = garbageOf(inventory)
    const nowMs = this.#now()
    const before = this.#sinceMs
    this.#sinceMs = new Map(
      Object.values(garbage)
        .flat()
        .map(row => [keyOf(row), before.get(keyOf(row)) ?? nowMs])
    )
    const hasWaited =
      (ms: number) =>
      (row: ResourceRow): boolean =>
        nowMs - (this.#sinceMs.get(keyOf(row)) ?? nowMs) >= ms
    const revisions = garbage.revisions.filter(hasWaited(GRACE_MS))
    const released = new Set(revisionsIn(revisions).flatMap(({ images }) => Object.keys(images)))
    return {
      releases: garbage.releases.filter(hasWaited(GRACE_MS)),
      revisions,
      accessRecords: garbage.accessRecords,
      variables: garbage.variables.filter(hasWaited(GRACE_MS)),
      images: garbage.images.filter(row => hasWaited(released.has(row.name) ? GRACE_MS : UPLOAD_GRACE_MS)(row))
    }
  }
}

/** The cause is the write that has put the rows out of use, if that is known. */
async function removeAll(rows: readonly ResourceRow[], { applications }: Inventory, context: PrunerContext) {
  for (const [app, some] of Map.groupBy(rows, ({ definition }) => definition['app'])) {
    const facts = some.map(({ id, version: from }) => ({ type: 'resource-removed', body: { id, from } }) as const)
    const cause = applications.get(String(app))?.row.changedIndex
    await writeAll(context, facts, { cause, reason: 'no application uses it' })
  }
}
