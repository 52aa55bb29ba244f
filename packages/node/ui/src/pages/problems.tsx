/** What is wrong now, and what was wrong earlier. */
import type { EndedProblem } from '@hivemind/api'
import type { JSX } from 'preact'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { Why } from '../components/history.tsx'
import { Card, Columns, Page } from '../components/layout.tsx'
import { ClusterProblems, ProblemsOf, Verdict } from '../components/problems.tsx'
import { Empty, Loaded } from '../components/results.tsx'
import { type Column, FilteredTable } from '../components/table.tsx'
import { ObjectLink, State } from '../components/values.tsx'
import { partsOfObject } from '../model/events.ts'
import { dateText, durationText } from '../model/format.ts'

const WEEK_HOURS = 7 * 24

const lastedMs = ({ since, endedAt }: EndedProblem): number => Math.max(0, Date.parse(endedAt) - Date.parse(since))
const keyOf = ({ role, type, object, endedAt }: EndedProblem): string => `${role} ${type} ${object} ${endedAt}`

const COLUMNS: ReadonlyArray<Column<EndedProblem>> = [
  { title: 'Began', value: row => row.since, cell: row => dateText(Date.parse(row.since)), weight: 3 },
  { title: 'Lasted', value: lastedMs, cell: row => durationText(lastedMs(row)), weight: 1.3, isMinor: true },
  { title: 'Severity', value: row => row.severity, cell: row => <State state={row.severity} />, isMinor: true },
  { title: 'Object', value: row => row.object, cell: row => <ObjectLink {...row} />, weight: 3 },
  { title: 'Cause', value: row => row.cause, weight: 6 }
]

export const ProblemsPage = (): JSX.Element => (
  <Page title='Problems' state={<Verdict />} about='Current and past problems.'>
    <ClusterProblems />
    <EndedProblems />
  </Page>
)

/** For an object that has no page in another section, such as a storage or a secret. */
export function ObjectPage({ name: object }: { readonly name: string }): JSX.Element {
  const { kind, name } = partsOfObject(object)
  return (
    <Page title={`${kind} ${name}`.trim()} within='problems'>
      <Columns side={<Why object={object} />}>
        <ProblemsOf object={object} />
        <EndedProblems object={object} />
      </Columns>
    </Page>
  )
}

const EndedProblems = ({ object }: { readonly object?: string }): JSX.Element => (
  <Card title='Ended in the last week'>
    <Loaded result={useQuery(queries.endedProblems(WEEK_HOURS))}>
      {all => {
        const rows = all.filter(one => object === undefined || one.object === object)
        return rows.length === 0 ? (
          <Empty title='No problem has ended' />
        ) : (
          <FilteredTable noun='ended problem' columns={COLUMNS} rows={rows} keyOf={keyOf} isOrdered />
        )
      }}
    </Loaded>
  </Card>
)
