/** Answers a role that asks what a new node will need: `context.membership.needsOf` of the SDK. */
import { HivemindError, type NodeId } from '@hivemind/base'
import { type Control, errorFromCode, mayRunOn, type Role } from '@hivemind/control'
import { NEEDS_REQUEST, type NeedsOfRoles, type NodeNeeds, needsRequest } from '@hivemind/role/protocol'
import type { RoleRequestHandler } from '../role-requests.ts'

/** After that time, a role whose code could not be read is tried again. */
const RETRY_MS = 60_000
/** The new node is no member, so no role names it. */
const NOBODY = '' as NodeId

interface Known { readonly needs: Promise<NeedsOfRoles>, retryAtMs: number }

/** @param read - starts a process of the role, so its result is kept until the role changes */
export function needsRequests (
  control: () => Pick<Control, 'roles'>, read: (role: Role) => Promise<NodeNeeds>
): Readonly<Record<string, RoleRequestHandler>> {
  const known = new Map<string, Known & Pick<Role, 'changedIndex'>>()
  function needsOf (role: Role): Promise<NeedsOfRoles> {
    const { id, changedIndex } = role
    const last = known.get(id)
    if (last?.changedIndex === changedIndex && performance.now() < last.retryAtMs) return last.needs
    const needs = read(role).then(found => usable(found, role), (error: Error) => {
      entry.retryAtMs = performance.now() + RETRY_MS
      return { packages: [], ports: [], problems: [`role ${id}: ${error.message}`.slice(0, 400)] }
    })
    const entry = { changedIndex, needs, retryAtMs: Infinity }
    known.set(id, entry)
    return needs
  }
  return {
    async [NEEDS_REQUEST] ({ role: caller }, input): Promise<NeedsOfRoles> {
      if (!caller.proposes.events.includes('token-created'))
        throw new HivemindError(errorFromCode('HIVE_ROLE_UNDECLARED', `role ${caller.id} lets no nodes join`))
      const node = { id: NOBODY, tags: needsRequest.parse(input) }
      const all = await Promise.all([...control().roles.values()].filter(role => mayRunOn(role, node)).map(needsOf))
      return {
        packages: [...new Set(all.flatMap(({ packages }) => packages))].sort(),
        ports: all.flatMap(({ ports }) => ports), problems: all.flatMap(({ problems }) => problems)
      }
    }
  }
}

/** A role with a number of holders may never be given to the node. */
const usable = ({ packages, ports }: NodeNeeds, { holders }: Role): NeedsOfRoles => ({
  packages, problems: [],
  ports: ports.filter(({ port }) => port !== 0).map(port => ({ ...port, onDemand: port.onDemand || holders !== 0 }))
})
