/** The consumers of roles as rows, for the command line and the console. For a browser, it imports no schema. */
import type { Role, RoleConsumer, RoleNode } from '../index.ts'

export interface ConsumerRow extends Omit<RoleConsumer, 'state'> {
  readonly role: string
  /** Null if no holder has answered. */
  readonly node: string | null
  readonly state: RoleConsumer['state'] | 'unknown'
}

const UNKNOWN = { state: 'unknown', position: null, index: null, lag: null, entry: null } as const

/** One row for each consumer on each holder. A consumer about which nothing is known is listed too. */
export function consumerRows(
  { name: role, consumes = [] }: Pick<Role, 'name' | 'consumes'>,
  nodes: readonly RoleNode[]
): readonly ConsumerRow[] {
  const unknown = (node: string | null, error: string): readonly ConsumerRow[] =>
    consumes.map(({ name }) => ({ role, node, name, ...UNKNOWN, error }))
  if (nodes.length === 0) return unknown(null, 'no holder answers')
  return nodes.flatMap(
    ({ node, here, problem = 'it does not run there' }) =>
      here?.consumers?.map(consumer => ({ role, node, ...consumer })) ?? unknown(node, problem)
  )
}

/**
 * The consumers of all roles.
 *
 * @param nodesOf - calls `role-nodes`. It returns no nodes if that fails, so that one role does not hide the others.
 */
export async function allConsumerRows(
  roles: readonly Role[],
  nodesOf: (role: string) => Promise<readonly RoleNode[]>
): Promise<readonly ConsumerRow[]> {
  const consuming = roles.filter(({ consumes }) => consumes !== undefined)
  return (await Promise.all(consuming.map(async role => consumerRows(role, await nodesOf(role.name))))).flat()
}
