/** What users learn about standbys: their state in lists, their problems, and their ages. Pure. */
import { BEHIND_INTERVALS, MISDATED_TRANSFER, recoveryAdvice } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { formatMoment } from '@hivemind/system'
import { identifierOf } from '../../shared/advice.ts'
import { isStandby, isVolume, type Vm, type Volume } from '../../shared/vm.ts'
import { resourceNameOf } from '../../shared/volume.ts'
import { sourcesOf } from '../cluster/data-sources.ts'
import { isDeparting, isReachable } from '../cluster/nodes.ts'
import { problem } from '../problem-types/index.ts'
import type { PlacementView } from '../view.ts'
import { type Site, type StandbyGroup, setsOf, standbyGroupOf, standbyGroups, transferFailure } from './groups.ts'
import { candidatesFor, serviceRefusals } from './nodes.ts'
import { promotionOf } from './promotion.ts'
import { stepsAfterForce, unfitStandbyRemedy } from './unfit-nodes.ts'

export interface StandbyStatus {
  /** Name of its node; empty while it has none. */
  readonly node: string
  /** The time up to which it has the data, in milliseconds since 1970; null until its first copy is complete. */
  readonly receivedAt: number | null
  readonly everySeconds: number
  readonly isBehind: boolean
}

/** The site to show. A move can leave a standby on the node of its volume, where it protects nothing and is skipped. */
const siteOf = ({ sites, node }: StandbyGroup): Site | undefined => sites.find(({ host }) => host.id !== node)

function statusOf(site: Site | undefined, everySeconds: number, now: number): StandbyStatus {
  const { host, receivedAt = null } = site ?? {}
  const isBehind = receivedAt !== null && now - receivedAt > BEHIND_INTERVALS * everySeconds * 1_000
  return { node: host?.name ?? '', receivedAt, everySeconds, isBehind }
}

/** @returns undefined for a volume that is not configured to have a standby */
export function standbyStatus(volume: Volume, view: PlacementView, now: number): StandbyStatus | undefined {
  if (volume.standbySeconds === undefined) return undefined
  const group = standbyGroupOf(volume, view)
  return statusOf(group && siteOf(group), group?.everySeconds ?? volume.standbySeconds, now)
}

const ageSeconds = (at: number, now: number): number => Math.max(0, Math.round((now - at) / 1_000))

export function standbyText({ node, receivedAt, isBehind }: StandbyStatus, now: number): string {
  if (receivedAt === null) return node === '' ? 'no node' : `${node}, no copy yet`
  const seconds = ageSeconds(receivedAt, now)
  const age = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`
  return `${node}, ${age} old${isBehind ? ', behind' : ''}`
}

/** The age of each standby's data in seconds, by the name of its volume. */
export const standbyAges = (view: PlacementView, now: number): ReadonlyMap<string, number> =>
  new Map(
    standbyGroups(view).flatMap(group => {
      const at = siteOf(group)?.receivedAt ?? null
      return at === null ? [] : group.followed.map(one => [one.volumeName, ageSeconds(at, now)] as const)
    })
  )

const lossBeginText = (at: number): string => (at === 0 ? MISDATED_TRANSFER : formatMoment(at))

/** The end is rounded up, so that the period contains every lost write. */
export const lossText = (from: number, to: number): string =>
  `has lost what was written between ${lossBeginText(from)} and ${formatMoment(to + 999)}`

const LOSS_REPORTED_MS = 86_400_000

/** Nobody has ordered an automatic failover, so nobody has read what it cost. The volume works, hence `info`. */
export function lostWritesProblems(vm: Vm, now: number): readonly Problem[] {
  const { at = 0, lostAfter, lostUntil = at } = vm.replaced ?? {}
  if (lostAfter === undefined || !isVolume(vm) || isStandby(vm)) return []
  if (Math.abs(now - lostUntil) > LOSS_REPORTED_MS) return []
  const loss = lossText(lostAfter, lostUntil)
  return [problem('writes-lost', `vm/${vm.name}`, { volume: vm.volumeName, loss }, { since: lostUntil })]
}

const objectOf = (volume: string) => `vm/${resourceNameOf(volume)}` as const

export const standbyProblems = (view: PlacementView, now: number): readonly Problem[] =>
  standbyGroups(view)
    .filter(({ volumes }) => setsOf(volumes, view).length === 0)
    .flatMap(group => {
      const [{ volumeName } = group.volumes[0]] = group.followed
      return isReachable(group.node, view)
        ? [...copyProblems(volumeName, group, view, now), ...obstacles(volumeName, group, view)]
        : [lostNodeProblem(volumeName, group, view, now)]
    })

/** The problem of a group whose node is unreachable or has left, with the best way to get the data back. */
function lostNodeProblem(volume: string, group: StandbyGroup, view: PlacementView, now: number): Problem {
  const promotion = promotionOf(group, view, false)
  const node = view.hosts.get(group.node)?.name
  const others = group.volumes.map(({ volumeName }) => volumeName).filter(other => other !== volume)
  const isRefused = typeof promotion === 'string'
  // One volume's standby is of no use if another volume of the group has none.
  const sources = sourcesOf(group.volumes.map(identifierOf), view, now).map(one =>
    isRefused && one.standby?.node.reachable === true ? { ...one, standby: undefined } : one
  )
  const obstacle = isRefused ? undefined : promotion.obstacle
  const afterForce = isRefused || obstacle === undefined ? undefined : stepsAfterForce(promotion.host, group, view)
  return problem(
    'volume-lost',
    objectOf(volume),
    {
      volume,
      others,
      node,
      standby: isRefused ? promotion : { node: promotion.host.name, obstacle },
      recovery: recoveryAdvice(sources, afterForce)?.steps
    },
    { dependsOn: node ? [`node/${node}`] : [] }
  )
}

/** The problem of a standby that has no node, is incomplete, or is behind. */
function copyProblems(volume: string, group: StandbyGroup, view: PlacementView, now: number): readonly Problem[] {
  const site = siteOf(group)
  if (group.followed.length === 0) return []
  if (site === undefined) {
    const { hosts, refusal } = candidatesFor(group, view)
    return hosts.length > 0 ? [] : [problem('standby-missing', objectOf(volume), { volume, why: refusal })]
  }
  const { node, receivedAt, isBehind } = statusOf(site, group.everySeconds, now)
  if (receivedAt !== null && !isBehind) return []
  const late = { volume, node, receivedAt, failure: transferFailure(site, view), isReachable: site.host.reachable }
  return [problem('standby-behind', objectOf(volume), late, { dependsOn: late.isReachable ? [] : [`node/${node}`] })]
}

/** Warn of what would prevent a promotion, while the volume's own node still works. */
function obstacles(volume: string, group: StandbyGroup, view: PlacementView): readonly Problem[] {
  const site = siteOf(group)
  if (site?.host.reachable !== true || group.followed.length === 0) return []
  const { host, standbys } = site
  const object = objectOf(volume)
  const standby = { volume, node: host.name }
  if (isDeparting(host)) {
    const { hosts, refusal } = candidatesFor(group, view)
    const stuck = { ...standby, reason: 'cannot-leave', refusal } as const
    // A drain looks for the problems of the resources that are still on its node.
    return hosts.length > 0 || group.sites.length > 1
      ? []
      : standbys.map(one => problem('standby-unusable', `vm/${one.name}`, stuck))
  }
  const { volumes, followed, everySeconds } = group
  const lacking = volumes.find(one => !followed.includes(one))
  if (lacking !== undefined)
    return [problem('standby-unusable', object, { ...standby, reason: 'incomplete', lacking, everySeconds })]
  const refusal = serviceRefusals(group, view).get(host.id)
  if (refusal !== undefined) {
    const correction = unfitStandbyRemedy(host, group, view)
    return [problem('standby-unusable', object, { ...standby, reason: 'unfit', refusal, correction })]
  }
  const failed = standbys.find(one => one.problem !== '')
  return failed === undefined ? [] : [failedPromotion(volume, failed.problem)]
}

export const failedPromotion = (volume: string, why: string): Problem =>
  problem('promotion-failed', objectOf(volume), { volume, why })
