/**
 * Merges a request to enable a role with the role's setup: its settings, account and nodes. Whatever the request does
 * not name stays as it is, or as it was when the role was disabled.
 */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import { type DisabledRole, type Placement, type Role, type RoleSpec, rolesReplacedBy, runsOn } from '@hivemind/control'
import type { ProposedRole } from '../../../../roles/inspection/role-inspection.ts'
import type { Applied, LocalNode } from '../../../../status/local-node.ts'
import type { Call } from '../../../call/call.ts'
import { mergeSettings, type Settings } from './settings.ts'

export interface EnableRequest extends Pick<Call<'role-enable'>['body'], 'source' | 'user' | 'reset'> {
  readonly config: Settings
  /** Absent if the request names no nodes. */
  readonly placement?: Placement | undefined
}

/** An enabled role, or a disabled one, whose revision is 0. */
type Setup = DisabledRole & Pick<Role, 'revision'>

export interface MergedRole {
  readonly described: ProposedRole
  readonly placement: Placement
  readonly user: string | undefined
  /** Absent for a role that the cluster does not know. */
  readonly before: Setup | undefined
}

function setupOf(node: LocalNode, name: string): Setup | undefined {
  const { roles, disabledRoles } = node.control()
  const disabled = disabledRoles.get(name)
  return roles.get(name) ?? (disabled && { ...disabled, revision: 0 })
}

const originOf = (source: Role['source']): string => shippedRoleAt(source)?.name ?? source.packedFrom ?? source.at

/**
 * Load the code of a role with its merged setup. Only the code knows the role's name, so the first attempt assumes the
 * role that came from the same place. If that was wrong, the code is loaded again.
 *
 * @throws {HivemindError} HIVE_ROLE_*, HIVE_NOT_FOUND
 */
export async function describeMerged(node: LocalNode, request: EnableRequest): Promise<MergedRole> {
  const { roles, disabledRoles } = node.control()
  const origin = originOf(request.source)
  const likely = [...roles.values(), ...disabledRoles.values()].find(({ source }) => originOf(source) === origin)
  const assumed = likely && setupOf(node, likely.id)
  const first = await describeWith(node, request, assumed).catch((error: unknown) => {
    if (isRefusedSettings(error)) return error
    throw error
  })
  // A refusal of settings begins with the name of the role.
  const name = first instanceof HivemindError ? (first.message.split(/[: ]/)[0] ?? '') : first.described.name
  const actual = setupOf(node, name)
  if (actual?.id !== assumed?.id || actual?.revision !== assumed?.revision)
    return await describeWith(node, request, actual)
  if (first instanceof HivemindError) throw first
  return first
}

export const isRefusedSettings = (error: unknown): error is HivemindError =>
  error instanceof HivemindError && error.code === 'HIVE_ROLE_CONFIG'

async function describeWith(node: LocalNode, request: EnableRequest, before: Setup | undefined): Promise<MergedRole> {
  const { source, reset = [] } = request
  const kept = (part: (typeof reset)[number]): Setup | undefined => (reset.includes(part) ? undefined : before)
  const placement = request.placement ?? keptPlacement(node, kept('nodes'))
  const user = request.user ?? kept('user')?.user
  const keptSettings = kept('settings')?.config ?? {}
  const runsHere = runsOn(node.control(), placement, node.view().self)
  try {
    const described = await node.describeRole(source, mergeSettings(keptSettings, request.config), user, runsHere)
    return { described, placement, user, before }
  } catch (error) {
    if (!isRefusedSettings(error) || Object.keys(keptSettings).length === 0) throw error
    const hint =
      'Correct the settings. The role keeps those that you do not name; to start from the defaults, add --reset.'
    throw new HivemindError({ ...error.details, hint }, { cause: error })
  }
}

/** The disabled roles that a role continues, because it takes over their event types or names their consumers. */
export function formerRoles(control: Applied, name: string, spec: RoleSpec): string[] {
  const named = (spec.consumes ?? []).flatMap(({ formerly }) => formerly?.split('/', 1) ?? [])
  return [...rolesReplacedBy(control, name, spec), ...named].filter(role => !control.roles.has(role))
}

/** The account of the role that a new name replaces: one that it continues, or that came from the same place. */
export function formerAccount(
  control: Applied,
  name: string,
  spec: RoleSpec & Pick<Role, 'source'>
): string | undefined {
  const former = formerRoles(control, name, spec)
  return [...control.roles.values(), ...control.disabledRoles.values()].find(
    ({ id, source, user }) => user !== undefined && (former.includes(id) || originOf(source) === originOf(spec.source))
  )?.user
}

/** Nodes that were removed are dropped. An empty list would mean all nodes, so at least one must remain. */
function keptPlacement(node: LocalNode, before: Setup | undefined): Placement {
  if (before === undefined) return { members: [] }
  const { id, selector } = before
  const members = before.members.filter(member => node.control().members.has(member))
  if (selector !== undefined) return { members, selector }
  if (members.length > 0 || before.members.length === 0) return { members }
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `role ${id} is limited to nodes that have left the cluster`, {
      hint: 'Name its nodes with --on or -l, or use -l "" for all nodes.'
    })
  )
}
