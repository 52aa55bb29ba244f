/**
 * The advice for containers that cannot run beside their standby, or beside their volume. Only a volume can be copied,
 * so the data of a lost node leaves such a standby by two promotions: a forced one, and one that loses nothing. Pure.
 */
import { type CommandWords, hivemind, type Step, step } from '@hivemind/role'
import { hasNode, type Vm } from '../../shared/vm.ts'
import { isReachable } from '../cluster/nodes.ts'
import type { Host, PlacementView } from '../view.ts'
import { type StandbyGroup, standbyGroupOf } from './groups.ts'
import { candidatesFor, isForbidden, lackedArchitecture, unfitnessFor } from './nodes.ts'
import { promotionOf } from './promotion.ts'

const promoteCommand = ({ volumes }: StandbyGroup): CommandWords => hivemind`volume promote ${volumes[0].volumeName}`

/** The node that would get the next standby, if it could run the containers. */
function fitNodeFor(group: StandbyGroup, view: PlacementView): Host | undefined {
  const unfitness = unfitnessFor(group, view)
  return candidatesFor(group, view).hosts.find(host => unfitness(host) === 0)
}

function correctionOf(host: Host, group: StandbyGroup, view: PlacementView): Step {
  const lacked = lackedArchitecture(host, group, view)
  if (lacked !== undefined) return step(`Add a node with an ${lacked} CPU, or make room on one: `, hivemind`node list`)
  return isForbidden(host, group, view)
    ? step(`Give ${host.name} the tags that the containers require, or add a node that has them: `, hivemind`node list`)
    : step(`Make room on ${host.name}, or add a node: `, hivemind`node list`)
}

/** For a standby on such a node, while the node of its volume works. */
export function unfitStandbyRemedy(host: Host, group: StandbyGroup, view: PlacementView): readonly Step[] {
  const fit =
    group.sites.map(site => site.host).find(one => one.id !== group.node && unfitnessFor(group, view)(one) === 0) ??
    fitNodeFor(group, view)
  return fit === undefined
    ? [correctionOf(host, group, view)]
    : [step(`Wait until the standby has moved to ${fit.name}: `, hivemind`volume list`)]
}

/** What has to follow a forced promotion on such a node. */
export function stepsAfterForce(host: Host, group: StandbyGroup, view: PlacementView): readonly Step[] {
  // The node that the volume leaves may get its next standby.
  const fit = fitNodeFor({ ...group, node: host.id }, view)
  return fit === undefined
    ? [step('No other node can run the containers either.'), correctionOf(host, group, view)]
    : [step(`Once the next standby has a copy on ${fit.name}, move the data there: `, promoteCommand(group))]
}

/** For a promotion that is refused only because of such a node. */
export function refusedPromotionRemedy(host: Host, group: StandbyGroup, view: PlacementView): readonly Step[] {
  if (host.isDraining) return [step('End the drain first: ', hivemind`node drain ${host.name} --undo`)]
  if (isReachable(group.node, view)) return unfitStandbyRemedy(host, group, view)
  const forced = hivemind`volume promote ${group.volumes[0].volumeName} --force`
  return [step('Promote it anyway: ', forced, '.'), ...stepsAfterForce(host, group, view)]
}

/** @returns undefined unless a container waits for the node of its volumes, and could run beside their standbys */
export function strandedRemedy(vm: Vm, view: PlacementView): readonly Step[] | undefined {
  const group = hasNode(vm) ? undefined : standbyGroupOf(vm, view)
  if (group === undefined || !isReachable(group.node, view)) return undefined
  const promotion = promotionOf(group, view)
  if (typeof promotion === 'string') return undefined
  const { name } = promotion.host
  return [step(`Switch its volumes to their standbys on ${name}, without data loss: `, promoteCommand(group))]
}
