/**
 * Creates, replaces and removes standbys, and orders the switchovers of a drain. It does no I/O.
 *
 * Safety: a complete standby gives way only to a complete standby of a higher generation, and only while its volume is
 * intact. A standby becomes complete, or gets the highest generation, by a write to its own resource. That write
 * changes its version, and so voids any order to wipe it that an earlier holder has sent. Hence delayed writes cannot
 * wipe two standbys in favour of each other.
 */
import { hash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import {
  completeDisks,
  diskLabelOf,
  diskStateOf,
  firstInstallation,
  hasDisks,
  linkOf,
  linkStandby,
  rulesDuring,
  volumeStateOf,
  wasCompleted,
  wasEverCompleted
} from '@hivemind/contracts'
import { factName } from '../../shared/facts.ts'
import { isStandby, type Standby, VM_KIND, type VmChange, type Volume } from '../../shared/vm.ts'
import { sizeOf, volumeDefinition } from '../../shared/volume.ts'
import { currentFact, isDeparting, isOff, isReachable, withRealSize } from '../cluster/nodes.ts'
import { unsavedSnapshots } from '../cluster/release-snapshots.ts'
import { isPendingJob } from '../cluster/replicas.ts'
import { fetchRefusal } from '../scheduler/transfers.ts'
import type { Host, PlacementView } from '../view.ts'
import { type Write, Writes } from '../writes.ts'
import {
  canBeCopied,
  receivedAtOf,
  type Site,
  type StandbyGroup,
  setsOf,
  standbyAt,
  standbyGroups,
  volumeOf
} from './groups.ts'
import { candidatesFor, isForbidden, unfitnessFor } from './nodes.ts'
import { leavesByStandby, promotionOf, promotionOrder } from './promotion.ts'

/** How long each condition has to last before it has consequences. */
const GRACE_MS = {
  /** A reboot or a rollout is no reason for a full copy. */
  unreachable: 300_000,
  crowded: 300_000,
  /** A tunnel is back within a minute after a router has got a new address. */
  separated: 90_000,
  /** After a switch, the containers that tell which volumes run together are missing for a moment. */
  unused: 15_000,
  damaged: 60_000,
  orphaned: 60_000,
  /** For this long, `status` shows a promotion that was given up, and a drain moves the volume instead. */
  failed: 600_000
} as const

type HasLasted = (condition: keyof typeof GRACE_MS, id: string) => boolean

export class StandbyUpkeep {
  /** When each condition of the last step was first seen. */
  #sinceMs = new Map<string, number>()

  /** @param again - asks for another step at a time */
  step(view: PlacementView, now: number, again: (atMs: number) => void): readonly Write[] {
    const before = this.#sinceMs
    this.#sinceMs = new Map()
    const step = new UpkeepStep(view, now, (condition, id) => {
      const key = `${condition} ${id}`
      const sinceMs = Math.min(before.get(key) ?? now, now)
      const dueMs = sinceMs + GRACE_MS[condition]
      this.#sinceMs.set(key, sinceMs)
      if (now < dueMs) again(dueMs)
      return now >= dueMs
    })
    for (const vm of view.vms.values()) if (isStandby(vm) && volumeStateOf(vm).name === 'standby') step.review(vm)
    for (const group of standbyGroups(view)) step.maintain(group)
    return step.writes.all
  }
}

const generationOf = (standby: Standby | undefined): number => (standby && linkOf(standby).generation) ?? 0

class UpkeepStep {
  readonly writes: Writes
  readonly #view: PlacementView
  readonly #now: number
  readonly #hasLasted: HasLasted
  /** A step places one group and promotes one group at most, because the next choice must count the room they take. */
  #hasPlaced = false
  #hasPromoted = false

  constructor(view: PlacementView, now: number, hasLasted: HasLasted) {
    this.writes = new Writes(view)
    this.#view = view
    this.#now = now
    this.#hasLasted = hasLasted
  }

  /** What concerns one standby, whatever the others of its group do. */
  review(standby: Standby): void {
    const { id, parent, problem } = standby
    const disk = diskStateOf(standby).name
    if (parent === '') this.writes.remove(standby, 'its node has left the cluster')
    else if (disk === 'wiping') {
      // The resource stays while the node is unreachable, so that the node finds the order to wipe when it returns.
      if (currentFact(standby, this.#view) !== undefined) this.writes.wipe(standby, 'it is wiped')
    } else if (volumeOf(standby, this.#view) === undefined) this.#release(standby)
    else if (disk === 'filling' && receivedAtOf(standby, this.#view) !== undefined)
      this.writes.change(standby, completeDisks(standby), 'its first copy is complete')
    else if (problem !== '' && this.#hasLasted('failed', id))
      this.writes.change(standby, { problem: '' }, 'its failed promotion is forgotten')
  }

  /**
   * End a standby whose volume is gone. The standby may be all that is left of the data. So a complete standby is wiped
   * only if the volume's node is reachable. Otherwise only its resource is removed, and its node keeps the disk.
   */
  #release(standby: Standby): void {
    const { id } = linkOf(standby)
    const isRedundant =
      isReachable(this.#view.vms.get(id)?.parent ?? '', this.#view) ||
      [...this.#view.hosts.values()].some(({ reachable, guests }) => reachable && guests.get(factName(id))?.kept)
    if (isRedundant || !wasEverCompleted(standby)) this.writes.wipe(standby, 'its volume is gone')
    else if (this.#hasLasted('orphaned', standby.id)) this.writes.remove(standby, 'its volume is gone, so it is kept')
  }

  /** Give a group one complete set of standbys on a suitable node, and wipe all others once that is safe. */
  maintain(group: StandbyGroup): void {
    const { volumes, followed, guests, sites } = group
    if (!canBeCopied(group, this.#view)) return
    if (setsOf([...volumes, ...guests], this.#view).some(set => rulesDuring(set).upkeep === 'waits')) return
    for (const standby of sites.flatMap(({ standbys }) => standbys)) {
      if (!followed.some(({ id }) => id === linkOf(standby).id)) this.writes.wipe(standby, 'it is not wanted any more')
      else if (this.#isDamaged(standby)) this.writes.wipe(standby, 'its node has lost its copy')
    }
    if (followed.length === 0) return
    const target = this.#targetOf(group)
    if (target === undefined) return
    const isSettled = followed.map(volume => this.#provide(volume, target, group)).every(Boolean)
    if (!isSettled) return
    const isComplete = target.receivedAt !== null && target.host.reachable
    const others = sites.filter(site => site !== target).flatMap(({ standbys }) => standbys)
    for (const standby of others.filter(one => isComplete || !wasEverCompleted(one)))
      this.writes.wipe(standby, `the standby on ${target.host.name} takes its place`)
    if (others.length === 0) this.#drain(group)
  }

  #isDamaged(standby: Standby): boolean {
    const isMissing = currentFact(standby, this.#view) !== undefined && receivedAtOf(standby, this.#view) === undefined
    return wasCompleted(standby) && isMissing && this.#hasLasted('damaged', standby.id)
  }

  /** The site that should have the standbys. They stay on an unfit node for as long as there is no better node. */
  #targetOf(group: StandbyGroup): Site | undefined {
    const {
      node,
      guests,
      sites,
      volumes: [{ id }]
    } = group
    if (sites.length === 0 && guests.length === 0 && !this.#hasLasted('unused', id)) return undefined
    const unfitness = unfitnessFor(group, this.#view)
    const elsewhere = sites.filter(({ host }) => host.id !== node)
    const usable = elsewhere
      .filter(({ host }) => !isDeparting(host) && !this.#isDead(host))
      .filter(({ host }) => !fetchRefusal(host, node, this.#view) || !this.#hasLasted('separated', `${id} ${host.id}`))
    const [fit] = usable
      .filter(({ host }) => !isForbidden(host, group, this.#view))
      .filter(({ host }) => unfitness(host) === 0 || !this.#hasLasted('crowded', `${id} ${host.id}`))
    if (fit !== undefined || this.#hasPlaced) return fit
    const [best] = usable.toSorted((one, other) => unfitness(one.host) - unfitness(other.host))
    const host = candidatesFor(group, this.#view).hosts.find(
      one => (best === undefined || unfitness(one) < unfitness(best.host)) && !this.#isWiping(one, group)
    )
    if (host === undefined) return best ?? elsewhere[0]
    this.#hasPlaced = true
    return { host, standbys: [], receivedAt: null }
  }

  #isDead({ id, reachable }: Host): boolean {
    return !reachable && (isOff(id, this.#view) || this.#hasLasted('unreachable', id))
  }

  #isWiping(host: Host, { volumes }: StandbyGroup): boolean {
    return [...this.#view.vms.values()].some(
      vm => vm.parent === host.id && !hasDisks(vm) && volumes.some(({ id }) => id === linkOf(vm)?.id)
    )
  }

  /**
   * Create the standby of a volume at a site, or update its settings.
   *
   * @returns whether it was up to date already
   */
  #provide(volume: Volume, target: Site, group: StandbyGroup): boolean {
    const { id, storage } = volume
    const { install } = diskLabelOf(volume)
    const present = standbyAt(target, volume)
    const rivals = group.sites.filter(site => site !== target).map(site => generationOf(standbyAt(site, volume)))
    const generation = Math.max(generationOf(present), 1 + Math.max(0, ...rivals))
    const sizeMiB = Math.max(sizeOf(withRealSize(volume, this.#view.hosts)), sizeOf(present ?? volume))
    const fields: VmChange = {
      ...volumeDefinition(sizeMiB, storage),
      standbySeconds: group.everySeconds,
      ...linkStandby({
        ...(present && linkOf(present)),
        id,
        install,
        generation,
        group: group.followed.map(one => one.id)
      })
    }
    if (present !== undefined) {
      if (isDeepStrictEqual(present, { ...present, ...fields })) return true
      this.writes.change(present, fields, `it follows ${volume.name}`)
    } else if (!this.#isWiping(target.host, group)) {
      // The name is deterministic, so the log refuses a second standby of this volume on the node. The id is new each
      // time, because the node may still keep the disk of an earlier standby.
      const key = hash('sha256', `${id} ${install} ${target.host.id}`)
      this.writes.create(
        {
          id: `R${hash('sha256', `${key} ${this.#now}`).slice(0, 16)}`,
          kind: VM_KIND,
          parent: target.host.id,
          tags: {},
          name: `${volume.name}.standby-${key.slice(0, 6)}`,
          definition: { ...fields, ...firstInstallation(target.host.id) }
        },
        `${target.host.name} has room for the standby of ${volume.name}`,
        volume
      )
    }
    return false
  }

  /** Order a switchover for a group on a drained node, which is faster than moving its volumes. */
  #drain(group: StandbyGroup): void {
    if (this.#hasPromoted || !leavesByStandby(group, this.#view) || group.guests.some(isPendingJob)) return
    if (unsavedSnapshots(group.volumes, this.#view).length > 0) return
    const promotion = promotionOf(group, this.#view)
    if (typeof promotion === 'string' || this.#expectsContainers(promotion.host)) return
    const cause = this.#view.members.get(group.node)?.drainedIndex
    this.#hasPromoted = true
    this.writes.add(promotion.standbys[0] as Standby, 'the node of its volume is drained', () => ({
      ...promotionOrder(promotion, this.#view, this.#now, 'switchover'),
      ...(cause !== undefined && { cause })
    }))
  }

  /** Whether another promotion is bringing containers to a node. Its free memory does not count them until they run. */
  #expectsContainers({ id }: Host): boolean {
    const isStarting = ({ volumes, guests }: StandbyGroup): boolean =>
      volumes[0].replaced !== undefined &&
      !guests.some(vm => vm.parent === id && vm.wanted === 'running') &&
      !this.#hasLasted('unused', volumes[0].id)
    return (
      [...this.#view.vms.values()].some(vm => vm.parent === id && volumeStateOf(vm).name === 'promoting') ||
      standbyGroups(this.#view).filter(group => group.node === id && isStarting(group)).length > 0
    )
  }
}
