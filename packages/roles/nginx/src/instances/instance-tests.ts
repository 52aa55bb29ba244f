/**
 * Tests instances before they get traffic, and remembers their response times. The median of these times is the
 * baseline of a route, by which the role `fleet` recognises that the route is slow.
 *
 * Every balancer tests for itself. So the tests need no quorum, and include the network path to the instance.
 */

import { readFileSync } from 'node:fs'
import { isUdp, type TestResult } from '@hivemind/contracts'
import { replaceIfSpace } from '@hivemind/system'
import * as z from 'zod'
import { FILES } from '../files.ts'
import { admitsByName, instancesOf, targetPool } from '../routes/groups.ts'
import type { Instance, Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { isWrongAnswer, measureInstance, medianOf } from './test-request.ts'

/** Instances that are tested at a time. */
const RUNNING_MAX = 16
/** The delay before a failed test is repeated. */
const RETRY_MS = 2_000
/** The delay is shorter for an instance that a rollout is waiting for. */
const AWAITED_RETRY_MS = 400
/** An instance may have been under load during its test. So the test is repeated, and the shortest time counts. */
const REPEAT_MS = 600_000

const results = z.record(
  z.string(),
  z.object({
    /** The median response time; null if the instance has never passed. */
    ms: z.number().nullable(),
    /** Why it did not pass the latest test; empty when it did. */
    problem: z.string(),
    /** Whether the instance gave a wrong answer. Otherwise it may only be starting. */
    isWrong: z.boolean().default(false),
    /** The round that the deployer had asked for when the latest test began. */
    round: z.string().optional(),
    /** When the latest test ended, in milliseconds since 1970. */
    at: z.number()
  })
)
type Result = z.output<typeof results>[string]

/** A test of one instance for one route. */
interface Test {
  readonly route: Route
  readonly pool: string
  readonly instance: Instance
  /** The key of the result. It contains the test request, so a changed test has no result yet. */
  readonly key: string
}

/** The result of one instance, as `route show` prints it. */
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
  #finished = 0

  constructor(measure: Measure = measureInstance) {
    this.#measure = measure
    this.#results = new Map(Object.entries(readResults()))
  }

  /**
   * The instances that may get traffic: those that have passed the tests of all routes to their pool, and those that
   * get traffic already, since a new or wrong test must not take it away.
   */
  admit(routes: readonly Route[], pools: Pools, present: Pools): Pools {
    const waiting = Map.groupBy(
      testsOf(routes, pools).filter(({ key }) => (this.#results.get(key)?.ms ?? null) === null),
      ({ pool }) => pool
    )
    if (waiting.size === 0) return pools
    return Object.fromEntries(
      Object.entries(pools).map(([pool, instances]) => {
        const untested = new Set(waiting.get(pool)?.map(({ instance }) => instance.id))
        const served = new Map(present[pool]?.map(({ id, name }) => [id, name]))
        const isServed = ({ id, name }: Instance): boolean =>
          served.has(id) && (name === undefined || (served.get(id) ?? name) === name)
        return [pool, instances.filter(instance => !untested.has(instance.id) || isServed(instance))]
      })
    )
  }

  /**
   * Begin the tests that are due, and save the results of earlier ones. An instance that has left its pool is tested
   * again when it returns.
   *
   * @param isComplete - whether all instances are known, so that the others are gone
   * @param passed - called when an instance has passed for the first time
   */
  run(routes: readonly Route[], pools: Pools, isComplete: boolean, passed: () => void): void {
    const tests = testsOf(routes, pools)
    if (isComplete) this.#forget(new Set(tests.map(({ key }) => key)))
    if (!this.#isSaved) this.#save()
    // The instance that has waited longest goes first. Otherwise unreachable instances would occupy all slots.
    const lastAt = ({ key }: Test): number => this.#results.get(key)?.at ?? 0
    this.#waiting = tests
      .filter(test => !this.#running.has(test.key) && this.#isDue(test))
      .sort((one, other) => lastAt(one) - lastAt(other))
    this.#begin(passed)
  }

  #begin(passed: () => void): void {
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

  /** How many tests have ended. */
  get finished(): number {
    return this.#finished
  }

  /** Whether an instance waits for the end of its first test. */
  get isPending(): boolean {
    return [...this.#running, ...this.#waiting.map(({ key }) => key)].some(key => !this.#results.has(key))
  }

  /** Results of the instances of a route. */
  resultsOf(route: Route, pools: Pools): readonly TestedInstance[] {
    return testsOf([route], pools).map(({ instance, key }) => {
      const { ms = null, problem = 'not tested yet' } = this.#results.get(key) ?? {}
      return { instance: instance.id, node: instance.node, ms, problem }
    })
  }

  /** Why instances have not passed the test of a route; empty when all have. */
  problemOf(route: Route, pools: Pools): string {
    const [first, ...others] = this.#resultsOfMembers(route, pools).filter(({ ms }) => ms === null)
    if (first === undefined) return ''
    return `${first.node} has not passed the test: ${first.problem}${others.length === 0 ? '' : `; ${others.length} more`}`
  }

  /** The instances behind NAT that were tested, and have never answered. */
  unreachedBehindNat(route: Route, pools: Pools): readonly Instance[] {
    return instancesOf(route, pools).filter(instance => {
      const result = instance.nat && this.#results.get(keyOf(route, instance))
      return result !== undefined && result.ms === null && !result.isWrong
    })
  }

  /** The baseline of a route: the median of its instances; null while none is measured. */
  baselineOf(route: Route, pools: Pools): number | null {
    const times = this.#resultsOfMembers(route, pools).flatMap(({ ms }) => (ms === null ? [] : [ms]))
    return route.test === '' ? null : medianOf(times)
  }

  /** Why an instance has not passed the test of a route; null when it has, or needs none. */
  verdictOf(
    route: Route,
    instance: Instance
  ): { readonly state: 'failed' | 'waiting'; readonly problem: string } | null {
    const { ms = null, problem = 'not tested yet', isWrong = false } = this.#results.get(keyOf(route, instance)) ?? {}
    return ms !== null || !isTested(route, instance) ? null : { state: isWrong ? 'failed' : 'waiting', problem }
  }

  /** The latest test of an instance; null unless it belongs to a round, or has failed after an earlier one passed. */
  lastTestOf(route: Route, instance: Instance): TestResult | null {
    const { ms = null, round = '', problem = '' } = this.#results.get(keyOf(route, instance)) ?? {}
    return round !== '' || (ms !== null && problem !== '') ? { round, problem } : null
  }

  /** The results of the instances in the route's groups. A release that is only being tried does not count. */
  #resultsOfMembers(route: Route, pools: Pools): readonly TestedInstance[] {
    return this.resultsOf(route, { [targetPool(route)]: instancesOf(route, pools) })
  }

  #isDue({ key, route, instance: { round } }: Test): boolean {
    const result = this.#results.get(key)
    if (round !== undefined && round !== result?.round) return true
    const retryMs = result?.ms === null && admitsByName(route) ? AWAITED_RETRY_MS : RETRY_MS
    return result === undefined || Math.abs(Date.now() - result.at) >= (result.problem === '' ? REPEAT_MS : retryMs)
  }

  /** @returns whether the instance has passed for the first time */
  async #test({ instance, route, key }: Test): Promise<boolean> {
    const known = this.#results.get(key)?.ms ?? null
    const result = await this.#measure(instance, route).then(
      ms => ({ ms: Math.min(ms, known ?? ms), problem: '', isWrong: false }),
      (error: Error) => ({
        ms: known,
        problem: `${route.test || 'connect'}: ${error.message}`.slice(0, 300),
        isWrong: isWrongAnswer(error)
      })
    )
    this.#running.delete(key)
    this.#finished++
    this.#results.set(key, { ...result, round: instance.round, at: Date.now() })
    this.#isSaved = false
    return known === null && result.ms !== null
  }

  #forget(present: ReadonlySet<string>): void {
    for (const key of this.#results.keys()) if (!present.has(key) && this.#results.delete(key)) this.#isSaved = false
  }

  /** There may be thousands of results, so they are saved once in each `run`, and not after each test. */
  #save(): void {
    this.#isSaved = replaceIfSpace(FILES.baselines, JSON.stringify(Object.fromEntries(this.#results)))
  }
}

/**
 * Even without `--test`, an instance must first accept a connection if it is behind NAT or admitted by name. UDP has no
 * connections.
 */
const isTested = (route: Route, { nat }: Instance): boolean =>
  nat !== undefined || route.test !== '' || (admitsByName(route) && !isUdp(route))

/** A new guest may get the address of a removed one. The key has its name, so that it does not inherit the result. */
const keyOf = (route: Route, { id, name }: Instance): string =>
  `${route.name} ${id} ${route.test}${admitsByName(route) ? ` ${name}` : ''}`

/** The tests of all instances, for each route that has one. */
const testsOf = (routes: readonly Route[], pools: Pools): readonly Test[] =>
  routes.flatMap(route => {
    const pool = targetPool(route)
    return (pools[pool] ?? [])
      .filter(instance => isTested(route, instance))
      .map(instance => ({ route, pool, instance, key: keyOf(route, instance) }))
  })

function readResults(): Readonly<Record<string, Result>> {
  try {
    return results.parse(JSON.parse(readFileSync(FILES.baselines, 'utf8')))
  } catch {
    return {}
  }
}
