/**
 * Refuses a change of a role for the losses that its request does not accept. The role's hook finds those of new
 * settings and of nodes that it leaves. Each such change may be a repair, so it goes on if the role does not answer.
 */
import { checkAccepted, HivemindError, type Loss, lossesOfError } from '@hivemind/base'
import { isUnreachable, mayRunOn, type Placement, type Role } from '@hivemind/control'
import type { ProposedChange } from '@hivemind/role/protocol'
import { rolesHeldBy } from '../../../../membership/member-roles.ts'
import type { AnyCall } from '../../../call/call.ts'
import { checkLosses, type LossTerms } from '../../../call/loss-checks.ts'
import { changedPaths, copyValue, isSameValue, type Path, type Settings } from './settings.ts'

/** The time for one question about a rollback. */
const QUESTION_MS = 5_000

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
  const endMs = performance.now() + call.deadlineMs / 2
  const safeguards: Safeguard[] = []
  let harmless: Settings = role.config
  for (const path of changedPaths(role.config, wanted)) {
    const config = copyValue(harmless, wanted, path)
    const deadlineMs = Math.max(1, Math.min(QUESTION_MS, endMs - performance.now()))
    try {
      await checkLosses({ ...call, deadlineMs }, ({ id }) => (id === role.id ? [{ type: 'settings', config }] : []), {})
      harmless = config
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      const [loss] = lossesOfError(error)
      if (loss !== undefined) safeguards.push({ path, loss })
      // The present code may reject a value that only the previous code knows.
      const isInvalid = error.cause instanceof HivemindError && error.cause.details.issue !== undefined
      if (loss !== undefined || isInvalid) continue
      const about = { role: role.id, actor: call.caller.actor, request: call.request.id }
      call.log.warn(about, `a repair goes on unchecked: ${error.message}`)
      break
    }
  }
  return safeguards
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
