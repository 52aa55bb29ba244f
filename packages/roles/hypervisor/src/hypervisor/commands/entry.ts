/**
 * Who may enter a guest, to run a program, copy files or reach a port. A client names the guest itself, so the
 * hypervisor decides this, and not the role that has told the client where the guest is. Pure.
 */
import { ADMIN_ONLY_TAG, APPLICATION_TAG, needsAdmin, replicaFields } from '@hivemind/contracts'
import { type Caller, type ResourceRow, requireApp } from '@hivemind/role'
import type { View } from '../view.ts'
import { SHELL } from './console.ts'

/** The permission of an ask that enters a guest. Such an ask must begin with `requireEntry`. */
export const ENTERS = { ...SHELL, scoped: { app: null, grant: 'exec' } } as const

type Log = Pick<View, 'vms' | 'tracked'>

/** @throws {HivemindError} HIVE_ROLE_FORBIDDEN for a deployer, outside its applications and in an admin-only one */
export function requireEntry (
  vm: string, { caller, view }: { readonly caller: Pick<Caller, 'scope'>, readonly view: Log }
): void {
  if (caller.scope === undefined) return
  const app = applicationOf(view.vms.get(vm))
  requireApp(caller, app, { isAdminOnly: app === undefined || !isOpen(app, view) })
}

const applicationOf = (guest: ResourceRow | undefined): string | undefined =>
  Object(guest?.definition['replica']).application

/**
 * A hypervisor sees no releases, but the deployer marks the networks of an admin-only application, and lets it share
 * only those of its like. Nothing vouches for an application without any network, so it stays closed.
 */
function isOpen (app: string, { vms, tracked }: Log): boolean {
  const guests = [...vms.values()].filter(guest => applicationOf(guest) === app)
  const joined = new Set(guests.flatMap(({ definition }) => definition['networks']).map(one => Object(one).network))
  const networks = tracked.networks().filter(({ name, tags }) => tags[APPLICATION_TAG] === app || joined.has(name))
  return networks.length > 0 && !networks.some(({ tags }) => ADMIN_ONLY_TAG in tags) && !guests.some(hasRights)
}

/** Rights on a node are checked directly, so that they do not depend on when the mark is written. */
function hasRights ({ definition }: ResourceRow): boolean {
  const replica = replicaFields.safeParse(definition['replica']).data
  return replica === undefined || needsAdmin({ ...replica, volumes: [] })
}
