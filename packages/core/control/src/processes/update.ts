/**
 * Updating a process to the current template of its role.
 *
 * Pure. A process keeps its name, its desired state, the port of each endpoint that the template still has, and the
 * value of each setting that the template opens. The state does not record whether a user chose that value, so a new
 * default never replaces it.
 */
import { canonical, type ErrorDetails, type Index, type NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import type { ProcessDefinition, ProcessTemplate } from '../entries/processes.ts'
import { errorOf } from '../errors.ts'
import { definition as storable } from '../registry/shape.ts'
import { checkKeys, updateKeys } from '../registry/unique-keys.ts'
import { mayRunOn } from '../roles/placement.ts'
import type { Control, Member, Role } from '../state.ts'
import { put } from '../state-hash.ts'
import { fillTemplate, freePort, type PlanTables, portKey, tooLarge } from './plan.ts'
import { checkVersion, type Process, processOf, unknownProcess, withoutMember } from './processes.ts'

type Body = EntryBodies['process-updated']
type Ports = ReadonlyMap<string, number>

const templateOf = (role: Role | undefined, { definition }: Process): ProcessTemplate | undefined =>
  role?.processes?.find(({ name }) => name === definition.template)

const portsOf = ({ definition }: Process): Ports => new Map(definition.endpoints.map(({ name, port }) => [name, port]))

/** @returns `removed` if the role is disabled, or no longer has the template */
export function templateStateOf({ roles }: Pick<Control, 'roles'>, found: Process): 'current' | 'outdated' | 'removed' {
  const role = roles.get(found.definition.role)
  const template = templateOf(role, found)
  if (role === undefined || template === undefined) return 'removed'
  const { restarted: _restarted, ...present } = found.definition
  const next = refill(found, role, template, portsOf(found))
  return canonical(next) === canonical(present) ? 'current' : 'outdated'
}

/** The definition of a process with another template. */
function refill(
  { resource: { name }, definition }: Process,
  role: Role,
  template: ProcessTemplate,
  ports: Ports
): ProcessDefinition {
  const { instance, wanted } = definition
  const kept = Object.entries(definition.settings).filter(([key]) => template.opens.includes(key))
  const { instances: _count, ...settings } = { ...template.settings, ...Object.fromEntries(kept) }
  // The name of a process begins with the name that its member had then, which may have changed since.
  const member = name.slice(0, -`.${template.name}-${instance}`.length)
  const user = template.user ?? role.user
  const filled = fillTemplate(template, role.id, instance, settings, ports, { name, member })
  return { ...filled, wanted, ...(user !== undefined && { user }) }
}

/** @returns the process as the entry would leave it, or why the entry is refused */
export function planProcessUpdate(control: PlanTables, { id, from, revision }: Body): Process | ErrorDetails {
  const found = processOf(control.resources.get(id))
  if (found === null) return unknownProcess(id)
  const { resource, definition } = found
  const member = control.members.get(resource.parent as NodeId)
  if (member === undefined) return withoutMember(resource.name)
  const role = control.roles.get(definition.role)
  if (role === undefined) return errorOf('HIVE_ROLE_UNKNOWN', `no role "${definition.role}" is enabled`)
  return checkVersion(found, from) ?? checkRole(role, revision, member) ?? updated(control, found, role, member)
}

function checkRole(role: Role, revision: number, member: Member): ErrorDetails | null {
  const { id, update } = role
  if (update !== undefined) return errorOf('HIVE_ROLE_UPDATING', `role ${id} is being updated to ${update.to.version}`)
  if (role.revision !== revision)
    return errorOf(
      'HIVE_ROLE_CHANGED',
      `role ${id} is at revision ${role.revision}, and the command is based on ${revision}`
    )
  return mayRunOn(role, member) ? null : errorOf('HIVE_PROCESS_ROLE', `role ${id} does not run on "${member.name}"`)
}

function updated(control: PlanTables, found: Process, role: Role, member: Member): Process | ErrorDetails {
  const { resource, definition: before } = found
  const template = templateOf(role, found)
  if (template === undefined)
    return errorOf('HIVE_PROCESS_TEMPLATE', `role ${role.id} no longer has the template "${before.template}"`)
  if (template.managed !== before.managed) {
    const [is, would] = before.managed ? ['managed', 'only watched'] : ['only watched', 'managed']
    return errorOf('HIVE_PROCESS_UPDATE', `process ${resource.name} is ${is}, and its template is now ${would}`)
  }
  const ports = allocatePorts(control, found, template, member)
  if ('code' in ports) return ports
  const version = resource.version + 1
  const definition = { ...refill(found, role, template, ports), ...(before.managed && { restarted: version }) }
  if (!storable.holds(definition)) return tooLarge(resource.name)
  const keys = definition.endpoints.map(({ port }) => portKey(member, port))
  return checkKeys(control, keys, resource.id) ?? { resource: { ...resource, definition, keys, version }, definition }
}

/** Only new endpoints get a port. That may be the port of an endpoint that the template has dropped. */
function allocatePorts(
  control: PlanTables,
  found: Process,
  { endpoints }: ProcessTemplate,
  member: Member
): Ports | ErrorDetails {
  const ports = new Map([...portsOf(found)].filter(([name]) => endpoints.some(one => one.name === name)))
  for (const endpoint of endpoints.filter(({ name }) => !ports.has(name))) {
    const taken = new Set([...ports.values()].map(port => portKey(member, port)))
    const port = freePort({ control, member, taken }, endpoint, found.resource.keys)
    if (typeof port !== 'number') return port
    ports.set(endpoint.name, port)
  }
  return ports
}

export function checkProcessUpdated(control: Control, body: Body): ErrorDetails | null {
  const plan = planProcessUpdate(control, body)
  return 'code' in plan ? plan : null
}

export function applyProcessUpdated(
  control: Control,
  { body, at }: EnvelopeOf<'process-updated'>,
  index: Index
): readonly Change[] {
  const plan = planProcessUpdate(control, body)
  if ('code' in plan) return []
  updateKeys(control, body.id, control.resources.get(body.id)?.keys ?? [], plan.resource.keys, index, at)
  put(control, 'resources', body.id, { ...plan.resource, changedIndex: index, changedAt: at })
  return []
}
