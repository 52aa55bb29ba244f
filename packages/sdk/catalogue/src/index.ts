/**
 * The catalogue: the roles that ship with hivemind, with their commands, settings and kinds. It serves help without an
 * agent, completion, manual pages and the reference pages, and is the core's only list of these roles.
 *
 * `npm run docs -- --fix` writes `generated/` from the code of the roles (scripts/docs/code/catalogue.ts). Pure.
 */
import { PROBLEM_TYPES } from './generated/problem-types.ts'
import { SHIPPED_ROLES } from './generated/roles.ts'
import type { DeclaredProblem, ShippedRole } from './shipped-role.ts'

export { applicationDeed, type Deed } from './application-deeds.ts'
export { APPLICATION_KINDS, applicationOf } from './applications.ts'
export { isDrainPause, mayFollowPause } from './drain-pauses.ts'
export { type Operation, operatorRightsOf } from './operator-rights.ts'
export { OUTAGES, outageLines } from './outages.ts'
export { OWNED_WORDS } from './owned-words.ts'
export {
  type CommandPermission,
  commandPermission,
  permissionOfLine,
  permissionText,
  shippedPermission
} from './permissions.ts'
export { impactOfText } from './previous.ts'
export type { DeclaredProblem, Property, Served, ShippedRole } from './shipped-role.ts'
export { SHIPPED_ROLES }

/** The shipped role whose code a source names; undefined for a team's role. */
export const shippedRoleAt = ({ type, at }: { readonly type: string; readonly at: string }): ShippedRole | undefined =>
  type === 'package' ? SHIPPED_ROLES.find(({ name, module }) => at === name || at === module) : undefined

/** The shipped role that is enabled under a name; undefined for a team's role of that name. */
export function shippedRoleOf(name: string, source: Parameters<typeof shippedRoleAt>[0]): ShippedRole | undefined {
  const found = shippedRoleAt(source)
  return found?.name === name ? found : undefined
}

/** The kinds that a role owns, including those that have no schema in the log. */
export const kindsOf = ({ kinds, protects: { reserved, privileged } }: ShippedRole): readonly string[] => [
  ...new Set([...kinds.map(({ name }) => name), ...reserved, ...privileged])
]

type EnabledRoles = Pick<ReadonlySet<string>, 'has'>

/** The command that enables a shipped role; undefined for any other name. */
export function enableCommandOf(role: string, present?: EnabledRoles): string | undefined {
  const enabled = roleToEnable(role, present)
  return enabled === undefined ? undefined : `hivemind role enable ${enabled}`
}

/**
 * A companion is enabled through its main role, unless that is enabled already and would lose its settings.
 *
 * @returns undefined for a role that is not shipped
 */
export function roleToEnable(role: string, present?: EnabledRoles): string | undefined {
  const main = SHIPPED_ROLES.find(({ name, companion }) => companion === role && present?.has(name) !== true)
  return (main ?? SHIPPED_ROLES.find(({ name }) => name === role))?.name
}

/** @param role - the name of a shipped role; empty for the agent */
export const declaredProblem = (role: string, type: string): DeclaredProblem | undefined =>
  PROBLEM_TYPES[`${role} ${type}`]
