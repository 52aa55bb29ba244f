/** The balancer of the model: it follows the groups of routes, tests instances, and sends requests to them. */
import { type GroupFigures, groupsFacts, type InstanceReport, type RouteGroup } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { listOf } from '../../src/state/snapshot.ts'
import type { Container } from './node.ts'

const groupsOf = ({ definition }: ResourceRow): readonly RouteGroup[] => listOf(definition['groups'])
const nameOf = ({ row }: Container): string => row.id.toLowerCase()

const offers = ({ row }: Container, route: ResourceRow): boolean =>
  listOf<{ name: string }>(row.definition['services']).some(
    ({ name }) => listOf(route.definition['to'])[0] === `service:${name}`
  )

/** Longer than the shortest watch. */
const VERY_SLOW_MS = 10_000

export class ModelBalancer {
  routes: readonly ResourceRow[] = []
  facts: Readonly<Record<string, unknown>> = {}
  /** How long a request stays open. */
  requestMs = 300
  /** Requests by revision. */
  readonly served = new Map<string, number>()
  /** The requests that found no instance and could not wait, or were still open when their instance was stopped. */
  failed = 0
  /** Nodes whose instances get neither a test nor requests. */
  readonly spares = new Set<string>()
  /** Why it leaves a route out; empty if it does not. */
  refusalOf: (route: ResourceRow) => string = () => ''
  readonly #figures = new Map<string, GroupFigures>()
  /** Requests at very slow instances. They are counted when they end. */
  #pending: Array<{ readonly key: string; readonly one: Container; readonly at: number }> = []
  readonly #busyUntil = new Map<Container, number>()

  #stateOf(one: Container, route: ResourceRow, now: number): InstanceReport['state'] {
    if (!one.answers(now) || one.behaviour === 'unhealthy') return 'waiting'
    if (this.spares.has(one.row.parent)) return 'draining'
    if (one.behaviour === 'fails-test' && route.definition['test'] !== '') return 'failed'
    const isListed = groupsOf(route).some(({ weight, instances }) => weight > 0 && instances?.includes(nameOf(one)))
    return isListed ? 'serving' : 'ready'
  }

  send(requests: number, containers: readonly Container[], now: number, random: () => number): void {
    for (const [one, until] of this.#busyUntil) {
      if (until > now && one.signalledAt !== null) this.failed++
      if (until <= now || one.signalledAt !== null) this.#busyUntil.delete(one)
    }
    for (const { key, one, at } of this.#pending) if (at <= now) this.#count(key, one, now, false)
    this.#pending = this.#pending.filter(({ at }) => at > now)
    for (const route of this.routes) {
      const serving = containers.filter(one => offers(one, route) && this.#stateOf(one, route, now) === 'serving')
      const groups = groupsOf(route)
        .map(group => ({ ...group, own: serving.filter(one => group.instances?.includes(nameOf(one))) }))
        .filter(({ own, weight }) => own.length > 0 && weight > 0)
      for (let sent = 0; sent < requests; sent++) {
        let left = random() * groups.reduce((sum, { weight }) => sum + weight, 0)
        const group = groups.find(({ weight }) => {
          left -= weight
          return left < 0
        })
        const one = group?.own[Math.floor(random() * group.own.length)]
        const key = `${route.id} ${group?.name}`
        if (one === undefined) this.failed += Number(route.definition['hold'] !== true)
        else if (one.behaviour === 'very-slow') this.#pending.push({ key, one, at: now + VERY_SLOW_MS })
        else this.#count(key, one, now, random() < 0.2)
      }
    }
  }

  #count(key: string, one: Container, now: number, isUnlucky: boolean): void {
    const { requests = 0, errors = 0 } = this.#figures.get(key) ?? {}
    const medianMs = one.behaviour.endsWith('slow') ? 400 : 20
    const isError = one.behaviour === 'errors' && isUnlucky
    this.#figures.set(key, { requests: requests + 1, errors: errors + Number(isError), medianMs, p90Ms: medianMs })
    this.served.set(one.revision, (this.served.get(one.revision) ?? 0) + 1)
    this.#busyUntil.set(one, now + this.requestMs)
  }

  report(containers: readonly Container[], now: number): void {
    this.facts = Object.fromEntries(
      this.routes.flatMap(route =>
        groupsFacts({
          id: route.id,
          version: route.version,
          refusal: this.refusalOf(route),
          groups: Object.fromEntries(
            groupsOf(route).flatMap(({ name }) => {
              const figures = this.#figures.get(`${route.id} ${name}`)
              return figures === undefined ? [] : [[name, figures]]
            })
          ),
          instances: Object.fromEntries(
            containers
              .filter(one => one.startedAt !== null && offers(one, route))
              .map(one => {
                const state = this.#stateOf(one, route, now)
                const open =
                  Number(state !== 'serving' && this.#busyUntil.has(one)) +
                  this.#pending.filter(request => request.one === one).length
                return [
                  nameOf(one),
                  { state, open, problem: state === 'failed' ? 'status 500' : '', lastTest: one.lastTest }
                ]
              })
          )
        })
      )
    )
  }
}
