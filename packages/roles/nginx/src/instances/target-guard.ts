/**
 * Enforces the target rule (`routes/target-rule.ts`) on this node: withholds closed addresses from nginx, and reports
 * the routes that lead to them.
 */
import { APPLICATION_TAG, matchText } from '@hivemind/contracts'
import type { Problem, ResourceRow } from '@hivemind/role'
import type { Endpoint } from '@hivemind/system'
import { isAdminsRoute, supportsAdminTargets, TargetRuleMigration } from '../compat.ts'
import { problem } from '../problem-types/index.ts'
import type { Pools } from '../routes/instance.ts'
import { isDeployed, shields } from '../routes/protection.ts'
import type { Route } from '../routes/route.ts'
import {
  closedProblem, guardedChanges, type NamedServer, permitFor, serversOf, type TargetRule, type Targets
} from '../routes/target-rule.ts'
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

export class TargetGuard {
  readonly #sources: GuardSources
  readonly #migration = new TargetRuleMigration()

  constructor (sources: GuardSources) { this.#sources = sources }

  /** Why this node does not connect to an address for an operator; null if it does. */
  refusal (endpoint: Endpoint, rule: TargetRule): string | null {
    const problem = closedProblem(endpoint, rule)
    return problem === null || this.#migration.tolerates(endpoint, rule, this.#sources.sent()) ? null : problem
  }

  /**
   * Why an operator must not change a route or shadow; null if the change is allowed. An admin has chosen a closed
   * target together with what protects it, such as the password and the path.
   */
  changeProblem (after: Targets, before: Targets | undefined, rule: TargetRule): string | null {
    const why = this.#whyClosed(after, rule)
    const fields = why === undefined ? [] : guardedChanges(after, before)
    return fields.length === 0 ? null : `only an admin may change ${fields.join(', ')}, since the target ${why}`
  }

  /**
   * Why an operator must not change or remove a route; null if that is allowed. An admin's route that shields a path
   * of a closed target stays as it is, wherever it leads itself. Operators may take back the rules that they have set.
   *
   * @param row - with the tags that it gets
   * @param after - undefined for a removal
   */
  shieldProblem (row: ResourceRow, after: Route | undefined, view: Pick<View, 'routes' | 'targetRule'>): string | null {
    const before = view.routes.find(({ id }) => id === row.id)
    if (before === undefined || isDeployed(row) || !isAdminsRoute(before)) return null
    // With the tag of an application, the deployer would remove the route.
    const stays = after !== undefined && row.tags[APPLICATION_TAG] === undefined
    if (stays && guardedChanges(after, before).length === 0) return null
    for (const general of view.routes) {
      const why = this.#whyClosed(general, view.targetRule)
      if (why === undefined || !shields(before, general)) continue
      return `only an admin may change or remove ${matchText(before)}, since it protects a path of ` +
        `${matchText(general)}, whose target ${why}`
    }
    return null
  }

  /** Why a target that an admin has chosen is closed to operators; undefined if there is no such target. */
  #whyClosed (targets: Targets, rule: TargetRule): string | undefined {
    const [why] = serversOf(targets).filter(({ isExempt }) => isExempt).flatMap(({ host: name, port }) => {
      const hosts = this.#sources.addressesOf(name)
      return hosts.length === 0
        ? `${name} may be a closed address, and this node has not resolved it`
        : hosts.flatMap(host => closedProblem({ host, port }, rule) ?? [])
    })
    return why
  }

  /** Take the next step towards enforcing the rule, if this node does not enforce it yet. */
  async update ({ routes, targetRule: rule }: View, context: ProxyContext): Promise<void> {
    const toleratedOf = (route: Route): readonly string[] => this.#closedOf(route, rule)
      .filter(({ server, isServed }) => isServed && server.isExempt !== true).map(({ server }) => server.text)
    await this.#migration.advance(routes, rule, toleratedOf, context)
  }

  /** @returns undefined for a route that leads to no closed address, or only by the choice of an admin */
  problemOf (route: Route, rule: TargetRule): Problem | undefined {
    const all = this.#closedOf(route, rule)
    const found = all.find(({ isServed }) => !isServed) ?? all[0]
    if (found === undefined) return undefined
    const { server: { text }, endpoint, isServed } = found
    // An admin who approves a name approves all of its addresses.
    const why = [...new Set(all.filter(({ server }) => server.text === text).map(one => one.why))].join(', and ')
    const closed = { route, target: text, why, permit: permitFor(endpoint), isUpgrading: !supportsAdminTargets(rule) }
    const type = isServed ? 'target-unconfirmed' : 'target-refused'
    return problem(type, `route/${route.name}`, closed, { followsSettings: true })
  }

  #closedOf (route: Route, rule: TargetRule): readonly Closed[] {
    return serversOf(route).filter(({ text }) => route.adminTargets?.includes(text) !== true).flatMap(server =>
      this.#sources.addressesOf(server.host).flatMap(host => {
        const endpoint = { host, port: server.port }
        const why = closedProblem(endpoint, rule)
        return why === null ? []
          : [{ server, endpoint, why, isServed: server.isExempt || this.refusal(endpoint, rule) === null }]
      }))
  }
}
