/**
 * Advances all restores and promotions by one step: from the log and the nodes' facts to the writes that are due. Pure.
 *
 * A replacement is a new resource that takes the name of an old one. The replacements of one restore form a set, whose
 * first member, the head, records the phase:
 * - `filling`: each member gets a node, which fills its disks. The old guests keep running.
 * - `switching`: the guests stop, the old resources are removed, and the members take their names, the head last.
 * - `cancelled`: the members are discarded.
 *
 * Each write names the version that was read, and none depends on another write of its step. So any subset of them may
 * reach the log, at any time, and the next holder continues from what is there.
 */

import {
  advanceSet,
  allowExpiry,
  assignNode,
  completeDisks,
  dropMove,
  endSuspension,
  expiresWith,
  isMoving,
  isSuspended,
  leaveSet,
  lifeOf,
  matchesInstallation,
  moveOf,
  NO_RESTORE,
  type Replacement,
  rulesDuring,
  suspendGuest,
  takeOver,
  unassignNode,
  vmKeys,
  volumeStateOf,
  wasAdopted,
  wasCompleted,
  wasEverCompleted,
  wasEverPlaced
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { declared, hasNode, isGuest, isReplica, readVm, type Vm, withChange } from '../../shared/vm.ts'
import type { Card } from '../addresses.ts'
import { groupOf, namespaceOf } from '../cluster/groups.ts'
import { currentFact, isReachable } from '../cluster/nodes.ts'
import { awaitsSwitch, mountedBy, type RowSet, setsIn, usersOf } from '../cluster/replacement-sets.ts'
import { isPendingJob } from '../cluster/replicas.ts'
import { isSameRefusal } from '../guests/revisions.ts'
import { successorOf } from '../scheduler/memory.ts'
import { ClusterCapacity } from '../scheduler/rank.ts'
import type { Scorer } from '../scheduler/scoring.ts'
import { lossBeginOf } from '../standbys/promotion.ts'
import { lossText } from '../standbys/status.ts'
import type { PlacementView } from '../view.ts'
import { type RowChange, type Write, Writes } from '../writes.ts'
import { withPredecessor } from './history.ts'
import { PromotionStep } from './promotion-step.ts'

type Member = Replacement<ResourceRow>

/** A guest without its own stop timeout is stopped by force after this time, so that it cannot block a switch. */
const SHUTDOWN_MS = 30_000

/** @param now - in milliseconds since 1970 */
export function stepReplacements(view: PlacementView, now: number, scorer?: Scorer): readonly Write[] {
  const step = new ReplacementStep(view, now, scorer)
  for (const set of setsIn(view)) {
    if (set.head === undefined || set.phase === 'cancelled') step.discard(set)
    else if (set.phase === 'switching') step.switchOver(set, set.head)
    else if (set.promotion === undefined) step.fill(set, set.head)
    else new PromotionStep(set, set.head, view, now, step.writes).prepare()
  }
  step.resumeGuests()
  return step.writes.all
}

const hasAllMembers = ({ head, members }: RowSet): boolean => members.length === head?.membership.head?.count

class ReplacementStep {
  readonly writes: Writes
  readonly #view: PlacementView
  readonly #now: number
  readonly #scorer: Scorer | undefined
  /** A step places only one member, because the next choice must count the space that this member takes. */
  #hasPlaced = false

  constructor(view: PlacementView, now: number, scorer: Scorer | undefined) {
    this.writes = new Writes(view)
    this.#view = view
    this.#now = now
    this.#scorer = scorer
  }

  /** Give each member a node, and decide on the switch when all are complete. Nothing that runs is touched. */
  fill(set: RowSet, head: Member): void {
    const rivals = setsIn(this.#view).filter(
      other => rulesDuring(other).restore !== 'yes' && [...set.names].some(name => other.names.has(name))
    )
    if (rulesDuring(set).restore === 'wins' && rivals.slice(rivals.indexOf(set) + 1).some(hasAllMembers)) {
      this.writes.change(head.row, advanceSet(head.membership, { phase: 'cancelled' }), 'a later restore supersedes it')
      return
    }
    const members = set.members.flatMap(({ row }) => this.#view.vms.get(row.id) ?? [])
    const obstacle =
      members.length === head.membership.head?.count
        ? this.#place(members, set) || this.#obstacleOf(members, set)
        : 'its order is incomplete; if it was interrupted, repeat it'
    if (obstacle === '' && rivals[0] === set && members.every(vm => this.#isComplete(vm))) this.#commit(members, head)
    else this.#note(head, obstacle)
  }

  /**
   * Begin the switch. A delayed write could still take a member from its node, so each member is first bound to that
   * node by a write of its own, which makes the delayed write outdated.
   */
  #commit(members: readonly Vm[], head: Member): void {
    const unbound = members.filter(vm => !wasCompleted(vm))
    for (const vm of unbound) this.writes.change(vm, completeDisks(vm), 'its disks are complete')
    if (unbound.length > 0) return
    const switching = advanceSet(head.membership, { phase: 'switching', since: this.#now })
    this.writes.change(head.row, { ...switching, problem: '' }, 'all data of its restore is complete')
  }

  /**
   * Give the next member a node, and take members from unreachable nodes.
   *
   * @returns why no node fits, or an empty string
   */
  #place(members: readonly Vm[], set: RowSet): string {
    const orphans = members.filter(vm => wasEverPlaced(vm) && !isReachable(vm.parent, this.#view) && this.#mayLeave(vm))
    for (const vm of orphans) this.writes.change(vm, unassignNode(), 'its node is away', { parent: '' })
    const vm = members.find(one => !wasEverPlaced(one))
    if (vm === undefined || orphans.length > 0 || this.#hasPlaced) return ''
    const choice = chooseNode(vm, set, this.#view, this.#scorer)
    if ('refusal' in choice) return choice.refusal
    this.#hasPlaced = true
    this.writes.change(vm, assignNode(vm), choice.reason, { parent: choice.node })
    return ''
  }

  /**
   * Whether a member can start over on another node. It cannot if its archive or its complete disks are on the first
   * node, or if that node may still write to a shared storage.
   */
  #mayLeave(vm: Vm): boolean {
    const { imported, parent, storage } = vm
    const isLocal = this.#view.hosts.get(parent)?.offer?.storages[storage]?.shared === false
    return isLocal && imported === undefined && !wasEverCompleted(vm)
  }

  /** Why the containers could not run after a switch, or must not stop now; empty if the switch may begin. */
  #obstacleOf(members: readonly Vm[], set: RowSet): string {
    const { names } = set
    const isAway = ({ parent }: Vm): boolean => !isReachable(parent, this.#view)
    const away = members.find(vm => wasEverPlaced(vm) && isAway(vm))
    if (away !== undefined) return `the node of ${away.name} is unreachable; to use another one, repeat the restore`
    const users = usersOf(names, this.#view).filter(({ name, parent }) => !names.has(name) && parent !== '')
    const stuck = users.find(vm => isAway(vm) && (vm.type !== 'replica' || !mountedBy(vm).every(one => names.has(one))))
    if (stuck !== undefined) return `${stuck.name} has other data on its node, which is unreachable`
    // The node of an archive was chosen without a look at the replicas that have to run there.
    const imported = users.some(isReplica) ? members.find(vm => vm.imported) : undefined
    const choice = imported && chooseNode(imported, set, this.#view, this.#scorer)
    if (choice !== undefined && 'refusal' in choice) return choice.refusal
    const job = users.find(vm => isPendingJob(vm) && !isAway(vm))
    return job === undefined ? '' : `the job ${job.name} has not ended`
  }

  #isComplete(vm: Vm): boolean {
    const fact = currentFact(vm, this.#view)
    return fact?.state === 'stopped' && fact.kept === undefined && matchesInstallation(vm, fact)
  }

  /** No container may see old volumes beside new ones, so all have stopped before the first name changes hands. */
  switchOver(set: RowSet, head: Member): void {
    const old = [...this.#view.vms.values()].filter(({ name }) => set.names.has(name))
    const guests = new Set([...usersOf(set.names, this.#view), ...old.filter(isGuest)])
    const isLate = Math.abs(this.#now - (head.membership.head?.since ?? 0)) > SHUTDOWN_MS
    const [busy] = [...guests].filter(vm => !this.#stop(vm, set, isLate))
    const others = set.members.filter(member => member !== head)
    const promotion = set.promotion && new PromotionStep(set, head, this.#view, this.#now, this.writes)
    if (set.isTentative) promotion?.confirm(busy)
    else if (busy === undefined && promotion?.bringAlong([...guests]) !== false) {
      for (const member of others.length > 0 ? others : [head])
        this.#takeName(
          member,
          old.find(({ name }) => name === member.membership.name),
          set,
          isLate
        )
    }
    if (isLate) this.#note(head, busy === undefined ? 'its switch has not ended' : `${busy.name} has not stopped`)
  }

  /**
   * Take the next step to stop a guest.
   *
   * @returns whether the switch need not wait for it any more
   */
  #stop(vm: Vm, { names, promotion, head }: RowSet, isLate: boolean): boolean {
    if (vm.type === 'replica') return false // The deployer withdraws it from its routes, and removes it.
    if (!hasNode(vm)) return true
    if (vm.wanted === 'running') {
      this.writes.change(vm, { wanted: 'stopped', force: false, ...suspendGuest() }, 'its disks are switched')
      return false
    }
    const { state = 'unknown' } = currentFact(vm, this.#view) ?? {}
    // `bringAlong` has found it stopped.
    if (promotion !== undefined && (moveOf(vm)?.to ?? '') === head?.row.parent) return true
    if (state === 'stopped' || state === 'installing' || !isReachable(vm.parent, this.#view)) return true
    if (isLate && !vm.force && declared(vm).stopSeconds === undefined)
      this.writes.change(vm, { force: true }, 'it does not shut down')
    // A guest with damaged disks may never report a state, and that must not block its own restore.
    return isLate && names.has(vm.name) && state === 'unknown'
  }

  /** Give a member its final name, in three steps: record the old resource, remove that, and rename the member. */
  #takeName({ row, membership }: Member, old: Vm | undefined, { promotion }: RowSet, isLate: boolean): void {
    const { set, at, name, fields } = membership
    const { replaced = { set, at, ids: [] }, type } = this.#view.vms.get(row.id) ?? {}
    if (old !== undefined) {
      const isSameData = promotion === 'switchover'
      if (wasEverPlaced(old) && !replaced.ids.includes(old.id)) {
        const next = withPredecessor(replaced, old, { row, membership }, this.#view, this.#now)
        // A switchover leaves nothing to undo, so `--undo` still concerns the restore before it.
        const noted = isSameData ? { ...(old.replaced ?? NO_RESTORE), ids: next.ids } : next
        const lostAfter = promotion === 'failover' ? this.#lostAfter(row, old) : undefined
        if (lostAfter === undefined) this.writes.change(row, { replaced: noted }, `it replaces ${name}`)
        else
          this.writes.change(
            row,
            { replaced: { ...noted, lostAfter, lostUntil: this.#now } },
            `it replaces ${name}, and ${lossText(lostAfter, this.#now)}`
          )
      } else if (!isSameData || this.#letExpire(old, isLate)) {
        this.writes.remove(old, `${promotion === undefined ? 'a restore' : 'its standby'} replaces it`)
      }
      return
    }
    const { wanted, networks, ...others }: RowChange = fields ?? {}
    const taken = new Set([...this.#view.rows.values()].flatMap(({ keys }) => keys))
    const isFree = (card: Card): boolean => !vmKeys(row, { networks: [card] }).some(key => taken.has(key))
    const change: RowChange = {
      ...others,
      replaced,
      problem: '',
      secret: undefined,
      ...takeOver(),
      networks: networks?.map(card => (isFree(card) ? card : { network: card.network })),
      // `resumeGuests` starts the guest later, because its volumes may not have their names yet.
      ...(wanted === 'running' ? suspendGuest() : endSuspension()),
      ...(type === 'volume' && promotion === undefined && { nodeTags: undefined, architecture: undefined })
    }
    this.writes.change(row, change, `it is ${name} now`, { name, keys: vmKeys(row, change) })
  }

  /**
   * The time of a standby's data, if the cluster has switched the old node off. `volume promote` tells it by itself.
   */
  #lostAfter({ id }: ResourceRow, old: Vm): number | undefined {
    const standby = this.#view.vms.get(id)
    const isAutomatic = this.#view.hosts.get(old.parent)?.fence?.verified !== undefined
    const received = isAutomatic && standby !== undefined ? currentFact(standby, this.#view)?.received : undefined
    return received && lossBeginOf(received.at, old.parent, this.#view, this.#now)
  }

  /**
   * Mark the old volume as `kept/removal.ts` does, so that its disk expires and does not hold up a drain.
   *
   * @returns whether its resource can be removed
   */
  #letExpire(old: Vm, isLate: boolean): boolean {
    const { version = 0 } = this.#view.rows.get(old.id) ?? {}
    if (expiresWith(old, version))
      return isLate || !isReachable(old.parent, this.#view) || currentFact(old, this.#view)?.mayExpire === true
    this.writes.change(old, allowExpiry(version), 'its standby has all its data')
    return false
  }

  /** Start the guests that a switch has stopped or created, once all their volumes have their names. */
  resumeGuests(): void {
    const switching = setsIn(this.#view).filter(set => rulesDuring(set).start === 'waits')
    for (const vm of this.#view.vms.values()) {
      if (!isSuspended(vm) || isMoving(vm)) continue
      if (awaitsSwitch(vm, this.#view) || switching.some(({ names }) => names.has(vm.name))) continue
      const start: RowChange = { wanted: 'running', run: vm.run + 1, force: false, ...endSuspension() }
      this.writes.change(vm, start, 'the switch of its disks has ended')
    }
  }

  /** Clean up a cancelled set. Downloaded disks are wiped, adopted disks are kept again, and a standby stays one. */
  discard({ members }: RowSet): void {
    const reason = 'its restore was cancelled'
    for (const { row } of members) {
      const member = lifeOf(row)
      if (volumeStateOf(member).name === 'promoting')
        this.writes.change(row, leaveSet(), 'it stays a standby', { tags: {} })
      else if (wasAdopted(member)) this.writes.remove(row, reason)
      else this.writes.wipe(member, reason)
    }
  }

  /** Record on the head what the set waits for, where the deployer and the commands can read it. */
  #note({ row }: Member, text: string): void {
    const problem = text.slice(0, 500)
    if (!isSameRefusal(problem, String(row.definition['problem'] ?? '')))
      this.writes.change(row, { problem }, problem || 'its restore goes on')
  }
}

/** The cluster as it will be after the switch: the members have their names, and the affected replicas need a node. */
function afterSwitch({ names, members }: RowSet, view: PlacementView): PlacementView {
  const replicas = new Set<Vm>(usersOf(names, view).filter(isReplica))
  const namespaces = new Set([...replicas].flatMap(vm => namespaceOf(vm) ?? []))
  const staying = [...view.vms.values()]
    .filter(({ name }) => !names.has(name))
    .map(vm =>
      replicas.has(vm) || namespaces.has(namespaceOf(vm) ?? '')
        ? successorOf(withChange(vm, { ...dropMove(), ...unassignNode() }, ''), vm.parent, view.hosts)
        : vm
    )
  const renamed = members
    .map(({ row, membership: { name, fields } }) =>
      readVm({ ...row, name, definition: { ...row.definition, ...fields } })
    )
    .filter(vm => typeof vm !== 'string')
  return { ...view, vms: new Map([...staying, ...renamed].map(vm => [vm.id, vm])) }
}

export type Choice = { readonly node: string; readonly reason: string } | { readonly refusal: string }

/**
 * Choose the node of a member, by ranking the nodes as they will be after the switch. The node of the old disks is
 * preferred, because it has the images, and then the node of another member.
 */
function chooseNode(member: Vm, set: RowSet, view: PlacementView, scorer: Scorer | undefined): Choice {
  const future = afterSwitch(set, view)
  const vm = future.vms.get(member.id) ?? member
  // The rank of a container covers its volumes too.
  const [largest = vm] = groupOf(vm, future)
    .filter(isGuest)
    .filter(one => !hasNode(one) && !wasEverPlaced(one))
    .sort((one, other) => other.memoryMiB - one.memoryMiB)
  const capacity = new ClusterCapacity(future, scorer)
  const possible = capacity.rank(largest).filter(({ score }) => score !== null)
  const old = [...view.vms.values()].find(({ name }) => name === vm.name)
  const siblings = set.members.map(({ row }) => row.parent)
  // Without a container, it is unknown which volumes belong together. Keeping the set on one node avoids later moves.
  const preferred = isGuest(largest) ? [old?.parent, ...siblings] : [...siblings, old?.parent]
  const [best = possible[0]] = preferred.flatMap(node => possible.filter(({ id }) => id === node))
  return best === undefined
    ? { refusal: `no node can take ${vm.name}: ${capacity.explainRefusal(largest)}` }
    : { node: best.id, reason: `${best.name} has room for the new ${vm.name}` }
}
