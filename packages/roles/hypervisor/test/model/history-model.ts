/**
 * The model of `guest-model.ts` with a log that goes back: by a restore, by a recovery, or because it is lost. Then the
 * guest may go on from an old copy, so its writes form a tree. The last write of each branch must stay on some disk,
 * unless somebody has ordered to delete it.
 */
import { NO_FACT } from '../../src/hypervisor/guests/guest-report.ts'
import { type Binding, bind, bindingName, type Disks, judgeDisks } from '../../src/hypervisor/guests/kept/verdict.ts'
import { adoptionOrder } from '../../src/placement/kept/adoption.ts'
import type { PublishedVm } from '../../src/shared/vm.ts'
import { expectOneState, type StoredChange, storedVm } from '../support/records.ts'
import { Model, type Random } from './guest-model.ts'
import type { Node, Running, Storage } from './model-node.ts'

/** What the log has besides the definition. */
interface Entry {
  readonly lineage: string
  readonly version: number
  readonly isAbsent: boolean
}
interface Write {
  stamp: string | undefined
  isCondemned: boolean
}

export class HistoryModel extends Model {
  readonly counts = { back: 0, adopted: 0 }
  /** Whether nodes look at their disks before they follow the log. */
  isGuarded = true
  readonly #random: Random
  readonly #isShared: boolean
  readonly #entries = new WeakMap<PublishedVm, Entry>()
  #entry: Entry = { lineage: '0', version: 0, isAbsent: false }
  readonly #past: PublishedVm[] = []
  readonly #writes: Write[] = []
  readonly #tips = new Set<number>()
  readonly #condemnedStamps = new Set<string | undefined>()
  readonly #bound = new Map<Storage, { readonly binding: Binding; readonly saved: PublishedVm }>()
  readonly #followed = new Map<Node, string>()
  /** How often each node has joined. */
  readonly #joins = new Map<Node, number>()
  /** The node that has used shared disks last. */
  #holder: Node | null = null

  constructor(random: Random, isLive: boolean, isShared: boolean) {
    super(random, isLive, isShared)
    this.#random = random
    this.#isShared = isShared
    this.#note()
  }

  #note(change: Partial<Entry> = {}): void {
    if (this.#entries.has(this.vm)) return
    this.#entry = { ...this.#entry, version: this.#entry.version + 1, ...change }
    this.#entries.set(this.vm, this.#entry)
    this.#past.push(this.vm)
    expectOneState(this.vm)
  }

  override lineageOf(vm: PublishedVm): string {
    return this.#entries.get(vm)?.lineage ?? ''
  }

  override place(): void {
    const before = this.vm
    super.place()
    if (this.#entry.isAbsent) this.vm = before
    this.#note()
  }

  /** An installation or a wipe is an order for the disks that the log describes. */
  override order(change: StoredChange): void {
    if (this.#entry.isAbsent) return
    const { installed, stamp } = this.vm
    if (installed && (change.installed === false || change.install !== undefined)) {
      const write = this.#writes[this.parent?.disk?.data ?? -1]
      if (write !== undefined && write.stamp === stamp) write.isCondemned = true
      this.#condemnedStamps.add(stamp)
    }
    super.order(change)
    this.#note()
  }

  override blank(_node: Node, { stamp }: PublishedVm): number {
    return this.#writes.push({ stamp, isCondemned: this.#condemnedStamps.has(stamp) }) - 1
  }

  override write(node: Node, running: Running): void {
    const last = this.#writes[running.data]
    if (last === undefined || node.disk?.data !== running.data)
      return void this.problems.push(`${node.id} writes to a disk that is not that of its process`)
    this.#tips.delete(running.data)
    running.data = node.disk.data = this.#writes.push({ ...last }) - 1
    this.#tips.add(running.data)
  }

  check(): void {
    for (const tip of this.#tips) {
      if (this.nodes.some(({ disk }) => disk?.data === tip)) continue
      this.#tips.delete(tip)
      if (this.#writes[tip]?.isCondemned !== true) this.problems.push('written data is lost')
    }
  }

  #disksOf(node: Node): Disks {
    const { record, storage, vm } = node
    return {
      driver: vm.driver,
      storage: vm.storage,
      isShared: this.#isShared,
      origin: record.origin,
      install: this.#isShared ? storage.install : record.install,
      isHolder: !this.#isShared || this.#holder === null || this.#holder === node
    }
  }

  /** As keeper.ts does it. */
  override follows(node: Node): boolean {
    const { vm, storage, hasCaughtUp } = node
    const { lineage, version, isAbsent } = this.#entries.get(vm) ?? this.#entry
    const disks = this.#disksOf(node)
    if (isAbsent) return this.#keep(node, disks, lineage)
    const log = { cluster: this.#isShared ? '' : `${this.#joins.get(node)}`, lineage, self: node.id, hasCaughtUp }
    const known = this.#bound.get(storage)
    const { action } = this.isGuarded ? judgeDisks(vm, version, disks, known?.binding ?? null, log) : { action: 'bind' }
    if (action === 'unbind' && known) this.#bound.set(storage, { ...known, binding: { ...known.binding, log: '' } })
    if (action !== 'use' && action !== 'bind') return this.#keep(node, disks, lineage)
    if (this.#isShared) this.#dropPaused(node, bindingName(log, true, vm))
    if (action === 'use' || (this.#isShared && !(vm.parent === node.id && hasCaughtUp && !node.isFenced))) return true
    const binding = bind(vm, version, disks, known?.binding ?? null, log)
    if (!this.#isShared && binding.log !== known?.binding.log && disks.install === 0 && node.record.copy !== '') {
      node.running = null
      Object.assign(node.record, { copy: '', ports: {} })
    }
    if (binding.log !== known?.binding.log && node.running === null) node.record.asked = node.ended
    this.#bound.set(storage, { binding, saved: vm })
    this.#holder = node
    return true
  }

  #dropPaused(node: Node, log: string): void {
    if (this.#followed.get(node) !== log && node.running?.process !== 'running') {
      node.running = null
      Object.assign(node.record, { copy: '', ports: {} })
    }
    this.#followed.set(node, log)
  }

  #keep(node: Node, { install, origin, isShared, isHolder }: Disks, lineage: string): false {
    const { vm, running, id } = node
    const run = running?.process === 'running' ? running.run : null
    const kept = { id: 'v', name: 'web', why: '', install, origin, run, isShared, addresses: [], deleteAt: 0 }
    const refused = vm.parent === id || vm.moveTo === id ? vm.move : 0
    const isKept = install > 0 && (isHolder || vm.parent === id)
    node.fact = isKept ? { ...NO_FACT, state: 'unknown', lineage, refused, kept } : undefined
    node.move = null
    return false
  }

  /** The log continues from an earlier state. After a restore the guest has no node, and all nodes join again. */
  goBack(how: 'recover' | 'restore' | 'lose'): void {
    const at = Math.max(0, this.#past.length - 1 - Math.floor(this.#random() ** 2 * 12))
    const old = this.#past.splice(at)[0] ?? this.vm
    const { version, isAbsent } = this.#entries.get(old) ?? this.#entry
    this.vm = how === 'recover' ? { ...old } : { ...old, parent: '', moveTo: '' }
    this.say(`${how}: ${JSON.stringify(this.vm)}`)
    this.#note({ lineage: `${++this.counts.back}`, version, isAbsent: isAbsent || how === 'lose' })
    if (how !== 'recover') for (const node of this.nodes) this.#join(node)
  }

  /** A node is removed with all that it has, and comes back as another one. */
  rejoin(node: Node): void {
    const { parent, moveTo } = this.vm
    if (parent === node.id) this.order({ parent: '', moveTo: '' })
    else if (moveTo === node.id) this.order({ moveTo: '' })
    this.#join(node)
  }

  #join(node: Node): void {
    this.say(`${node.id}: joins again`)
    this.#joins.set(node, (this.#joins.get(node) ?? 0) + 1)
    this.crash(node)
    Object.assign(node, { vm: this.vm, fact: undefined, move: null })
    this.forgetFacts(node)
  }

  /** `hivemind vm adopt`, with its checks. @returns whether it was done */
  adopt(node: Node): boolean {
    const { kept, lineage } = node.fact ?? {}
    const known = this.#bound.get(node.storage)
    if (kept === undefined || lineage !== this.#entry.lineage || !node.isReachable || known === undefined) return false
    const isInWay = (other: Node): boolean => other !== node && (other.running !== null || other.work !== null)
    const { parent, vm, nodes } = this
    const isParentBusy =
      parent !== undefined &&
      parent !== node &&
      parent.fact?.kept === undefined &&
      (vm.wanted === 'running' || !parent.isReachable) &&
      parent.storage.install > 0
    if (isParentBusy || (this.#isShared && nodes.some(isInWay))) return false
    const order = adoptionOrder(kept, known.saved, this.#entry.isAbsent ? undefined : vm, lineage)
    this.vm = storedVm(known.saved, { ...order, stamp: known.binding.stamp, parent: node.id })
    this.say(`adopt on ${node.id}: ${JSON.stringify(order)}`)
    this.#note({ isAbsent: false })
    Object.assign(this.#writes[node.disk?.data ?? -1] ?? {}, { stamp: known.binding.stamp })
    this.counts.adopted++
    return true
  }
}
