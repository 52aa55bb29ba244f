/** The handlers for roles: list, enable, update and disable them. */
import type { Role as ApiRole } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, type NodeId, parseSelector, selects, type Warning } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import {
  copySource,
  DISABLED_ROLES_SINCE,
  declaredBy,
  type EntryBodies,
  errorFromCode,
  everyoneRuns,
  fenceOf,
  grantsOf,
  holdersOf,
  isSameSchema,
  missingCapabilities,
  needsLease,
  type Placement,
  PREPARATION_SINCE,
  type Role,
  type RoleSpec,
  type RoleUpdate,
  runsOn,
  workingHolders,
  worksOn
} from '@hivemind/control'
import { revealedByRole } from '../../../admission/revealed-secrets.ts'
import { timeText } from '../../../os/time.ts'
import { forAllMembers } from '../../../previous.ts'
import type { NextRole } from '../../../roles/code/consumer-changes.ts'
import { entryTypeWarnings, eventLosses, eventWarnings } from '../../../roles/code/event-changes.ts'
import { changedParts } from '../../../roles/code/manifest-changes.ts'
import { requireOwnEvents, withoutEarlyEvents } from '../../../roles/code/shipped-events.ts'
import { cleanupSummary } from '../../../roles/process/withheld-errors.ts'
import { type AnyCall, type Call, type HandlersOf, list, one } from '../../call/call.ts'
import { cutOffFromLeader } from '../../call/link-checks.ts'
import { memberNamed, unknownRole } from '../../call/lookups.ts'
import { checkUpgradeFinished, isUpgradeFinished } from '../../call/upgrade-gate.ts'
import { catchUp, checkOne, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'
import { adoptKinds, asEnabled, kindsToAdopt, withKeptFields, withoutKinds } from './kind-adoption.ts'
import { beginSuccessions, type ConsumerReview, reviewConsumers } from './role-changes/consumers.ts'
import { describeMerged, type EnableRequest, formerAccount, type MergedRole } from './role-changes/kept-setup.ts'
import { inheritLastRuns } from './role-changes/last-runs.ts'
import { accountLosses, checkRoleLosses } from './role-changes/losses.ts'
import { describeRollback, requestedPrevious } from './role-changes/rollback.ts'
import { isSameValue } from './role-changes/settings.ts'
import { requireCopies } from './role-code.ts'
import { mayReadOutput, replyOfVoter, withUpdateError } from './role-errors.ts'
import { hereOf } from './role-nodes.ts'

/** Of a role that every member holds, this many holders are listed. */
const HOLDERS_SHOWN = 100

type Settings = Call<'role-enable'>['body']['config']

export const handlers: HandlersOf<'roles'> = {
  async 'role-list'(call) {
    const cutOff = [...call.node.control().roles.values()].some(needsLease) ? await cutOffFromLeader(call) : []
    const roles = [...call.node.control().roles.values()].map(role => roleOf(call, role, cutOff))
    return list(call, 'RoleList', call.caller.scope === undefined ? roles : roles.map(withoutDetails))
  },

  async 'role-show'(call) {
    if (!call.node.control().roles.has(call.params.name)) await catchUp(call)
    const cutOff = needsLease(requireRole(call, call.params.name)) ? await cutOffFromLeader(call) : []
    const role = await withUpdateError(call, requireRole(call, call.params.name))
    const ofVoter = role.update?.failed == null ? null : await replyOfVoter('role-show', call)
    return one(call, 'Role', { ...roleOf(call, role, cutOff), ...(ofVoter && { update: ofVoter.item.update }) })
  },

  /** Also enables the companion of a shipped role, which is a second role that it needs, unless that is enabled. */
  async 'role-enable'(call) {
    const { source } = call.body
    await catchUp(call) // The request is merged with the present state.
    const namesNodes = call.body.members.length > 0 || call.body.selector.trim() !== ''
    const placement = namesNodes ? await choosePlacement(call, call.body) : undefined
    const companion = shippedRoleAt(source)?.companion
    const isMissing = companion !== undefined && !call.node.control().roles.has(companion)
    // Reading code takes most of the time, and happens before anything is written.
    const [first, second] = await Promise.all([
      describe(call, { ...call.body, placement }),
      isMissing ? describe(call, { source: { type: 'package', at: companion }, config: {} }) : null
    ])
    for (const one of [first, second]) if (one !== null) kindsToAdopt(call, one.fact)
    const enabled = await enable(call, first)
    const adopts = [
      ...(enabled.role.adopts ?? []),
      ...(second === null ? [] : ((await enable(call, second)).role.adopts ?? []))
    ]
    const role = { ...enabled.role, ...(isMissing ? { companion } : {}), ...(adopts.length === 0 ? {} : { adopts }) }
    return one(call, 'RoleEnabled', { ...enabled, role }, 'linearizable')
  },

  async 'role-update'(call) {
    const { source, config, nodes } = call.body
    if (nodes !== undefined) return await moveRole(call, await choosePlacement(call, nodes))
    const role = requireRole(call, call.params.name)
    const from = role.revision
    const where = source ?? { ...role.source }
    const runsHere = runsOn(call.node.control(), role, call.node.view().self)
    const load = async (settings: Role['config']) => await call.node.describeRole(where, settings, role.user, runsHere)
    const previous = call.body.rollback === false ? undefined : requestedPrevious(role, source, config)
    const isRollback = previous !== undefined || call.body.rollback === true
    const given = config ?? role.config
    const { name, warnings, ...described } = isRollback
      ? await describeRollback(call, role, { earlier: given, isRelease: previous !== undefined }, load)
      : await load(given)
    if (name !== role.id) {
      const message = `${where.packedFrom ?? where.at} is role ${name}, expected ${role.id}`
      const hint = `Correct the name in its code, or add it alongside ${role.id}: hivemind role enable SOURCE.`
      throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', message, { hint }))
    }
    const manifest = forAllMembers(call.node.control(), described)
    const wanted = withKeptFields(call.node.control(), { role: name, source: copySource(where), from, ...manifest })
    const fact = withoutEarlyEvents(call.node.control(), wanted, config === undefined)
    const { members, selector } = role
    const next = { ...fact, members, ...(selector !== undefined && { selector }) }
    const warned = reviewEvents(call, next, warnings)
    const { accept } = call.body
    const settlesDebts = where.at !== role.source.at || isSameValue(fact.config, role.config)
    const consumers = await reviewConsumers(call, next, { isRollback, settlesDebts, accept })
    const ofRelease = isRollback ? [] : [...consumers.losses, ...revealedByRole(call.node.control(), fact)]
    const losses = [...ofRelease, ...eventLosses(call.node.control(), next)]
    if (consumers.losses.length + losses.length > 0) await tryVersion(call, 'role-update-begun', fact)
    await checkRoleLosses(call, name, { ...(!isRollback && { config: fact.config }), losses }, accept)
    const { written } = await writeVersion(call, 'role-update-begun', { ...fact, ...consumers.fields })
    const updated = {
      name,
      version: manifest.version,
      revision: from + 1,
      config: manifest.config as Settings,
      ...warned
    }
    return one(
      call,
      'RoleUpdating',
      { ...written, role: { ...updated, ...workOf(manifest, consumers) } },
      'linearizable'
    )
  },

  async 'role-update-decide'(call) {
    const { go, reason } = call.body
    const { id: name, version, revision, update } = requireRole(call, call.params.name)
    const fact = { role: name, revision: update?.revision ?? revision, go }
    const written = await proposeOne(call, draft(call, 'role-update-decided', fact, { reason }))
    await waitForApplied(call, written.index)
    const decided = { name, version: go ? (update?.to.version ?? version) : version, revision }
    return one(call, 'RoleUpdateDecided', { ...written, role: decided }, 'linearizable')
  },

  async 'role-describe'(call) {
    if (!call.node.control().roles.has(call.params.name)) await catchUp(call)
    const role = requireRole(call, call.params.name)
    const { fits, undeclared, ...found } = await call.node.examineRole(role)
    return one(call, 'RoleDescribed', {
      name: found.name,
      version: found.version,
      enabled: role.version,
      fits,
      undeclared: [...undeclared],
      differs: changedParts(asEnabled(found, role), role)
    })
  },

  async 'role-disable'(call) {
    const { member, reason, dryRun } = call.query
    const role = requireRole(call, call.params.name)
    const { id: name, version, revision } = role
    const keeps = member === undefined && (await keepsDisabledRoles(call))
    const entry =
      member === undefined
        ? draft(call, 'role-disabled', { role: name, from: revision, ...(keeps && { keeps }) }, { reason })
        : draft(call, 'role-enabled', await withoutMember(call, role, member), { reason })
    const placement = 'members' in entry.body ? entry.body : null
    await checkRoleLosses(call, name, { placement }, call.query.accept)
    const written = await (dryRun === 'true' ? checkOne : proposeOne)(call, entry)
    await waitForApplied(call, written.index)
    const disabled = { name, version, revision, ...(keeps && { kept: true }) }
    return one(call, 'RoleDisabled', { ...written, role: disabled }, 'linearizable')
  }
}

const keepsDisabledRoles = async ({ node }: AnyCall): Promise<boolean> =>
  everyoneRuns(node.control(), DISABLED_ROLES_SINCE) && (await isUpgradeFinished(node, DISABLED_ROLES_SINCE))

/** A role as a deployer sees it. Its settings and output are left out, because they may concern other applications. */
const withoutDetails = (role: ApiRole): ApiRole => ({ ...role, config: {}, previous: null, update: null, here: null })

/** What a version has code for, so that a command can say first what would lose its code. */
const workOf = ({ actions = [], consumes = [] }: RoleSpec, { predecessors }: ConsumerReview) => ({
  actions: actions.map(({ name }) => name),
  consumers: consumes.map(({ name, events }) => {
    const continues = predecessors.get(name)
    return { name, events: [...events], ...(continues && { continues: [...continues] }) }
  })
})

/** Compare a change with the state before it is written. @throws {HivemindError} if it is refused */
function reviewEvents(
  { node }: AnyCall,
  next: NextRole,
  ofSchemas: readonly Warning[] = []
): Pick<ApiRole, 'warnings'> {
  requireOwnEvents(next)
  return warningsField([...eventWarnings(node.control(), next), ...ofSchemas])
}

const warningsField = (warnings: Warning[]): Pick<ApiRole, 'warnings'> => (warnings.length === 0 ? {} : { warnings })

interface Described extends Pick<MergedRole, 'before'> {
  readonly fact: EntryBodies['role-enabled']
  readonly warnings: readonly Warning[] | undefined
}

/** Load the code of a role, and make the entry that enables it from its manifest. */
async function describe({ node }: Call<'role-enable'>, request: EnableRequest): Promise<Described> {
  const { source } = request
  const { described, placement, user, before } = await describeMerged(node, request)
  const { name: role, warnings, ...spec } = described
  const fact = withKeptFields(node.control(), {
    role,
    source: copySource(source),
    ...placement,
    ...(user === undefined ? {} : { user }),
    from: before?.revision ?? 0,
    ...forAllMembers(node.control(), spec)
  })
  return { fact: withoutEarlyEvents(node.control(), fact, false), warnings, before }
}

/** Losses are refused after everything else, because nobody should accept one for a version that cannot be written. */
const tryVersion = async <Type extends 'role-enabled' | 'role-update-begun'>(
  call: Call<'role-enable' | 'role-update'>,
  type: Type,
  fact: EntryBodies[Type]
) => await checkOne(call, draft(call, type, withoutKinds(fact, kindsToAdopt(call, fact)), { reason: call.body.reason }))

/** Write the entry with a version of a role, or only try it. */
async function writeVersion<Type extends 'role-enabled' | 'role-update-begun'>(
  call: Call<'role-enable' | 'role-update'>,
  type: Type,
  fact: EntryBodies[Type]
) {
  const { dryRun, reason } = call.body
  if (fact.prepares) await checkUpgradeFinished(call.node, PREPARATION_SINCE, 'a role can prepare nodes')
  if (dryRun !== true) await requireCopies(call, fact.source)
  const adopted = kindsToAdopt(call, fact)
  if (dryRun !== true) await beginSuccessions(call, fact)
  const written =
    dryRun === true
      ? await tryVersion(call, type, fact)
      : await adoptKinds(call, adopted, async () => await proposeOne(call, draft(call, type, fact, { reason })))
  await waitForApplied(call, written.index)
  return { written, adopted }
}

async function enable(call: Call<'role-enable'>, { fact, warnings, before }: Described) {
  const { accept } = call.body
  const warned = reviewEvents(call, fact, warnings)
  const settlesDebts = fact.source.at !== call.node.control().roles.get(fact.role)?.source.at
  const consumers = await reviewConsumers(call, fact, { isRollback: false, settlesDebts, accept })
  const ofVersion = [
    ...consumers.losses,
    ...eventLosses(call.node.control(), fact),
    ...revealedByRole(call.node.control(), fact)
  ]
  if (ofVersion.length > 0) await tryVersion(call, 'role-enabled', fact)
  const account = before === undefined ? formerAccount(call.node.control(), fact.role, fact) : before.user
  const losses = [...accountLosses(fact.role, account, fact.user), ...ofVersion]
  await checkRoleLosses(call, fact.role, { config: fact.config, placement: fact, losses }, accept)
  await inheritLastRuns(call, fact)
  const { written, adopted } = await writeVersion(call, 'role-enabled', { ...fact, ...consumers.fields })
  const { role: name, version, from, selector, config } = fact
  return {
    ...written,
    role: {
      name,
      version,
      revision: from + 1,
      config: config as Settings,
      ...(selector === undefined ? {} : { selector }),
      ...(before?.revision === 0 && { kept: true }),
      ...(adopted.length === 0 ? {} : { adopts: adopted.map(({ id }) => id) }),
      ...workOf(fact, consumers),
      ...warned
    }
  }
}

/** Change only the nodes of a role. Its code is not read, so its version and settings stay as they are. */
async function moveRole(call: Call<'role-update'>, placement: Placement) {
  const { source, config, reason, dryRun } = call.body
  if (source !== undefined || config !== undefined)
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', 'nodes cannot be changed together with source or config'))
  const role = requireRole(call, call.params.name)
  const { id: name, version, revision, update } = role
  if (update !== undefined)
    // Enabling the role again would cancel the rolling update.
    throw new HivemindError(
      errorFromCode('HIVE_ROLE_UPDATING', `role ${name} is being updated to ${update.to.version}`)
    )
  const entry = draft(call, 'role-enabled', withPlacement(call, role, placement), { reason })
  const warned = reviewEvents(call, entry.body)
  await checkRoleLosses(
    call,
    name,
    { placement, losses: eventLosses(call.node.control(), entry.body) },
    call.body.accept
  )
  const written = await (dryRun === true ? checkOne : proposeOne)(call, entry)
  await waitForApplied(call, written.index)
  const { selector } = placement
  const moved = { name, version, revision: revision + 1, ...(selector !== undefined && { selector }), ...warned }
  return one(call, 'RoleUpdating', { ...written, role: moved }, 'linearizable')
}

export function requireRole({ node, caller }: Pick<AnyCall, 'node' | 'caller'>, name: string): Role {
  const found = node.control().roles.get(name)
  if (found !== undefined) return found
  const failure = node.roleCleanupProblem(name)
  const problem = mayReadOutput(caller) ? failure : cleanupSummary(failure)
  if (problem === '') throw unknownRole(node.control(), name)
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `no role "${name}" is enabled, and it could not clean up on this node: ${problem}`, {
      hint: "Restore the role's code so that the agent can retry, or clean up manually."
    })
  )
}

function updateOf(
  { to, revision, done, turn, failed }: RoleUpdate,
  holders: readonly NodeId[],
  nameOf: (id: NodeId) => string
): ApiRole['update'] {
  return {
    version: to.version,
    source: { ...to.source },
    revision,
    done: done.length,
    left: holders.filter(id => !done.includes(id)).length,
    turn: turn === '' ? null : nameOf(turn),
    failed: failed === null ? null : { member: nameOf(failed.member), problem: failed.problem }
  }
}

function roleOf({ node, caller }: Pick<AnyCall, 'node' | 'caller'>, role: Role, cutOff: readonly NodeId[]): ApiRole {
  const control = node.control()
  const {
    id: name,
    members,
    update,
    previous,
    changedAt,
    grantedIndex: _granted,
    watches: _watches,
    publishes: _publishes,
    feedKiB: _sizes,
    observes = [],
    proposes: _proposes,
    protects: _protects,
    consumes,
    processes = [],
    kinds = [],
    events: _events,
    sdk: _sdk,
    ...rest
  } = role
  const nameOf = (id: NodeId): string => control.members.get(id)?.name ?? id
  const holders =
    role.holders > 0
      ? grantsOf(control, name).map(({ member }) => member)
      : [...control.members.keys()].filter(id => worksOn(control, role, id)).slice(0, HOLDERS_SHOWN)
  const working = new Set(workingHolders(control, role, cutOff))
  const here = node.roleStatus(name, mayReadOutput(caller))
  return {
    ...rest,
    name,
    members: members.map(nameOf),
    selector: role.selector ?? null,
    user: role.user ?? null,
    changedAt: timeText(changedAt),
    config: { ...rest.config } as ApiRole['config'],
    performs: [...rest.performs],
    requires: [...rest.requires],
    observes: [...observes],
    ...(consumes && {
      consumes: consumes.map(({ name, events, from, resumes }) => ({ name, events: [...events], from, resumes }))
    }),
    ...(role.events && { eventTypes: declaredBy(role).map(({ type, needs }) => ({ type, needs: needs ?? null })) }),
    ...warningsField(entryTypeWarnings(role)),
    actions: (role.actions ?? []).map(action => ({ ...action })),
    templates: processes.map(({ name: template, about, multiplicity, opens, managed }) => ({
      name: template,
      about,
      multiplicity,
      opens: [...opens],
      managed
    })),
    kinds: kinds.map(({ kind, schema }) => ({
      name: kind,
      fields: Object.keys(schema['properties'] ?? {}),
      alike: isSameSchema(control.kinds.get(kind), schema)
    })),
    bootstrapRequires: [...rest.bootstrapRequires],
    unmet: [...missingCapabilities(control, role)],
    code: role.source.type === 'archive' ? node.roleCode.usage(role.source.at) : null,
    previous: previous === undefined ? null : (structuredClone(previous) as ApiRole['previous']),
    update: update === undefined ? null : updateOf(update, holdersOf(control, role), nameOf),
    holdingCount: working.size,
    holding: holders.map(id => ({
      id,
      name: nameOf(id),
      fence: fenceOf(control, name, id) ?? 0,
      reachable: working.has(id)
    })),
    here: here === null ? null : hereOf(here, mayReadOutput(caller))
  }
}

/**
 * Choose the members on which a role runs. A selector without names is stored, so that it also applies to later members
 * and tags. Together with names, it is resolved to the present members.
 */
async function choosePlacement(
  call: AnyCall,
  { members: names, selector: text }: Pick<Call<'role-enable'>['body'], 'members' | 'selector'>
): Promise<Placement> {
  const members: NodeId[] = []
  for (const name of names) members.push((await memberNamed(call, name)).id)
  const selector = parseSelector(text)
  if (selector.length === 0) return { members: [...new Set(members)] }
  if (names.length === 0) return { members: [], selector: text.trim() }
  const found = [...call.node.control().members.values()].filter(
    ({ id, tags = {} }) => members.includes(id) && selects(selector, tags)
  )
  if (found.length > 0) return { members: found.map(({ id }) => id) }
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `no node has the tags ${text}`, {
      hint: 'See tags: hivemind node list; set them: hivemind node tag NAME KEY=VALUE.'
    })
  )
}

/** The entry that enables a role as it is, on other members. */
function withPlacement({ node }: AnyCall, role: Role, placement: Placement): EntryBodies['role-enabled'] {
  const {
    id,
    revision,
    selector: _selector,
    update: _update,
    previous: _previous,
    changedIndex: _index,
    changedAt: _at,
    grantedIndex: _granted,
    ...rest
  } = role
  // An aborted update may have left fields in its kinds.
  return withKeptFields(node.control(), { ...rest, role: id, from: revision, ...placement })
}

/** The entry that disables a role on one member. It lists the remaining members, which replaces any selector. */
async function withoutMember(call: AnyCall, role: Role, name: string): Promise<EntryBodies['role-enabled']> {
  const { id } = await memberNamed(call, name)
  const control = call.node.control()
  const named = role.members.length > 0 && role.selector === undefined
  const all = named ? role.members : [...control.members.keys()].filter(one => runsOn(control, role, one))
  const members = all.filter(one => one !== id)
  if (members.length > 0 && members.length < all.length) return withPlacement(call, role, { members })
  const called = role.id
  throw new HivemindError(
    errorOf(
      'HIVE_API_BAD_REQUEST',
      members.length === 0
        ? `${name} is the only node with role ${called}`
        : `role ${called} is not enabled on ${name}`,
      { hint: `Disable it everywhere: hivemind role disable ${called}.` }
    )
  )
}
