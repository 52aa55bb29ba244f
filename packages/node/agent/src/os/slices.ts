/**
 * Runs long work in slices, so that heartbeats and the renewals of leases are never late. All work shares one budget
 * for each turn of the event loop, and takes turns step by step.
 */

/** A leader sends a heartbeat every few tens of milliseconds. */
const BUDGET_MS = 10
const CHEAP_ITEMS = 500

const waiting: Array<() => void> = []
/** When the budget of this turn ends; null until its first step. */
let endMs: number | null = null
let isRunning = false

/**
 * Run a generator, which yields between its steps. The first steps run at once, if this turn has time left.
 *
 * @returns its result
 */
export function runInSlices<Result>(steps: Iterator<unknown, Result, void>): Promise<Result> {
  const { promise, resolve, reject } = Promise.withResolvers<Result>()
  const step = (): void => {
    try {
      const { done, value } = steps.next()
      if (done === true) resolve(value)
      else waiting.push(step)
    } catch (error) {
      reject(error)
    }
  }
  waiting.push(step)
  run()
  return promise
}

/** Map a list, with one step for each item. */
export const mapInSlices = <Item, Result>(items: readonly Item[], map: (item: Item) => Result): Promise<Result[]> =>
  runInSlices(mapSteps(items, map))

/** Visit a long list whose items are cheap. Many share a step, because each step reads the clock. */
export const forEachInSlices = <Item>(items: readonly Item[], visit: (item: Item) => unknown): Promise<void> =>
  runInSlices(visitSteps(items, visit))

function* visitSteps<Item>(items: readonly Item[], visit: (item: Item) => unknown): Generator<void, void, void> {
  for (let at = 0; at < items.length; at += CHEAP_ITEMS) {
    for (const item of items.slice(at, at + CHEAP_ITEMS)) visit(item)
    yield
  }
}

function* mapSteps<Item, Result>(items: readonly Item[], map: (item: Item) => Result): Generator<void, Result[], void> {
  const results: Result[] = []
  for (const item of items) {
    results.push(map(item))
    yield
  }
  return results
}

function run(): void {
  if (isRunning) return
  isRunning = true
  while (waiting.length > 0 && hasTime()) waiting.shift()?.()
  isRunning = false
}

function hasTime(): boolean {
  const nowMs = performance.now()
  if (endMs === null) {
    endMs = nowMs + BUDGET_MS
    setImmediate(endTurn)
  }
  return nowMs < endMs
}

/** An immediate can come right after the work that has set it. Only a second one is sure to follow the timers. */
function endTurn(): void {
  if (hasTime()) beginTurn()
  else setImmediate(beginTurn)
}

function beginTurn(): void {
  endMs = null
  run()
}
