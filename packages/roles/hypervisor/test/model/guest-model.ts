/**
 * A model of three hypervisors, the log and `placement`, with which the real decisions are tried. Actions take several
 * steps, and any process can die between two of them. Each node sees the log late, and the facts of others later or
 * earlier than that. `placement` has the newest log, since others refuse its writes, but old facts.
 */
import { type LocalGuest, nextStep, type StepContext } from '../../src/hypervisor/guests/step.ts'
import { reviseVm } from '../../src/placement/guests/revisions.ts'
import { ClusterCapacity } from '../../src/placement/scheduler/rank.ts'
import type { Host, PlacementView } from '../../src/placement/view.ts'
import type { GuestFact, MoveFact } from '../../src/shared/facts.ts'
import { type PublishedVm, restoreVm } from '../../src/shared/vm.ts'
import { expectOneState, type StoredChange, storedVm } from '../support/records.ts'
import { EMPTY_OFFER, isOver, Node, type Running, SHARED_OFFER, type Storage } from './model-node.ts'

export type Random = () => number
export class Model {
  readonly nodes: readonly Node[]
  vm: PublishedVm
  /** Writes to the disk of the present installation. */
  data = 0
  readonly problems: string[] = []
  readonly trace: string[] = []
  readonly #random: Random
  readonly #isLive: boolean
  readonly #isShared: boolean
  /** Whether nodes are certainly off, by their ids. */
  readonly #fences = new Map<string, boolean>()
  /** Number of the last installation that was started. */
  #used = 0
  #attempts = 0
  /** What `placement` has heard of the guest. */
  readonly #heard = new Map<string, GuestFact | undefined>()

  /**
   * @param isLive - whether guests move while they run
   * @param isShared - whether all nodes have the same disks
   */
  constructor(random: Random, isLive: boolean, isShared: boolean) {
    this.#random = random
    this.#isLive = isLive
    this.#isShared = isShared
    this.vm = storedVm(restoreVm('v', 'web', this.#isShared ? { whenLost: 'restart' } : {}))
    const shared: Storage = { disk: null, install: 0 }
    this.nodes = ['a', 'b', 'c'].map(id => new Node(id, this.vm, this.#isShared ? shared : { disk: null, install: 0 }))
  }

  /** The node that has it. */
  get parent(): Node | undefined {
    return this.nodes.find(({ id }) => id === this.vm.parent)
  }

  /** The lineage of the log that contains this state. */
  lineageOf(_vm: PublishedVm): string {
    return ''
  }
  /** Whether a node carries out what its log says. */
  follows(_node: Node): boolean {
    return true
  }

  /** @returns the content of new disks */
  blank(node: Node, vm: PublishedVm): number {
    if (vm.install <= this.#used) this.problems.push(`${node.id} installs it again`)
    this.data = 0
    return 0
  }

  forgetFacts({ id }: Node): void {
    this.#heard.delete(id)
  }

  say(text: string): void {
    this.trace.push(text)
  }

  order(change: StoredChange): void {
    this.say(`order ${JSON.stringify(change)}`)
    this.vm = storedVm(this.vm, change)
    expectOneState(this.vm)
  }

  #hosts(): ReadonlyMap<string, Host> {
    return new Map(
      this.nodes.map(({ id, isReachable }): [string, Host] => {
        const fact = this.#heard.get(id)
        return [
          id,
          {
            id,
            name: id,
            reachable: isReachable,
            isDraining: false,
            tags: {},
            fence: this.#fenceOf(id),
            offer: this.#isShared ? SHARED_OFFER : EMPTY_OFFER,
            guests: new Map(fact?.lineage === this.lineageOf(this.vm) ? [['v', fact]] : [])
          }
        ]
      })
    )
  }

  #fenceOf(node: string): Host['fence'] {
    const isOff = this.#fences.get(node)
    return isOff === undefined ? null : { id: node, node, isOff, reason: '' }
  }

  /** The fence is written before an unreachable node is switched off, and again when it is certainly off. */
  fence(node: Node): void {
    if (!this.#isShared || node.isReachable || this.#fences.get(node.id) === true) return
    const isOrdered = this.#fences.has(node.id)
    this.say(`${node.id}: ${isOrdered ? 'is off' : 'is to be switched off'}`)
    this.#fences.set(node.id, isOrdered)
    if (!isOrdered) return
    this.reboot(node)
    node.isOff = this.#random() < 0.5
  }

  /** Run `placement` once. It always sees the newest log, because the log would refuse its write otherwise. */
  place(): void {
    const { vm } = this
    const hosts = this.#hosts()
    const view = { vms: new Map([['v', vm]]), hosts } as unknown as PlacementView
    const revision = reviseVm(vm, view, new ClusterCapacity(view))
    if (revision !== null) {
      this.say(`placement: ${JSON.stringify(revision)}`)
      this.vm = storedVm(vm, { ...revision.change, parent: revision.parent ?? vm.parent })
      expectOneState(this.vm)
    }
    for (const { id, isReachable, fact } of this.nodes) {
      if (!isReachable) continue
      this.#fences.delete(id)
      if (this.#random() < 0.5) this.#heard.set(id, fact)
    }
  }

  /** A node does one small step. */
  advance(node: Node): void {
    if (node.isOff) return
    if (node.isReachable && this.#random() < 0.5)
      Object.assign(node, { vm: this.vm, hasCaughtUp: true, isFenced: this.#fences.has(node.id) })
    for (const other of this.nodes)
      if (node.isReachable && other.isReachable && this.#random() < 0.3) node.heard.set(other.id, other.move)
    // QEMU completes what was begun, also without the role.
    if (node.running?.process === 'sending' && node.work === null && this.#random() < 0.1) this.#complete(node.running)
    if (node.running?.process === 'running') this.write(node, node.running)
    node.work ??= this.#work(node)
    if (node.work.next().done === true) node.work = null
  }

  write(node: Node, running: Running): void {
    const others = this.nodes.filter(one => one !== node && one.running?.process === 'running')
    if (others.length > 0) this.problems.push(`it runs on ${node.id} and ${others.map(({ id }) => id).join()}`)
    if (running.data !== this.data) this.problems.push(`${node.id} goes on with old data`)
    this.data++
    running.data = this.data
    if (node.disk !== null) node.disk.data = this.data
  }

  /** As guest-worker.ts does it. */
  *#work(node: Node): Generator<void, void, void> {
    if (!this.follows(node)) return
    const { vm, record } = node
    const peer = this.#peerOf(node)
    const own = node.look()
    const isReceived = vm.moveTo === node.id && own.copy === 'live' && own.origin === vm.move
    const local: LocalGuest =
      this.#isShared && !isReceived ? { ...own, install: node.storage.install, origin: vm.moved } : own
    const heard = peer === null ? null : (node.heard.get(peer.id) ?? null)
    const { ports, ...withoutPorts } = heard ?? {}
    const context: StepContext = {
      self: node.id,
      isLive: this.#isLive,
      isShared: this.#isShared,
      isCurrent: !this.#isShared || (node.hasCaughtUp && !node.isFenced),
      peer:
        heard?.move !== vm.move || heard.lineage !== this.lineageOf(vm)
          ? null
          : ports?.['attempt'] === node.sentTo
            ? (withoutPorts as MoveFact)
            : heard,
      refused: node.refused
    }
    const { action, state } = nextStep(vm, local, context)
    node.publish(local, context, state, this.lineageOf(vm))
    if (action === 'rest') return
    this.say(`${node.id}: ${action}`)
    yield
    switch (action) {
      case 'provision':
        Object.assign(record, { install: 0, origin: vm.moved, copy: '' })
        node.storage.install = 0
        yield
        node.disk = null
        yield
        node.disk = { install: vm.install, data: this.blank(node, vm) }
        yield
        record.install = vm.install
        node.storage.install = vm.install
        break
      case 'deprovision':
        record.install = 0
        node.storage.install = 0
        yield
        node.disk = null
        break
      case 'start':
        record.copy = ''
        yield
        this.#used = vm.install
        node.running = { process: 'running', run: vm.run, move: 0, data: node.disk?.data ?? -1 }
        node.ended = 0
        yield
        if (record.asked === vm.run) record.asked = 0
        break
      case 'refuse':
        node.refused = vm.move
        break
      case 'accept':
        record.install = vm.install
        break
      case 'resume':
        record.copy = ''
        yield
        this.#goOn(node.running)
        break
      case 'stop':
      case 'shutdown':
      case 'reboot':
        record.asked = local.run
        yield
        if (node.running !== null) node.ended = node.running.run
        node.running = null
        break
      case 'send':
        if (peer !== null) yield* this.#send(node, vm, peer, ports?.['attempt'] ?? 0)
        break
      default:
        if (peer !== null) yield* this.#copy(action, node, vm, peer)
    }
  }

  *#send(node: Node, vm: PublishedVm, peer: Node, attempt: number): Generator<void, void, void> {
    const { running } = node
    if (running === null) return
    // What was interrupted begins again, and the guest runs meanwhile.
    if (running.process === 'sending') this.#goOn(running)
    yield
    const there = peer.running
    const isListening = there?.process === 'incoming' && peer.record.ports['attempt'] === attempt && peer.isReachable
    if (!isListening || running.process !== 'running' || !node.isReachable || isOver(vm, node)) return
    // The guest stops before the other node has all of it.
    Object.assign(running, { process: 'sending', move: vm.move, to: there })
    yield
    if (this.#complete(running) === 'held') node.sentTo = attempt
  }

  /** What was interrupted may be complete at the other node nevertheless. */
  #goOn(running: Running | null): void {
    if (running?.process === 'sending' && this.#random() < 0.5) this.#complete(running)
    if (running !== null) Object.assign(running, { process: 'running', move: 0 })
  }

  /** The last part arrives, or the guest goes on. */
  #complete(running: Running): Running['process'] {
    if (running.process !== 'sending') return running.process
    const there = this.nodes.find(one => one.running !== null && one.running === running.to)
    const received = there?.running?.process === 'incoming' ? there : null
    Object.assign(received?.running ?? {}, { process: 'held', data: running.data, run: running.run })
    if (received?.disk) received.disk.data = running.data
    // The connection may break, so that this node does not know that the other one has everything.
    running.process = received === null || this.#random() < 0.2 ? 'running' : 'held'
    return running.process
  }

  *#copy(action: 'receive' | 'fetch', node: Node, vm: PublishedVm, peer: Node): Generator<void, void, void> {
    const { record } = node
    if (this.#isShared && action === 'fetch') {
      // It has ended while it was received, or its disks are not here.
      if (record.copy === 'live') record.copy = ''
      else node.refused = vm.move
      return
    }
    Object.assign(record, { install: 0, origin: vm.move, copy: action === 'fetch' ? 'files' : 'live', ports: {} })
    yield
    node.running = null
    if (!this.#isShared) node.disk = null
    yield
    if (action === 'receive') {
      if (!this.#isShared) node.disk = { install: vm.install, data: -1 }
      node.running = { process: 'incoming', run: 0, move: vm.move, data: -1 }
      yield
      if (!isOver(vm, node)) record.ports = { attempt: ++this.#attempts }
      return
    }
    const isServed = (): boolean =>
      peer.isReachable &&
      node.isReachable &&
      peer.vm.moveTo === node.id &&
      peer.vm.install === vm.install &&
      peer.fact?.exchanged === `files-${vm.move}`
    if (!isServed()) return
    const copied = peer.disk?.data ?? -1
    node.disk = { install: vm.install, data: -1 }
    yield
    if (!isServed() || isOver(vm, node)) return
    node.disk.data = copied
    record.install = vm.install
  }

  #peerOf(node: Node): Node | null {
    const other = node.vm.parent === node.id ? node.vm.moveTo : node.vm.parent
    return this.nodes.find(({ id }) => id === other) ?? null
  }

  /** The process of the role dies. */
  crash(node: Node): void {
    this.say(`${node.id}: crash`)
    Object.assign(node, { work: null, hasCaughtUp: false, refused: 0, sentTo: 0 })
  }

  /** The guest shuts itself down, or its process is killed. */
  end(node: Node): void {
    if (node.running?.process !== 'running') return
    this.say(`${node.id}: its guest ends`)
    if (this.#random() < 0.5) node.ended = node.running.run
    node.running = null
  }

  /** The whole node restarts. */
  reboot(node: Node): void {
    this.say(`${node.id}: power cut`)
    Object.assign(node, { work: null, hasCaughtUp: false, refused: 0, sentTo: 0, running: null })
  }
}
