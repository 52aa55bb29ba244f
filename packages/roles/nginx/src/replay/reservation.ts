/**
 * Reserves an instance for a calibration. All balancers then send users to other instances, and report whether those
 * users suffer from it.
 *
 * A reservation is a lease: it is renewed by a broadcast, and expires soon after that stops. So no crash leaves one
 * behind.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { Receive } from '@hivemind/role'
import * as z from 'zod'
import type { Config } from '../config.ts'
import { askNginx } from '../control/client.ts'
import { instancesOf } from '../routes/groups.ts'
import type { Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import type { ProxyContext, View } from '../view.ts'
import { type Reading, UserWatch } from './user-watch.ts'

const ASKED = 'route-reserve'
const ANSWERED = 'route-reserved'
export const reservationTopics = [ASKED, ANSWERED]

const RENEW_MS = 500
const RESERVED_SECONDS = 10
/** If a balancer is silent for this long, the load stops, which is before the reservation expires at that balancer. */
const SILENT_MS = 7_000
/** How long the instance may take to finish the requests that it had when it was reserved. */
const DRAIN_MS = 30_000
/** The load begins when each balancer has reported this often that it has no open request at the instance. */
const QUIET_REPORTS = 4
/** The expiry of a reservation that its owner has ended. Unlike one that has run out, it cannot be renewed. */
const ENDED = 0

const question = z.object({ id: z.uuid(), instance: z.string().max(300), isOver: z.boolean() })
const answer = z.object({ id: z.uuid(), open: z.number(), harm: z.string().max(500) })

/** What a balancer has reported last. */
interface Report {
  readonly atMs: number
  readonly quiet: number
  readonly harm: string
}

export const routesUsing = (instance: string, routes: readonly Route[], pools: Pools): readonly Route[] =>
  routes.filter(route => instancesOf(route, pools).some(({ id }) => id === instance))

export class Reservations {
  readonly #poolsOf: (view: View) => Pools
  /** The reservation that this balancer obeys, whichever node has made it. */
  #followed: { readonly id: string; readonly watch: UserWatch; untilMs: number } | null = null
  /** The reservation that this node has made, with the latest report of each balancer. */
  #own: { readonly id: string; readonly reports: Map<string, Report> } | null = null

  constructor(poolsOf: (view: View) => Pools) {
    this.#poolsOf = poolsOf
  }

  readonly receives: Readonly<Record<string, Receive<Config, View>>> = {
    [ASKED]: async (value, from, { view, broadcast }) => {
      if (!view.balancers.some(({ name }) => name === from.name)) return
      const asked = question.parse(value)
      const report = await this.#follow(asked, view)
      if (report !== null) await broadcast(ANSWERED, { id: asked.id, ...report })
    },
    [ANSWERED]: (value, { name }) => {
      const { id, open, harm } = answer.parse(value)
      if (this.#own?.id !== id) return
      const { quiet = 0, harm: earlier = '' } = this.#own.reports.get(name) ?? {}
      this.#own.reports.set(name, { atMs: performance.now(), quiet: quiet + Number(open === 0), harm: earlier || harm })
    }
  }

  async #follow(
    { id, instance, isOver }: z.output<typeof question>,
    view: View
  ): Promise<{ readonly open: number; readonly harm: string } | null> {
    const nowMs = performance.now()
    if (this.#followed?.id !== id) {
      if (isOver) return null
      if (nowMs < (this.#followed?.untilMs ?? 0))
        return { open: 0, harm: 'another calibration is running, or has just finished' }
      this.#followed = { id, watch: new UserWatch(), untilMs: Infinity }
    }
    const followed = this.#followed
    // A renewal may arrive after the message that ended the reservation.
    if (followed.untilMs === ENDED) return null
    followed.untilMs = isOver ? ENDED : nowMs + RESERVED_SECONDS * 1_000
    const routes = routesUsing(instance, view.routes, this.#poolsOf(view))
    // A client of a sticky route would lose its session if it were moved, so then the instance is only watched.
    const seconds = isOver ? 0 : routes.some(({ sticky }) => sticky !== 'none') ? undefined : RESERVED_SECONDS
    const body = JSON.stringify({ instance, seconds, routes: routes.map(({ name }) => name) })
    const reading = JSON.parse((await askNginx('PUT', '/reservation', body)).text) as Reading
    return isOver ? null : { open: reading.open, harm: followed.watch.harmIn(reading) }
  }

  /**
   * Reserve an instance until `stop` is aborted. If users are harmed, this method aborts `stop` with an error.
   *
   * @returns `drained` resolves when the load may begin, and `ended` when the balancers have been told of the end
   */
  reserve(instance: string, context: ProxyContext, stop: AbortController) {
    const own = { id: randomUUID(), reports: new Map<string, Report>() }
    const startMs = performance.now()
    const { signal } = stop
    const busy = (): readonly string[] =>
      context.view.balancers.map(({ name }) => name).filter(name => (own.reports.get(name)?.quiet ?? 0) < QUIET_REPORTS)
    const renew = async (): Promise<void> => {
      while (!signal.aborted) {
        await context.broadcast(ASKED, { id: own.id, instance, isOver: false })
        await delay(RENEW_MS, undefined, { signal })
        const problem = this.#danger(instance, own.reports, startMs, context.view)
        if (problem !== null) throw new Error(problem)
      }
    }
    const drain = async (): Promise<void> => {
      while (busy().length > 0) {
        if (performance.now() - startMs > DRAIN_MS)
          throw new Error(`the instance still has user requests or websockets, from ${busy().join(', ')}`)
        await delay(20)
        signal.throwIfAborted()
      }
      const problem = this.#danger(instance, own.reports, startMs, context.view)
      if (problem !== null) throw new Error(problem)
    }
    this.#own = own
    const ended = renew()
      .catch((error: unknown) => stop.abort(error))
      .then(async () => {
        // If this message is lost, the reservation expires a little later.
        await context.broadcast(ASKED, { id: own.id, instance, isOver: true }).catch(() => {})
      })
    return { drained: drain(), ended }
  }

  /** Why the load must end; null while it may go on. */
  #danger(instance: string, reports: ReadonlyMap<string, Report>, startMs: number, view: View): string | null {
    const [node, report] = [...reports].find(([, { harm }]) => harm !== '') ?? []
    if (report !== undefined) return `${report.harm}, says ${node}`
    const silent = view.balancers.find(
      ({ name }) => performance.now() - (reports.get(name)?.atMs ?? startMs) > SILENT_MS
    )
    if (silent !== undefined) return `the balancer ${silent.name} is not responding, and may send users to the instance`
    const isServed = Object.values(this.#poolsOf(view)).some(instances => instances.some(({ id }) => id === instance))
    return isServed ? null : 'the instance has left its service, or fails its check'
  }
}
