/**
 * Tests instances before they get traffic, and keeps how long they took: the baseline of each route.
 *
 * Every node with the role tests for itself, so this needs no quorum, and includes the way to the instance.
 */

import { readFileSync } from 'node:fs'
import { isUdp } from '@hivemind/contracts'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import { admitsByName, instancesOf, targetPool } from '../routes/groups.ts'
import { FILES } from '../files.ts'
import type { Route } from '../routes/route.ts'
import type { Instance, Pools } from '../routes/instance.ts'
import { isWrongAnswer, measureInstance, medianOf } from './test-request.ts'

/** Instances that are tested at a time. */
const RUNNING_MAX = 16
/** After a test that has failed. */
const RETRY_MS = 2_000
/** The same for an instance that somebody waits to admit. */
const AWAITED_RETRY_MS = 400
/** One that was measured under load took too long, so it is measured again, and the shortest time counts. */
const REPEAT_MS = 600_000

const results = z.record(z.string(), z.object({
  /** Median of its times; null when it has not passed. */
  ms: z.number().nullable(),
  /** Why it did not pass the latest test; empty when it did. */
  problem: z.string(),
  /** Whether it has answered that, and not as one that still starts. */
  isWrong: z.boolean().default(false),
  /** When that ended, in milliseconds since 1970. */
  at: z.number()
}))
type Result = z.output<typeof results>[string]

/** A test of one instance for one route. */
interface Test {
  readonly route: Route
  readonly pool: string
  readonly instance: Instance
  /** What its result is known by. A changed test has no result yet. */
  readonly key: string
}

/** What is known about an instance of a route, for its users. */
export interface TestedInstance {
  readonly instance: string
  readonly node: string
  readonly ms: number | null
  readonly problem: string
}

type Measure = (instance: Instance, route: Route) => Promise<number>

export class InstanceTests {
  readonly #measure: Measure
  readonly #results: Map<string, Result>
  readonly #running = new Set<string>()
  #waiting: Test[] = []
  #isSaved = true

  constructor (measure: Measure = measureInstance) {
    this.#measure = measure
    this.#results = new Map(Object.entries(readResults()))
  }

  /**
   * The instances that may get traffic: those that have passed the tests of all routes to their pool, and those that
   * get traffic already, since a new or wrong test must not take it away.
   */
  admit (routes: readonly Route[], pools: Pools, present: Pools): Pools {
    const waiting = Map.groupBy(
      testsOf(routes, pools).filter(({ key }) => (this.#results.get(key)?.ms ?? null) === null), ({ pool }) => pool
    )
    if (waiting.size === 0) return pools
    return Object.fromEntries(Object.entries(pools).map(([pool, instances]) => {
      const untested = new Set(waiting.get(pool)?.map(({ instance }) => instance.id))
      const served = new Map(present[pool]?.map(({ id, name }) => [id, name]))
      const isServed = ({ id, name }: Instance): boolean =>
        served.has(id) && (name === undefined || (served.get(id) ?? name) === name)
      return [pool, instances.filter(instance => !untested.has(instance.id) || isServed(instance))]
    }))
  }

  /**
   * Begin the tests that are due, and save the results of earlier ones. An instance that has left its pool is tested
   * again when it returns.
   *
   * @param isComplete - whether all instances are known, so that the others are gone
   * @param passed - called when an instance has passed for the first time
   */
  run (routes: readonly Route[], pools: Pools, isComplete: boolean, passed: () => void): void {
    const tests = testsOf(routes, pools)
    if (isComplete) this.#forget(new Set(tests.map(({ key }) => key)))
    if (!this.#isSaved) this.#save()
    // The longest wait first: instances that cannot be reached would take all turns.
    const lastAt = ({ key }: Test): number => this.#results.get(key)?.at ?? 0
    this.#waiting = tests.filter(test => !this.#running.has(test.key) && this.#isDue(test))
      .sort((one, other) => lastAt(one) - lastAt(other))
    this.#begin(passed)
  }

  #begin (passed: () => void): void {
    while (this.#running.size < RUNNING_MAX) {
      const test = this.#waiting.shift()
      if (test === undefined) return
      this.#running.add(test.key)
      void this.#test(test).then(isFirst => {
        if (isFirst) passed()
        this.#begin(passed)
      })
    }
  }

  /** Results of the instances of a route. */
  resultsOf (route: Route, pools: Pools): readonly TestedInstance[] {
    return testsOf([route], pools).map(({ instance, key }) => {
      const { ms = null, problem = 'not tested yet' } = this.#results.get(key) ?? {}
      return { instance: instance.id, node: instance.node, ms, problem }
    })
  }

  /** Why instances have not passed the test of a route; empty when all have. */
  problemOf (route: Route, pools: Pools): string {
    const [first, ...others] = this.#resultsOfMembers(route, pools).filter(({ ms }) => ms === null)
    if (first === undefined) return ''
    return `${first.node} has not passed the test: ${first.problem}${others.length === 0 ? '' : `; ${others.length} more`}`
  }

  /** The baseline of a route: the median of its instances; null while none is measured. */
  baselineOf (route: Route, pools: Pools): number | null {
    const times = this.#resultsOfMembers(route, pools).flatMap(({ ms }) => ms === null ? [] : [ms])
    return route.test === '' ? null : medianOf(times)
  }

  /** Why an instance has not passed the test of a route; null when it has, or needs none. */
  verdictOf (
    route: Route,
    instance: Instance
  ): { readonly state: 'failed' | 'waiting', readonly problem: string } | null {
    const { ms = null, problem = 'not tested yet', isWrong = false } = this.#results.get(keyOf(route, instance)) ?? {}
    return ms !== null || !isTested(route) ? null : { state: isWrong ? 'failed' : 'waiting', problem }
  }

  /** Without the instances that groups keep from the route, such as those of a release that is being tried. */
  #resultsOfMembers (route: Route, pools: Pools): readonly TestedInstance[] {
    return this.resultsOf(route, { [targetPool(route)]: instancesOf(route, pools) })
  }

  #isDue ({ key, route }: Test): boolean {
    const result = this.#results.get(key)
    const retryMs = result?.ms === null && admitsByName(route) ? AWAITED_RETRY_MS : RETRY_MS
    return result === undefined || Date.now() - result.at >= (result.problem === '' ? REPEAT_MS : retryMs)
  }

  /** @returns whether the instance has passed for the first time */
  async #test ({ instance, route, key }: Test): Promise<boolean> {
    const known = this.#results.get(key)?.ms ?? null
    const result = await this.#measure(instance, route).then(
      ms => ({ ms: Math.min(ms, known ?? ms), problem: '', isWrong: false }),
      (error: Error) => ({
        ms: known, problem: `${route.test || 'connect'}: ${error.message}`.slice(0, 300), isWrong: isWrongAnswer(error)
      })
    )
    this.#running.delete(key)
    this.#results.set(key, { ...result, at: Date.now() })
    this.#isSaved = false
    return known === null && result.ms !== null
  }

  #forget (present: ReadonlySet<string>): void {
    for (const key of this.#results.keys()) if (!present.has(key) && this.#results.delete(key)) this.#isSaved = false
  }

  /** Not after each test: there may be thousands. */
  #save (): void {
    this.#isSaved = true
    replaceFileSync(FILES.baselines, JSON.stringify(Object.fromEntries(this.#results)), { durable: false })
  }
}

/** An instance that is admitted by name must at least take a connection before, where there are any. */
const isTested = (route: Route): boolean => route.test !== '' || (admitsByName(route) && !isUdp(route))

/** A guest may get the address of one that was removed, but not its result. */
const keyOf = (route: Route, { id, name }: Instance): string =>
  `${route.name} ${id} ${route.test}${admitsByName(route) ? ` ${name}` : ''}`

/** The tests of all instances, for each route that has one. */
const testsOf = (routes: readonly Route[], pools: Pools): readonly Test[] =>
  routes.filter(isTested).flatMap(route => {
    const pool = targetPool(route)
    return (pools[pool] ?? []).map(instance => ({ route, pool, instance, key: keyOf(route, instance) }))
  })

function readResults (): Readonly<Record<string, Result>> {
  try {
    return results.parse(JSON.parse(readFileSync(FILES.baselines, 'utf8')))
  } catch { return {} }
}
