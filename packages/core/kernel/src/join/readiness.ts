/**
 * Join readiness: a join is complete when reachable members provide every capability that the new node's roles need to
 * start.
 *
 * Pure. The node is already a full member; only the roles with a missing capability wait. The command that started the
 * join decides how long it waits.
 */
import { ticks } from '@hivemind/base'
import { type MissingCapability, missingForBootstrap } from '@hivemind/control'
import { type Effects, note } from '../effect.ts'
import type { JoinState, Kernel } from '../state.ts'

const RECHECK_TICKS = 10

export function checkReadiness(kernel: Kernel, joining: JoinState, effects: Effects): void {
  const before = joining.lacks
  joining.step = 'requires'
  joining.lacks = missingCapabilities(kernel)
  joining.nextAt = ticks(kernel.tick + RECHECK_TICKS)
  if (joining.lacks.length === 0) {
    joining.step = 'ready'
    if (before.length > 0) effects.push(note('info', 'all required capabilities are available'))
  } else if (before.length === 0) {
    const lacks = joining.lacks.map(({ role, capability }) => `${role} needs ${capability}`)
    effects.push(note('warn', 'roles on this node wait for missing capabilities', { lacks }))
  }
}

export function readinessTick(kernel: Kernel, joining: JoinState, effects: Effects): void {
  if (kernel.tick >= joining.nextAt) checkReadiness(kernel, joining, effects)
}

const missingCapabilities = ({ control, conditions, self }: Kernel): readonly MissingCapability[] =>
  missingForBootstrap(control, self, id => conditions.get(id)?.condition !== 'unreachable')

/** Whether a role must not start on this node yet, because the join is not complete. */
export function isRoleBlocked({ phase, joining, control }: Kernel, role: string): boolean {
  if (joining === null || joining.step === 'ready') return false
  if (phase === 'joining') return (control.roles.get(role)?.bootstrapRequires.length ?? 0) > 0
  return joining.lacks.some(lack => lack.role === role)
}
