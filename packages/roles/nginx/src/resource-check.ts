/** Checks a route or shadow that is written as a resource, and not by a command of this role. Pure. */
import { ROUTE, routeNetworksFlaw, SHADOW } from '@hivemind/contracts'
import type { ResourceRow, ResourceVerdict, ResourceWrite } from '@hivemind/role'
import type { Config } from './config.ts'
import type { GuardedView, TargetGuard } from './instances/target-guard.ts'
import { pathProblem, permissionProblem } from './routes/permissions.ts'
import { filedUsersProblem, withAdminRules, withOperatorRules } from './routes/protection.ts'
import { type Route, readRoute, validRoute } from './routes/route.ts'
import {
  addedServers,
  guardedChanges,
  isApprovable,
  type Targets,
  withChosenTargets,
  writeProblem
} from './routes/target-rule.ts'
import { readShadow, targetsOf } from './selection/shadows.ts'
import { supportsAdminTargets } from './stored.ts'
import type { View } from './view.ts'

/** A client need not know these fields, so they keep their values if a write leaves them out. */
const KEPT_FIELDS = ['adminRules', 'adminTargets', 'inheritedTargets']

/**
 * Only the targets that an admin's write adds become `adminTargets`, because an operator may have written the others.
 */
export function checkResource(
  row: ResourceRow,
  view: GuardedView & Pick<View, 'canMarkRules'>,
  config: Config,
  { isAdmin, isRemoval, before = {} }: ResourceWrite,
  guard: Pick<TargetGuard, 'changeProblem' | 'shieldProblem'>
): ResourceVerdict {
  if (row.kind !== ROUTE.name && row.kind !== SHADOW.name) return null
  const stored = row.kind === ROUTE.name ? validRoute({ ...row, definition: before }) : undefined
  if (isRemoval === true)
    return isAdmin === true ? null : guard.shieldProblem({ row, before: stored, after: undefined }, view)
  const { targetRule } = view
  const kept = Object.entries(before).filter(([field]) => KEPT_FIELDS.includes(field))
  const definition = { ...Object.fromEntries(kept), ...row.definition }
  const read: (row: ResourceRow) => Route | Targets | string = row.kind === ROUTE.name ? readRoute : readShadowTargets
  const after = read({ ...row, definition })
  const earlier = read({ ...row, definition: before })
  if (typeof after === 'string') return after
  const problem =
    'host' in after
      ? (pathProblem(after, config) ??
        permissionProblem(after, config) ??
        filedUsersProblem(row) ??
        routeNetworksFlaw(definition, before))
      : null
  if (problem !== null) return problem
  const present = typeof earlier === 'string' ? undefined : earlier
  const shieldProblem = 'host' in after ? guard.shieldProblem({ row, before: stored, after }, view) : null
  const refusal = isAdmin === true ? null : (guard.changeProblem(after, present, targetRule) ?? shieldProblem)
  if (refusal !== null) return refusal
  const mayChoose = isAdmin === true && supportsAdminTargets(targetRule) && isApprovable(after)
  const changed = guardedChanges(after, present)
  const unchosen = isAdmin === true ? definition : withOperatorRules(definition, changed)
  if (!mayChoose) return writeProblem(after, present, targetRule) ?? { definition: unchosen }
  const added = [
    ...addedServers(after, present).map(({ text }) => text),
    ...after.to.filter(text => !present?.to.includes(text))
  ]
  const chosen = withChosenTargets(definition, after, added, targetRule)
  if (row.kind !== ROUTE.name || !view.canMarkRules) return { definition: chosen }
  return { definition: withAdminRules({ ...row, definition: chosen }, changed) }
}

function readShadowTargets(row: ResourceRow): Targets | string {
  const shadow = readShadow(row)
  return typeof shadow === 'string' ? shadow : { ...shadow.definition, ...targetsOf(shadow) }
}
