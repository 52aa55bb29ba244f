/** What users learn about standbys: their state in lists, their problems, and their ages. Pure. */
import { APPLICATION_TAG, BEHIND_INTERVALS, MISDATED_TRANSFER, recoveryAdvice } from '@hivemind/contracts'
import { type Problem, remedyText } from '@hivemind/role'
import { formatMoment } from '@hivemind/system'
import { identifierOf } from '../../shared/advice.ts'
import { isStandby, isVolume, type Vm, type Volume } from '../../shared/vm.ts'
import { sourcesOf } from '../cluster/data-sources.ts'
import { isDeparting, isReachable } from '../cluster/nodes.ts'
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

function statusOf (site: Site | undefined, everySeconds: number, now: number): StandbyStatus {
  const { host, receivedAt = null } = site ?? {}
  const isBehind = receivedAt !== null && now - receivedAt > BEHIND_INTERVALS * everySeconds * 1_000
  return { node: host?.name ?? '', receivedAt, everySeconds, isBehind }
}

/** @returns undefined for a volume that is not configured to have a standby */
export function standbyStatus (volume: Volume, view: PlacementView, now: number): StandbyStatus | undefined {
  if (volume.standbySeconds === undefined) return undefined
  const group = standbyGroupOf(volume, view)
  return statusOf(group && siteOf(group), group?.everySeconds ?? volume.standbySeconds, now)
}

const ageSeconds = (at: number, now: number): number => Math.max(0, Math.round((now - at) / 1_000))

export function standbyText ({ node, receivedAt, isBehind }: StandbyStatus, now: number): string {
  if (receivedAt === null) return node === '' ? 'no node' : `${node}, no copy yet`
  const seconds = ageSeconds(receivedAt, now)
  const age = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`
  return `${node}, ${age} old${isBehind ? ', behind' : ''}`
}

/** The age of each standby's data in seconds, by the name of its volume. */
export const standbyAges = (view: PlacementView, now: number): ReadonlyMap<string, number> => new Map(
  standbyGroups(view).flatMap(group => {
    const at = siteOf(group)?.receivedAt ?? null
    return at === null ? [] : group.followed.map(one => [one.volumeName, ageSeconds(at, now)] as const)
  })
)

const lossBeginText = (at: number): string => at === 0 ? MISDATED_TRANSFER : formatMoment(at)

/** The end is rounded up, so that the period contains every lost write. */
export const lossText = (from: number, to: number): string =>
  `has lost what was written between ${lossBeginText(from)} and ${formatMoment(to + 999)}`

const LOSS_REPORTED_MS = 86_400_000

/** Nobody has ordered an automatic failover, so nobody has read what it cost. The volume works, hence `info`. */
export function lostWritesProblems (vm: Vm, now: number): readonly Problem[] {
  const { at = 0, lostAfter, lostUntil = at } = vm.replaced ?? {}
  if (lostAfter === undefined || !isVolume(vm) || isStandby(vm)) return []
  return Math.abs(now - lostUntil) > LOSS_REPORTED_MS ? [] : [{
    type: 'writes-lost', object: `vm/${vm.name}`, severity: 'info', since: lostUntil,
    cause: `the volume ${vm.volumeName} has failed over to its standby, and ${lossText(lostAfter, lostUntil)}`,
    remedy: 'Repeat those writes. If the old node returns, it keeps the copy that has them: hivemind vm disks'
  }]
}

type Finding = Pick<Problem, 'type' | 'cause' | 'remedy'> & Partial<Problem>

export const standbyProblems = (view: PlacementView, now: number): readonly Problem[] => standbyGroups(view)
  .filter(({ volumes }) => setsOf(volumes, view).length === 0)
  .flatMap(group => {
    const [{ name, volumeName } = group.volumes[0]] = group.followed
    const findings = isReachable(group.node, view)
      ? [...standbyFindings(volumeName, group, view, now), ...obstacles(volumeName, group, view)]
      : [lostNodeFinding(volumeName, group, view, now)]
    return findings.map((finding): Problem => ({ object: `vm/${name}`, severity: 'warning', ...finding }))
  })

/** The problem of a group whose node is unreachable or has left, with the best way to get the data back. */
function lostNodeFinding (name: string, group: StandbyGroup, view: PlacementView, now: number): Finding {
  const promotion = promotionOf(group, view, false)
  const node = view.hosts.get(group.node)?.name
  const others = group.volumes.map(({ volumeName }) => volumeName).filter(other => other !== name)
  const subject = others.length === 0 ? name : `${name}, together with ${others.join(', ')},`
  const found = `the volume ${subject} is on ${node === undefined ? 'a node that has left' : `${node}, which is unreachable`}`
  const isRefused = typeof promotion === 'string'
  // One volume's standby is of no use if another volume of the group has none.
  const sources = sourcesOf(group.volumes.map(identifierOf), view, now)
    .map(one => isRefused && one.standby?.node.reachable === true ? { ...one, standby: undefined } : one)
  const obstacle = isRefused ? undefined : promotion.obstacle
  const afterForce = isRefused || obstacle === undefined ? undefined : stepsAfterForce(promotion.host, group, view)
  const state = isRefused ? `, and ${promotion}` : `; its standby is on ${promotion.host.name}`
  return {
    type: 'volume-lost', severity: 'critical', dependsOn: node ? [`node/${node}`] : [],
    cause: `${found}${state}${obstacle === undefined ? '' : `, but ${obstacle}`}`,
    remedy: recoveryAdvice(sources, afterForce)?.remedy ?? `See its state: hivemind volume show ${name}`
  }
}

/** The problem of a standby that has no node, is incomplete, or is behind. */
function standbyFindings (name: string, group: StandbyGroup, view: PlacementView, now: number): readonly Finding[] {
  const site = siteOf(group)
  if (group.followed.length === 0) return []
  if (site === undefined) {
    const { hosts, refusal } = candidatesFor(group, view)
    return hosts.length > 0 ? [] : [{
      type: 'standby-missing', cause: `no node can take the standby of the volume ${name}: ${refusal}`,
      remedy: 'Add a node with the role hypervisor, or make room on one: hivemind vm nodes'
    }]
  }
  const { node, receivedAt, isBehind } = statusOf(site, group.everySeconds, now)
  if (receivedAt !== null && !isBehind) return []
  const failure = transferFailure(site, view)
  const state = receivedAt === null ? 'has no complete copy yet' : `is behind, at ${formatMoment(receivedAt)}`
  return [{
    type: 'standby-behind', cause: `the standby of the volume ${name} on ${node} ${state}${failure && `: ${failure}`}`,
    dependsOn: site.host.reachable ? [] : [`node/${node}`],
    remedy: site.host.reachable
      ? 'It catches up by itself. If it does not, check both nodes and their network, or choose a longer interval.'
      : `Bring ${node} back. The standby then catches up by itself.`
  }]
}

/** Warn of what would prevent a promotion, while the volume's own node still works. */
function obstacles (name: string, group: StandbyGroup, view: PlacementView): readonly Finding[] {
  const site = siteOf(group)
  if (site?.host.reachable !== true || group.followed.length === 0) return []
  const { host, standbys } = site
  const unusable = (why: string, remedy: string): Finding =>
    ({ type: 'standby-unusable', cause: `the standby of the volume ${name} on ${host.name} ${why}`, remedy })
  if (isDeparting(host)) {
    const { hosts, refusal } = candidatesFor(group, view)
    const stuck = unusable(`cannot leave: ${refusal}`, `Add a node, or run: hivemind node drain ${host.name} --undo`)
    // A drain looks for the problems of the resources that are still on its node.
    return hosts.length > 0 || group.sites.length > 1
      ? []
      : standbys.map(one => ({ ...stuck, object: `vm/${one.name}` }))
  }
  const lacking = group.volumes.find(volume => !group.followed.includes(volume))
  if (lacking !== undefined) {
    const remedy = lacking.tags[APPLICATION_TAG] === undefined
      ? `Give it one: hivemind volume define ${lacking.volumeName} --standby ${group.everySeconds}s`
      : 'Give it one with x-hivemind.standby in the Compose file, and run: hivemind apply'
    return [unusable(`cannot be promoted without one of the volume ${lacking.volumeName}`, remedy)]
  }
  const refusal = serviceRefusals(group, view).get(host.id)
  if (refusal !== undefined)
    return [unusable(`is where its containers cannot run: ${refusal}`,
      remedyText(unfitStandbyRemedy(host, group, view)))]
  const failed = standbys.find(({ problem }) => problem !== '')
  return failed === undefined ? [] : [failedPromotion(name, failed.problem)]
}

export const failedPromotion = (name: string, why: string): Finding => ({
  type: 'promotion-failed', severity: 'info', cause: `the volume ${name} has lost nothing, but ${why}`,
  remedy: `A drain moves the volume instead. Otherwise try again: hivemind volume promote ${name}`
})
