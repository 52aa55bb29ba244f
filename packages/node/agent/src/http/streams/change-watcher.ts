/**
 * Finds out what has changed on this node, for clients that show the cluster live.
 *
 * While anybody listens, it compares a short version of each topic with the one before. So the cost depends neither on
 * the number of listeners nor on the rate of writes, and an agent without listeners does nothing.
 */
import type { Applied, LocalNode } from '../../status/local-node.ts'

const LOOK_MS = 250
/** A node that does not vote asks a voter for the problems. */
const LOOKS_PER_PROBLEMS = 2
/** Among hundreds of nodes, some fact is always new. */
const LOOKS_PER_FACTS = 4

type Versions = ReadonlyMap<string, string>
type Listener = (topics: readonly string[]) => void

export class ChangeWatcher {
  readonly #node: LocalNode
  readonly #listeners = new Set<Listener>()
  #timer: NodeJS.Timeout | undefined
  #looks = 0
  #versions: Versions = new Map()
  #applied: { readonly index: number, readonly versions: Versions } = { index: -1, versions: new Map() }
  #facts: Versions = new Map()
  #problems = ''
  #isAsking = false

  constructor (node: LocalNode) { this.#node = node }

  /** Hear of the changes from now on. @returns a function that ends it */
  listen (listener: Listener): () => void {
    if (this.#listeners.size === 0) {
      this.#looks = 0
      this.#look()
      this.#timer = setInterval(() => this.#look(), LOOK_MS).unref()
    }
    this.#listeners.add(listener)
    return () => { if (this.#listeners.delete(listener) && this.#listeners.size === 0) clearInterval(this.#timer) }
  }

  #look (): void {
    const node = this.#node
    const index = node.readableIndex()
    if (this.#looks % LOOKS_PER_PROBLEMS === 0 && !this.#isAsking) void this.#askForProblems()
    if (this.#looks % LOOKS_PER_FACTS === 0) this.#facts = below('facts', node.monitor.factVersions())
    if (index !== this.#applied.index) this.#applied = { index, versions: appliedVersions(node.control()) }
    this.#looks++
    const before = this.#versions
    const now = new Map([
      ['log', String(index)], ['problems', this.#problems], ...viewVersions(node), ...this.#applied.versions,
      ...this.#facts
    ])
    this.#versions = now
    const topics = [...new Set([...now.keys(), ...before.keys()])].filter(one => now.get(one) !== before.get(one))
    if (topics.length > 0) for (const listener of this.#listeners) listener(topics)
  }

  async #askForProblems (): Promise<void> {
    this.#isAsking = true
    this.#problems = JSON.stringify(await this.#node.monitor.problems())
    this.#isAsking = false
  }
}

const below = (prefix: string, versions: Iterable<readonly [string, unknown]>): Versions =>
  new Map([...versions].map(([name, version]) => [`${prefix}/${name}`, String(version)]))

/** Without what only counts up, such as the age of a condition. */
function viewVersions (node: LocalNode): Versions {
  const { phase, epoch, leader, degraded, voters, members, requests } = node.view()
  return new Map([
    ['status', JSON.stringify([phase, epoch, leader, degraded, voters])],
    ['members', JSON.stringify(members.map(({ conditionTicks: _ticks, match: _match, ...rest }) => rest))],
    ['join-requests', requests.map(({ id, status }) => `${id} ${status}`).join()]
  ])
}

/** A write raises the latest index of its kind; without one, a removal lowers the count. */
function appliedVersions ({ resources, roles, grants }: Applied): Versions {
  const kinds = new Map<string, readonly [count: number, latest: number]>()
  for (const { kind, changedIndex } of resources.values()) {
    const [count, latest] = kinds.get(kind) ?? [0, 0]
    kinds.set(kind, [count + 1, Math.max(latest, changedIndex)])
  }
  const holders = [...grants.values()].map(({ fence }) => fence)
  const settings = [...roles.values()].map(({ changedIndex }) => changedIndex)
  return new Map([['roles', JSON.stringify([settings, holders])], ...below('resources', kinds)])
}
