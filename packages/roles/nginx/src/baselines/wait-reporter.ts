/** Reads response times from nginx, and publishes those of the services that the role `fleet` scales. */

import { publishFacts, WAITS } from '@hivemind/contracts'
import { targetPool } from '../groups/membership.ts'
import { CpuLoad } from '../monitoring/cpu-load.ts'
import { askNginx } from '../nginx/control-client.ts'
import { poolOf } from '../routes/target.ts'
import { instancesOf, type Pools, type ProxyContext, type View } from '../view.ts'
import type { InstanceTests } from './instance-tests.ts'
import { AnswerWindow, type ScaledService, serviceReports } from './wait-reports.ts'

interface Taken { readonly counts: Readonly<Record<string, number>>, readonly open: Readonly<Record<string, number>> }

/** An instance that the groups of no route admit takes no load, so it does not count. Pure. */
export function scaledService (
  name: string, view: Pick<View, 'routes' | 'draining'>, pools: Pools, tests: Pick<InstanceTests, 'baselineOf'>
): ScaledService {
  const pool = poolOf([{ type: 'service', service: name, base: null }])
  const own = view.routes.filter(route => targetPool(route) === pool)
  const routes = own.map(route => ({ name: route.name, baselineMs: tests.baselineOf(route, pools) }))
  const serving = new Map(own.flatMap(route => instancesOf(route, pools)).map(one => [one.id, one]))
  return { name, routes, instances: [...serving.values(), ...view.draining[pool] ?? []] }
}

export class WaitReporter {
  readonly #answers = new AnswerWindow()
  readonly #cpu = new CpuLoad()

  /** @param pools - the instances that get traffic */
  async report ({ view, publish }: ProxyContext, pools: Pools, tests: InstanceTests): Promise<void> {
    if (view.scaled === null && !view.isCpuWatched) return publishFacts({ publish }, WAITS, null)
    const services = (view.scaled ?? []).map(name => scaledService(name, view, pools, tests))
    const ids = services.flatMap(({ instances }) => instances.map(({ id }) => id))
    const { counts, open } = JSON.parse((await askNginx('PUT', '/waits', JSON.stringify(ids))).text) as Taken
    this.#answers.add(counts, performance.now())
    const cpuPercent = view.isCpuWatched ? this.#cpu.percent() : null
    publishFacts({ publish }, WAITS, {
      at: Date.now(),
      services: serviceReports(services, this.#answers, open),
      ...(cpuPercent === null ? {} : { cpuPercent })
    })
  }
}
