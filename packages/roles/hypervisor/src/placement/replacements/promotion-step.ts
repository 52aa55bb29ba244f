/**
 * The steps in which a promotion differs from a restore. `replacements/step.ts` has the others, and the rules. Pure.
 *
 * A failover takes the standbys as they are. A switchover loses nothing: the standbys catch up, the containers stop,
 * and a last transfer follows. Until that has arrived, the switch is tentative, and any obstacle cancels it, so that
 * the containers start again where they were. A switchover never becomes a failover.
 */
import {
  advanceSet,
  beginMove,
  destinationOf,
  hasDisks,
  isMisdated,
  isPlaced,
  linkOf,
  linkStandby,
  type Replacement,
  reasonsAgainst,
  replacementRows,
  rulesDuring,
  type SetHead,
  wasEverPlaced
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { isStandby, type Standby, type Vm } from '../../shared/vm.ts'
import { currentFact, isReachable } from '../cluster/nodes.ts'
import type { RowSet } from '../cluster/replacement-sets.ts'
import { isPendingJob } from '../cluster/replicas.ts'
import { type Site, type StandbyGroup, setsOf, standbyAt, standbyGroupOf, transferFailure } from '../standbys/groups.ts'
import { joinSet } from '../standbys/promotion.ts'
import type { PlacementView } from '../view.ts'
import type { Writes } from '../writes.ts'
import { freshContainer } from './drafts.ts'

/** How long the preparation may take, during which the containers run; and how long if a node reports a failure. */
const PREPARATION_MS = 600_000
const FAILURE_MS = 30_000
/** How long the containers may be down for the last transfer. */
const LAST_TRANSFER_MS = 60_000
const STOP_SECONDS_DEFAULT = 15

interface Participants {
  readonly group: StandbyGroup
  readonly site: Site
}

export class PromotionStep {
  readonly #set: RowSet
  readonly #head: Replacement<ResourceRow>
  readonly #view: PlacementView
  readonly #now: number
  readonly #writes: Writes

  constructor(set: RowSet, head: Replacement<ResourceRow>, view: PlacementView, now: number, writes: Writes) {
    this.#set = set
    this.#head = head
    this.#view = view
    this.#now = now
    this.#writes = writes
  }

  /** Complete the set, and begin the switch when all its members are ready. */
  prepare(): void {
    const participants = this.#participantsOrCancel()
    if (participants === undefined) return
    const { id, at, promotion, members } = this.#set
    const isSwitchover = promotion === 'switchover'
    const isReady =
      this.#addMembers(participants) &&
      participants.site.receivedAt !== null &&
      (!isSwitchover || this.#transfer(participants.site, id, 'it catches up before the containers stop'))
    const failure = transferFailure(participants.site, this.#view)
    if (isReady) {
      // The stop time counts twice: a replica first finishes its open requests, and then stops.
      const stopSeconds = Math.max(0, ...participants.group.guests.map(vm => vm.stopSeconds ?? STOP_SECONDS_DEFAULT))
      const limit = isSwitchover && { tentativeUntil: this.#now + 2_000 * stopSeconds + LAST_TRANSFER_MS }
      this.#advance({ phase: 'switching', since: this.#now, count: members.length, ...limit }, 'its promotion begins')
    } else if (this.#now > at + (failure === '' ? PREPARATION_MS : FAILURE_MS)) {
      this.#cancel(failure || `${participants.site.host.name} has not caught up in time`)
    }
  }

  /** Make a tentative switch final, or cancel it. @param busy - a container that has not stopped yet */
  confirm(busy: Vm | undefined): void {
    const participants = this.#participantsOrCancel()
    if (participants === undefined) return
    const { group, site } = participants
    const { since = 0, tentativeUntil = 0 } = this.#head.membership.head ?? {}
    // A container that somebody has started in between makes another transfer necessary.
    const handover = `${this.#set.id}/${group.guests.reduce((sum, { run }) => sum + run, 0)}`
    if (busy === undefined && this.#transfer(site, handover, 'the containers have stopped')) {
      this.#advance({ since: this.#now }, 'it has all data of its volume')
    } else if (this.#now > tentativeUntil || isMisdated(since, this.#now)) {
      const failure = transferFailure(site, this.#view) || 'the last transfer has not ended in time'
      this.#cancel(busy === undefined ? failure : `${busy.name} has not stopped`)
    }
  }

  /**
   * Order the stopped containers to move to the new node. Otherwise the promoted volumes would follow them back.
   *
   * @returns whether no container needs that order any more
   */
  bringAlong(users: readonly Vm[]): boolean {
    const { parent: node } = this.#head.row
    if (node === '') return true
    const left = users.filter(vm => isPlaced(vm) && !this.#set.names.has(vm.name) && destinationOf(vm) !== node)
    for (const vm of left) this.#writes.change(vm, beginMove(vm, node), 'it follows its promoted volumes')
    return left.length === 0
  }

  #participantsOrCancel(): Participants | undefined {
    const head = this.#view.vms.get(this.#head.row.id)
    const group = head !== undefined && isStandby(head) ? standbyGroupOf(linkOf(head), this.#view) : undefined
    const site = group?.sites.find(({ standbys }) => standbys.some(one => one === head))
    const participants = group && site && { group, site }
    const obstacle = participants === undefined ? 'its volume or its node is gone' : this.#obstacleOf(participants)
    if (obstacle === '') return participants
    this.#cancel(obstacle)
    return undefined
  }

  #obstacleOf({ group: { volumes, guests, node }, site }: Participants): string {
    if (!site.host.reachable) return `${site.host.name} is unreachable`
    const hasRival = setsOf(volumes, this.#view).some(set => set !== this.#set && set.phase !== 'cancelled')
    if (hasRival && rulesDuring(this.#set).restore === 'wins') return 'another restore or promotion was ordered'
    const lacking = volumes.find(volume => standbyAt(site, volume) === undefined)
    if (lacking !== undefined) return `the volume ${lacking.volumeName} has no standby on ${site.host.name}`
    if (this.#set.promotion === 'failover') return ''
    if (!isReachable(node, this.#view)) return 'the node of the volume is unreachable'
    const moving = [...volumes, ...guests].find(vm => reasonsAgainst(vm, 'replicate').includes('moving'))
    if (moving !== undefined) return `${moving.name} is moving`
    const job = this.#set.phase === 'filling' ? guests.find(isPendingJob) : undefined
    return job === undefined ? '' : `the job ${job.name} has not ended`
  }

  /**
   * Add the group's other standbys to the set, and a fresh installation of each container whose node is unreachable.
   *
   * @returns whether the set was complete already
   */
  #addMembers({ group: { volumes, guests }, site }: Participants): boolean {
    const { id: set, at, names } = this.#set
    const missing = volumes.filter(({ name }) => !names.has(name))
    for (const volume of missing) {
      const standby = standbyAt(site, volume) as Standby
      this.#writes.add(standby, 'it is promoted with its group', row => joinSet(row, volume, { set, at }))
    }
    const drafts = guests
      .filter(vm => vm.type === 'container' && hasDisks(vm) && wasEverPlaced(vm) && !isReachable(vm.parent, this.#view))
      .filter(({ name }) => !names.has(name))
      .map(vm => ({ ...freshContainer(vm), id: `R${set}${vm.id.slice(-8)}`, parent: site.host.id }))
    const [, ...rows] = replacementRows([this.#head.row, ...drafts], set, at, [])
    for (const row of rows) this.#writes.create(row, 'its node is away, so it is installed afresh', this.#head.row)
    return missing.length + rows.length === 0
  }

  /**
   * Ask for a transfer that begins after this request. The node reports `handover` back when it has received one.
   *
   * @returns whether all standbys have done so
   */
  #transfer({ standbys }: Site, handover: string, reason: string): boolean {
    for (const standby of standbys.filter(one => linkOf(one).handover !== handover))
      this.#writes.change(standby, linkStandby({ ...linkOf(standby), handover }), reason)
    return standbys.every(
      one => linkOf(one).handover === handover && currentFact(one, this.#view)?.received?.handover === handover
    )
  }

  #advance(change: Partial<SetHead>, reason: string, problem = ''): void {
    const { row, membership } = this.#head
    this.#writes.change(row, { ...advanceSet(membership, change), problem }, reason)
  }

  #cancel(obstacle: string): void {
    const problem = `its promotion was given up: ${obstacle}`.slice(0, 500)
    this.#advance({ phase: 'cancelled' }, problem, problem)
  }
}
