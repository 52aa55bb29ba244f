/**
 * Decides whether the standbys of a group can take the place of their volumes, and makes the order for that. Pure.
 *
 * The order is a single write, so it cannot be interrupted halfway. It makes one standby the head of a set of
 * replacements, and `replacements/promotion-step.ts` does the rest.
 */
import { hash } from 'node:crypto'
import {
  enterSet,
  isMisdated,
  isMoving,
  type Membership,
  nextSetTime,
  type PromotionMode,
  refusalText,
  rulesDuring
} from '@hivemind/contracts'
import type { ResourceRow, RoleFact } from '@hivemind/role'
import { definedFields, type Standby, type Vm, type Volume } from '../../shared/vm.ts'
import { groupOf } from '../cluster/groups.ts'
import { affectsNode, type Revision } from '../guests/revisions.ts'
import { fetchRefusal } from '../scheduler/transfers.ts'
import type { Host, PlacementView } from '../view.ts'
import { changeOf } from '../writes.ts'
import { type StandbyGroup, setsOf, standbyAt, standbyGroupOf, standbyGroups, transferFailure } from './groups.ts'
import { serviceRefusals } from './nodes.ts'

export interface Promotion {
  readonly volumes: readonly Volume[]
  /** In the order of their volumes. */
  readonly standbys: readonly Standby[]
  /** The node of the standbys. */
  readonly host: Host
  /** The time up to which the standbys have the data, in milliseconds since 1970. */
  readonly receivedAt: number
  readonly everySeconds: number
  /** Why the containers could not start afterwards. Only a forced promotion accepts that. */
  readonly obstacle: string | undefined
}

/**
 * @param needsRoom - false to accept a node that cannot run the containers now
 * @returns the possible promotion with the newest data, or the reason why there is none
 */
export function promotionOf(group: StandbyGroup, view: PlacementView, needsRoom = true): Promotion | string {
  const { volumes, everySeconds, node } = group
  const refusal = setsOf(volumes, view)
    .map(set => rulesDuring(set).promote)
    .find(verdict => verdict !== 'yes')
  if (refusal !== undefined) return refusalText(volumes[0], refusal)
  const sites = group.sites.filter(({ host }) => host.id !== node)
  if (sites.length === 0) return 'it has no standby on another node'
  const refusals = serviceRefusals(group, view)
  const choices = sites.map((site): Promotion | string => {
    const { host, receivedAt } = site
    const lacking = volumes.find(volume => standbyAt(site, volume) === undefined)
    if (!host.reachable) return `${host.name}, which has its standby, is unreachable`
    if (receivedAt === null) return `its standby on ${host.name} has no complete copy`
    if (lacking !== undefined) return `it runs together with the volume ${lacking.volumeName}, which has no standby`
    const why = refusals.get(host.id)
    const obstacle = why && `${host.name} cannot run its containers: ${why}`
    if (needsRoom && obstacle !== undefined) return obstacle
    const standbys = volumes.flatMap(one => standbyAt(site, one) ?? [])
    return { volumes, host, receivedAt, everySeconds, standbys, obstacle }
  })
  return choices.find(choice => typeof choice !== 'string') ?? String(choices[0])
}

/** All promotions that are possible now for the volumes of a node. */
export const promotionsFrom = (node: string, view: PlacementView): readonly Promotion[] =>
  standbyGroups(view)
    .filter(group => group.node === node)
    .map(group => promotionOf(group, view))
    .filter(one => typeof one !== 'string')

/**
 * Make a standby a member of a set of replacements. It gets the tags of its volume, so that the deployer sees the
 * promotion and begins no release of the application meanwhile.
 */
export const joinSet = (row: ResourceRow, volume: Volume, set: Pick<Membership, 'set' | 'at' | 'head'>): RoleFact =>
  changeOf(
    { ...row, tags: volume.tags },
    { problem: '', ...enterSet({ ...set, name: volume.name, fields: settingsOf(volume) }) }
  )

const settingsOf = (volume: Volume): ResourceRow['definition'] => ({
  ...definedFields(volume),
  ...(volume.grows === true && { grows: true }),
  ...(volume.hostNames && { hostNames: volume.hostNames })
})

/**
 * After which time a failover loses writes; 0 if a wrong clock hides that. The standby may share its clock with this
 * role, so its time is also compared with that of the failure, which the leader has recorded.
 */
export const lossBeginOf = (receivedAt: number, lostNode: string, { members }: PlacementView, now: number): number =>
  isMisdated(receivedAt, Math.min(now, members.get(lostNode)?.failedAt ?? now)) ? 0 : receivedAt

/** The write that begins a promotion, by making its first standby the head of a new set. */
export function promotionOrder(
  { volumes, standbys }: Promotion,
  view: PlacementView,
  now: number,
  promotion: PromotionMode = 'failover'
): RoleFact {
  const row = view.rows.get(standbys[0]?.id ?? '') as ResourceRow
  return joinSet(row, volumes[0] as Volume, {
    set: hash('sha256', `${row.id} ${row.version} ${now}`).slice(0, 12),
    at: nextSetTime(now, [...view.rows.values()]),
    head: { count: standbys.length, phase: 'filling', promotion }
  })
}

/** Whether a group leaves its drained node by a switchover, now or after the first copy. If not, it is moved. */
export function leavesByStandby(group: StandbyGroup, view: PlacementView): boolean {
  const { node, volumes, followed, guests, sites } = group
  if (view.hosts.get(node)?.isDraining !== true || followed.length < volumes.length) return false
  if ([...volumes, ...guests].some(vm => isMoving(vm) || (vm.parent || node) !== node)) return false
  if (sites.some(({ standbys }) => standbys.some(({ problem }) => problem !== ''))) return false
  const refusals = serviceRefusals(group, view)
  return sites.some(
    site =>
      site.host.reachable &&
      !site.host.isDraining &&
      !refusals.has(site.host.id) &&
      fetchRefusal(site.host, node, view) === undefined &&
      (site.receivedAt !== null || transferFailure(site, view) === '')
  )
}

/** Whether a revision has to wait, because it would move what a promotion brings to another node. */
export function yieldsToPromotion(vm: Vm, revision: Revision, view: PlacementView): boolean {
  if (!affectsNode(revision)) return false
  const rules = setsOf([vm, ...groupOf(vm, view)], view).map(rulesDuring)
  if (revision.type !== 'begin-move') return rules.some(({ endMove }) => endMove === 'waits')
  const group = standbyGroupOf(vm, view)
  return rules.some(({ drain }) => drain === 'waits') || (group !== undefined && leavesByStandby(group, view))
}
