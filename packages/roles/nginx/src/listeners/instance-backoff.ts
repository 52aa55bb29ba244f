/**
 * Delays adding instances to TCP routes. Each addition needs a reload, and after many reloads the oldest workers are
 * ended with their connections. So a flapping instance waits longer each time. Pure.
 */
const PAUSE_MS = { first: 1_000, max: 60_000 } as const

interface State {
  readonly ids: readonly string[]
  readonly pauseMs: number
  /** When instances may be added again. */
  readonly nextMs: number
  readonly isWaiting: boolean
}

export class InstanceBackoff {
  #routes: ReadonlyMap<string, State> = new Map()

  /**
   * The instances that nginx should have now. Removals are never delayed, nor are additions to a route without
   * instances.
   *
   * @param wanted - ids by the name of their route
   */
  choose(wanted: ReadonlyMap<string, readonly string[]>, nowMs: number): ReadonlyMap<string, readonly string[]> {
    this.#routes = new Map([...wanted].map(([name, ids]) => [name, advance(this.#routes.get(name), ids, nowMs)]))
    return new Map([...this.#routes].map(([name, { ids }]) => [name, ids]))
  }

  /** Whether an instance has waited long enough. */
  isDue(nowMs: number): boolean {
    return [...this.#routes.values()].some(({ isWaiting, nextMs }) => isWaiting && nowMs >= nextMs)
  }
}

function advance(before: State | undefined, ids: readonly string[], nowMs: number): State {
  if (before === undefined) return { ids, pauseMs: 0, nextMs: Number.NEGATIVE_INFINITY, isWaiting: false }
  const left = ids.filter(id => before.ids.includes(id))
  const isWaiting = left.length < ids.length
  if (!isWaiting || (left.length > 0 && nowMs < before.nextMs)) return { ...before, ids: left, isWaiting }
  const wasStable = nowMs - before.nextMs >= PAUSE_MS.max
  const pauseMs = wasStable ? PAUSE_MS.first : Math.min(2 * before.pauseMs, PAUSE_MS.max)
  return { ids, pauseMs, nextMs: nowMs + pauseMs, isWaiting: false }
}
