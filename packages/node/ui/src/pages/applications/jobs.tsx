/** The scheduled jobs of an application, and the latest runs of its jobs and commands. */
import type { AppStatus, RunStatus } from '@hivemind/contracts'
import type { JSX } from 'preact'
import { cancelRun, runJob } from '../../agent/actions.ts'
import { useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Card } from '../../components/layout.tsx'
import { Empty, Loaded } from '../../components/results.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Age, State } from '../../components/values.tsx'
import { hrefOfTab } from '../../model/address.ts'
import { authorText, durationText } from '../../model/format.ts'

const columnsOf = (app: string): ReadonlyArray<Column<RunStatus>> => [
  {
    title: 'Run',
    value: row => `${row.service} ${row.run}`,
    cell: ({ service, run, replica }) => (
      <a href={hrefOfTab(app, 'logs', { replica })} title='Show its logs'>
        {service} {run}
      </a>
    )
  },
  {
    title: 'State',
    value: row => row.state,
    weight: 3,
    cell: ({ state, exitCode, note }) => (
      <>
        <State state={state} /> {exitCode ? `exit code ${exitCode}` : note}
      </>
    )
  },
  { title: 'Ordered', value: row => row.at, cell: row => <Age at={row.at} />, isMinor: true },
  { title: 'By', value: row => authorText(row.by), isMinor: true },
  {
    title: 'Took',
    value: row => row.seconds,
    isNumber: true,
    cell: ({ state, service, run, seconds }) =>
      state === 'waiting' || state === 'running' ? (
        <ActionButton action={cancelRun(app, service, run)} />
      ) : (
        seconds !== null && durationText(seconds * 1_000)
      )
  }
]

export const Jobs = ({ app: { app } }: { readonly app: AppStatus }): JSX.Element => (
  <>
    <Card title='Scheduled jobs'>
      <Loaded result={useQuery(queries.jobs(app))}>
        {jobs =>
          jobs.length === 0 ? (
            <Empty title='No job has a schedule'>
              In the Compose file, a service gets one from x-hivemind.schedule.
            </Empty>
          ) : (
            <ul class='items'>
              {jobs.map(({ service, schedule, timeZone, next }) => (
                <li key={service} class='line'>
                  <b>{service}</b>
                  <code class='muted'>
                    {schedule} ({timeZone})
                  </code>
                  <span class='muted push'>
                    {next && (
                      <>
                        next run <Age at={next} />
                      </>
                    )}
                  </span>
                  <ActionButton action={runJob(app, service)} />
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
    </Card>
    <Card title='Runs'>
      <Loaded result={useQuery(queries.runs(app))}>
        {runs =>
          runs.length === 0 ? (
            <Empty title='Nothing has run yet' />
          ) : (
            <Table noun='run' columns={columnsOf(app)} rows={runs} isOrdered />
          )
        }
      </Loaded>
    </Card>
  </>
)
