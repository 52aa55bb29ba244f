/**
 * Decides which lost nodes are switched off and which standbys are promoted then, and words the problems that tell why
 * this does not happen. Pure.
 *
 * A node that is only cut off may still serve its users, so it is switched off only if something can take its place.
 */
import { BEHIND_INTERVALS, FIRST_LINEAGE } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { mayRestartElsewhere } from '../../shared/fence.ts'
import { isStandby } from '../../shared/vm.ts'
import type { FenceSettings } from '../config.ts'
import { problem } from '../problem-types/index.ts'
import { type Promotion, promotionsFrom } from '../standbys/promotion.ts'
import type { Host, PlacementView } from '../view.ts'

/** The guests of a lost node may go on writing, so a promotion that is overdue by more is left to a person. */
const OVERDUE_MINUTES = 10

/** What follows from the loss of a node. */
export interface FailoverPlan {
  readonly switchesOff: boolean
  /** The promotions to order now, because the node is verified to be off. */
  readonly promotions: readonly Promotion[]
  /** Why guests or volumes are left to a person. */
  readonly obstacles: readonly string[]
}

/**
 * Whether an admin must allow fencing again. A restored cluster may be a copy, which would take the healthy nodes of
 * its original for lost. A fence command alone needs no confirmation, because it runs only for a node that has reported
 * a shared storage to this very cluster.
 */
export const needsConfirmation = (settings: FenceSettings, { lineage }: PlacementView): boolean =>
  (settings.promote === true || settings.providers !== undefined) &&
  ![FIRST_LINEAGE, String(settings.lineage)].includes(lineage || FIRST_LINEAGE)

/** Whether `placement` has seen the node off during its present failure. */
const isVerifiedOff = ({ id, fence }: Host, { members }: PlacementView): boolean =>
  fence?.isOff === true && fence.verified !== undefined && fence.verified === members.get(id)?.failedIndex

/** The nodes whose loss calls for a fence: those with guests that restart elsewhere, and those with standbys. */
interface Dependents {
  readonly restarts: ReadonlySet<string>
  readonly promotes: ReadonlySet<string>
}

function dependentsIn({ vms, hosts }: PlacementView, { promote, command, providers }: FenceSettings): Dependents {
  const restarts = new Set<string>()
  const promotes = new Set<string>()
  const canFence = command.length > 0 || providers !== undefined
  for (const vm of vms.values()) {
    const isShared = hosts.get(vm.parent)?.offer?.storages[vm.storage]?.shared === true
    if (canFence && vm.wanted !== 'stopped' && mayRestartElsewhere(vm, isShared)) restarts.add(vm.parent)
    if (promote === true && vm.standbySeconds !== undefined && !isStandby(vm)) promotes.add(vm.parent)
  }
  return { restarts, promotes }
}

/** The nodes that would be switched off if they were lost. */
export function guardedHosts(view: PlacementView, settings: FenceSettings): readonly Host[] {
  if (needsConfirmation(settings, view)) return []
  const { restarts, promotes } = dependentsIn(view, settings)
  return [...view.hosts.values()].filter(({ id }) => restarts.has(id) || promotes.has(id))
}

const NOTHING: FailoverPlan = { switchesOff: false, promotions: [], obstacles: [] }

/** Decide what to do now about a node. The plan is empty if the node is reachable, or if nothing could fail over. */
export function planFailover(node: string, view: PlacementView, settings: FenceSettings, now: number): FailoverPlan {
  const host = view.hosts.get(node)
  if (host === undefined || host.reachable || needsConfirmation(settings, view)) return NOTHING
  const { failedAt = 0, isStopped = false } = view.members.get(node) ?? {}
  const restarts = host.fence?.isOff !== true && dependentsIn(view, settings).restarts.has(node)
  const candidates = settings.promote === true ? promotionsFrom(node, view) : []
  if (!restarts && candidates.length === 0) return NOTHING
  if (isStopped) return { ...NOTHING, obstacles: ['its agent was stopped cleanly, so its guests may still be running'] }
  const isOff = isVerifiedOff(host, view)
  const obstacleOf = (promotion: Promotion): string | null => {
    if (now > failedAt + settings.seconds * 1_000 + OVERDUE_MINUTES * 60_000)
      return `the promotion is more than ${OVERDUE_MINUTES} minutes overdue, and its guests may have written since`
    if (!isOff && hasLostMost(view)) return 'most hypervisors are unreachable, which suggests a network fault'
    return ageObstacle(promotion, failedAt, now)
  }
  const ready = candidates.filter(one => obstacleOf(one) === null)
  return {
    switchesOff: restarts || (!isOff && ready.length > 0),
    promotions: isOff ? ready : [],
    obstacles: [...new Set(candidates.flatMap(one => obstacleOf(one) ?? []))]
  }
}

/**
 * Why a standby is too old for an automatic promotion, or null. Its age is taken at the time of the failure, because
 * the wait for the fence would make every standby too old.
 */
function ageObstacle({ volumes, receivedAt, everySeconds }: Promotion, failedAt: number, now: number): string | null {
  const standby = `the standby of ${volumes.map(({ volumeName }) => volumeName).join(', ')}`
  if (receivedAt > now + everySeconds * 1_000) return `${standby} has a timestamp in the future, so its age is unknown`
  if (failedAt - receivedAt <= BEHIND_INTERVALS * everySeconds * 1_000) return null
  return `${standby} was more than ${BEHIND_INTERVALS} intervals behind`
}

/** Whether most hypervisors are unreachable. Nodes that are known to be off or stopped are not counted. */
function hasLostMost({ hosts, members }: PlacementView): boolean {
  const expected = [...hosts.values()].filter(({ id, fence }) => !fence?.isOff && !members.get(id)?.isStopped)
  return expected.filter(({ reachable }) => !reachable).length * 2 > expected.length
}

export const fenceUnconfirmed = ({ lineage = '' }: Pick<PlacementView, 'lineage'>): Problem =>
  problem('fence-unconfirmed', 'role/placement', lineage)

export const fenceFails = ({ name, reachable }: Pick<Host, 'name' | 'reachable'>, error: string): Problem =>
  problem('fence-fails', `node/${name}`, { name, reachable, error })

export const failoverWithheld = ({ name }: Pick<Host, 'name'>, obstacles: readonly string[]): Problem =>
  problem('failover-withheld', `node/${name}`, { name, obstacles })
