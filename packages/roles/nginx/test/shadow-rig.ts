/** A real nginx with the shadows of one balancer, and reports as the cluster would merge them. */
import { setTimeout as delay } from 'node:timers/promises'
import { SHADOW_TALLIES, type ShadowReport, shadowReport } from '@hivemind/contracts'
import { targetPool } from '../src/routes/groups.ts'
import type { Instance } from '../src/routes/instance.ts'
import type { Route } from '../src/routes/route.ts'
import { readShadow, type SelectedShadow } from '../src/selection/shadows.ts'
import { Shadows } from '../src/shadow/shadows.ts'
import { TapQueue } from '../src/taps/tap-queue.ts'
import { Nginx } from './nginx.ts'

const MEMBERS = [{ id: 'a', name: 'a', reachable: true, publishes: [SHADOW_TALLIES.name] }]

export class ShadowRig {
  readonly nginx = new Nginx()
  readonly taps = new TapQueue()
  readonly shadows = new Shadows(this.taps)
  readonly #selected = new Map<string, SelectedShadow>()
  readonly #pools: Record<string, readonly Instance[]> = {}
  #routes: readonly Route[] = []
  #facts: Readonly<Record<string, unknown>> = {}

  async start(routes: readonly Route[]): Promise<void> {
    this.#routes = routes
    await this.nginx.start(routes)
  }

  async setOld(route: Route, instances: readonly Instance[]): Promise<void> {
    this.#pools[targetPool(route)] = instances
    await this.nginx.putInstances(this.#pools)
  }

  /** Create or change the shadow of a route, and wait until nginx follows it. */
  async shadow(route: Route, offered: readonly Instance[], settings: object = {}): Promise<void> {
    const definition = { route: route.name, to: ['service:next'], until: '2999-01-01T00:00:00Z', ...settings }
    const version = (this.#selected.get(route.name)?.version ?? 0) + 1
    const shadow = readShadow({ id: `R-${route.name}`, name: route.name, version, definition })
    if (typeof shadow === 'string') throw new Error(shadow)
    const report = shadowReport(shadow, { members: MEMBERS, feeds: [] })
    this.#selected.set(route.name, { ...shadow, offered, hasOtherWriters: false, report })
    await this.until(route, ({ behind, problems }) => behind.length === 0 && !problems.join().includes('being tested'))
    // Workers read the taps again after 10 ms.
    await delay(20)
  }

  remove(route: Route): void {
    this.#selected.delete(route.name)
    this.#follow()
  }

  report(route: Route): ShadowReport {
    this.#follow()
    this.shadows.publish({
      publish: (_, facts) => {
        this.#facts = facts
      }
    })
    const feeds = [{ topic: SHADOW_TALLIES.name, origin: 'a', facts: this.#facts }]
    return shadowReport(this.#selected.get(route.name) as SelectedShadow, { members: MEMBERS, feeds })
  }

  async until(route: Route, isReached: (report: ShadowReport) => boolean): Promise<ShadowReport> {
    for (; ; await delay(50)) {
      const report = this.report(route)
      if (isReached(report)) return report
    }
  }

  async stop(): Promise<void> {
    this.shadows.stop()
    await this.nginx.stop()
  }

  #follow(): void {
    this.shadows.follow(
      { routes: this.#routes, shadows: [...this.#selected.values()] },
      () => this.#pools,
      () => null
    )
  }
}
