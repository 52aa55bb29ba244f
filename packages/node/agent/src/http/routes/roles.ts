/** Routes of roles: which are enabled, on which nodes, and their local status. */
import { errorOf, type Role as Shown } from '@hivemind/api'
import { HivemindError, type NodeId } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import {
  copySource,
  type EntryBodies,
  errorFromCode,
  fenceOf,
  grantsOf,
  holdersOf,
  isSameSchema,
  isUnreachable,
  missingCapabilities,
  type Placement,
  type Role,
  type RoleUpdate,
  runsOn
} from '@hivemind/control'
import { changedParts } from '../../roles/code/manifest-changes.ts'
import { forAllMembers } from '../../compat.ts'
import { type Call, type Handler, list, one } from '../service.ts'
import { timeText } from '../../os/time.ts'
import { catchUp, checkOne, draft, proposeOne } from '../write-commands.ts'
import { adoptKinds, kindsToAdopt, withoutKinds } from './kind-adoption.ts'
import { waitForApplied } from './resources.ts'
import { requireCopies } from './role-code.ts'
import { hereOf } from './role-nodes.ts'
import { choosePlacement, withoutMember, withPlacement } from './role-placement.ts'

/** Of a role that every member holds, this many holders are listed. */
const HOLDERS_SHOWN = 100

type Settings = Call<'role-enable'>['body']['config']
type Named = 'role-enable' | 'role-disable' | 'role-show' | 'role-update'
type AnyCall = Pick<Call<Named>, 'node' | 'deadlineMs' | 'request' | 'stopping' | 'readIndex'>

export const listRoles: Handler<'role-list'> = call => {
  const roles = [...call.node.control().roles.values()].map(role => roleOf(call, role))
  return list(call, 'RoleList', call.caller.scope === undefined ? roles : roles.map(withoutDetails))
}

/** A deployer learns where roles work and what they can do. Their settings and output may be about anybody. */
const withoutDetails = (role: Shown): Shown => ({ ...role, config: {}, previous: null, update: null, here: null })

export const showRole: Handler<'role-show'> = async call => {
  if (!call.node.control().roles.has(call.params.name)) await catchUp(call)
  return one(call, 'Role', roleOf(call, requireRole(call, call.params.name)))
}

export const enableRole: Handler<'role-enable'> = async call => {
  const { source } = call.body
  const placement = await choosePlacement(call, call.body)
  const companion = shippedRoleAt(source)?.companion
  const isMissing = companion !== undefined && !call.node.control().roles.has(companion)
  // Reading code takes most of the time, and happens before anything is written.
  const [first, second] = await Promise.all([
    describe(call, call.body, placement),
    isMissing
      ? describe(call, { source: { type: 'package', at: companion }, config: {} }, { members: [] })
      : null
  ])
  for (const fact of [first, second]) if (fact !== null) kindsToAdopt(call, fact)
  const enabled = await enable(call, first)
  const adopts = [
    ...(enabled.role.adopts ?? []),
    ...(second === null ? [] : ((await enable(call, second)).role.adopts ?? []))
  ]
  const role = { ...enabled.role, ...(isMissing ? { companion } : {}), ...(adopts.length === 0 ? {} : { adopts }) }
  return one(call, 'RoleEnabled', { ...enabled, role }, 'linearizable')
}

type EnableOptions = Pick<Call<'role-enable'>['body'], 'source' | 'config' | 'user'>

async function describe (
  { node }: Call<'role-enable'>, { source, config, user }: EnableOptions, placement: Placement
): Promise<EntryBodies['role-enabled']> {
  const runsHere = runsOn(node.control(), placement, node.view().self)
  const { name: role, ...described } = await node.describeRole(source, config, user, runsHere)
  const manifest = forAllMembers(node.control(), role, source, described)
  const from = node.control().roles.get(role)?.revision ?? 0
  return { role, source: copySource(source), ...placement, ...user === undefined ? {} : { user }, from, ...manifest }
}

async function enable (call: Call<'role-enable'>, fact: EntryBodies['role-enabled']) {
  const { dryRun, reason } = call.body
  if (dryRun !== true) await requireCopies(call, fact.source)
  const adopted = kindsToAdopt(call, fact)
  const written = dryRun === true
    ? await checkOne(call, draft(call, 'role-enabled', withoutKinds(fact, adopted), { reason }))
    : await adoptKinds(call, adopted, async () => await proposeOne(call, draft(call, 'role-enabled', fact, { reason })))
  await waitForApplied(call, written.index)
  const { role: name, version, from, selector, config } = fact
  return {
    ...written, role: {
      name, version, revision: from + 1, config: config as Settings, ...selector === undefined ? {} : { selector },
      ...adopted.length === 0 ? {} : { adopts: adopted.map(({ id }) => id) }
    }
  }
}

export const disableRole: Handler<'role-disable'> = async call => {
  const { member, reason } = call.query
  await catchUp(call)
  const role = requireRole(call, call.params.name)
  const written = await proposeOne(call, member === undefined
    ? draft(call, 'role-disabled', { role: role.id, from: role.revision }, { reason })
    : draft(call, 'role-enabled', await withoutMember(call, role, member), { reason }))
  await waitForApplied(call, written.index)
  const { id: name, version, revision } = role
  return one(call, 'RoleDisabled', { ...written, role: { name, version, revision } }, 'linearizable')
}

export const updateRole: Handler<'role-update'> = async call => {
  const { source, config, nodes, reason, dryRun } = call.body
  if (nodes !== undefined) return await moveRole(call, await choosePlacement(call, nodes))
  await catchUp(call)
  const role = requireRole(call, call.params.name)
  const from = role.revision
  const where = source ?? { ...role.source }
  const runsHere = runsOn(call.node.control(), role, call.node.view().self)
  const { name, ...described } = await call.node.describeRole(where, config ?? role.config, role.user, runsHere)
  if (name !== role.id)
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `${where.at} is role ${name}, expected ${role.id}`))
  const manifest = forAllMembers(call.node.control(), name, where, described)
  const fact = { role: name, source: copySource(where), from, ...manifest }
  if (dryRun !== true) await requireCopies(call, where)
  const adopted = kindsToAdopt(call, fact)
  const written = dryRun === true
    ? await checkOne(call, draft(call, 'role-update-begun', withoutKinds(fact, adopted), { reason }))
    : await adoptKinds(call, adopted, async () =>
      await proposeOne(call, draft(call, 'role-update-begun', fact, { reason })))
  await waitForApplied(call, written.index)
  const updated = { name, version: manifest.version, revision: from + 1, config: manifest.config as Settings }
  return one(call, 'RoleUpdating', { ...written, role: updated }, 'linearizable')
}

/** No code is read, so the version and the settings stay as they are. */
async function moveRole (call: Call<'role-update'>, placement: Placement) {
  const { source, config, reason, dryRun } = call.body
  if (source !== undefined || config !== undefined)
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', 'nodes cannot be changed together with source or config'))
  const role = requireRole(call, call.params.name)
  const { id: name, version, revision, update } = role
  if (update !== undefined)
    // The entry would cancel it.
    throw new HivemindError(
      errorFromCode('HIVE_ROLE_UPDATING', `role ${name} is being updated to ${update.to.version}`)
    )
  const entry = draft(call, 'role-enabled', withPlacement(role, placement), { reason })
  const written = await (dryRun === true ? checkOne : proposeOne)(call, entry)
  await waitForApplied(call, written.index)
  const { selector } = placement
  const moved = { name, version, revision: revision + 1, ...selector !== undefined && { selector } }
  return one(call, 'RoleUpdating', { ...written, role: moved }, 'linearizable')
}

export const decideUpdate: Handler<'role-update-decide'> = async call => {
  const { go, reason } = call.body
  await catchUp(call)
  const { id: name, version, revision, update } = requireRole(call, call.params.name)
  const fact = { role: name, revision: update?.revision ?? revision, go }
  const written = await proposeOne(call, draft(call, 'role-update-decided', fact, { reason }))
  await waitForApplied(call, written.index)
  const decided = { name, version: go ? update?.to.version ?? version : version, revision }
  return one(call, 'RoleUpdateDecided', { ...written, role: decided }, 'linearizable')
}

export const describeEnabled: Handler<'role-describe'> = async call => {
  if (!call.node.control().roles.has(call.params.name)) await catchUp(call)
  const role = requireRole(call, call.params.name)
  const { fits, undeclared, ...found } = await call.node.examineRole(role)
  return one(call, 'RoleDescribed', {
    name: found.name, version: found.version, enabled: role.version,
    fits, undeclared: [...undeclared],
    differs: changedParts(found, role)
  })
}

function requireRole ({ node }: Pick<AnyCall, 'node'>, name: string): Role {
  const found = node.control().roles.get(name)
  if (found !== undefined) return found
  const problem = node.roleCleanupProblem(name)
  throw new HivemindError(problem === ''
    ? errorOf('HIVE_NOT_FOUND', `no role "${name}" is enabled`, { hint: 'List them: hivemind role list.' })
    : errorOf('HIVE_NOT_FOUND', `no role "${name}" is enabled, and it could not clean up on this node: ${problem}`, {
      hint: 'Put its code back: the agent tries again by itself. Or clean up by hand.'
    }))
}

function updateOf (
  { to, revision, done, turn, failed }: RoleUpdate, holders: readonly NodeId[], nameOf: (id: NodeId) => string
): Shown['update'] {
  return {
    version: to.version, source: { ...to.source }, revision, done: done.length,
    left: holders.filter(id => !done.includes(id)).length, turn: turn === '' ? null : nameOf(turn),
    failed: failed === null ? null : { member: nameOf(failed.member), problem: failed.problem }
  }
}

function roleOf ({ node }: Pick<AnyCall, 'node'>, role: Role): Shown {
  const control = node.control()
  const {
    id: name, members, update, previous, changedAt, grantedIndex: _granted, watches: _watches, publishes: _publishes,
    feedKiB: _sizes, observes = [], proposes: _proposes, protects: _protects, processes = [], kinds = [], ...rest
  } = role
  const nameOf = (id: NodeId): string => control.members.get(id)?.name ?? id
  const holders = role.holders > 0
    ? grantsOf(control, name).map(({ member }) => member)
    : [...control.members.keys()].filter(id => runsOn(control, role, id)).slice(0, HOLDERS_SHOWN)
  const here = node.roleStatus(name)
  return {
    ...rest,
    name,
    members: members.map(nameOf),
    selector: role.selector ?? null, user: role.user ?? null,
    changedAt: timeText(changedAt),
    config: { ...rest.config } as Shown['config'],
    performs: [...rest.performs],
    requires: [...rest.requires],
    observes: [...observes],
    actions: (role.actions ?? []).map(action => ({ ...action })),
    templates: processes.map(({ name: template, about, multiplicity, opens, managed }) =>
      ({ name: template, about, multiplicity, opens: [...opens], managed })),
    kinds: kinds.map(({ kind, schema }) => ({
      name: kind, fields: Object.keys(schema['properties'] ?? {}), alike: isSameSchema(control.kinds.get(kind), schema)
    })),
    bootstrapRequires: [...rest.bootstrapRequires],
    unmet: [...missingCapabilities(control, role)],
    code: role.source.type === 'archive' ? node.roleCode.usage(role.source.at) : null,
    previous: previous === undefined ? null : structuredClone(previous) as Shown['previous'],
    update: update === undefined ? null : updateOf(update, holdersOf(control, role), nameOf),
    holdingCount: holdersOf(control, role).length,
    holding: holders.map(id => ({
      id, name: nameOf(id), fence: fenceOf(control, name, id) ?? 0, reachable: !isUnreachable(control, id)
    })),
    here: here === null ? null : hereOf(here)
  }
}
