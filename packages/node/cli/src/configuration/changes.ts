/** Compares a configuration with a cluster, and makes the document that describes a cluster. Pure. */
import {
  type Change,
  type Cluster,
  type Entry,
  isSame,
  type Present,
  type Section,
  SOURCE_TAG,
  type Spec
} from '@hivemind/command/configuration'
import { isRow } from '@hivemind/command/roles'
import type { Remark } from '@hivemind/compose'
import { ROLE_CLIENTS } from '../generated/role-clients.ts'
import { type Configuration, errorAbout, FORMAT } from './file.ts'
import { hide, restore } from './hidden.ts'

export interface Comparison {
  /** In the order in which they are written. */
  readonly changes: readonly Change[]
  /** The removals that `--prune` would add: objects that this configuration has created and no longer lists. */
  readonly prunable: readonly Change[]
}

/** @throws {RefusedFile} when the configuration would change what is not its own */
export function compare(
  { source, entries }: Configuration,
  sections: readonly Section[],
  cluster: Cluster,
  prunes: boolean
): Comparison {
  const problems: Remark[] = []
  const all = sections.flatMap(section => {
    const present = new Map(section.list(cluster).map(one => [one.key, one]))
    const given = entries.get(section.path.join('.')) ?? []
    const writes = (section.complete?.(given, cluster) ?? given).flatMap((entry): Change[] => {
      const change = changeOf(section, entry, present.get(entry.key), source)
      present.delete(entry.key)
      if (typeof change === 'string') problems.push({ ...entry.place, message: change })
      return typeof change === 'string' || change === null ? [] : [change]
    })
    const removals = [...present.values()]
      .filter(one => source !== undefined && one.source === source && one.owner === undefined)
      .sort(byKey)
    return [...writes, ...removals.map(present => ({ section, key: present.key, wanted: undefined, present }))]
  })
  if (problems.length > 0) throw errorAbout(problems)
  const isIncluded = ({ wanted }: Change): boolean => prunes || wanted !== undefined
  return { changes: all.filter(isIncluded), prunable: all.filter(change => !isIncluded(change)) }
}

/** @returns the change; null if the cluster has the entry already; or the reason why the file may not change it */
function changeOf(
  section: Section,
  entry: Entry,
  present: Present | undefined,
  source: string | undefined
): Change | string | null {
  if (present?.owner !== undefined) return `it belongs to ${present.owner}`
  try {
    const spec = section.isPublic ? entry.spec : restore(entry.spec, present?.spec ?? {})
    const creator = present?.source ?? source
    if (present !== undefined && isSame(spec, present.spec))
      return source === undefined || creator === source
        ? null
        : `the source ${creator} has created it, and would prune it; remove it here, or tag it ${SOURCE_TAG}=${source}`
    if (creator !== source) return `the source ${creator} has created it; change it there`
    return { section, key: entry.key, wanted: { ...entry, spec }, present }
  } catch (error) {
    if (error instanceof SyntaxError) return error.message
    throw error
  }
}

const shown = ({ isPublic }: Section, spec: Spec): Spec => (isPublic ? spec : hide(spec))

/** `from` or `to` is absent for a default. */
export interface FieldChange {
  readonly field: string
  readonly from?: unknown
  readonly to?: unknown
}

/** The fields that differ between cluster and file, with passwords hidden. */
export function fieldsOf({ section, wanted, present }: Change): readonly FieldChange[] {
  if (wanted === undefined || present === undefined) return []
  const before = flat(shown(section, present.spec))
  const after = flat(shown(section, wanted.spec))
  const was = flat(present.spec)
  const is = flat(wanted.spec)
  return [...new Set([...was.keys(), ...is.keys()])]
    .filter(field => !isSame(was.get(field), is.get(field)))
    .map(field => ({ field, from: before.get(field), to: after.get(field) }))
}

const flat = (spec: Spec, prefix = ''): Map<string, unknown> =>
  new Map(
    Object.entries(spec).flatMap(([name, value]) =>
      isRow(value) && Object.keys(value).length > 0 ? [...flat(value, `${prefix}${name}.`)] : [[prefix + name, value]]
    )
  )

/** Compares code units, so that an export has the same order in every locale. */
const byKey = (one: { readonly key: string }, other: { readonly key: string }): number => (one.key < other.key ? -1 : 1)

/** Sort the keys of free JSON, so that an export does not depend on the order in which they were written. */
function sorted(value: unknown): unknown {
  if (!isRow(value)) return Array.isArray(value) ? value.map(sorted) : value
  return Object.fromEntries(
    Object.keys(value)
      .sort()
      .map(name => [name, sorted(value[name])])
  )
}

/** What `hivemind export` writes. */
export function documentOf(source: string, sections: readonly Section[], cluster: Cluster): Record<string, unknown> {
  const secrets = cluster.secrets.filter(name => !ROLE_CLIENTS.isGeneratedSecret(name)).sort()
  const document: Record<string, unknown> = { hivemind: FORMAT, source, ...(secrets.length > 0 && { secrets }) }
  for (const section of sections) {
    const [first = '', kind] = section.path
    const own = section.list(cluster).filter(({ owner }) => owner === undefined)
    const entries = own.sort(byKey).map(({ key, spec }) => {
      const fields = shown(section, spec)
      const inner = Object.entries(fields).map(([name, value]) => [name, sorted(value)])
      return [key, kind === undefined ? Object.fromEntries(inner) : sorted(fields)]
    })
    if (entries.length === 0) continue
    const byName = Object.fromEntries(entries)
    document[first] = kind === undefined ? byName : { ...(document[first] as object), [kind]: byName }
  }
  return document
}
