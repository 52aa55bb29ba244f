import { RELEASE_SNAPSHOT } from '@hivemind/contracts'
import type { FeedRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import { role } from '../../src/placement/index.ts'
import { type PlacementView, trackPlacement } from '../../src/placement/view.ts'
import { factName, GUESTS, HYPERVISORS } from '../../src/shared/facts.ts'
import { type PublishedVm, readVm } from '../../src/shared/vm.ts'
import { storedVm } from '../support/records.ts'

export const OFFER = {
  cpus: 8,
  memoryMiB: 8_192,
  drivers: ['qemu', 'container', 'hivemind-volume'],
  keepRemovedDays: 7,
  storages: { local: { freeMiB: 100_000 }, san: { freeMiB: 100_000, shared: true } }
}

interface Node {
  readonly id: string
  reachable: boolean
  isDraining: boolean
  tags: Record<string, string>
}

/** A harness of `placement` beside three hypervisors. */
export class Cluster {
  readonly nodes: Node[] = ['a', 'b', 'c'].map(id => ({ id, reachable: true, isDraining: false, tags: {} }))
  readonly role = harness(role, { self: { id: 'a', name: 'a' }, secrets: {} })
  /** What nodes say besides what was ordered, by node. */
  readonly more: Record<string, Record<string, unknown>> = {}
  /** What nodes offer besides `OFFER`, by node. */
  readonly offers: Record<string, object> = {}
  readonly routes: Record<string, readonly string[]> = {}
  readonly addresses: Record<string, string> = {}
  #feeds: readonly FeedRow[] = []
  #seq = 0

  constructor() {
    this.update()
    this.role.grant()
  }

  get rows() {
    return this.role.resources.filter(({ kind }) => kind === 'vm')
  }

  get #members() {
    return this.nodes.map(node => ({
      ...node,
      name: node.id,
      addresses: [this.addresses[node.id] ?? '/ip4/127.0.0.1/tcp/1'],
      publishes: [HYPERVISORS, GUESTS]
    }))
  }

  /** What the role sees now. */
  get view(): PlacementView {
    const tracker = trackPlacement()
    tracker.apply({
      members: { put: this.#members, drop: [] },
      resources: { put: this.role.resources, drop: [] },
      feeds: { put: this.#feeds, drop: [] }
    })
    return tracker.view({ self: { id: 'a', name: 'a' } } as never)
  }

  vm(name: string) {
    const row = this.rows.find(one => one.name === name)
    const vm = row === undefined ? 'missing' : readVm(row)
    if (typeof vm === 'string') throw new Error(`${name}: ${vm}`)
    return storedVm(vm)
  }

  /** Write the snapshot that the volume `data` has got before a release, as the deployer does. */
  snapshot(state: 'taken' | 'saved'): void {
    const { id, parent: node } = this.vm('volume.data')
    const volumes = [{ id, name: 'data', node }]
    const definition = { app: 'shop', release: 4, state, at: 1, isAdminOnly: false, volumes }
    const row = { id: 'S1', kind: RELEASE_SNAPSHOT.name, name: 'shop.before-4', parent: '', tags: {}, keys: [] }
    const others = this.role.resources.filter(one => one.id !== row.id)
    this.role.apply({ resources: [...others, { ...row, version: ++this.#seq, definition }] })
  }

  /** Let all reachable nodes do what the log says, and tell it. */
  update(): void {
    const feeds = this.nodes
      .filter(({ reachable }) => reachable)
      .flatMap(({ id: origin }) => {
        const said = { origin, boot: 1, seq: ++this.#seq, at: 0 }
        const facts = this.#factsOf(origin)
        const routes = this.routes[origin] ?? []
        const node = { ...OFFER, ...this.offers[origin] }
        return [
          { topic: HYPERVISORS, ...said, facts: { node, routes } },
          { topic: GUESTS, ...said, facts }
        ]
      })
    const silent = this.#feeds.filter(({ origin }) => !feeds.some(one => one.origin === origin))
    this.#feeds = [...feeds, ...silent]
    this.role.apply({ members: this.#members, feeds: this.#feeds })
  }

  #factsOf(node: string): Record<string, unknown> {
    const facts = this.rows
      .map(row => readVm(row) as PublishedVm | string)
      .flatMap(vm => {
        if (typeof vm === 'string' || (vm.parent !== node && vm.moveTo !== node)) return []
        const install = vm.installed ? vm.install : 0
        const exchanged = vm.moveTo === '' ? {} : { exchanged: `files-${vm.move}` }
        const state = vm.moveTo !== '' ? 'migrating' : vm.wanted
        return [[factName(vm.id), { state, install, origin: vm.moved, run: vm.run, ...exchanged }]]
      })
    return { ...Object.fromEntries(facts), ...this.more[node] }
  }

  /** Run a command while the nodes work. @returns what it printed, or its answer */
  async run(command: string, input: Record<string, unknown>, terms = {}): Promise<unknown> {
    const answer = await this.role.ask(`vm-${command}`, input, terms)
    if (typeof answer !== 'object' || answer === null || !(Symbol.asyncIterator in answer)) return answer
    const timer = setInterval(() => this.update(), 10)
    try {
      const lines: string[] = []
      for await (const { message } of answer as AsyncIterable<{ message: string }>) lines.push(message)
      return lines
    } finally {
      clearInterval(timer)
    }
  }
}
