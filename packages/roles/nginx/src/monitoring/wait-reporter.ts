/**
 * Publishes the measurements by which the role `fleet` scales its pools: the response times that nginx has counted, and
 * the CPU load of this machine.
 */

import { cpus } from 'node:os'
import { publishFacts, WAITS } from '@hivemind/contracts'
import { askNginx } from '../control/client.ts'
import type { InstanceTests } from '../instances/instance-tests.ts'
import { instancesOf, targetPool } from '../routes/groups.ts'
import type { Pools } from '../routes/instance.ts'
import { poolNameOf } from '../routes/target.ts'
import type { ProxyContext, View } from '../view.ts'
import { AnswerWindow, type ScaledService, serviceReports, waitFacts } from './wait-reports.ts'

interface WaitCounts {
  readonly counts: Readonly<Record<string, number>>
  readonly open: Readonly<Record<string, number>>
}

/** The routes and instances of a service. An instance outside all groups takes no load, so it is left out. Pure. */
export function scaledService(
  name: string,
  view: Pick<View, 'routes' | 'draining'>,
  pools: Pools,
  tests: Pick<InstanceTests, 'baselineOf'>
): ScaledService {
  const pool = poolNameOf([{ type: 'service', service: name, base: null }])
  const own = view.routes.filter(route => targetPool(route) === pool)
  const routes = own.map(route => ({ name: route.name, baselineMs: tests.baselineOf(route, pools) }))
  const serving = new Map(own.flatMap(route => instancesOf(route, pools)).map(one => [one.id, one]))
  return { name, routes, instances: [...serving.values(), ...(view.draining[pool] ?? [])] }
}

export class WaitReporter {
  readonly #answers = new AnswerWindow()
  readonly #cpu = new CpuLoad()
  #isWithdrawn = false

  /** @param pools - the instances that get traffic */
  async report({ view, publish }: ProxyContext, pools: Pools, tests: InstanceTests): Promise<void> {
    const isUnneeded = view.scaled === null && !view.isCpuWatched
    if (isUnneeded && !this.#isWithdrawn) publishFacts({ publish }, WAITS, null)
    this.#isWithdrawn = isUnneeded
    if (isUnneeded) return
    const services = (view.scaled ?? []).map(name => scaledService(name, view, pools, tests))
    const ids = services.flatMap(({ instances }) => instances.map(({ id }) => id))
    const { counts, open } = JSON.parse((await askNginx('PUT', '/waits', JSON.stringify(ids))).text) as WaitCounts
    this.#answers.add(counts, performance.now())
    const cpuPercent = view.isCpuWatched ? this.#cpu.percent() : null
    const facts = waitFacts({
      at: Date.now(),
      services: serviceReports(services, this.#answers, open),
      ...(cpuPercent === null ? {} : { cpuPercent })
    })
    publish(WAITS.name, facts)
  }
}

const WINDOW_MS = 30_000

export interface CpuTimes {
  readonly idle: number
  readonly all: number
}

function readTimes(): CpuTimes {
  const times = cpus().map(({ times }) => times)
  const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)
  return { idle: sum(times.map(({ idle }) => idle)), all: sum(times.flatMap(one => Object.values(one))) }
}

export class CpuLoad {
  #readings: ReadonlyArray<CpuTimes & { readonly ms: number }> = []

  /** @returns the average CPU load over the last half minute; null at the first call */
  percent(times = readTimes(), ms = performance.now()): number | null {
    this.#readings = [...this.#readings.filter(reading => ms - reading.ms <= WINDOW_MS), { ...times, ms }]
    const [first = times] = this.#readings
    const all = times.all - first.all
    return all > 0 ? Math.min(100, Math.max(0, Math.round(100 - (100 * (times.idle - first.idle)) / all))) : null
  }
}
