/** Keeps the access rules that a command does not name, and tells what a write of a route opens. Pure. */

import {
  type Access,
  ALLOW_OWNER_TAG,
  APPLICATION_TAG,
  accessFields,
  accessIn,
  audienceOf,
  type DeclaredImpact,
  FILED_USERS_TAG,
  fallsBackTo,
  findNewSecrets,
  inheritanceIn,
  isAccessRule,
  isAddressRule,
  isDeclaredPrivate,
  isRestricted,
  isSameAccess,
  isStream,
  lostRules,
  matchText,
  ROUTE,
  type RouteEntry,
  routeEntryOf,
  routeTableOf,
  SERVICE_TAG,
  secretFieldsIn,
  servingRoute,
  type Warning,
  withInherited
} from '@hivemind/contracts'
import type { Loss, ResourceRow } from '@hivemind/role'
import { writeImpacts } from '../route-losses.ts'
import { warningOf } from '../warning-types.ts'
import { type Route, readRoute } from './route.ts'

type Definition = ResourceRow['definition']

export const entryOf = (route: Route): RouteEntry =>
  routeEntryOf({ ...route, directives: route.directives.map(words => words.join(' ')) })

const directivesIn = ({ directives }: Definition): readonly string[] => (Array.isArray(directives) ? directives : [])

const inheritanceOf = (entry: RouteEntry, others: readonly RouteEntry[]) =>
  inheritanceIn(
    routeTableOf(others),
    entry,
    others.filter(({ target }) => target === entry.target)
  )

/** The fields of `route add` with the rules that they inherit, and a note if there are any. */
export function withInheritedAccess(
  fields: Definition,
  routes: readonly Route[]
): { readonly fields: Definition; readonly notes: readonly string[] } {
  const entry = routeEntryOf(fields)
  const { access: inherited, from } = inheritanceOf(entry, routes.map(entryOf))
  // A route with `return` can have no rules, and passes no request on.
  if (from === undefined || directivesIn(fields).some(text => /^\W?return\b/.test(text))) return { fields, notes: [] }
  const { auth, allow, directives } = entry.access
  const named: Partial<Access> = { directives, ...('auth' in fields && { auth }), ...('allow' in fields && { allow }) }
  const access = withInherited(named, inherited)
  const gained = lostRules(access, entry.access).join(' and ')
  const all = [...access.directives, ...directivesIn(fields).filter(text => !isAccessRule(text))]
  return gained === ''
    ? { fields, notes: [] }
    : {
        fields: { ...fields, ...accessFields({ ...access, directives: all }) },
        notes: [
          `inherits ${gained} of ${matchText(from)}; route change with --auth "" --allow "" --directives "" ` +
            'removes that protection'
        ]
      }
}

/** New directives leave those about addresses in place, unless the command names addresses or removes all. */
export function withKeptRules(fields: Definition, before: Definition): Definition {
  const given = directivesIn(fields)
  if (given.length === 0 || given.some(isAddressRule) || accessIn(fields).allow.length > 0) return fields
  const isKept = given.some(isAccessRule) ? isAddressRule : isAccessRule
  return { ...fields, directives: [...directivesIn(before).filter(isKept), ...given] }
}

const filedSettings = (definition: Definition): readonly string[] =>
  ROUTE.schema.shape.overridden.safeParse(definition['overridden']).data?.names ?? []

/** Whether the deployer keeps a route. Operators can write the tag of an application, but not this one. */
export const isDeployed = ({ tags }: Pick<ResourceRow, 'tags'>): boolean => tags[SERVICE_TAG] !== undefined

/**
 * The tags after `route change`. A list that it names outlasts `public: false`, even if both have the same networks.
 */
export function withAllowOwner(named: Definition, row: ResourceRow): ResourceRow['tags'] {
  const setsList = accessIn(named).allow.length > 0 && !filedSettings(row.definition).includes('allow')
  return setsList && isDeployed(row) ? { ...row.tags, [ALLOW_OWNER_TAG]: 'route' } : row.tags
}

/** A capability. The log lists it once the role has a manifest with `adminRules`. */
export const ADMIN_RULES = 'nginx.admin-rules/1'

/** The fields that decide whom a route keeps from which path. */
const RULE_FIELDS = ['path', 'auth', 'allow', 'directives']

const setsRules = (fields: readonly string[]): boolean => RULE_FIELDS.some(name => fields.includes(name))

const withoutMark = ({ adminRules: _mark, ...others }: Definition): Definition => others

const answersItself = ({ directives }: Route): boolean => directives.some(([name]) => name === 'return')

/**
 * The definition after an admin's write. Every restricted path is marked, because a careful admin protects a path
 * first, and adds the route to the closed target afterwards.
 *
 * @param written - the names of the fields that the admin has set
 */
export function withAdminRules(row: Pick<ResourceRow, 'tags' | 'definition'>, written: readonly string[]): Definition {
  const route = readRoute({ id: '', name: '', definition: row.definition })
  if (typeof route === 'string' || isDeployed(row)) return row.definition
  if (!setsRules(written)) return row.definition
  const others = withoutMark(row.definition)
  const mayShield = route.path !== '/' && (isRestricted(entryOf(route).access) || answersItself(route))
  return mayShield ? { ...others, adminRules: true } : others
}

/** The definition after an operator's write. Rules that an operator has changed are no longer those of an admin. */
export const withOperatorRules = (definition: Definition, changed: readonly string[]): Definition =>
  setsRules(changed) ? withoutMark(definition) : definition

/** Whether a route keeps clients from a path of a more general one, with access rules of its own or with `return`. */
export function shields(route: Route, general: Route): boolean {
  const own = entryOf(route)
  const other = entryOf(general)
  const hasOwnRules = isRestricted(own.access) && !isSameAccess(own.access, other.access)
  return fallsBackTo(own, other) && (hasOwnRules || answersItself(route))
}

/** Why a route cannot be without a password; null if it can, or has one. */
export const filedUsersProblem = ({ tags, definition }: Pick<ResourceRow, 'tags' | 'definition'>): string | null =>
  tags[FILED_USERS_TAG] === undefined || accessIn(definition).auth !== ''
    ? null
    : `its password comes from the Compose file of ${tags[APPLICATION_TAG]}; to remove it, apply that file without ` +
      '"auth"'

/**
 * The fields of `route change`, with the rules of the Compose file in place of those that they empty. The deployer
 * would put these back, and until then the route would be open.
 *
 * @throws if the password that the command removes is that of the file
 */
export function withFiledRules(
  fields: Definition,
  { tags, definition }: ResourceRow
): { readonly fields: Definition; readonly notes: readonly string[] } {
  const problem = 'auth' in fields ? filedUsersProblem({ tags, definition: fields }) : null
  if (problem !== null && definition['auth'] === tags[FILED_USERS_TAG]) throw new Error(problem)
  const emptiesList = 'allow' in fields && accessIn(fields).allow.length === 0
  const isListDeclared =
    filedSettings(definition).includes('allow') ||
    (isDeployed({ tags }) && isDeclaredPrivate(definition['allow'], tags))
  const filed = {
    ...(problem !== null && { auth: tags[FILED_USERS_TAG] }),
    ...(emptiesList && isListDeclared && { allow: accessIn(definition).allow })
  }
  const keyOf = (name: string): string =>
    name === 'allow' && !filedSettings(definition).includes(name) ? 'public: false' : name
  const notes = Object.keys(filed).map(
    name => `"${keyOf(name)}" in the Compose file of ${tags[APPLICATION_TAG]} still applies`
  )
  return { fields: { ...fields, ...filed }, notes }
}

/** Notes for a route that has become stricter than those below it, which keep their own rules. */
export function laxerRouteNotes(before: Definition, after: Definition, routes: readonly Route[]): string[] {
  const entry = routeEntryOf(after)
  if (lostRules(entry.access, accessIn(before)).length === 0) return []
  const table = routeTableOf([entry])
  return routes
    .map(entryOf)
    .filter(one => one.target === entry.target || (one.host === entry.host && servingRoute(table, one) !== undefined))
    .filter(one => matchText(one) !== matchText(entry) && lostRules(entry.access, one.access).length > 0)
    .map(one => `${matchText(one)} has its own route, and stays open to ${audienceOf(one.access)}`)
}

/** The fields that the deployer writes, besides the settings of the file. */
const DEPLOYED_FIELDS = ['host', 'path', 'to', 'test', 'groups', 'hold', 'overridden', 'purges']

/**
 * The deployer creates a removed route again, and until then another route would serve its paths. So a restricted
 * route of an application goes to that state in one write.
 *
 * @returns undefined for a route that is really removed
 */
export function resetDefinition({ tags, definition }: ResourceRow): Definition | undefined {
  const entry = routeEntryOf(definition)
  if (tags[APPLICATION_TAG] === undefined || !isRestricted(entry.access)) return undefined
  const names = [...DEPLOYED_FIELDS, ...filedSettings(definition), ...(isStream(entry) ? ['timeoutSeconds'] : [])]
  const kept = Object.entries(definition).filter(([name]) => names.includes(name))
  return { ...Object.fromEntries(kept), ...accessFields(entry.access) }
}

export const returningLine = ({ tags, definition }: ResourceRow): Warning =>
  warningOf(
    'route-removed',
    `only resets the options of ${matchText(routeEntryOf(definition))} and keeps its access rules, because the route ` +
      `stays until it leaves the Compose file of ${tags[APPLICATION_TAG]}`
  )

export function routeLosses(
  { before, after }: Readonly<Record<'before' | 'after', ResourceRow | null>>,
  view: { readonly routes: readonly Route[] }
): readonly DeclaredImpact[] {
  if ((before ?? after)?.kind !== ROUTE.name) return []
  const others = view.routes.filter(({ id }) => id !== before?.id).map(entryOf)
  const [old, next] = [before, after].map(row => (row === null ? undefined : routeEntryOf(row.definition)))
  const impacts = [...writeImpacts(old, next, others), ...secretLosses(after, before)]
  const returns = after === null && before?.tags[APPLICATION_TAG] !== undefined
  return returns ? [...impacts.filter(one => typeof one !== 'string'), returningLine(before)] : impacts
}

/** Every viewer can read a route. The secrets that it has already are no further loss. */
function secretLosses(after: ResourceRow | null, before: ResourceRow | null): Loss[] {
  if (after === null) return []
  const freeTextOf = ({ to, test, directives, requestHeaders }: Definition = {}): object => ({
    target: to,
    test,
    directives,
    'request headers': requestHeaders
  })
  return secretFieldsIn(findNewSecrets(freeTextOf(after.definition), freeTextOf(before?.definition))).map(field => ({
    kind: 'reveals',
    name: after.name,
    text: `shows every viewer what looks like a secret, in the ${field} of the route ${after.name}`,
    remedy: 'A route cannot send a stored secret. Let its target admit the balancers by their addresses instead.'
  }))
}
