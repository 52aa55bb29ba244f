/**
 * Processes: added from the templates of roles, started, stopped and removed.
 *
 * Pure. The state has the desired state of a process only, and refuses to remove one that should be online. Whether a
 * process has really stopped is known to its member; the command that removes it includes that.
 */
import type { ErrorDetails, Index, NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { definitionOf } from '../entries/process-shape.ts'
import type { ProcessDefinition } from '../entries/processes.ts'
import { errorOf } from '../errors.ts'
import { childrenOf, type ResourceTree } from '../indexes/child-index.ts'
import { resourcesOfKind } from '../indexes/kind-index.ts'
import { applyResourceRemoved, checkResourceRemoved } from '../registry/resources.ts'
import { keysOf, updateKeys } from '../registry/unique-keys.ts'
import { applyRoleEnabled } from '../roles/roles.ts'
import type { Control, Resource } from '../state.ts'
import { put } from '../state-hash.ts'
import { planProcesses } from './plan.ts'

export const PROCESS = 'process'

type ProcessTables = Pick<Control, 'resources' | 'children' | 'members'>

export interface Process {
  readonly resource: Resource
  readonly definition: ProcessDefinition
}

/** @returns null for a resource that is no process */
export function processOf(resource: Resource | undefined): Process | null {
  if (resource?.kind !== PROCESS) return null
  const definition = definitionOf(resource.definition)
  return definition === null ? null : { resource, definition }
}

/** The processes of one member, or all. */
export function processesOf(control: ResourceTree & Pick<Control, 'idsByKind'>, member?: NodeId): readonly Process[] {
  const found: Process[] = []
  for (const resource of member === undefined ? resourcesOfKind(control, PROCESS) : childrenOf(control, member)) {
    if (resource.kind !== PROCESS) continue
    const known = processOf(resource)
    if (known !== null) found.push(known)
  }
  return found
}

export function checkProcessesAdded(control: Control, body: EntryBodies['processes-added']): ErrorDetails | null {
  const plan = planProcesses(control, body)
  return 'code' in plan ? plan : null
}

export function applyProcessesAdded(
  control: Control,
  entry: EnvelopeOf<'processes-added'>,
  index: Index
): readonly Change[] {
  const {
    body: { member, enables },
    at
  } = entry
  const plan = planProcesses(control, entry.body)
  if ('code' in plan) return []
  const changes = enables.flatMap(body => applyRoleEnabled(control, { ...entry, type: 'role-enabled', body }, index))
  for (const [place, { name, definition, keys }] of plan.entries()) {
    const id = processId(index, place)
    put(control, 'resources', id, {
      id,
      kind: PROCESS,
      name,
      definition: { ...definition },
      tags: {},
      parent: member,
      keys: [...keys],
      version: 1,
      createdIndex: index,
      createdAt: at,
      changedIndex: index,
      changedAt: at
    })
    updateKeys(control, id, [], keysOf({ kind: PROCESS, name, keys }), index, at)
  }
  return changes.slice(0, 1)
}

/** The id of a process: the index of the entry that added it, and the position in it. */
export const processId = (index: Index, place: number): string => `p${index}-${place + 1}`

type Named = Pick<Process, 'definition'> & { readonly resource: Pick<Resource, 'id' | 'name'> }

/** The environment variables of a process. */
export const environmentOf = (
  { resource: { id, name }, definition: { role, instance, endpoints, environment } }: Named,
  node: string
): Readonly<Record<string, string>> => ({
  HIVEMIND_PROCESS: name,
  HIVEMIND_PROCESS_ID: id,
  HIVEMIND_NODE: node,
  HIVEMIND_ROLE: role,
  HIVEMIND_INSTANCE: String(instance),
  ...Object.fromEntries(
    endpoints.map(({ name: endpoint, port }) => [`PORT_${endpoint.toUpperCase().replaceAll('-', '_')}`, String(port)])
  ),
  ...environment
})

export const unknownProcess = (id: string): ErrorDetails => errorOf('HIVE_PROCESS_UNKNOWN', `there is no process ${id}`)

export const withoutMember = (name: string): ErrorDetails =>
  errorOf('HIVE_MEMBER_UNKNOWN', `the node of process ${name} is no longer a member`)

export function checkVersion({ resource: { name, version } }: Process, from: number): ErrorDetails | null {
  if (version === from) return null
  return errorOf(
    'HIVE_RESOURCE_CHANGED',
    `process ${name} is at version ${version}, and the command is based on ${from}`
  )
}

export function checkProcessWanted(
  control: ProcessTables,
  { id, from }: EntryBodies['process-wanted']
): ErrorDetails | null {
  const found = processOf(control.resources.get(id))
  if (found === null) return unknownProcess(id)
  const {
    resource: { name, parent },
    definition
  } = found
  if (!definition.managed) return errorOf('HIVE_PROCESS_UNMANAGED', `process ${name} is not managed, only monitored`)
  if (!control.members.has(parent as NodeId)) return withoutMember(name)
  return checkVersion(found, from)
}

export function applyProcessWanted(
  control: Control,
  { body, at }: EnvelopeOf<'process-wanted'>,
  index: Index
): readonly Change[] {
  const found = processOf(control.resources.get(body.id))
  if (found === null) return []
  const { resource, definition } = found
  const version = resource.version + 1
  const change = body.wanted === 'restarted' ? { wanted: 'online', restarted: version } : { wanted: body.wanted }
  put(control, 'resources', resource.id, {
    ...resource,
    definition: { ...definition, ...change },
    version,
    changedIndex: index,
    changedAt: at
  })
  return []
}

/** After its member was removed, a process can always be removed. */
export function checkProcessRemoved(
  control: ProcessTables,
  { body, reason }: Pick<EnvelopeOf<'process-removed'>, 'body' | 'reason'>
): ErrorDetails | null {
  const { id, from, state, forced } = body
  const found = processOf(control.resources.get(id))
  if (found === null) return unknownProcess(id)
  const {
    resource: { name, parent },
    definition: { managed, wanted }
  } = found
  if (forced && reason === '')
    return errorOf('HIVE_PROCESS_FORCE', `process ${name} cannot be removed by force without a reason`)
  if (!forced && control.members.has(parent as NodeId)) {
    if (managed && wanted === 'online') return errorOf('HIVE_PROCESS_ONLINE', `process ${name} should be online`)
    if (state !== 'OFFLINE' && state !== 'FAILED') return errorOf('HIVE_PROCESS_ONLINE', `process ${name} is ${state}`)
  }
  return checkResourceRemoved(control, { id, from })
}

export const applyProcessRemoved = (control: Control, entry: EnvelopeOf<'process-removed'>): readonly Change[] =>
  applyResourceRemoved(control, {
    ...entry,
    type: 'resource-removed',
    body: { id: entry.body.id, from: entry.body.from }
  })

/**
 * Commands for resources must not change processes, which have commands of their own. Only the leader checks this,
 * since older releases accepted such entries and their meaning must not change.
 */
export function checkReserved(
  { resources }: Pick<Control, 'resources'>,
  { type, body }: { readonly type: string; readonly body: unknown }
): ErrorDetails | null {
  if (type === 'role-wrote') return checkReserved({ resources }, (body as EntryBodies['role-wrote']).fact)
  if (type === 'resource-created' && (body as EntryBodies['resource-created']).kind === PROCESS)
    return errorOf('HIVE_PROCESS_RESERVED', 'a resource of kind process is only created from the template of a role')
  if (type !== 'resource-changed' && type !== 'resource-removed') return null
  const found = processOf(resources.get((body as EntryBodies['resource-removed']).id))
  return found === null ? null : errorOf('HIVE_PROCESS_RESERVED', `${found.resource.name} is a process`)
}
