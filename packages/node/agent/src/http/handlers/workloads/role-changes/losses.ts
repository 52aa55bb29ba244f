/**
 * Refuses a change of a role for the losses that its request does not accept. The role's hook finds those of new
 * settings and of nodes that it leaves. Each such change may be a repair, so it goes on if the role does not answer.
 */
import { checkAccepted, type Loss } from '@hivemind/base'
import { mayRunOn, type Placement, type Role } from '@hivemind/control'
import type { ProposedChange } from '@hivemind/role/protocol'
import { departureOf } from '../../../../membership/member-roles.ts'
import type { AnyCall } from '../../../call/call.ts'
import { acceptedIn, findLosses, type LossTerms } from '../../../call/loss-checks.ts'
import { changedPaths, copyValue, isSameValue, type Path, type Settings } from './settings.ts'

export interface RoleChange {
  readonly config?: Role['config']
  /** Null if the role is disabled everywhere. */
  readonly placement?: Placement | null
  /** Losses that the agent has found itself. */
  readonly losses?: readonly Loss[]
}

/** @throws {HivemindError} HIVE_LOSS_REFUSED, HIVE_ROLE_UNCHECKED */
export async function checkRoleLosses(
  call: AnyCall,
  name: string,
  change: RoleChange,
  accept: LossTerms['accept']
): Promise<void> {
  const role = call.node.control().roles.get(name)
  const found = role && (await findLosses(call, role, changesOf(call, role, change), { isRepair: true }))
  checkAccepted([...(change.losses ?? []), ...(found?.losses ?? [])], acceptedIn({ accept }))
}

function changesOf({ node }: AnyCall, role: Role, { config, placement }: RoleChange): readonly ProposedChange[] {
  const changes: ProposedChange[] = []
  if (placement !== undefined) {
    const departure = departureOf(node.control(), role.id, member => placement !== null && mayRunOn(placement, member))
    if (departure.nodes.length > 0) changes.push({ type: 'disabled', ...departure })
  }
  if (config !== undefined && !isSameValue(config, role.config)) changes.push({ type: 'settings', config })
  return changes
}

export interface Safeguard {
  readonly path: Path
  /** What would be lost without its present value. */
  readonly loss: Loss
}

/**
 * Find the settings that cannot get the wanted values without a loss. A loss does not name its setting, so they are
 * changed one after another. If the role stops answering, the remaining ones count as harmless.
 */
export async function findSafeguards(call: AnyCall, role: Role, wanted: Settings): Promise<Safeguard[]> {
  const safeguards: Safeguard[] = []
  let harmless: Settings = role.config
  for (const path of changedPaths(role.config, wanted)) {
    const config = copyValue(harmless, wanted, path)
    const { losses, unchecked } = await findLosses(call, role, [{ type: 'settings', config }], { isRepair: true })
    if (unchecked === 'unanswered') break
    if (losses[0] !== undefined) safeguards.push({ path, loss: losses[0] })
    else if (unchecked === undefined) harmless = config
  }
  return safeguards
}

/** A role without an account runs as the agent, which is usually root. */
export function accountLosses(role: string, before: string | undefined, after: string | undefined): readonly Loss[] {
  if (before === undefined || before === 'root' || after !== undefined) return []
  const text = `runs the role ${role} under the account of the agent instead of ${before}`
  return [{ kind: 'unprotects', name: role, text, remedy: `To keep the account, specify the user ${before}.` }]
}
