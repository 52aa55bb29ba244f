/**
 * Records the access rules of each restricted route of an application, so that a route which returns gets them again:
 * after a rollback, after its removal, or in another application. Pure.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  type Access,
  APPLICATION_USERS_PREFIX,
  accessIn,
  isDeclaredPrivate,
  isRestricted,
  OPEN_ACCESS,
  ROUTE,
  routeEntryOf,
  routeName
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { ACCESS_RECORD } from '../../kinds.ts'
import type { Inventory } from '../../state/inventory.ts'
import { sha256 } from '../../state/names.ts'
import { supportsRouteAccess, supportsRuleOwners } from '../../stored.ts'
import { change, create, type Operation, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { withoutSettings } from './route-settings.ts'

/** The most records of routes that no longer exist. */
export const UNUSED_RECORDS_MAX = 2_000

export const withoutPrivateList = (access: Access, { tags }: ResourceRow): Access =>
  isDeclaredPrivate(access.allow, tags) ? { ...access, allow: [] } : access

/** The rules of a route without the networks that its file names. */
export const lastingAccess = (row: ResourceRow): Access =>
  withoutPrivateList(accessIn(withoutSettings(row.definition)), row)

const recordNameOf = ({ definition }: ResourceRow): string => routeName(routeEntryOf(definition), sha256)

/** A removed application may have had the name of a preview. A record of release 0.1.5 tells only that name. */
const isOwnedByPreview = ({ definition }: ResourceRow, preview: string): boolean =>
  definition['app'] === preview && definition['isOfPreview'] !== false

/** @returns undefined if the record of this route is up to date */
export function planRecord(route: ResourceRow, rollout: RolloutState): Operation | undefined {
  const { snapshot, application, isRemoving } = rollout
  if (!supportsRouteAccess(snapshot.view)) return undefined
  const name = recordNameOf(route)
  const record = snapshot.find(ACCESS_RECORD.name, name)
  const isOfPreview = application?.app.preview !== undefined
  // A preview takes its records with it, so it only borrows those of others.
  if (isOfPreview && record !== undefined && !isOwnedByPreview(record, rollout.name)) return undefined
  const access = isRemoving && isOfPreview ? OPEN_ACCESS : lastingAccess(route)
  if (!isRestricted(access)) return record && remove(record, 'its route has no rules to keep', route.changedIndex)
  const definition = { app: rollout.name, ...access, ...(supportsRuleOwners(snapshot.view) && { isOfPreview }) }
  const reason = 'its route has these access rules'
  if (record === undefined) return create(ACCESS_RECORD.name, name, { definition }, reason, route.changedIndex)
  if (isDeepStrictEqual(record.definition, definition)) return undefined
  return change(record, { definition }, reason, route.changedIndex)
}

function hasOnlyFiledUsers({ definition }: ResourceRow): boolean {
  const access = accessIn(definition)
  return access.auth.startsWith(APPLICATION_USERS_PREFIX) && !isRestricted({ ...access, auth: '' })
}

/**
 * Records that have only the users of a file go first, because a deployer token can leave any number of them. Then the
 * application with the most unused records loses its oldest, so that it cannot push out those of others.
 */
export function surplusRecords({ rows }: Pick<Inventory, 'rows'>): ResourceRow[] {
  if (rows(ACCESS_RECORD.name).length <= UNUSED_RECORDS_MAX) return []
  const used = new Set(rows(ROUTE.name).map(recordNameOf))
  const unused = rows(ACCESS_RECORD.name)
    .filter(({ name }) => !used.has(name))
    .sort((one, other) => (other.changedIndex ?? 0) - (one.changedIndex ?? 0))
  return [...Map.groupBy(unused, ({ definition }) => definition['app']).values()]
    .flatMap(own => own.map((row, age) => ({ row, age, rank: Number(hasOnlyFiledUsers(row)) })))
    .sort((one, other) => one.rank - other.rank || one.age - other.age)
    .slice(UNUSED_RECORDS_MAX)
    .map(({ row }) => row)
}
