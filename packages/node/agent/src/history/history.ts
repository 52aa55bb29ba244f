/**
 * Reads the history of objects from the log: the entries about each, who wrote them, and what caused them. A `History`
 * serves one query, and reads no entry twice.
 */

import type { Story } from '@hivemind/api'
import { type Index, type NodeId, index as toIndex } from '@hivemind/base'
import { type Control, type Envelope, type KnownEnvelope, readEntry, writtenEntry } from '@hivemind/control'
import type { NodeView } from '@hivemind/kernel'
import type { LogRow } from './log-rows.ts'
import { nameKey, type ObjectEntries } from './object-index.ts'

/** The part of a node from which its history is read. `LocalNode` describes each member. */
export interface HistorySource {
  control(): Readonly<
    Pick<
      Control,
      'resources' | 'keys' | 'idsByKind' | 'changedResources' | 'members' | 'kinds' | 'roles' | 'secrets' | 'jobs'
    >
  >
  view(): NodeView
  readLog(from: Index, limit: number): Promise<readonly LogRow[]>
  firstIndex(): Index
  readableIndex(): Index
  readonly objects: ObjectEntries
}

/** Limits the entries that are read about objects of the same name. */
const NAMESAKES_MAX = 50
/** How many of an object's latest entries are searched for a particular one. */
const NEARBY = 8

export interface Named {
  readonly kind: string
  readonly name: string
}

export class History {
  readonly node: HistorySource
  /** The last entry that this query considers. */
  readonly end: Index
  readonly #entries = new Map<number, Promise<Entry | null>>()

  constructor(node: HistorySource) {
    this.node = node
    this.end = node.readableIndex()
  }

  /** @returns null if the log does not have it, or it has changed nothing */
  async entry(index: number): Promise<Entry | null> {
    if (index < this.node.firstIndex() || index > this.end) return null
    const reading =
      this.#entries.get(index) ??
      this.node.readLog(toIndex(index), 1).then(([row]) => entryOf(toIndex(index), row?.envelope ?? null))
    this.#entries.set(index, reading)
    return await reading
  }

  /** @returns the entries with a key of the object index, the latest first */
  async about(key: string, limit: number, through: number = this.end): Promise<readonly Entry[]> {
    const indexes = await this.node.objects.latest(key, through, limit)
    return (await Promise.all(indexes.map(async index => await this.entry(index)))).filter(entry => entry !== null)
  }

  /** The entries that gave a name to an object, or removed one that had it. */
  async naming(name: string, through?: number): Promise<readonly Entry[]> {
    return await this.about(nameKey(name), NAMESAKES_MAX, through)
  }

  /** The write of the same resource before this one. */
  async before(entry: Entry): Promise<Entry | undefined> {
    return withoutConflicts(await this.about(resourceOf(entry), NEARBY, entry.index - 1))[0]
  }

  /** The index of the entry that led to this one; null if it names none. A person needs no cause. */
  async causeOf(entry: Entry): Promise<number | null> {
    if (authorOf(entry).isPerson) return null
    const [, kind, name = ''] = /^removed (.+)\/(.+)$/.exec(entry.cause) ?? []
    if (kind !== undefined) return await this.#removalOf({ kind, name }, entry.index - 1)
    const cause = /^[1-9]\d{0,14}$/.test(entry.cause) ? Number(entry.cause) : Infinity
    if (cause >= entry.index) return null
    const request = entry.type === 'join-approved' ? await this.entry(cause) : null
    if (request?.type !== 'join-requested' || request.body.token === null) return cause
    // An approval names its request, but it is the token that has let the node in.
    const { id } = request.body.token
    const [created] = await this.about(id, 1, cause)
    return created?.index ?? this.node.view().tokens.find(token => token.id === id)?.createdIndex ?? cause
  }

  /** The latest removal of a resource with that kind and name. */
  async #removalOf({ kind, name }: Named, through: number): Promise<number | null> {
    for (const id of new Set((await this.naming(name, through)).map(resourceOf))) {
      const removal = (await this.about(id, NEARBY, through)).find(({ type }) => type === 'resource-removed')
      if (removal !== undefined && (await this.resource(id)).kind === kind) return removal.index
    }
    return null
  }

  /** The kind and name of a resource, also of one that is gone. What the log no longer tells is empty. */
  async resource(id: string): Promise<Named> {
    const known = this.node.control().resources.get(id) ?? (await this.node.objects.removedAs(id))
    if (known !== undefined && known.kind !== '') return known
    const [name = ''] = (await this.about(id, NEARBY)).flatMap(({ body }) => ('name' in body ? body.name : []))
    const created = (await this.naming(name)).find(one => one.type === 'resource-created' && one.body.id === id)
    return { kind: created?.type === 'resource-created' ? created.body.kind : '', name }
  }

  /** The ID of the node that an entry is about; empty for other entries. */
  async memberOf(entry: Entry): Promise<string> {
    if (entry.type === 'cluster-created') return entry.body.founder.id
    if (entry.type === 'join-requested') return entry.body.claim.id
    if (entry.type !== 'join-approved' && entry.type !== 'join-denied')
      return 'member' in entry.body ? entry.body.member : ''
    const request = (await this.about(entry.body.request, NEARBY, entry.index)).find(
      one => one.type === 'join-requested'
    )
    if (request !== undefined) return request.body.claim.id
    return [...this.node.control().members.values()].find(({ joinedIndex }) => joinedIndex === entry.index)?.id ?? ''
  }

  /** @returns empty if it is not the ID of a node, as far as the log tells */
  async memberName(id: string): Promise<string> {
    const known =
      this.node.control().members.get(id as NodeId) ??
      this.node.view().tombstones.find(tombstone => tombstone.id === id)
    if (known !== undefined) return known.name
    return (
      (await this.about(id, NAMESAKES_MAX)).flatMap(entry => {
        if (entry.type === 'member-renamed') return entry.body.name
        if (entry.type === 'cluster-created') return entry.body.founder.name
        return entry.type === 'join-requested' ? entry.body.claim.name : []
      })[0] ?? ''
    )
  }

  /** `KIND/NAME` of a node or a resource, or else its ID. */
  async label(id: string): Promise<string> {
    const { kind, name } = await this.resource(id)
    if (kind !== '') return `${kind}/${name}`
    const member = await this.memberName(id)
    return member === '' ? name || id : `node/${member}`
  }
}

/** A decoded entry. A `role-wrote` entry is unwrapped, so it has the type and the body of what the role wrote. */
export type Entry = KnownEnvelope & { readonly index: Index }

/** @returns null for one that has changed nothing, because it is malformed or unknown */
export function entryOf(index: Index, envelope: Envelope | null): Entry | null {
  const read = envelope === null ? 'unknown' : readEntry(envelope)
  if (read === 'unknown' || 'code' in read) return null
  return { ...(read.type === 'role-wrote' ? writtenEntry(read) : read), index }
}

/** The ID of the resource that it writes; empty for other entries. */
export const resourceOf = (entry: Entry): string =>
  entry.type === 'resource-created' ||
  entry.type === 'resource-changed' ||
  entry.type === 'resource-removed' ||
  entry.type === 'process-wanted' ||
  entry.type === 'process-updated'
    ? entry.body.id
    : ''

/**
 * Drop the writes that lost a version conflict, which the log contains although they changed nothing.
 *
 * @param entries - of one resource, the latest first
 * @param applied - an entry that is known to have won
 */
export function withoutConflicts(entries: readonly Entry[], applied = 0): readonly Entry[] {
  const versionOf = ({ body }: Entry): unknown => ('from' in body ? body.from : 0)
  return [...Map.groupBy(entries, versionOf).values()]
    .flatMap(rivals => rivals.find(({ index }) => index === applied) ?? rivals.slice(-1))
    .sort((one, other) => other.index - one.index)
}

export interface Author {
  readonly name: Story['origin']['name']
  /** Whether a person is accountable for the entry. A program with a token counts as one. */
  readonly isPerson: boolean
  /** The author as the subject of a sentence. */
  readonly text: string
}

/** The first party in an actor. For `person:ann@b via role:ROLE@a`, that is ann. */
export function authorOf({ actor }: Pick<Entry, 'actor'>): Author {
  const [first = ''] = actor.split(' via ')
  const [, name = first, node] = /^(.*)@([^@]*)$/.exec(first) ?? []
  const [, type = name, own = name] = /^(\w+):(.+)$/.exec(name) ?? []
  const isPerson = !['', 'leader', 'role', 'node'].includes(type)
  if (type === 'person') return { name, isPerson, text: own }
  if (type === 'role' || type === 'token') return { name, isPerson, text: `the ${type} ${own}` }
  if (type === 'node') return { name, isPerson, text: `node/${own}` }
  if (!isPerson) return { name, isPerson, text: type === '' ? 'somebody' : 'the leader' }
  return { name, isPerson, text: node === undefined ? own : `${own} on node ${node}` }
}

/**
 * Whether an entry records an observation, at which a story ends. An entry that names a cause or has no known author
 * does not.
 */
export function isMeasurement({ type, reason, cause, actor }: Entry): boolean {
  if (type === 'member-failed' || type === 'member-returned') return true
  return cause === '' && authorOf({ actor }).name !== '' && (reason !== '' || type === 'event-appended')
}
