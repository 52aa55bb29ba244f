/** The sections below `resources`: resources of a team's own kinds, each with its definition. */
import { NAMES } from '@hivemind/base'
import { SHIPPED_ROLES, shippedRoleOf } from '@hivemind/catalogue'
import { usageError } from '@hivemind/command'
import {
  ANY_ROLE,
  type Cluster,
  nameOf,
  oneByOne,
  presentOf,
  removeResource,
  type Section,
  type Spec,
  writeResource
} from '@hivemind/command/configuration'
import { isRow } from '@hivemind/command/roles'
import { jsonObject } from './fields.ts'

export const RESOURCES = 'resources'
const CONCURRENCY = 16

/** Kinds that a file may not write directly: people and tokens have hashes, and shipped roles keep state in theirs. */
const SHIPPED_KINDS = new Set([
  'person',
  'access-token',
  ...SHIPPED_ROLES.flatMap(({ kinds, protects: { reserved, privileged } }) => [
    ...kinds.map(({ name }) => name),
    ...reserved,
    ...privileged
  ])
])

export const isTeamKind = (kind: string): boolean =>
  NAMES.word.pattern.test(kind) && !SHIPPED_KINDS.has(kind) && !kind.startsWith('hivemind-')

export function teamKind(kind: string): Section {
  const known = ({ kinds }: Cluster) => kinds.find(({ name }) => name === kind)
  const filled = (spec: Spec, cluster: Cluster): Spec => withDefaults(spec, known(cluster)?.schema ?? {}) as Spec
  return {
    path: [RESOURCES, kind],
    noun: kind,
    kind,
    schema: jsonObject,
    keyOf: nameOf(NAMES.resource),
    specOf: fields => fields,
    list: cluster =>
      (cluster.resources.get(kind) ?? []).map(row => presentOf(row, row.name, filled(row.definition, cluster))),
    complete: (entries, cluster) => entries.map(entry => ({ ...entry, spec: filled(entry.spec, cluster) })),
    roleOf: (_spec, cluster) =>
      known(cluster) === undefined
        ? ANY_ROLE
        : cluster.roles.find(({ name, source }) => name === known(cluster)?.role && !shippedRoleOf(name, source))?.name,
    perform: async (changes, session, report) => {
      // Ask again, because a role that this plan has just enabled may have defined the kind.
      const isDefined = (await session.client.call('kind-list', {})).items.some(({ name }) => name === kind)
      await oneByOne(async change => {
        if (change.wanted === undefined) return await removeResource(change, session)
        if (!isDefined) throw usageError(`the kind ${kind} has no schema; see hivemind kind list`)
        return await writeResource(change, { kind, name: change.key, definition: change.wanted.spec }, session)
      }, CONCURRENCY)(changes, session, report)
    }
  }
}

/** Fill in the defaults of a JSON Schema as the log does, so that an omitted default is no change. */
function withDefaults(value: Spec[string], { properties, items }: Spec): Spec[string] {
  if (Array.isArray(value)) return isRow(items) ? value.map(one => withDefaults(one, items)) : value
  if (!isRow(value) || !isRow(properties)) return value
  const fields = Object.entries(properties as Record<string, Spec>).flatMap(([name, schema]) => {
    const given = Object.hasOwn(value, name) ? value[name] : schema['default']
    return given === undefined ? [] : [[name, withDefaults(given, schema)]]
  })
  return { ...value, ...Object.fromEntries(fields) }
}
