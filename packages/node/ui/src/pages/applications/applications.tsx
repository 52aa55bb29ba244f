/** The list of applications. */
import type { JSX } from 'preact'
import type { AppRow } from '../../agent/answers.ts'
import { useQueryOf } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { Page } from '../../components/layout.tsx'
import { Empty, Loaded, WithRole } from '../../components/results.tsx'
import { type Column, FilteredTable, Table } from '../../components/table.tsx'
import { Link, State } from '../../components/values.tsx'
import { releaseText } from '../../model/rollout.ts'
import { Readiness } from './services.tsx'

const COLUMNS: ReadonlyArray<Column<AppRow>> = [
  { title: 'Name', value: row => row.app, cell: row => <Link to='applications' name={row.app} /> },
  { title: 'State', value: row => row.state, cell: row => <State state={row.state} /> },
  { title: 'Release', value: row => row.serving, cell: releaseText, weight: 1.5 },
  {
    title: 'Replicas',
    value: row => row.replicas,
    isMinor: true,
    cell: row => row.replicas && <Readiness text={row.replicas} />
  },
  { title: 'Reached at', value: row => row.exposed, weight: 3, isMinor: true }
]

export const ApplicationTable = ({ rows }: { readonly rows: readonly AppRow[] }): JSX.Element => (
  <Table noun='application' columns={COLUMNS} rows={rows} isOrdered />
)

const NONE = (
  <Empty title='No applications yet' command={['apply', '--file', 'compose.yaml']}>
    Apply a Compose file. Each change becomes a release, which is rolled out without downtime.
  </Empty>
)

export function ApplicationsPage(): JSX.Element {
  const result = useQueryOf(queries.DEPLOYER, queries.applications)
  return (
    <Page title='Applications' about='Applications deployed from Compose files, and their active releases.'>
      <WithRole name={queries.DEPLOYER} otherwise={NONE}>
        <div class='card'>
          <Loaded result={result}>
            {rows => (rows.length === 0 ? NONE : <FilteredTable noun='application' columns={COLUMNS} rows={rows} />)}
          </Loaded>
        </div>
      </WithRole>
    </Page>
  )
}
