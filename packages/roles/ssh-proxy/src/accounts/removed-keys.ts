/**
 * Remembers the keys that commands have taken from users, so that an outdated file does not bring them back.
 *
 * Each user's fingerprints are a resource of the kind `ssh-usage`, which outlives the user. Release 0.1.8 skips it.
 */
import type { Loss, ResourceRow, RoleFact, StateChanges } from '@hivemind/role'
import * as z from 'zod'
import { fingerprintsOf } from '../shared/public-key.ts'
import { lossName } from './losses.ts'
import { removalOf, USAGE_KIND, writeOf } from './usage/usage-log.ts'
import type { WriteContext } from './view.ts'

const PREFIX = 'removed-keys.'
/** Beyond these limits, the oldest are forgotten. */
const KEYS_MAX = 64
const USERS_MAX = 10_000

const record = z.object({ fingerprints: z.array(z.string()) })

/** The lines with the keys of a user, before and after a write. */
export interface KeyChange {
  readonly name: string
  readonly before: readonly string[]
  readonly after: readonly string[]
}

function onlyIn(lines: readonly string[], others: readonly string[]): readonly string[] {
  const found = lines.filter(line => !others.includes(line)).flatMap(fingerprintsOf)
  return found.length === 0 ? [] : [...new Set(found).difference(new Set(others.flatMap(fingerprintsOf)))]
}

export class RemovedKeys {
  /** By the name of the user. */
  readonly #records = new Map<string, z.output<typeof record> & { readonly row: ResourceRow }>()

  apply({ resources: { put, drop } }: StateChanges): void {
    const dropped = new Set(drop)
    if (dropped.size > 0)
      for (const [name, { row }] of this.#records) if (dropped.has(row.id)) this.#records.delete(name)
    for (const row of put.filter(({ kind, name }) => kind === USAGE_KIND && name.startsWith(PREFIX))) {
      const { data } = record.safeParse(row.definition)
      if (data !== undefined) this.#records.set(row.name.slice(PREFIX.length), { ...data, row })
    }
  }

  /** The fingerprints of the removed keys that a change brings back. */
  returning({ name, before, after }: KeyChange): readonly string[] {
    const removed = this.#records.get(name)?.fingerprints
    return removed === undefined ? [] : onlyIn(after, before).filter(one => removed.includes(one))
  }

  lossesOf(change: KeyChange): readonly Loss[] {
    const keys = this.returning(change).join(', ')
    if (keys === '') return []
    const text = `gives the user ${change.name} a key that a command has removed: ${keys}`
    return [{ kind: 'opens', name: lossName(change.name), text, remedy: 'Delete that key from the file.' }]
  }

  remember({ name, before, after }: KeyChange): readonly RoleFact[] {
    const removed = onlyIn(before, after)
    const known = this.#records.get(name)?.fingerprints ?? []
    return removed.length === 0 ? [] : this.#write(name, [...new Set([...known, ...removed])].slice(-KEYS_MAX))
  }

  forget(change: KeyChange): readonly RoleFact[] {
    const returned = this.returning(change)
    const left = this.#records.get(change.name)?.fingerprints.filter(one => !returned.includes(one)) ?? []
    return returned.length === 0 ? [] : this.#write(change.name, left)
  }

  /** The removals that bring the number of records down to its limit. */
  surplus(): readonly RoleFact[] {
    if (this.#records.size <= USERS_MAX) return []
    return [...this.#records.values()]
      .sort((one, other) => (other.row.changedIndex ?? 0) - (one.row.changedIndex ?? 0))
      .slice(USERS_MAX)
      .map(removalOf)
  }

  #write(name: string, fingerprints: readonly string[]): readonly RoleFact[] {
    const before = this.#records.get(name)
    if (before !== undefined && fingerprints.length === 0) return [removalOf(before)]
    return [writeOf(before?.row, PREFIX + name, { fingerprints })]
  }
}

/**
 * Call this before the keys are removed. It never throws, because nothing may stand in the way of a revocation.
 *
 * @returns a warning if a key could not be recorded
 */
export async function rememberKeys(changes: readonly KeyChange[], context: WriteContext): Promise<readonly string[]> {
  const error = await writeRecords(
    changes.flatMap(change => context.view.removedKeys.remember(change)),
    context
  )
  return error === undefined ? [] : [`warning: a file could bring back the removed keys: ${error.message}`]
}

/** Call this after keys were added. A failure only means that a file needs `--accept` once more. */
export async function forgetKeys(changes: readonly KeyChange[], context: WriteContext): Promise<void> {
  const { removedKeys } = context.view
  if (context.dryRun || changes.every(change => removedKeys.returning(change).length === 0)) return
  await context.refresh().catch(() => {}) // The same command may have written the record.
  await writeRecords(
    changes.flatMap(change => removedKeys.forget(change)),
    context
  )
}

async function writeRecords(facts: readonly RoleFact[], context: WriteContext): Promise<Error | undefined> {
  if (context.dryRun || facts.length === 0) return undefined
  return await context.proposeAll(facts).then(
    results => results.find(({ error }) => error !== undefined)?.error,
    (error: Error) => error
  )
}
