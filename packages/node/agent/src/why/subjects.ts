/** Finds the objects that a text names, those that exist and those that are gone. */
import type { NodeId } from '@hivemind/base'
import { enableCommandOf } from '@hivemind/catalogue'
import { type JournalPosition, resourcesNamed, resourcesSince } from '@hivemind/control'
import { authorOf, type Entry, type History, resourceOf, withoutConflicts } from '../history/history.ts'
import { objectOf, partsOf } from '../monitoring/causes/definitions.ts'
import { type DependencyGraph, isNamed } from '../monitoring/causes/graph.ts'

const SUBJECTS_MAX = 10
/** The latest entries of an object, among which its stories are chosen. */
const CHANGES_MAX = 50
/** The kinds that have a table of their own in the state, and no ID besides their name. */
const NAMED_KINDS = ['role', 'secret', 'cron']

const hasNamedKind = (object: string): boolean => NAMED_KINDS.some(kind => object.startsWith(`${kind}/`))

/** An object that `hivemind why` is asked about, with the entries from which its stories are told. */
export interface Subject {
  readonly kind: string
  readonly name: string
  readonly exists: boolean
  /** The latest first. */
  readonly changes: readonly Entry[]
  /** Entries that are told however old they are. The last one is its creation; 0 if the log has lost that. */
  readonly lasting: readonly number[]
  /** In milliseconds since 1970, while it exists. */
  readonly createdAt?: number
  /** The object is gone, and the problems with its name are those of a successor. */
  readonly isSuperseded?: boolean
}

/** @param mentioned - objects that neither the log nor the graph may know, such as those of ended problems */
export async function findSubjects(
  text: string,
  history: History,
  graph: DependencyGraph,
  mentioned: readonly string[]
): Promise<readonly Subject[]> {
  const logged = (await findLogged(text, history)).map(one => ({
    ...one,
    isSuperseded: !one.exists && graph.keyOf(objectOf(one)) !== objectOf(one)
  }))
  const named = [...graph.mentioned(text), ...mentioned.filter(object => isNamed(object, text))]
  const guessed = hasNamedKind(text) ? [text] : NAMED_KINDS.map(kind => `${kind}/${text}`)
  const others = [...new Set([...named, ...guessed])].filter(object => !logged.some(one => objectOf(one) === object))
  const found = await Promise.all(
    others
      .slice(0, SUBJECTS_MAX)
      .map(async object =>
        hasNamedKind(object)
          ? await namedSubject(object, named.includes(object), logged.length === 0, history)
          : await unloggedSubject(object, history, graph)
      )
  )
  return [...logged, ...found.filter(one => one !== null)].slice(0, SUBJECTS_MAX)
}

/** @param isOnlyMatch - then it may also be a shipped role that was never enabled */
async function namedSubject(
  object: string,
  isMentioned: boolean,
  isOnlyMatch: boolean,
  history: History
): Promise<Subject | null> {
  const { kind, name } = partsOf(object)
  const { roles, secrets, jobs } = history.node.control()
  const index =
    kind === 'cron' ? jobs.get(name)?.addedIndex : (kind === 'role' ? roles : secrets).get(name)?.changedIndex
  const changes = await history.about(object, CHANGES_MAX)
  const isShipped = isOnlyMatch && kind === 'role' && enableCommandOf(name) !== undefined
  if (index === undefined && changes.length === 0 && !isMentioned && !isShipped) return null
  // The index of an earlier release may have no rows for these, but the state knows the last change.
  return { kind, name, exists: index !== undefined, changes, lasting: index === undefined ? [] : [index] }
}

/** A service has no entries of its own, so it is told by the last changes of its parts. */
async function unloggedSubject(object: string, history: History, graph: DependencyGraph): Promise<Subject> {
  const parts = graph
    .dependencies(object, false)
    .filter(({ type }) => type === 'part')
    .slice(0, CHANGES_MAX)
  const changes = (await Promise.all(parts.map(async ({ on }) => await history.about(graph.keyOf(on), 1))))
    .flat()
    .sort((one, other) => other.index - one.index)
  return { ...partsOf(object), exists: true, changes, lasting: [] }
}

/** @returns for each kind the one that has the name, or else had it last; those that exist first, then the oldest */
async function findLogged(text: string, history: History): Promise<readonly Subject[]> {
  const [, kind = '', name = text] = /^([^/]+)\/(.+)$/.exec(text) ?? []
  const isWanted = (found: string): boolean => kind === '' || found === kind || found === `hivemind-${kind}`
  const naming = await history.naming(name)
  const node = isWanted('node') ? await findNode(name, naming, history) : null
  const subjects = [...(await findResources(name, naming, isWanted, history)), ...(node === null ? [] : [node])]
  const createdOf = ({ lasting }: Subject): number => lasting.at(-1) ?? 0
  return subjects.sort((one, other) => Number(other.exists) - Number(one.exists) || createdOf(one) - createdOf(other))
}

async function findResources(
  name: string,
  naming: readonly Entry[],
  isWanted: (kind: string) => boolean,
  history: History
): Promise<readonly Subject[]> {
  const control = history.node.control()
  const named = [...resourcesNamed(control, name), ...(control.resources.has(name) ? [{ id: name }] : [])]
  const ids = [...named.map(({ id }) => id), ...naming.map(resourceOf).filter(id => id !== '')]
  // The text may also be a unique key of a resource, such as its address, or the ID of a removed resource.
  const others = ids.length > 0 ? [] : [...holdersOfKey(control, name), name]
  const found = new Map<string, Subject>()
  for (const id of new Set([...ids, ...others])) {
    const { kind, name: last } = await history.resource(id)
    if (last === '' || found.has(kind) || !isWanted(kind) || found.size === SUBJECTS_MAX) continue
    const subject = await resourceSubject(id, { kind: kind || 'resource', name: last }, history)
    if (subject !== null) found.set(kind, subject)
  }
  return [...found.values()]
}

/** The prefixes, such as `ip-`, that the keys of resources have had, by the table of resources. */
const knownPrefixes = new WeakMap<object, JournalPosition & { readonly prefixes: Set<string> }>()

/** @returns the IDs of the resources that hold a key, with or without its prefix */
function holdersOfKey(control: ReturnType<History['node']['control']>, value: string): readonly string[] {
  const { resources, keys, changedResources: journal } = control
  const known = knownPrefixes.get(resources) ?? null
  const prefixes = known?.prefixes ?? new Set([''])
  for (const id of resourcesSince(control, known)) {
    const { keys: own = [], claims = [] } = resources.get(id) ?? {}
    for (const key of [...own, ...claims]) prefixes.add(key.slice(0, key.indexOf('-') + 1))
  }
  knownPrefixes.set(resources, { journal, count: journal.count, prefixes })
  return [...prefixes].map(prefix => keys.get(prefix + value)?.resource ?? '').filter(id => resources.has(id))
}

/** @returns null if its creation was refused */
async function resourceSubject(
  id: string,
  named: Pick<Subject, 'kind' | 'name'>,
  history: History
): Promise<Subject | null> {
  const present = history.node.control().resources.get(id)
  if (present !== undefined) {
    const { changedIndex, createdIndex, createdAt } = present
    const earlier = await history.about(id, CHANGES_MAX, Math.min(changedIndex - 1, history.end))
    const last = await history.entry(changedIndex)
    const changes = withoutConflicts(last === null ? earlier : [last, ...earlier], changedIndex)
    return { ...named, exists: true, changes, lasting: [createdIndex], createdAt }
  }
  const all = await history.about(id, CHANGES_MAX)
  const changes = withoutConflicts(all)
  const removal = [...changes, ...all].find(({ type }) => type === 'resource-removed')
  if (removal === undefined) return null
  const created = [...all, ...(await history.naming(named.name))].find(
    entry => entry.type === 'resource-created' && entry.body.id === id
  )
  return {
    ...named,
    exists: false,
    changes: [removal, ...changes.filter(({ index }) => index < removal.index)],
    lasting: [created?.index ?? 0]
  }
}

async function findNode(text: string, naming: readonly Entry[], history: History): Promise<Subject | null> {
  const { members } = history.node.control()
  const { tombstones } = history.node.view()
  const isNamed = (one: { readonly id: string; readonly name: string }): boolean => one.name === text || one.id === text
  const logged = naming.find(entry => resourceOf(entry) === '')
  const id =
    ([...members.values()].find(isNamed) ?? tombstones.findLast(isNamed))?.id ??
    (logged === undefined ? '' : await history.memberOf(logged))
  if (id === '') return null
  const member = members.get(id as NodeId)
  // A successor or a recovery removes a node with an entry that does not name it.
  const end = await history.entry(tombstones.find(one => one.id === id)?.index ?? 0)
  const changes = [...(end === null ? [] : [end]), ...(await changesOfNode(id, history))]
  const joined =
    member?.joinedIndex ??
    changes.findLast(({ type }) => type.startsWith('join-') || type === 'cluster-created')?.index ??
    0
  return {
    kind: 'node',
    name: await history.memberName(id),
    exists: member !== undefined,
    changes,
    lasting: member?.drainedIndex === undefined ? [joined] : [member.drainedIndex, joined],
    ...(member && { createdAt: member.joinedAt })
  }
}

async function changesOfNode(id: string, history: History): Promise<readonly Entry[]> {
  const entries = await Promise.all(
    (await history.about(id, CHANGES_MAX)).map(async entry =>
      entry.type === 'join-requested' ? ((await history.about(entry.body.request, 1))[0] ?? entry) : entry
    )
  )
  // Members repeat their request, and the tags that a node gives itself are part of its join.
  const changes = entries.filter(
    entry =>
      entry.type !== 'join-requested' && (entry.type !== 'member-tagged' || !authorOf(entry).name.startsWith('node:'))
  )
  return changes.length > 0 ? changes : entries.filter(({ type }) => type === 'join-requested').slice(0, 1)
}
