/**
 * Looks for a false alarm: asks every node for its problems twice a second, and reads their history at the end.
 *
 * Load it only after `requireRelease`, like `upgrade-steps.ts`.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Test } from 'tap'
import { site } from './upgrade-steps.ts'

const PAUSE_MS = 500

interface Problem {
  readonly type: string
  readonly object: string
  readonly cause: string
}

/** @returns a step that ends the watch, and fails if a node has listed a problem of that type */
export function watchFor(type: string): (t: Test) => Promise<void> {
  const agents = site.nodes
  const nodes = [...agents.keys()]
  const answered = new Set<string>()
  const sightings = new Map<string, string>()
  let isWatching = true

  async function read(node: string, route: 'problem-list' | 'problem-history'): Promise<void> {
    const problems: readonly Problem[] = (await site.node(node).client.call(route)).items
    for (const { object, cause } of problems.filter(one => one.type === type))
      sightings.set(`${object} in the ${route} of ${node}`, cause)
  }

  async function watch(node: string): Promise<void> {
    while (isWatching) {
      // An agent does not answer while it restarts.
      await read(node, 'problem-list').then(
        () => answered.add(node),
        () => answered.delete(node)
      )
      await delay(PAUSE_MS, null, { ref: false })
    }
  }

  for (const node of nodes) void watch(node)
  return async t => {
    isWatching = false
    t.strictSame(answered, new Set(nodes), 'the watch has reached every node after its upgrade')
    for (const node of nodes) await read(node, 'problem-history')
    t.strictSame(Object.fromEntries(sightings), {}, `no node has listed ${type}`)
  }
}
