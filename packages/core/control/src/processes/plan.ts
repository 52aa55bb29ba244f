/**
 * From templates to processes: their number, names and ports.
 *
 * Pure. Each process gets the first free port, within the range of the template. This happens when the entry is
 * applied, so two operators who add processes at the same time get different ports.
 */
import { type ErrorDetails, LIMITS } from '@hivemind/base'
import type { EntryBodies } from '../entries/envelope.ts'
import type { ProcessDefinition, ProcessRequest, ProcessTemplate } from '../entries/processes.ts'
import { errorOf, unknownMember } from '../errors.ts'
import { childrenOf } from '../indexes/child-index.ts'
import { definition as storable } from '../registry/shape.ts'
import { holderText, nameKey } from '../registry/unique-keys.ts'
import { mayRunOn, type Placement } from '../roles/placement.ts'
import { checkRoleEnabled } from '../roles/roles.ts'
import type { Control, Member, Role } from '../state.ts'

/** A process before it has an id. */
export interface PlannedProcess {
  readonly name: string
  readonly definition: ProcessDefinition
  readonly keys: readonly string[]
}

export type PlanTables = Pick<Control, 'members' | 'roles' | 'resources' | 'children' | 'keys' | 'kinds' | 'eventTypes'>

/** The processes planned so far. */
interface Plan {
  readonly control: PlanTables
  readonly member: Member
  readonly processes: PlannedProcess[]
  /** Their unique keys. */
  readonly taken: Set<string>
}

/** The unique key of a port. It has the identity of the member, since its name may change. */
export const portKey = (member: Pick<Member, 'id'>, port: number): string => `port-${member.id}/${port}`

/** @returns the processes that an entry would add, or why it is refused */
export function planProcesses(
  control: PlanTables,
  { member: id, enables, adds }: EntryBodies['processes-added']
): readonly PlannedProcess[] | ErrorDetails {
  const member = control.members.get(id)
  if (member === undefined) return unknownMember(id)
  if (member.drainedIndex !== undefined && adds.length > 0)
    return errorOf('HIVE_MEMBER_DRAINING', `"${member.name}" is draining since index ${member.drainedIndex}`)
  const error = checkEnabledRoles(control, enables)
  if (error !== null) return error
  const plan: Plan = { control, member, processes: [], taken: new Set() }
  for (const add of adds) {
    const role = enables.find(one => one.role === add.role) ?? control.roles.get(add.role)
    const wrong =
      role === undefined ? errorOf('HIVE_ROLE_UNKNOWN', `no role "${add.role}" is enabled`) : addRole(plan, role, add)
    if (wrong !== null) return wrong
  }
  return checkLimits(plan) ?? plan.processes
}

function checkEnabledRoles(
  control: PlanTables,
  enables: EntryBodies['processes-added']['enables']
): ErrorDetails | null {
  const names = new Set(enables.map(({ role }) => role))
  if (names.size < enables.length)
    return errorOf('HIVE_ROLE_CHANGED', 'one command enables a role twice, expected once')
  const kinds = enables.flatMap(one => one.kinds ?? []).map(({ kind }) => kind)
  if (new Set(kinds).size < kinds.length)
    return errorOf('HIVE_ROLE_KIND', 'two roles of one command define the same kind; enable one after the other')
  const fresh = enables.filter(({ role }) => !control.roles.has(role)).length
  if (control.roles.size + fresh > LIMITS.rolesMax)
    return errorOf('HIVE_ROLE_LIMIT', `the cluster has ${control.roles.size} roles, at most ${LIMITS.rolesMax}`)
  for (const one of enables) {
    const error = checkRoleEnabled(control, one)
    if (error !== null) return error
  }
  return null
}

function addRole(
  plan: Plan,
  role: Placement & Pick<Role, 'processes' | 'user'>,
  add: ProcessRequest
): ErrorDetails | null {
  const { member } = plan
  if (!mayRunOn(role, member)) return errorOf('HIVE_PROCESS_ROLE', `role ${add.role} does not run on "${member.name}"`)
  const { processes: all = [] } = role
  const chosen = add.template === '' ? all : all.filter(({ name }) => name === add.template)
  if (chosen.length === 0) {
    const there = all.map(({ name }) => name).join(', ')
    const found = add.template === '' ? 'no templates of processes' : `no template "${add.template}"`
    return errorOf('HIVE_PROCESS_TEMPLATE', `role ${add.role} has ${found}${there === '' ? '' : `; it has ${there}`}`)
  }
  const error = checkSettings(add, chosen)
  if (error !== null) return error
  for (const template of chosen) {
    const count = template.opens.includes('instances')
      ? Number(add.settings['instances'] ?? template.multiplicity)
      : template.multiplicity
    for (let made = 0; made < count; made++) {
      const wrong = addProcess(plan, add, template, template.user ?? role.user)
      if (wrong !== null) return wrong
    }
  }
  return null
}

function checkSettings({ role, settings }: ProcessRequest, chosen: readonly ProcessTemplate[]): ErrorDetails | null {
  for (const [key, value] of Object.entries(settings)) {
    if (!chosen.some(({ opens }) => opens.includes(key))) {
      const which = chosen.map(({ name, opens }) => `${name} allows ${opens.join(', ') || 'no settings'}`).join('; ')
      return errorOf('HIVE_PROCESS_SETTING', `"${key}" of role ${role} cannot be set: ${which}`)
    }
    if (key === 'instances' && !(/^[1-9]\d{0,3}$/.test(value) && Number(value) <= LIMITS.processesMax)) {
      const found = value.slice(0, 40)
      return errorOf(
        'HIVE_PROCESS_SETTING',
        `instances is "${found}", expected a number from 1 to ${LIMITS.processesMax}`
      )
    }
  }
  return null
}

function addProcess(
  plan: Plan,
  { role, settings }: ProcessRequest,
  template: ProcessTemplate,
  user: string | undefined
): ErrorDetails | null {
  const { member, processes, taken } = plan
  const [instance, name] = firstFreeInstance(plan, template.name)
  const ports = new Map<string, number>()
  for (const endpoint of template.endpoints) {
    const port = freePort(plan, endpoint)
    if (typeof port !== 'number') return port
    ports.set(endpoint.name, port)
    taken.add(portKey(member, port))
  }
  const open = Object.entries(settings).filter(([key]) => template.opens.includes(key))
  const all = { ...template.settings, ...Object.fromEntries(open) }
  const { instances: _count, ...own } = all
  const account = user === undefined ? {} : { user }
  const names = { name, member: member.name }
  const definition = { ...fillTemplate(template, role, instance, own, ports, names), ...account }
  if (!storable.holds(definition)) return tooLarge(name)
  taken.add(nameKey('process', name))
  processes.push({ name, definition, keys: [...ports.values()].map(port => portKey(member, port)) })
  return null
}

export const tooLarge = (name: string): ErrorDetails =>
  errorOf(
    'HIVE_PROCESS_LIMIT',
    `the definition of ${name} has more than ${LIMITS.definitionBytesMax} bytes with its settings`
  )

/** The lowest free instance number and the name, such as `b.web-1`. */
function firstFreeInstance({ control, member, taken }: Plan, template: string): readonly [number, string] {
  for (let instance = 1; ; instance++) {
    const name = `${member.name}.${template}-${instance}`
    const key = nameKey('process', name)
    if (!control.keys.has(key) && !taken.has(key)) return [instance, name]
  }
}

/**
 * Operators claim ports by the name of the member, so that key must be free as well.
 *
 * @param released - keys that the same entry releases
 */
export function freePort(
  { control, member, taken }: Omit<Plan, 'processes'>,
  { name, port: first, most }: ProcessTemplate['endpoints'][number],
  released: readonly string[] = []
): number | ErrorDetails {
  const holders: string[] = []
  const last = Math.min(first + most - 1, 65_535)
  for (let port = first; port <= last; port++) {
    const key = portKey(member, port)
    const claim = control.keys.get(key) ?? control.keys.get(`port-${member.name}/${port}`)
    if ((claim === undefined || released.includes(key)) && !taken.has(key)) return port
    holders.push(`${port} by ${claim === undefined ? 'this command' : holderText(control, claim)}`)
  }
  const shown = holders.slice(0, HOLDERS_SHOWN).join(', ')
  const extra = holders.length > HOLDERS_SHOWN ? ` and ${holders.length - HOLDERS_SHOWN} more` : ''
  return errorOf(
    'HIVE_PROCESS_PORTS',
    `no port from ${first} to ${last} of "${member.name}" is free for ${name}: ${shown}${extra}`
  )
}
/** Holders in an error; all of them might not fit into a message. */
const HOLDERS_SHOWN = 8

export function fillTemplate(
  template: ProcessTemplate,
  role: string,
  instance: number,
  settings: Readonly<Record<string, string>>,
  ports: ReadonlyMap<string, number>,
  { name, member }: { readonly name: string; readonly member: string }
): ProcessDefinition & Readonly<Record<string, unknown>> {
  const {
    managed,
    environment,
    endpoints,
    check,
    restarts,
    stop: { signal, ms, kills }
  } = template
  const numbers = [...ports].map(([endpoint, port]) => [`port.${endpoint}`, String(port)] as const)
  const values = new Map([
    ...Object.entries(settings),
    ...numbers,
    ['name', name],
    ['member', member],
    ['instance', String(instance)]
  ] as ReadonlyArray<readonly [string, string]>)
  const fill = (text: string): string => text.replace(PLACEHOLDER, (whole, key: string) => values.get(key) ?? whole)
  return {
    role,
    template: template.name,
    instance,
    managed,
    wanted: managed ? 'online' : 'watched',
    command: template.command.map(fill),
    environment: Object.fromEntries(Object.entries(environment).map(([key, value]) => [key, fill(value)])),
    endpoints: endpoints.map(endpoint => ({ name: endpoint.name, port: ports.get(endpoint.name) ?? 0 })),
    check: checkOf(check, ports, fill),
    restarts,
    stop: { signal, ms, kills },
    settings: { ...settings }
  }
}
const PLACEHOLDER = /\{\{([a-z][a-z0-9.-]{0,63})\}\}/g

function checkOf(
  check: ProcessTemplate['check'],
  ports: ReadonlyMap<string, number>,
  fill: (text: string) => string
): ProcessDefinition['check'] {
  if (check.type === 'pid-file') return { type: 'pid-file', path: fill(check.path) }
  const port = check.type === 'tcp' ? ports.get(check.endpoint) : undefined
  return port === undefined ? { type: 'none' } : { type: 'tcp', port }
}

function checkLimits({ control, member, processes, taken }: Plan): ErrorDetails | null {
  const here = childrenOf(control, member.id).filter(({ kind }) => kind === 'process').length
  if (here + processes.length > LIMITS.processesMax) {
    const most = `${here + processes.length} processes, at most ${LIMITS.processesMax}`
    return errorOf('HIVE_PROCESS_LIMIT', `"${member.name}" would have ${most}`)
  }
  if (control.resources.size + processes.length > LIMITS.resourcesMax)
    return errorOf(
      'HIVE_RESOURCE_LIMIT',
      `the cluster has ${control.resources.size} resources, at most ${LIMITS.resourcesMax}`
    )
  if (control.keys.size + taken.size <= LIMITS.keysMax) return null
  return errorOf('HIVE_KEY_LIMIT', `the cluster has ${control.keys.size} unique keys, at most ${LIMITS.keysMax}`)
}
