/**
 * The object index: which entries are about a node, a resource, a role, a secret or a cron job, and which names removed
 * resources had. Unlike the search index it is always up to date, so that the first query of a long log is as fast as
 * the next one. Events, which most entries are, have no rows.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { resourceIn } from '@hivemind/api/internal'
import { type Index, index as toIndex } from '@hivemind/base'
import type { Envelope, Resource } from '@hivemind/control'
import type { Db, IndexRow, ResourceName } from '@hivemind/db'
import type { AppliedRow } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import { EntryIndexer } from './entry-indexer.ts'

/** A compaction reads the whole index, so it waits until the log has lost so many entries. */
const COMPACTION_ENTRIES = 500_000

const ABOUT_MEMBER: ReadonlySet<string> = new Set([
  'member-failed',
  'member-returned',
  'member-drained',
  'member-prepared',
  'member-leaving',
  'member-torn-down',
  'member-renamed',
  'member-tagged',
  'member-left',
  'member-readmitted',
  'member-removed',
  'voter-wanted',
  'voter-unwanted',
  'voter-replaced'
])
const ABOUT_ROLE: ReadonlySet<string> = new Set([
  'role-enabled',
  'role-disabled',
  'role-granted',
  'role-update-begun',
  'role-update-decided',
  'consumer-moved'
])
const ABOUT_JOB: ReadonlySet<string> = new Set(['cron-added', 'cron-paused', 'cron-removed'])

/** The key of the entries that give an object its name, and of those that remove it. No ID has a space. */
export const nameKey = (name: string): string => `name ${name}`

/** @returns the IDs of what an entry changes, and the key of the name that it gives. Its body may be malformed */
function objectsIn({ type, body }: Pick<Envelope, 'type' | 'body'>): readonly string[] {
  if (type === 'event-appended') return []
  const resource = resourceIn(type, body)
  if (resource !== null) return resource.kind === '' ? [resource.id] : [resource.id, nameKey(resource.name)]
  const { id, member, by, name, request, claim, founder, role } = Object(body) as Readonly<Record<string, unknown>>
  const texts = (...values: unknown[]): string[] => values.filter(value => typeof value === 'string')
  if (ABOUT_MEMBER.has(type)) return [...texts(member, by), ...texts(name).map(nameKey)]
  if (ABOUT_ROLE.has(type)) return texts(role).map(text => `role/${text}`)
  if (ABOUT_JOB.has(type)) return texts(id).map(text => `cron/${text}`)
  if (type === 'secret-set' || type === 'secret-removed') return texts(name).map(text => `secret/${text}`)
  if (type === 'token-created' || type === 'process-wanted' || type === 'process-updated') return texts(id)
  if (!['cluster-created', 'join-requested', 'join-approved', 'join-denied'].includes(type)) return []
  const node = Object(claim ?? founder) as Readonly<Record<string, unknown>>
  return [...texts(request, node['id']), ...texts(node['name']).map(nameKey)]
}

interface ObjectIndexOptions {
  readonly db: Pick<
    Db,
    'indexObjects' | 'entriesAbout' | 'objectsIndexedThrough' | 'compactObjectIndex' | 'resourceNames'
  >
  readonly wal: Pick<Wal, 'first' | 'read'>
  readonly names: Pick<RemovalNames, 'nameOf' | 'save'>
  readonly onFailure: (error: unknown) => void
}

export type ObjectEntries = Pick<ObjectIndex, 'catchUp' | 'latest' | 'removedAs'>

export class ObjectIndex {
  readonly #options: ObjectIndexOptions
  readonly #indexer: EntryIndexer<IndexRow>
  #compactions: number

  constructor(options: ObjectIndexOptions) {
    const { db, wal, names, onFailure } = options
    this.#options = options
    this.#compactions = Math.floor(wal.first() / COMPACTION_ENTRIES)
    this.#indexer = new EntryIndexer<IndexRow>({
      wal,
      onFailure,
      index: { add: (rows, through) => db.indexObjects(rows, through), through: () => db.objectsIndexedThrough() },
      rowsOf(index, envelope) {
        const keys = objectsIn(envelope)
        if (keys.length === 0) return []
        // A removal has only the ID, and may outlive the entry that told the name.
        const isRemoval = resourceIn(envelope.type, envelope.body)?.isRemoved === true
        const name = isRemoval ? names.nameOf(keys[0] ?? '') : undefined
        return [...keys, ...(name === undefined ? [] : [nameKey(name)])].map(key => ({ key, index }))
      }
    })
  }

  /** Entries that were refused get no rows, unless they are read from the log later, which does not tell that. */
  add(rows: readonly AppliedRow[]): void {
    const { db, wal, onFailure } = this.#options
    const isVoid = ({ outcome }: AppliedRow): boolean => outcome.error !== null || outcome.repeats !== null
    this.#indexer.add(rows.some(isVoid) ? rows.map(row => (isVoid(row) ? { ...row, envelope: null } : row)) : rows)
    const compactions = Math.floor(wal.first() / COMPACTION_ENTRIES)
    if (compactions > this.#compactions) db.compactObjectIndex(wal.first()).catch(onFailure)
    this.#compactions = compactions
  }

  indexThrough(through: Index): void {
    this.#indexer.indexThrough(through)
  }

  async stop(): Promise<void> {
    await this.#indexer.stop()
  }

  /** @returns whether the index has reached that entry in time. After an upgrade it has the whole log to read */
  async catchUp(through: Index, waitMs: number): Promise<boolean> {
    const { db, wal, names } = this.#options
    const timer = new AbortController()
    const done = Promise.all([this.#indexer.settled(), names.save()])
    await Promise.race([done, delay(waitMs, null, { signal: timer.signal })]).finally(() => timer.abort())
    return Math.max(db.objectsIndexedThrough(), wal.first() - 1) >= through
  }

  /** @returns the entries with a key that the log still has, the latest first */
  async latest(key: string, through: number, limit: number): Promise<readonly Index[]> {
    const { db, wal } = this.#options
    return (await db.entriesAbout(key, toIndex(through), limit)).filter(index => index >= wal.first())
  }

  /** The kind and name that a resource had at its removal; undefined if this agent has not seen that. */
  async removedAs(id: string): Promise<ResourceName | undefined> {
    return (await this.#options.db.resourceNames([id])).get(id)
  }
}

/** Time to collect names for one write. */
const BATCH_MS = 200

/**
 * Records the names of removed resources. A removal has only the ID, the state has already lost the resource when the
 * entry arrives here, and the entry that created it may have been compacted long ago.
 */
export class RemovalNames {
  readonly #db: Pick<Db, 'putResourceNames'>
  readonly #onFailure: (error: unknown) => void
  #existing = new Map<string, Pick<Resource, 'kind' | 'name'>>()
  #unsaved: ResourceName[] = []
  #timer: NodeJS.Timeout | undefined
  #saving = Promise.resolve()

  constructor(db: Pick<Db, 'putResourceNames'>, onFailure: (error: unknown) => void) {
    this.#db = db
    this.#onFailure = onFailure
  }

  /** Begin with the resources of a snapshot. */
  reset(resources: ReadonlyMap<string, Pick<Resource, 'kind' | 'name'>>): void {
    this.#existing = new Map(resources)
  }

  /** @returns undefined if the resource is gone */
  nameOf(id: string): string | undefined {
    return this.#existing.get(id)?.name
  }

  add(rows: readonly AppliedRow[]): void {
    for (const {
      entry: { index },
      envelope,
      outcome
    } of rows) {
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
  async save(): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const names = this.#unsaved.splice(0)
    if (names.length > 0) this.#saving = this.#db.putResourceNames(names).catch(this.#onFailure)
    await this.#saving
  }
}
