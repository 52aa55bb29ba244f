/**
 * Enforces the target rule (`routes/target-rule.ts`) on this node: withholds closed addresses from nginx, and reports
 * the routes that lead to them.
 */
import { APPLICATION_TAG, matchText } from '@hivemind/contracts'
import type { Problem, ResourceRow } from '@hivemind/role'
import type { Endpoint } from '@hivemind/system'
import { problem } from '../problem-types/index.ts'
import type { Pools } from '../routes/instance.ts'
import { uniqueKeyOf } from '../routes/match.ts'
import { isDeployed, shields } from '../routes/protection.ts'
import type { Route } from '../routes/route.ts'
import {
  closedProblem,
  closedServiceOf,
  closedServiceText,
  guardedChanges,
  type NamedServer,
  permitFor,
  serversOf,
  serviceProblem,
  type TargetRule,
  type Targets
} from '../routes/target-rule.ts'
import { isAdminsRoute, supportsAdminTargets, TargetRuleMigration } from '../stored.ts'
import type { ProxyContext, View } from '../view.ts'

export interface GuardSources {
  readonly addressesOf: (host: string) => readonly string[]
  /** The instances that nginx has, even if an earlier process of the role sent them. */
  readonly sent: () => Pools
}

/** A closed address behind a target that no admin has chosen. */
interface Closed {
  readonly server: NamedServer
  readonly endpoint: Endpoint
  readonly why: string
  readonly isServed: boolean
}

export interface RouteWrite {
  /** With the name, tags and keys that it gets. */
  readonly row: ResourceRow
  /** As it is stored; undefined for a new route. */
  readonly before: Route | undefined
  /** Undefined for a removal. */
  readonly after: Route | undefined
}

export type GuardedView = Pick<View, 'routes' | 'unserved' | 'targetRule'>

/** The stored route, unless the write only tunes it. */
function changedRoute({ row, before, after }: RouteWrite, routes: readonly Route[]): readonly Route[] {
  if (before === undefined || isDeployed(row)) return []
  // With the tag of an application, the deployer would remove the route. Without its key, a twin could displace it.
  const stays = after !== undefined && row.tags[APPLICATION_TAG] === undefined && row.keys.includes(uniqueKeyOf(before))
  const isRenamed = routes.some(({ id, name }) => id === row.id && name !== row.name)
  return stays && !isRenamed && guardedChanges(after, before).length === 0 ? [] : [before]
}

/** The routes whose host and path a new or moved route takes. */
function displacedRoutes({ row, before, after }: RouteWrite, routes: readonly Route[]): readonly Route[] {
  if (after === undefined || (before !== undefined && matchText(before) === matchText(after))) return []
  return routes.filter(route => route.id !== row.id && matchText(route) === matchText(after))
}

/** A route to a closed service works for any author. Unless it is the application's own, it is reported. */
export function unconfirmedService(
  route: Route,
  view: Pick<View, 'applications' | 'canConfirmServices' | 'targetRule'>
): Problem | undefined {
  const closed = view.canConfirmServices ? closedServiceOf(route, view.targetRule) : undefined
  if (closed === undefined || route.adminTargets?.includes(closed.text) === true) return undefined
  if (view.applications[route.id]?.application === closed.application) return undefined
  const found = { route, target: closed.text, why: closedServiceText(closed) }
  return problem('target-unconfirmed', `route/${route.name}`, found, { followsSettings: true })
}

export class TargetGuard {
  readonly #sources: GuardSources
  readonly #migration = new TargetRuleMigration()

  constructor(sources: GuardSources) {
    this.#sources = sources
  }

  /** Why this node does not connect to an address for an operator; null if it does. */
  refusal(endpoint: Endpoint, rule: TargetRule): string | null {
    const problem = closedProblem(endpoint, rule)
    return problem === null || this.#migration.tolerates(endpoint, rule, this.#sources.sent()) ? null : problem
  }

  /**
   * Why an operator must not change a route or shadow; null if the change is allowed. An admin has chosen a closed
   * target together with what protects it, such as the password and the path.
   */
  changeProblem(after: Targets, before: Targets | undefined, rule: TargetRule): string | null {
    const problem = serviceProblem(after, before, rule)
    if (problem !== null) return problem
    // The deployer would lead its route back to the service, and keep what an operator had changed meanwhile.
    const left = before && closedServiceOf(before, rule)
    const why = left === undefined ? this.#whyClosed(after, rule) : closedServiceText(left)
    const fields = why === undefined ? [] : guardedChanges(after, before)
    return fields.length === 0 ? null : `only an admin may change ${fields.join(', ')}, since the target ${why}`
  }

  /**
   * Why an operator must not write or remove a route; null if that is allowed. An admin's route that shields a path of
   * a closed target stays as it is, wherever it leads itself, and no other route takes its place. Operators may take
   * back the rules that they have set.
   */
  shieldProblem(write: RouteWrite, view: GuardedView): string | null {
    // A route that is left out now is served again as soon as its twin is removed.
    const routes = [...view.routes, ...view.unserved]
    const touched = [...changedRoute(write, routes), ...displacedRoutes(write, routes)].filter(isAdminsRoute)
    for (const shield of touched) {
      for (const general of routes) {
        const why = this.#whyClosed(general, view.targetRule)
        if (why === undefined || !shields(shield, general)) continue
        return (
          `only an admin may change or remove ${matchText(shield)}, since it protects a path of ` +
          `${matchText(general)}, whose target ${why}`
        )
      }
    }
    return null
  }

  /** Why a service, or a server that an admin has chosen, is closed to operators; undefined if no target is. */
  #whyClosed(targets: Targets, rule: TargetRule): string | undefined {
    const service = closedServiceOf(targets, rule)
    if (service !== undefined) return closedServiceText(service)
    const [why] = serversOf(targets)
      .filter(({ isExempt }) => isExempt)
      .flatMap(({ host: name, port }) => {
        const hosts = this.#sources.addressesOf(name)
        return hosts.length === 0
          ? `${name} may be a closed address, but this node has not resolved it`
          : hosts.flatMap(host => closedProblem({ host, port }, rule) ?? [])
      })
    return why
  }

  /** Take the next step towards enforcing the rule, if this node does not enforce it yet. */
  async update({ routes, targetRule: rule }: View, context: ProxyContext): Promise<void> {
    const toleratedOf = (route: Route): readonly string[] =>
      this.#closedOf(route, rule)
        .filter(({ server, isServed }) => isServed && server.isExempt !== true)
        .map(({ server }) => server.text)
    await this.#migration.advance(routes, rule, toleratedOf, context)
  }

  /** @returns undefined for a route that leads to no closed address, or only by the choice of an admin */
  problemOf(route: Route, rule: TargetRule): Problem | undefined {
    const all = this.#closedOf(route, rule)
    const found = all.find(({ isServed }) => !isServed) ?? all[0]
    if (found === undefined) return undefined
    const {
      server: { text },
      endpoint,
      isServed
    } = found
    // An admin who approves a name approves all of its addresses.
    const why = [...new Set(all.filter(({ server }) => server.text === text).map(one => one.why))].join(', and ')
    const closed = { route, target: text, why, permit: permitFor(endpoint), isUpgrading: !supportsAdminTargets(rule) }
    const type = isServed ? 'target-unconfirmed' : 'target-refused'
    return problem(type, `route/${route.name}`, closed, { followsSettings: true })
  }

  #closedOf(route: Route, rule: TargetRule): readonly Closed[] {
    return serversOf(route)
      .filter(({ text }) => route.adminTargets?.includes(text) !== true)
      .flatMap(server =>
        this.#sources.addressesOf(server.host).flatMap(host => {
          const endpoint = { host, port: server.port }
          const why = closedProblem(endpoint, rule)
          return why === null
            ? []
            : [{ server, endpoint, why, isServed: server.isExempt || this.refusal(endpoint, rule) === null }]
        })
      )
  }
}
