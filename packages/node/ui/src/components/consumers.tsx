/** The consumers of roles, with their state and lag. */
import type { ConsumerRow } from '@hivemind/api/consumer-rows'
import type { JSX } from 'preact'
import { type Column, Table } from './table.tsx'
import { EntryLink, Link, State } from './values.tsx'

const nameOf = ({ role, name, node }: ConsumerRow): string => `${role}/${name} on ${node ?? 'no node'}`

const COLUMNS: ReadonlyArray<Column<ConsumerRow>> = [
  {
    title: 'Consumer',
    value: nameOf,
    cell: ({ role, name, node }) => (
      <>
        <Link to='roles' name={role} />/{name} {node && <span class='muted'>on {node}</span>}
      </>
    ),
    weight: 4
  },
  { title: 'State', value: row => row.state, cell: row => <State state={row.state} />, weight: 3 },
  { title: 'Position', value: row => row.position, weight: 3, isMinor: true },
  { title: 'Lag', value: row => row.lag, weight: 2, isNumber: true },
  {
    title: 'Problem',
    value: row => row.error,
    cell: ({ entry, error }) => (
      <>
        {entry !== null && <EntryLink index={entry}>entry {entry}</EntryLink>}
        {entry === null ? error : `: ${error}`}
      </>
    ),
    weight: 5,
    isMinor: true
  }
]

export const Consumers = ({ rows }: { readonly rows: readonly ConsumerRow[] }): JSX.Element => (
  <Table noun='consumer' columns={COLUMNS} rows={rows} />
)
