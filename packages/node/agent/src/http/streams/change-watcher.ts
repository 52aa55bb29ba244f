/**
 * Detects changes of this node's state, for clients that show the cluster live.
 *
 * While there is a listener, the watcher polls a short version string of each topic and compares it with the previous
 * one. So the cost depends neither on the number of listeners nor on the rate of writes, and is zero without listeners.
 */
import type { TokenScope } from '@hivemind/base'
import type { Applied, LocalNode } from '../../status/local-node.ts'
import { scopedViewOf } from '../auth/scoped-view.ts'

const POLL_MS = 250
/** Problems are polled less often, because a node that does not vote must ask a voter for them. */
const POLLS_PER_PROBLEMS = 2
/** Facts are polled less often, because among hundreds of nodes some fact has always changed. */
const POLLS_PER_FACTS = 4
/** A deployer hears of its own resources and problems, and of the lists that it may read. */
const SCOPED_TOPIC = /^(log|status|members|roles|problems|resources\/.*)$/

type Versions = ReadonlyMap<string, string>
type Listener = (topics: readonly string[]) => void

export class ChangeWatcher {
  readonly #node: LocalNode
  readonly #scope: TokenScope | undefined
  /** By the applications of a scope. Only an admin creates tokens, so there are few. */
  readonly #scoped = new Map<string, ChangeWatcher>()
  readonly #listeners = new Set<Listener>()
  #timer: NodeJS.Timeout | undefined
  #polls = 0
  #versions: Versions = new Map()
  #applied: { readonly index: number; readonly versions: Versions } = { index: -1, versions: new Map() }
  #facts: Versions = new Map()
  #problems = ''
  #isAsking = false

  constructor(node: LocalNode, scope?: TokenScope) {
    this.#node = node
    this.#scope = scope
  }

  /** The watcher for a caller. That of a deployer stays silent when other applications change. */
  within(scope: TokenScope | undefined): ChangeWatcher {
    if (scope === undefined) return this
    const watcher = this.#scoped.get(scope.apps.join()) ?? new ChangeWatcher(this.#node, scope)
    this.#scoped.set(scope.apps.join(), watcher)
    return watcher
  }

  /**
   * Subscribe to changes.
   *
   * @returns a function that unsubscribes
   */
  listen(listener: Listener): () => void {
    if (this.#listeners.size === 0) {
      this.#polls = 0
      this.#poll()
      this.#timer = setInterval(() => this.#poll(), POLL_MS).unref()
    }
    this.#listeners.add(listener)
    return () => {
      if (this.#listeners.delete(listener) && this.#listeners.size === 0) clearInterval(this.#timer)
    }
  }

  #poll(): void {
    const node = this.#node
    const index = node.readableIndex()
    if (this.#polls % POLLS_PER_PROBLEMS === 0 && !this.#isAsking) void this.#askForProblems()
    if (this.#polls % POLLS_PER_FACTS === 0) this.#facts = withPrefix('facts', node.monitor.factVersions())
    if (index !== this.#applied.index) this.#applied = { index, versions: this.#logVersions(index) }
    this.#polls++
    const before = this.#versions
    const now = new Map([
      ['problems', this.#problems],
      ...viewVersions(node),
      ...this.#applied.versions,
      ...this.#facts
    ])
    this.#versions = now
    const topics = [...new Set([...now.keys(), ...before.keys()])]
      .filter(one => now.get(one) !== before.get(one))
      .filter(topic => this.#scope === undefined || SCOPED_TOPIC.test(topic))
    if (topics.length > 0) for (const listener of this.#listeners) listener(topics)
  }

  #logVersions(index: number): Versions {
    const own = scopedViewOf(this.#scope, this.#node.control())
    const versions = appliedVersions(own?.control ?? this.#node.control())
    return new Map([['log', own === undefined ? String(index) : [...versions].join()], ...versions])
  }

  async #askForProblems(): Promise<void> {
    this.#isAsking = true
    const { problems, complete } = await this.#node.monitor.problems()
    const visible = scopedViewOf(this.#scope, this.#node.control())?.problems(problems) ?? problems
    this.#problems = JSON.stringify([visible, complete])
    this.#isAsking = false
  }
}

const withPrefix = (prefix: string, versions: Iterable<readonly [string, unknown]>): Versions =>
  new Map([...versions].map(([name, version]) => [`${prefix}/${name}`, String(version)]))

/** The versions of the node's view. They leave out counters that always grow, such as the age of a condition. */
function viewVersions(node: LocalNode): Versions {
  const { phase, epoch, leader, degraded, voters, members, requests } = node.view()
  return new Map([
    ['status', JSON.stringify([phase, epoch, leader, degraded, voters])],
    ['members', JSON.stringify(members.map(({ conditionTicks: _ticks, match: _match, ...rest }) => rest))],
    ['join-requests', requests.map(({ id, status }) => `${id} ${status}`).join()]
  ])
}

/** The versions of roles and of each kind. Any change of a kind alters its count or the index of its latest write. */
function appliedVersions({ resources, roles, grants }: Applied): Versions {
  const kinds = new Map<string, readonly [count: number, latest: number]>()
  for (const { kind, changedIndex } of resources.values()) {
    const [count, latest] = kinds.get(kind) ?? [0, 0]
    kinds.set(kind, [count + 1, Math.max(latest, changedIndex)])
  }
  const holders = [...grants.values()].map(({ fence }) => fence)
  const settings = [...roles.values()].map(({ changedIndex }) => changedIndex)
  return new Map([['roles', JSON.stringify([settings, holders])], ...withPrefix('resources', kinds)])
}
