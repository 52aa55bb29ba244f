/** Asks the roles what a change of a node, a role or a resource would take away. The lines are for `announce`. */

import type { Member, Resource, Role } from '@hivemind/api'
import { type DeclaredImpact, HivemindError, type Tags, type Warning } from '@hivemind/base'
import { OUTAGES, outageLines, shippedRoleOf } from '@hivemind/catalogue'
import type { Context } from '@hivemind/command'
import { isOutdated, lossesOfRole, lossesOfWrite } from '@hivemind/command/roles'
import { warningOf } from '../warning-types.ts'
import { type Departure, departureOf, departureText, lostByRenaming, mayRunOn, type Node } from './departures.ts'

/** If the agent does not answer, the command's own request reports that. */
export function asEmpty(error: unknown): { readonly items: readonly never[] } {
  if (error instanceof HivemindError) return { items: [] }
  throw error
}

export const listRoles = async (context: Context): Promise<readonly Role[]> =>
  (await (await context.client()).call('role-list').catch(asEmpty)).items

const listNodes = async (context: Context): Promise<readonly Member[]> =>
  (await (await context.client()).call('member-list').catch(asEmpty)).items

const findNode = (nodes: readonly Node[], text: string): Node | undefined =>
  nodes.find(({ id, name }) => id === text || name === text.toLowerCase())

async function forecastOutage(context: Context, { name, source }: Role, { isLast }: Departure): Promise<Warning[]> {
  const outage = isLast && shippedRoleOf(name, source) !== undefined ? OUTAGES[name] : null
  if (outage == null) return []
  const { kind } = outage
  const { items } =
    kind === undefined
      ? { items: [] }
      : await (await context.client()).call('resource-list', { query: { kind } }).catch(asEmpty)
  const names = items.map(one => one.name)
  return warningOf('role-stops', outageLines(outage, names))
}

/** @param tagsAfter - returns null for a node that leaves the cluster */
export async function forecastNode(
  context: Context,
  nameOrId: string,
  tagsAfter: (present: Tags) => Tags | null
): Promise<readonly DeclaredImpact[]> {
  const [roles, nodes] = await Promise.all([listRoles(context), listNodes(context)])
  const node = findNode(nodes, nameOrId)
  if (node === undefined) return []
  const tags = tagsAfter(node.tags ?? {})
  const after = nodes.flatMap(one => (one !== node ? [one] : tags === null ? [] : [{ ...one, tags }]))
  const change = { type: 'node', id: node.id, name: node.name, tags } as const
  return (
    await Promise.all(
      roles.map(async role => {
        const departure = departureOf(
          role.name,
          [node],
          after.filter(one => mayRunOn(role, one))
        )
        if (departure === null) return await lossesOfRole(context, role, [change])
        // It goes without saying that a removed node stops its roles.
        const own = tags !== null || departure.isLast ? [departureText(role.name, departure)] : []
        const outage = await forecastOutage(context, role, departure)
        return [...own, ...outage, ...(await lossesOfRole(context, role, [change, { type: 'disabled', ...departure }]))]
      })
    )
  ).flat()
}

export async function forecastRenaming(
  context: Context,
  nameOrId: string,
  to: string
): Promise<readonly DeclaredImpact[]> {
  const [roles, nodes] = await Promise.all([listRoles(context), listNodes(context)])
  const node = findNode(nodes, nameOrId)
  return node === undefined ? [] : lostByRenaming(roles, node.name, to)
}

/** The time of `remove-after` also counts for nodes that are away already. */
export const forecastAutomaticRemoval = async (context: Context): Promise<readonly DeclaredImpact[]> =>
  (await listNodes(context))
    .filter(({ condition, raft }) => condition === 'unreachable' && raft === 'none')
    .map(({ name }) =>
      warningOf(
        'node-removed-later',
        `removes the unreachable node ${name} permanently once it has been down that long, unless it has data`
      )
    )

interface RoleChange {
  /** Whether a node may run the role afterwards. */
  readonly isEligible?: (node: Node) => boolean
  /** Set if the command itself tells on which nodes it disables the role. */
  readonly namesNodes?: boolean
  readonly config?: Role['config']
}

export async function forecastRole(
  context: Context,
  role: Role,
  { isEligible, namesNodes = false, config }: RoleChange
): Promise<readonly DeclaredImpact[]> {
  const nodes = isEligible === undefined ? [] : await listNodes(context)
  const departure = departureOf(
    role.name,
    nodes,
    nodes.filter(node => isEligible?.(node))
  )
  // These are two requests, because the present code may be unable to read the settings of the next version.
  return [
    ...(departure === null || namesNodes ? [] : [departureText(role.name, departure)]),
    ...(departure === null ? [] : await forecastOutage(context, role, departure)),
    ...(departure === null ? [] : await lossesOfRole(context, role, [{ type: 'disabled', ...departure }])),
    ...(config === undefined ? [] : await lossesOfRole(context, role, [{ type: 'settings', config }])),
    ...(config !== undefined && (await awaitsUpgrade(context, role))
      ? [
          warningOf(
            'no-way-back',
            `finishes the upgrade of ${role.name}, so that no node can go back to the previous release`
          )
        ]
      : [])
  ]
}

/** What the updates of roles interrupt, although their settings stay. */
export const forecastUpdates = async (context: Context, roles: readonly Role[]): Promise<readonly DeclaredImpact[]> =>
  (await Promise.all(roles.map(one => lossesOfRole(context, one, [{ type: 'settings', config: one.config }])))).flat()

/** Whether the log still has the previous release's manifest of a shipped role, which any update replaces. */
async function awaitsUpgrade(context: Context, { name, source }: Role): Promise<boolean> {
  if (shippedRoleOf(name, source) === undefined) return false
  const client = await context.client()
  const { items } = await client.call('problem-list').catch(asEmpty)
  if (!items.some(({ type }) => type === 'upgrade-unfinished')) return false
  // Only an admin may compare the manifests. The plan of anybody else errs on the side of a warning.
  return await isOutdated(client, name).catch((error: unknown) => {
    if (error instanceof HivemindError) return true
    throw error
  })
}

/** @param written - the fields that the command sets; null for a removal */
export const forecastResource = async (
  context: Context,
  before: Resource | null,
  written: Partial<Resource> | null
): Promise<readonly DeclaredImpact[]> => await lossesOfWrite(context, await listRoles(context), before, written)

/** @param readers - the roles that get a value which they may not have had */
export async function forecastSecret(
  context: Context,
  name: string,
  readers: readonly string[]
): Promise<readonly DeclaredImpact[]> {
  if (readers.length === 0) return []
  const roles = (await listRoles(context)).filter(role => readers.includes(role.name))
  return (await Promise.all(roles.map(role => lossesOfRole(context, role, [{ type: 'secret', name }])))).flat()
}
