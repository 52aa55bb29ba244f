/** The handlers for processes. The log has the desired state of a process, and its node reports the actual state. */
import type { Process as ApiProcess, ProcessWritten } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import {
  checkAccepted,
  type ErrorDetails,
  HivemindError,
  type NodeId,
  parseSelector,
  selects,
  index as toIndex,
  wallMs
} from '@hivemind/base'
import {
  checkProcessRemoved,
  checkProcessWanted,
  errorOf as controlErrorOf,
  type EntryBodies,
  environmentOf,
  isUnreachable,
  type PlannedProcess,
  PROCESS_UPDATES_SINCE,
  type Process,
  planProcesses,
  planProcessUpdate,
  processesOf,
  processId,
  processOf,
  type Role,
  runsOn,
  templateStateOf
} from '@hivemind/control'
import type { MemberView } from '@hivemind/kernel'
import { revealedByProcess, revealedByRole } from '../../../admission/revealed-secrets.ts'
import { timeText } from '../../../os/time.ts'
import { type ProcessStatus, readStatus } from '../../../processes/process-status.ts'
import { eventLosses } from '../../../roles/code/event-changes.ts'
import { requirePermission } from '../../auth/authorisation.ts'
import { type AnyCall, type Call, type HandlersOf, list, one } from '../../call/call.ts'
import { memberNamed } from '../../call/lookups.ts'
import { checkUpgradeFinished } from '../../call/upgrade-gate.ts'
import { catchUp, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'
import { withKeptFields } from './kind-adoption.ts'
import { describeMerged } from './role-changes/kept-setup.ts'

/** Status by process id; null when its node reported none. */
type Statuses = ReadonlyMap<string, ProcessStatus | null>

export const handlers: HandlersOf<'processes'> = {
  async 'process-list'(call) {
    const { node, role, selector: text = '' } = call.query
    const selector = parseSelector(text)
    const member = node === undefined ? undefined : (await memberNamed(call, node)).id
    const { members } = call.node.control()
    const found = processesOf(call.node.control(), member).filter(({ resource: { parent }, definition }) => {
      if (role !== undefined && definition.role !== role) return false
      const parentMember = members.get(parent as NodeId)
      const own = { node: parentMember?.name ?? '', role: definition.role, template: definition.template }
      return selects(selector, { ...parentMember?.tags, ...own })
    })
    const statuses = await statusesOf(call, found)
    const shown = found.map(process => shownOf(call, process, statuses))
    return list(
      call,
      'ProcessList',
      shown.sort((one, other) => (one.name < other.name ? -1 : 1))
    )
  },

  async 'process-show'(call) {
    const found = await findProcess(call, call.params.name)
    return one(call, 'Process', shownOf(call, found, await statusesOf(call, [found])))
  },

  async 'process-add'(call) {
    const { node, roles, dryRun, reason } = call.body
    const member = await memberNamed(call, node)
    const fact = await entryBodyOf(call, member, roles)
    const plan = planProcesses(call.node.control(), fact)
    if ('code' in plan) throw new HivemindError(plan)
    const losses = [
      ...fact.enables.flatMap(version => eventLosses(call.node.control(), version)),
      ...fact.enables.flatMap(version => revealedByRole(call.node.control(), version)),
      ...fact.adds.flatMap(({ role, settings }) => revealedByProcess(call.node.control(), role, settings))
    ]
    checkAccepted(losses, call.body.accept)
    const enabled = fact.enables.map(({ role }) => role)
    const added = { node: { id: member.id, name: member.name }, enabled }
    if (dryRun) {
      const processes = plan.map(planned => shownOf(call, plannedProcess(planned, member.id), new Map()))
      return one(call, 'ProcessesAdded', { place: null, ...added, processes }, 'linearizable')
    }
    const place = await proposeOne(call, draft(call, 'processes-added', fact, { reason }))
    await waitForApplied(call, place.index)
    const processes = plan.map((planned, at) => {
      const id = processId(toIndex(place.index), at)
      // An agent that lags shows the plan; names and ports may have changed since.
      const made = processOf(call.node.control().resources.get(id)) ?? plannedProcess(planned, member.id, id)
      return shownOf(call, made, new Map())
    })
    return one(call, 'ProcessesAdded', { place, ...added, processes }, 'linearizable')
  },

  async 'process-want'(call) {
    const { wanted, dryRun, reason } = call.body
    const { resource } = requireProcess(call, call.params.name)
    const fact = { id: resource.id, from: resource.version, wanted }
    const place = await writeUnlessDryRun(
      call,
      dryRun,
      checkProcessWanted(call.node.control(), fact),
      async () => await proposeOne(call, draft(call, 'process-wanted', fact, { reason }))
    )
    const now = requireProcess(call, resource.id)
    const process = shownOf(call, now, await statusesOf(call, [now]))
    return one(call, 'ProcessWanted', { place, process }, 'linearizable')
  },

  async 'process-update'(call) {
    const { revision, dryRun, reason } = call.body
    const control = call.node.control()
    const found = requireProcess(call, call.params.name)
    const { id, version: from } = found.resource
    const fact = { id, from, revision: revision ?? control.roles.get(found.definition.role)?.revision ?? 1 }
    const plan = planProcessUpdate(control, fact)
    if ('code' in plan) throw new HivemindError(plan)
    const answer = async (place: ProcessWritten['place'], now: Process) =>
      one(call, 'ProcessUpdated', { place, process: shownOf(call, now, await statusesOf(call, [now])) }, 'linearizable')
    if (templateStateOf(control, found) === 'current') return await answer(null, found)
    await checkUpgradeFinished(call.node, PROCESS_UPDATES_SINCE, 'a process can be updated')
    if (dryRun) return await answer(null, plan)
    const place = await proposeOne(call, draft(call, 'process-updated', fact, { reason }))
    await waitForApplied(call, place.index)
    const now = requireProcess(call, id)
    // An agent that lags shows the plan, so that the caller waits for the right version.
    return await answer(place, now.resource.version > from ? now : plan)
  },

  async 'process-remove'(call) {
    const { force, dryRun, reason = '' } = call.query
    const found = requireProcess(call, call.params.name)
    const process = shownOf(call, found, await statusesOf(call, [found]))
    const forced = force === 'true'
    const fact = {
      id: found.resource.id,
      from: found.resource.version,
      forced,
      state: process.settled ? process.state : 'UNKNOWN'
    } as const
    const error = forced ? null : checkStopped(process)
    const place = await writeUnlessDryRun(
      call,
      dryRun === 'true',
      error ?? checkProcessRemoved(call.node.control(), { body: fact, reason }),
      async () => await proposeOne(call, draft(call, 'process-removed', fact, { reason }))
    )
    return one(call, 'ProcessRemoved', { place, process }, 'linearizable')
  },

  async 'process-lines'(call) {
    const {
      resource: { id, name, parent }
    } = await findProcess(call, call.params.name)
    const remote = await call.reads.fromNode(parent as NodeId, 'process-lines', call)
    const lines = remote?.item.lines ?? [...call.node.processOutput(id, call.query.lines)]
    return one(call, 'ProcessLines', { name, lines })
  }
}

/** Write an entry, except in a dry run. @throws {HivemindError} when it is refused, in a dry run as well */
async function writeUnlessDryRun(
  call: AnyCall,
  dryRun: boolean,
  error: ErrorDetails | null,
  write: () => ReturnType<typeof proposeOne>
): Promise<Awaited<ReturnType<typeof proposeOne>> | null> {
  if (error !== null) throw new HivemindError(error)
  if (dryRun) return null
  const place = await write()
  await waitForApplied(call, place.index)
  return place
}

/** The error when a process still runs, or may still run, and so cannot be removed. */
function checkStopped({ name, node, managed, wanted, state, last, since, settled }: ApiProcess): ErrorDetails | null {
  if (node === '' || (settled && (state === 'OFFLINE' || state === 'FAILED'))) return null
  const what = `process ${name} is ${managed ? '' : 'unmanaged and '}${state}`
  const when = since === null ? '' : ` since ${since}`
  const force = `hivemind process remove ${name} --force --reason TEXT`
  if (state === 'UNKNOWN') {
    const message = `${what}: ${node} cannot be reached; its last known state is ${last}`
    return controlErrorOf('HIVE_PROCESS_ONLINE', message, {
      hint: `Try again when the node is back, or run: ${force}.`
    })
  }
  if (!managed) {
    const hint = `hivemind never stops an unmanaged process. Stop it on ${node} and try again, or run: ${force}.`
    return controlErrorOf('HIVE_PROCESS_ONLINE', `${what}${when}`, { hint })
  }
  return controlErrorOf('HIVE_PROCESS_ONLINE', `${what}${when}, and its desired state is ${wanted}`, {
    hint: `Stop it first: hivemind process stop ${name}.`
  })
}

type RequestedRole = Call<'process-add'>['body']['roles'][number]

/** One entry that enables the roles on a node and adds their processes. */
async function entryBodyOf(
  call: Call<'process-add'>,
  member: MemberView,
  requested: readonly RequestedRole[]
): Promise<EntryBodies['processes-added']> {
  const enables: Array<EntryBodies['role-enabled']> = []
  const adds: Array<EntryBodies['processes-added']['adds'][number]> = []
  for (const { role: text, source, template = '', settings, bare } of requested) {
    const known = call.node.control().roles.get(text)
    const fresh = known === undefined ? await describeRole(call, text, source, member.id) : null
    if (fresh !== null) enables.push(fresh)
    else if (known !== undefined && !runsOn(call.node.control(), known, member.id))
      enables.push(enableOn(call, known, member.id))
    const { processes = [] } = fresh ?? known ?? {}
    if (bare && template === '' && processes.length === 0) continue
    adds.push({ role: fresh?.role ?? text, template, settings })
  }
  return { member: member.id, enables, adds }
}

/** Enable a role for the first time, on one node. @throws {HivemindError} HIVE_NOT_FOUND, HIVE_ROLE_* */
async function describeRole(
  call: Call<'process-add'>,
  text: string,
  source: Role['source'] | undefined,
  member: NodeId
): Promise<EntryBodies['role-enabled']> {
  if (source === undefined) {
    const hint = 'List them: hivemind role list; enable one with: hivemind role enable SOURCE.'
    throw new HivemindError(errorOf('HIVE_NOT_FOUND', `no role "${text}" is enabled`, { hint }))
  }
  requirePermission(call.caller, 'admin', 'loading the code of a role') // Reading its manifest runs it.
  const merged = await describeMerged(call.node, { source, config: {}, placement: { members: [member] } })
  const { name: role, warnings: _warnings, ...manifest } = merged.described
  const before = call.node.control().roles.get(role)
  if (before !== undefined) return enableOn(call, before, member)
  const account = merged.user === undefined ? {} : { user: merged.user }
  return withKeptFields(call.node.control(), { role, source, members: [member], ...account, from: 0, ...manifest })
}

/** The entry that enables a role on one more node. It drops removed nodes, of which a role may still list one. */
function enableOn({ node }: Pick<AnyCall, 'node'>, role: Role, member: NodeId): EntryBodies['role-enabled'] {
  const { id, revision, changedIndex: _index, changedAt: _at, grantedIndex: _granted, ...rest } = role
  const present = role.members.filter(id => node.control().members.has(id))
  const members = runsOn(node.control(), role, member) ? role.members : [...present, member]
  return withKeptFields(node.control(), { ...rest, role: id, from: revision, members })
}

/** A planned process in the form of an existing one. */
const plannedProcess = ({ name, definition, keys }: PlannedProcess, parent: NodeId, id = ''): Process => ({
  resource: {
    id,
    kind: 'process',
    name,
    definition: { ...definition },
    tags: {},
    parent,
    keys,
    version: 0,
    createdIndex: 0,
    createdAt: wallMs(0),
    changedIndex: 0,
    changedAt: wallMs(0)
  } as unknown as Process['resource'],
  definition
})

/** Read the status of processes from the facts of their nodes. */
async function statusesOf(call: Pick<AnyCall, 'node' | 'deadlineMs'>, found: readonly Process[]): Promise<Statuses> {
  const nodes = [...new Set(found.map(({ resource: { parent } }) => parent as NodeId))].filter(id =>
    call.node.control().members.has(id)
  )
  const facts = new Map(
    await Promise.all(
      nodes.map(async id => [id as string, (await call.node.hostFacts(id, call.deadlineMs))?.facts] as const)
    )
  )
  return new Map(
    found.map(({ resource: { id, parent } }) => {
      const statuses = facts.get(parent)
      return [id, statuses === undefined ? null : readStatus(statuses, id)]
    })
  )
}

/** Find a process. One that is unknown here may have been added through another agent a moment ago. */
async function findProcess(call: AnyCall, text: string): Promise<Process> {
  const known = lookUp(call, text)
  if (known !== undefined) return known
  await catchUp(call)
  return requireProcess(call, text)
}

function requireProcess(call: Pick<AnyCall, 'node'>, text: string): Process {
  const found = lookUp(call, text)
  if (found !== undefined) return found
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `there is no process "${text}"`, { hint: 'List them: hivemind process list.' })
  )
}

/** Find a process by id or name. */
const lookUp = ({ node }: Pick<AnyCall, 'node'>, text: string): Process | undefined =>
  processOf(node.control().resources.get(text)) ??
  processesOf(node.control()).find(({ resource: { name } }) => name === text)

function shownOf({ node }: Pick<AnyCall, 'node'>, process: Process, statuses: Statuses): ApiProcess {
  const {
    resource: { id, name, parent, keys, version, changedIndex, changedAt },
    definition
  } = process
  const control = node.control()
  const parentMember = control.members.get(parent as NodeId)
  const observed = statuses.get(id) ?? null
  const last = observed?.state ?? 'UNKNOWN'
  const away = parentMember === undefined || isUnreachable(control, parentMember.id)
  const { role, template, instance, managed, wanted, endpoints, command, settings, stop, user = null } = definition
  return {
    id,
    name,
    node: parentMember?.name ?? '',
    nodeId: parent,
    role,
    template,
    templateState: templateStateOf(control, process),
    instance,
    managed,
    wanted,
    state: away ? 'UNKNOWN' : last,
    last,
    settled: !away && observed?.version === version,
    since: observed === null ? null : timeText(observed.sinceMs),
    pid: observed?.pid ?? null,
    ends: observed?.ends ?? 0,
    problem: observed?.problem ?? '',
    endpoints: endpoints.map(endpoint => ({ ...endpoint })),
    command: [...command],
    environment: { ...environmentOf(process, parentMember?.name ?? '') },
    settings: { ...settings },
    stop: { ...stop },
    user,
    keys: [...keys],
    version,
    changedIndex,
    changedAt: timeText(changedAt),
    ...(observed?.restarts !== undefined && { restarts: observed.restarts })
  }
}
