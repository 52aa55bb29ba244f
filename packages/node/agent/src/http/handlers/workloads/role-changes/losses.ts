/**
 * Refuses a change of a role for the losses that its request does not accept. The role's hook finds those of new
 * settings and of nodes that it leaves. Each such change may be a repair, so it goes on if the role does not answer.
 */
import { checkAccepted, type Loss, lossesOfError } from '@hivemind/base'
import { isUnreachable, mayRunOn, type Placement, type Role } from '@hivemind/control'
import type { ProposedChange } from '@hivemind/role/protocol'
import { rolesHeldBy } from '../../../../membership/member-roles.ts'
import type { AnyCall } from '../../../call/call.ts'
import { checkLosses, type LossTerms } from '../../../call/loss-checks.ts'
import { isSameValue } from './settings.ts'

export interface RoleChange {
  readonly config?: Role['config']
  /** Null if the role is disabled everywhere. */
  readonly placement?: Placement | null
  /** Losses that the agent has found itself. */
  readonly losses?: readonly Loss[]
}

/** @throws {HivemindError} HIVE_LOSS_REFUSED */
export async function checkRoleLosses(
  call: AnyCall,
  name: string,
  { config, placement, losses = [] }: RoleChange,
  accept: LossTerms['accept']
): Promise<void> {
  const words = typeof accept === 'string' ? accept.split(',') : (accept ?? [])
  const changesFor = (role: Role): readonly ProposedChange[] => {
    if (role.id !== name) return []
    const isChanged = config !== undefined && !isSameValue(config, role.config)
    return [
      ...(placement === undefined ? [] : departureOf(call, role, placement)),
      ...(isChanged ? [{ type: 'settings', config } as const] : [])
    ]
  }
  await checkLosses(call, changesFor, { accept: words, isRepair: true }).catch((error: unknown) => {
    // One refusal lists all losses, so that the caller can accept them at once.
    checkAccepted([...losses, ...lossesOfError(error)], words)
    throw error
  })
  checkAccepted(losses, words)
}

function departureOf({ node }: AnyCall, role: Role, placement: Placement | null): readonly ProposedChange[] {
  const control = node.control()
  const members = [...control.members.values()]
  const eligible = new Set(members.filter(member => placement !== null && mayRunOn(placement, member)))
  const nodes = members
    .filter(member => !eligible.has(member) && rolesHeldBy(control, member.id).includes(role.id))
    .map(({ name }) => name)
  const isLast = eligible.values().every(({ id }) => isUnreachable(control, id))
  return nodes.length === 0 ? [] : [{ type: 'disabled', nodes, isLast }]
}

/** A role without an account runs as the agent, which is usually root. */
export function accountLosses(role: string, before: string | undefined, after: string | undefined): readonly Loss[] {
  if (before === undefined || before === 'root' || after !== undefined) return []
  const text = `runs the role ${role} under the account of the agent instead of ${before}`
  return [{ kind: 'unprotects', name: role, text, remedy: `To keep the account, specify the user ${before}.` }]
}
