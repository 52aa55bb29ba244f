/** The scheduled jobs of an application, and the latest runs of its jobs and commands. */
import type { RunStatus } from '@hivemind/contracts'
import type { JSX } from 'preact'
import { cancelRun, runJob } from '../../agent/actions.ts'
import { useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Card } from '../../components/layout.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Age, State } from '../../components/values.tsx'
import { hrefOf } from '../../model/address.ts'
import { authorText, durationText } from '../../model/format.ts'

const RUNS_SHOWN = 10

const columnsOf = (app: string): ReadonlyArray<Column<RunStatus>> => [
  {
    title: 'Run', value: row => `${row.service} ${row.run}`,
    cell: ({ service, run, replica }) =>
      <a href={hrefOf('applications', app, { replica })} title='Show its logs'>{service} {run}</a>
  },
  {
    title: 'State', value: row => row.state, weight: 3,
    cell: ({ state, exitCode, note }) => <><State state={state} /> {exitCode ? `exit code ${exitCode}` : note}</>
  },
  { title: 'Ordered', value: row => row.at, cell: row => <Age at={row.at} />, isMinor: true },
  { title: 'By', value: row => authorText(row.by), isMinor: true },
  {
    title: 'Took', value: row => row.seconds, isNumber: true,
    cell: ({ state, service, run, seconds }) => state === 'waiting' || state === 'running'
      ? <ActionButton action={cancelRun(app, service, run)} />
      : seconds !== null && durationText(seconds * 1_000)
  }
]

/** Renders nothing for an application without jobs and runs. */
export function Jobs ({ app }: { readonly app: string }): JSX.Element | null {
  const { value: jobs = [] } = useQuery(queries.jobs(app))
  const { value: runs = [] } = useQuery(queries.runs(app))
  if (jobs.length + runs.length === 0) return null
  return <Card title='Jobs'>
    <ul class='items'>
      {jobs.map(({ service, schedule, timeZone, next }) =>
        <li key={service} class='line'>
          <b>{service}</b><code class='muted'>{schedule} ({timeZone})</code>
          <span class='muted push'>{next && <>next run <Age at={next} /></>}</span>
          <ActionButton action={runJob(app, service)} />
        </li>)}
    </ul>
    {runs.length > 0 && <Table noun='run' columns={columnsOf(app)} rows={runs.slice(0, RUNS_SHOWN)} isOrdered />}
  </Card>
}
