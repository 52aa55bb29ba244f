/**
 * Finds the holders that lose a role when nodes or the role's placement change, and the settings that name a node.
 * Pure.
 */

import type { Member, Role } from '@hivemind/api'
import { hivemind, type Loss, parseSelector, selects, shellLine, type Warning } from '@hivemind/base'
import { isRow } from '@hivemind/command/roles'
import { warningOf } from '../warning-types.ts'

export type Node = Pick<Member, 'id' | 'name' | 'tags' | 'roles' | 'condition'>
export interface Placement {
  readonly members: readonly string[]
  readonly selector: string | null
}

export interface Departure {
  /** The names of the holders that lose the role. */
  readonly nodes: readonly string[]
  /** Whether no reachable node may run the role afterwards. */
  readonly isLast: boolean
}

const isNamed = (members: readonly string[], { id, name }: Node): boolean =>
  members.some(text => text === id || text.toLowerCase() === name)

/** In the log, a role's selector adds nodes to those that it names. */
export const mayRunOn = ({ members, selector }: Placement, node: Node): boolean =>
  isNamed(members, node) ||
  (selector === null ? members.length === 0 : selects(parseSelector(selector), node.tags ?? {}))

/** In a request, the selector chooses among the named nodes. */
export const isChosen = ({ members, selector }: Placement, node: Node): boolean =>
  (members.length === 0 || isNamed(members, node)) && selects(parseSelector(selector ?? ''), node.tags ?? {})

/** @param eligible - the nodes that may run the role afterwards. @returns null if every holder keeps it */
export function departureOf(role: string, before: readonly Node[], eligible: readonly Node[]): Departure | null {
  const staying = new Set(eligible.map(({ id }) => id))
  const nodes = before.filter(({ id, roles }) => roles.includes(role) && !staying.has(id)).map(({ name }) => name)
  return nodes.length === 0 ? null : { nodes, isLast: eligible.every(({ condition }) => condition === 'unreachable') }
}

export const departureText = (role: string, { nodes, isLast }: Departure): Warning =>
  warningOf(
    'role-stops',
    `stops the role ${role} on ${nodes.join(', ')}${isLast ? ', and no reachable node is left to run it' : ''}`
  )

/** Settings such as `listen` have a value for each node by name, which a renamed node no longer finds. */
export const lostByRenaming = (roles: ReadonlyArray<Pick<Role, 'name' | 'config'>>, from: string, to: string): Loss[] =>
  roles.flatMap(({ name, config }) =>
    Object.entries(config)
      .filter(([, value]) => isRow(value) && Object.hasOwn(value, from) && !Object.hasOwn(value, to))
      .map(([key]) => ({
        kind: 'deletes' as const,
        name: `${name}/${key}`,
        text: `detaches the setting ${key}.${from} of ${name} from the node`,
        remedy: `To keep it, first run: ${shellLine(hivemind`role update ${name} --set ${key}.${to}=VALUE`)}`
      }))
  )
