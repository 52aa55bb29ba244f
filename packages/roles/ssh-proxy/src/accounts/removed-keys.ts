/**
 * Remembers the keys that commands have taken from users, and those that files have taken from disabled or expired
 * users. A file must not bring them back, under any name.
 *
 * Each user's fingerprints are a resource of the kind `ssh-usage`, which outlives the user. Release 0.1.8 skips it.
 */
import { incomplete, type Loss, type ResourceRow, type RoleFact, type StateChanges } from '@hivemind/role'
import * as z from 'zod'
import { fingerprintsOf } from '../shared/public-key.ts'
import { lossName } from './losses.ts'
import { removalOf, USAGE_KIND, writeOf } from './usage/usage-log.ts'
import type { WriteContext } from './view.ts'

const PREFIX = 'removed-keys.'
/** Beyond these limits, the oldest are forgotten. */
const KEYS_MAX = 64
const USERS_MAX = 10_000

const record = z.object({
  /** Removed by a command. */
  fingerprints: z.array(z.string()),
  /** Removed by a file while the user had no access. They may return to a user who has none either. */
  barred: z.array(z.string()).default([])
})
type KeyRecord = z.output<typeof record>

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

export const addedKeys = ({ before, after }: KeyChange): readonly string[] => onlyIn(after, before)

export class RemovedKeys {
  /** By the name of the user. */
  readonly #records = new Map<string, KeyRecord & { readonly row: ResourceRow }>()
  /** The names of the records by fingerprint; null until it is needed again. */
  #index: Map<string, string[]> | null = null

  apply({ resources: { put, drop } }: StateChanges): void {
    const dropped = new Set(drop)
    if (dropped.size > 0)
      for (const [name, { row }] of this.#records) if (dropped.has(row.id)) this.#records.delete(name)
    for (const row of put.filter(({ kind, name }) => kind === USAGE_KIND && name.startsWith(PREFIX))) {
      const { data } = record.safeParse(row.definition)
      if (data !== undefined) this.#records.set(row.name.slice(PREFIX.length), { ...data, row })
      this.#index = null
    }
  }

  /** @param isBarred - whether the user is disabled or expired after the change */
  lossesOf(change: KeyChange, isBarred: boolean): readonly Loss[] {
    if (this.#records.size === 0) return []
    return addedKeys(change).flatMap(key =>
      this.#recordsWith(key).flatMap(([owner, { fingerprints }]): Loss[] => {
        if (!fingerprints.includes(key)) return isBarred ? [] : [barredKeyLoss(change.name, key, owner)]
        const text = `gives the user ${change.name} a key that a command has removed from ${owner}: ${key}`
        return [{ kind: 'opens', name: lossName(change.name), text, remedy: 'Delete that key from the file.' }]
      })
    )
  }

  /** @param moved - the fingerprints of keys that other users get at the same time */
  remember({ name, before, after }: KeyChange, list: keyof KeyRecord, moved: ReadonlySet<string>): readonly RoleFact[] {
    const removed = onlyIn(before, after).filter(key => !moved.has(key))
    if (removed.length === 0) return []
    const known = this.#records.get(name) ?? { fingerprints: [], barred: [] }
    return [this.#write(name, { ...known, [list]: [...new Set([...known[list], ...removed])].slice(-KEYS_MAX) })]
  }

  /** The writes that take these keys out of all records. */
  forget(keys: ReadonlySet<string>): readonly RoleFact[] {
    const isLeft = (key: string): boolean => !keys.has(key)
    return [...new Map([...keys].flatMap(key => this.#recordsWith(key)))].map(([name, { fingerprints, barred }]) =>
      this.#write(name, { fingerprints: fingerprints.filter(isLeft), barred: barred.filter(isLeft) })
    )
  }

  /** The removals that bring the number of records down to its limit. */
  surplus(): readonly RoleFact[] {
    if (this.#records.size <= USERS_MAX) return []
    return [...this.#records.values()]
      .sort((one, other) => (other.row.changedIndex ?? 0) - (one.row.changedIndex ?? 0))
      .slice(USERS_MAX)
      .map(removalOf)
  }

  #recordsWith(key: string): Array<readonly [name: string, record: KeyRecord]> {
    if (this.#index === null) {
      this.#index = new Map()
      for (const [name, { fingerprints, barred }] of this.#records)
        for (const one of new Set([...fingerprints, ...barred])) this.#index.getOrInsert(one, []).push(name)
    }
    return (this.#index.get(key) ?? []).flatMap(name => {
      const found = this.#records.get(name)
      return found === undefined ? [] : [[name, found] as const]
    })
  }

  #write(name: string, { fingerprints, barred }: KeyRecord): RoleFact {
    const before = this.#records.get(name)
    if (before !== undefined && fingerprints.length + barred.length === 0) return removalOf(before)
    return writeOf(before?.row, PREFIX + name, { fingerprints, barred })
  }
}

export const barredKeyLoss = (name: string, key: string, owner: string): Loss => ({
  kind: 'opens',
  name: lossName(name),
  text: `admits ${name} with a key of the disabled or expired user ${owner}: ${key}`,
  remedy: 'Set "enabled" to false, or delete that key from the file.'
})

/**
 * Call this before the keys are removed. It never throws, because nothing may stand in the way of a revocation.
 *
 * @param barred - for a configuration file: the users without access, whose keys alone are remembered
 * @returns the error for `requireRecorded`
 */
export async function rememberKeys(
  changes: readonly KeyChange[],
  context: WriteContext,
  barred?: ReadonlySet<string>
): Promise<Error | undefined> {
  const removals = changes.filter(({ name, before }) => before.length > 0 && (barred?.has(name) ?? true))
  if (removals.length === 0) return undefined
  const moved = new Set(changes.flatMap(addedKeys))
  return await writeRecords(
    removals.flatMap(change => context.view.removedKeys.remember(change, barred ? 'barred' : 'fingerprints', moved)),
    context
  )
}

/**
 * Call this once the change is in force.
 *
 * @param notes - of the answer that the error replaces
 * @throws {HivemindError} HIVE_ROLE_INCOMPLETE with exit code 10
 */
export function requireRecorded(error: Error | undefined, notes: readonly string[]): void {
  if (error === undefined) return
  const found = `the change is in force, but an outdated file could undo it, because its record failed: ${error.message}`
  throw incomplete([found, 'Make the same change in your files', ...notes].join('. '), { isPartial: true })
}

/** Call this after keys were added. A failure only means that a file needs `--accept` once more. */
export async function forgetKeys(changes: readonly KeyChange[], context: WriteContext): Promise<void> {
  if (context.dryRun) return
  const keys = new Set(changes.flatMap(addedKeys))
  if (context.view.removedKeys.forget(keys).length === 0) return
  await context.refresh().catch(() => {}) // The same command may have written the record.
  await writeRecords(context.view.removedKeys.forget(keys), context)
}

/** @returns the first error, which it never throws */
export async function writeRecords(facts: readonly RoleFact[], context: WriteContext): Promise<Error | undefined> {
  if (context.dryRun || facts.length === 0) return undefined
  return await context.proposeAll(facts).then(
    results => results.find(({ error }) => error !== undefined)?.error,
    (error: Error) => error
  )
}
