/** Entries of the log as `why` reads them: what they change, and who wrote them. Pure. */
import type { Story } from '@hivemind/api'
import type { Index } from '@hivemind/base'
import { type Envelope, type KnownEnvelope, readEntry, writtenEntry } from '@hivemind/control'

/** For the write of a role it has the type and the body of what was written. */
export type Entry = KnownEnvelope & { readonly index: Index }

/** @returns null for one that has changed nothing, because it is malformed or unknown */
export function entryOf (index: Index, envelope: Envelope | null): Entry | null {
  const read = envelope === null ? 'unknown' : readEntry(envelope)
  if (read === 'unknown' || 'code' in read) return null
  return { ...read.type === 'role-wrote' ? writtenEntry(read) : read, index }
}

/** The ID of the resource that it writes; empty for other entries. */
export const resourceOf = (entry: Entry): string =>
  entry.type === 'resource-created' || entry.type === 'resource-changed' || entry.type === 'resource-removed' ||
  entry.type === 'process-wanted' ? entry.body.id : ''

/**
 * The log also has writes that lost against another one of the same version.
 *
 * @param entries - of one resource, the latest first
 * @param applied - an entry that is known to have won
 */
export function withoutConflicts (entries: readonly Entry[], applied = 0): readonly Entry[] {
  const versionOf = ({ body }: Entry): unknown => 'from' in body ? body.from : 0
  return [...Map.groupBy(entries, versionOf).values()]
    .flatMap(rivals => rivals.find(({ index }) => index === applied) ?? rivals.slice(-1))
    .sort((one, other) => other.index - one.index)
}

export interface Author {
  readonly name: Story['origin']['name']
  /** Or a program with a token: somebody who answers for it. */
  readonly isPerson: boolean
  /** As the subject of a sentence. */
  readonly text: string
}

/** Of `person:ann@b via role:accounts@a` that is ann. */
export function authorOf ({ actor }: Pick<Entry, 'actor'>): Author {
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

/** Whether an entry tells what was seen. Not one whose cause was not found, nor one whose writer is unknown. */
export function isMeasurement ({ type, reason, cause, actor }: Entry): boolean {
  if (type === 'member-failed' || type === 'member-returned') return true
  return cause === '' && authorOf({ actor }).name !== '' && (reason !== '' || type === 'event-appended')
}
