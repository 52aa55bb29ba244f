/**
 * Enforces the target rule (`routes/target-rule.ts`) on this node: withholds closed addresses from nginx, and reports
 * the routes that lead to them.
 *
 * Routes of earlier releases do not say whether an admin has written them. So nothing is withheld until the upgrade is
 * finished. Then each balancer lists the closed targets that it serves in `inheritedTargets` of their routes, and notes
 * in a file that the rule is in force.
 */
import { existsSync, rmSync } from 'node:fs'
import { isStream } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { type Endpoint, replaceFileSync } from '@hivemind/system'
import { FILES } from '../files.ts'
import type { Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { SERVERS_PREFIX, serverId } from '../routes/target.ts'
import { closedProblem, type NamedServer, permitFor, serversOf, type TargetRule } from '../routes/target-rule.ts'
import type { ProxyContext, View } from '../view.ts'

const RETRY_MS = 2_000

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
  #isInForce = existsSync(FILES.targetRule)

  constructor (sources: GuardSources) { this.#sources = sources }

  /** Why this node does not connect to an address for an operator; null if it does. */
  refusal (endpoint: Endpoint, rule: TargetRule): string | null {
    const problem = rule.behind === 'manifest' ? null : closedProblem(endpoint, rule)
    if (problem === null || this.#isInForce) return problem
    const isServed = Object.entries(this.#sources.sent())
      .some(([pool, instances]) =>
        pool.startsWith(SERVERS_PREFIX) && instances.some(({ id }) => id === serverId(endpoint)))
    return isServed || rule.behind === 'balancers' ? null : problem
  }

  /** Put the rule in force as soon as all balancers can read `inheritedTargets`. */
  async update ({ routes, targetRule: rule }: View, { resources, log, again }: ProxyContext): Promise<void> {
    if (rule.behind === 'manifest' && this.#isInForce) { // A backup of an earlier release was restored.
      rmSync(FILES.targetRule, { force: true })
      this.#isInForce = false
    }
    if (this.#isInForce || rule.behind !== null) return
    const unlisted = routes.flatMap(route => {
      const texts = this.#closedOf(route, rule).filter(({ server, isServed }) => isServed && server.isExempt !== true)
        .map(({ server }) => server.text)
      const inheritedTargets = [...new Set([...route.inheritedTargets ?? [], ...texts])]
      return texts.length === 0 ? [] : [{ id: route.id, inheritedTargets }]
    })
    if (unlisted.length === 0) {
      replaceFileSync(FILES.targetRule, '')
      this.#isInForce = true
    }
    try {
      // Each write changes the view, so the rule begins in a later round, when nginx has the changed routes.
      for (const { id, inheritedTargets } of unlisted) {
        await resources.change({ id }, ({ definition }) => ({ definition: { ...definition, inheritedTargets } }),
          { reason: 'it has served before the upgrade' })
      }
    } catch (error) {
      log('warn', `the targets of earlier routes cannot be recorded yet: ${(error as Error).message}`)
      again(Date.now() + RETRY_MS)
    }
  }

  /** @returns undefined for a route that leads to no closed address, or only by the choice of an admin */
  problemOf (route: Route, rule: TargetRule): Omit<Problem, 'object'> | undefined {
    const all = this.#closedOf(route, rule)
    const found = all.find(({ isServed }) => !isServed) ?? all[0]
    if (found === undefined) return undefined
    const { server: { text }, endpoint, why, isServed } = found
    const option = route.to.includes(text) ? `--to ${route.to.join()}` : `--clusters ${route.clusters?.join()}`
    const remedy = `If that is intended, an admin ${rule.behind === null ? '' : 'finishes the upgrade, and '}` +
      `adds ${permitFor(endpoint)} to the setting "tcpPermitted" of the role nginx` +
      (isStream(route) ? '.' : `, or names the target again: hivemind route change ${route.name} ${option}`)
    const about = { remedy, adminOnly: true } as const
    return isServed
      ? { ...about, type: 'target-unconfirmed', severity: 'info', cause: `no admin has confirmed ${text}, and ${why}` }
      : { ...about, type: 'target-refused', severity: 'critical', cause: `${text} is closed, since ${why}` }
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
