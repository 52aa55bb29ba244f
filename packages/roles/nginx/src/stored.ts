/**
 * What the role needs for the routes that earlier releases have stored, and while the log has the manifest of such a
 * release, which is until `upgrade finish`.
 */

import { existsSync, rmSync } from 'node:fs'
import { publishersOf, ROUTES, SHADOW_TALLIES } from '@hivemind/contracts'
import type { Context, RoleState } from '@hivemind/role'
import { type Endpoint, replaceFileSync } from '@hivemind/system'
import { FILES } from './files.ts'
import type { Pools } from './routes/instance.ts'
import { ADMIN_RULES } from './routes/protection.ts'
import type { Route } from './routes/route.ts'
import { SERVERS_PREFIX, serverId } from './routes/target.ts'
import { CLOSED_SERVICES, TARGET_RULE, type TargetRule } from './routes/target-rule.ts'

/** The manifest of release 0.1.1 knows neither shadows nor the topic of their tallies. */
export const supportsShadows = ({ members }: Pick<RoleState, 'members'>): boolean =>
  publishersOf(SHADOW_TALLIES, members).length > 0

/** How release 0.1.1 addressed the test of an instance. A test that was written for it may pass only in this way. */
export const legacyTestOrigin = ({ host }: Pick<Route, 'host'>, instanceId: string) => ({
  host: host.includes('*') ? instanceId : host,
  scheme: 'http'
})

/** Whether the target rule, which came with release 0.1.3, still waits for the manifest that declares it. */
export const pendingUpgrade = ({ members, capabilities }: RoleState): TargetRule['behind'] =>
  publishersOf(ROUTES, members).length > 0 && capabilities?.includes(TARGET_RULE) !== true ? 'manifest' : null

/** Whether `adminTargets` may be written. The manifest of release 0.1.2 lacks the field. */
export const supportsAdminTargets = ({ behind }: TargetRule): boolean => behind === null

/** Whether `adminRules` may be written. The manifest of release 0.1.5 lacks the field. */
export const supportsAdminRules = ({ capabilities }: Pick<RoleState, 'capabilities'>): boolean =>
  capabilities?.includes(ADMIN_RULES) === true

/** Whether `adminTargets` may name a service. The manifest of release 0.1.6 lacks the capability. */
export const supportsClosedServices = ({ capabilities }: Pick<RoleState, 'capabilities'>): boolean =>
  capabilities?.includes(CLOSED_SERVICES) === true

/** Release 0.1.5 does not record who has set the rules of a route. Only a target that an admin has chosen tells. */
export const isAdminsRoute = ({ adminRules, targets }: Route): boolean =>
  adminRules === true || targets.some(target => 'host' in target && target.isExempt === true)

/** Whether the log still has the manifest of release 0.1.2 or earlier. Until it is replaced, no address is withheld. */
export const hasLegacyManifest = ({ behind }: TargetRule): boolean => behind === 'manifest'

const RETRY_MS = 2_000

/**
 * Introduces the target rule on this node without breaking a route.
 *
 * Routes of release 0.1.2 do not say whether an admin has written them. So nothing is withheld until the upgrade is
 * finished. Then each balancer lists the closed targets that it serves in `inheritedTargets` of their routes, and notes
 * in a file that the rule is in force.
 */
export class TargetRuleMigration {
  #isInForce = existsSync(FILES.targetRule)

  /** Whether a closed address may still be used. @param sent - the instances that nginx has */
  tolerates(endpoint: Endpoint, rule: TargetRule, sent: Pools): boolean {
    if (hasLegacyManifest(rule)) return true
    if (this.#isInForce) return false
    return Object.entries(sent).some(
      ([pool, instances]) => pool.startsWith(SERVERS_PREFIX) && instances.some(({ id }) => id === serverId(endpoint))
    )
  }

  /**
   * Put the rule in force as soon as the manifest permits `inheritedTargets`.
   *
   * @param toleratedOf - the targets of a route that are served only because of `tolerates`
   */
  async advance(
    routes: readonly Route[],
    rule: TargetRule,
    toleratedOf: (route: Route) => readonly string[],
    { resources, log, again }: Pick<Context<unknown>, 'resources' | 'log' | 'again'>
  ): Promise<void> {
    if (hasLegacyManifest(rule) && this.#isInForce) {
      // A backup of an earlier release was restored.
      rmSync(FILES.targetRule, { force: true })
      this.#isInForce = false
    }
    if (this.#isInForce || !supportsAdminTargets(rule)) return
    const unlisted = routes.flatMap(route => {
      const texts = toleratedOf(route)
      const inheritedTargets = [...new Set([...(route.inheritedTargets ?? []), ...texts])]
      return texts.length === 0 ? [] : [{ id: route.id, inheritedTargets }]
    })
    if (unlisted.length === 0) {
      replaceFileSync(FILES.targetRule, '')
      this.#isInForce = true
    }
    try {
      // Each write changes the view, so the rule begins in a later round, when nginx has the changed routes.
      for (const { id, inheritedTargets } of unlisted) {
        await resources.change({ id }, ({ definition }) => ({ definition: { ...definition, inheritedTargets } }), {
          reason: 'it has served before the upgrade'
        })
      }
    } catch (error) {
      log('warn', `cannot yet record the targets of routes created before the upgrade: ${(error as Error).message}`)
      again(Date.now() + RETRY_MS)
    }
  }
}
