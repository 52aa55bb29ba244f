/**
 * Who may enter a guest, to run a program, copy files or reach a port. A client names the guest itself, so the
 * hypervisor decides this, and not the role that has told the client where the guest is. Pure.
 */
import { APPLICATION_TAG, isMarked, needsAdmin, replicaFields } from '@hivemind/contracts'
import { type Caller, coversApp, type ResourceRow, requireApp } from '@hivemind/role'
import type { View } from '../view.ts'
import { SHELL } from './console.ts'

/** The permission of an ask that enters a guest. Such an ask must begin with `requireEntry`. */
export const ENTERS = { ...SHELL, scoped: { app: null, grant: 'exec' } } as const

type Log = Pick<View, 'vms' | 'tracked'>

/**
 * @throws for a deployer, wherever it may order no release: outside its applications, in an admin-only one, and in one
 *   that shares a network with an application of somebody else
 */
export function requireEntry(
  vm: string,
  { caller, view }: { readonly caller: Pick<Caller, 'scope'>; readonly view: Log }
): void {
  if (caller.scope === undefined) return
  const app = applicationOf(view.vms.get(vm))
  requireApp(caller, app)
  const guests = [...view.vms.values()].filter(guest => applicationOf(guest) === app)
  const joined = new Set(guests.flatMap(networksOf))
  const networks = view.tracked.networks().filter(({ name, tags }) => tags[APPLICATION_TAG] === app || joined.has(name))
  requireApp(caller, app, { isAdminOnly: !isOpen(guests, networks) })
  if (!applicationsIn(networks, view).every(peer => coversApp(caller.scope, peer)))
    throw new Error(`an application that this token does not cover shares a network with ${app}`)
}

const applicationOf = (guest: ResourceRow | undefined): string | undefined =>
  Object(guest?.definition['replica']).application

const networksOf = ({ definition }: ResourceRow): readonly string[] =>
  [definition['networks']].flat().map(card => Object(card).network)

/** The owners of these networks, and the applications that have a replica there. */
function applicationsIn(networks: readonly ResourceRow[], { vms }: Log): readonly string[] {
  const names = new Set(networks.map(({ name }) => name))
  const guests = [...vms.values()].filter(guest => networksOf(guest).some(name => names.has(name)))
  return [...networks.map(({ tags }) => tags[APPLICATION_TAG]), ...guests.map(applicationOf)].flatMap(app => app ?? [])
}

/**
 * A hypervisor sees no releases, but the deployer marks the networks of an admin-only application, and lets it share
 * only those of its like. Nothing vouches for an application without any network, so it stays closed.
 */
const isOpen = (guests: readonly ResourceRow[], networks: readonly ResourceRow[]): boolean =>
  networks.length > 0 && !networks.some(isMarked) && !guests.some(hasRights)

/** Rights on a node are checked directly, so that they do not depend on when the mark is written. */
function hasRights({ definition }: ResourceRow): boolean {
  const replica = replicaFields.safeParse(definition['replica']).data
  return replica === undefined || needsAdmin({ ...replica, volumes: [] })
}
