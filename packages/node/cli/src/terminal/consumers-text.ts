/** The consumers of roles as rows and as a table, for `hivemind` and `hivemind-lite`. */
import type { Role, RoleConsumer, RoleNode } from '@hivemind/api'
import { type Paint, renderTable, type Style } from '@hivemind/command/output'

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

const colourOf = (state: ConsumerRow['state']): Paint =>
  state === 'running' ? 'green' : state === 'starting' || state === 'unknown' ? 'yellow' : 'red'

export const consumersTable = (rows: readonly ConsumerRow[], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'ROLE' },
        { title: 'CONSUMER' },
        { title: 'NODE' },
        { title: 'STATE' },
        { title: 'POSITION' },
        { title: 'LAG', right: true },
        { title: 'PROBLEM' }
      ],
      rows: rows.map(({ role, name, node, state, position, lag, entry, error }) => [
        role,
        name,
        node ?? '-',
        { text: state, paint: colourOf(state) },
        position ?? '-',
        lag ?? '-',
        entry === null ? error || '-' : `entry ${entry}: ${error}`
      ]),
      empty: 'no role has consumers'
    },
    style
  )
