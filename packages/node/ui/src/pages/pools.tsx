/** Pools of machines: their load against their capacity, what they decided, and what they cost. */
import type { JSX } from 'preact'
import type { BudgetRow, LoadSlot, MachineRow, PoolRow } from '../agent/answers.ts'
import { useIsEnabled, useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { Chart, HoursChoice, type Series, useHours } from '../components/chart.tsx'
import { Why } from '../components/history.tsx'
import { Card, Columns, Page } from '../components/layout.tsx'
import { ProblemsOf } from '../components/problems.tsx'
import { Empty, Loaded, WithRole } from '../components/results.tsx'
import { type Column, Table } from '../components/table.tsx'
import { Age, Link, Meter, ObjectLink, State } from '../components/values.tsx'
import { hrefOf } from '../model/address.ts'
import { capitalised, numberText } from '../model/format.ts'
import { toneOfShare } from '../model/states.ts'

interface PoolProps {
  readonly pool: PoolRow
}

/** Each chart costs a request, so the list has only this many. The other pools have theirs on their own pages. */
const CHARTS_MAX = 4
const ENABLE = ['role', 'enable', 'fleet', '--set', 'providers.hetzner.url=https://api.hetzner.cloud/v1']

const LOAD: ReadonlyArray<Series<LoadSlot>> = [
  { label: 'Load', colour: 'honey', look: 'area', value: slot => slot.load },
  { label: 'Capacity', colour: 'blue', look: 'steps', value: slot => slot.capacity },
  { label: 'Forecast', colour: 'grey', look: 'dashed', value: slot => slot.forecast }
]
const MACHINES: ReadonlyArray<Series<LoadSlot>> = [
  { label: 'Machines', colour: 'blue', look: 'steps', value: slot => slot.machines }
]

const decisionsIn = ({ decisions }: LoadSlot): string =>
  decisions.map(({ change, reason }) => `${capitalised(change)}: ${reason}`).join('. ')

const placeOf = ({ provider, region, size }: PoolRow): string => [provider, region, size].filter(Boolean).join(' · ')

const COLUMNS: ReadonlyArray<Column<PoolRow>> = [
  { title: 'Name', value: row => row.name, cell: row => <Link to='pools' name={row.name} />, weight: 1.5 },
  { title: 'State', value: row => row.state, cell: row => <State state={row.state} />, weight: 1.5 },
  {
    title: 'Machines',
    value: row => row.machines,
    cell: ({ machines = 0, maximum }) =>
      maximum !== undefined && <Meter share={machines / maximum} tone='busy' text={`${machines} of ${maximum}`} />
  },
  { title: 'Provider', value: placeOf, weight: 2.5, isMinor: true }
]

export function PoolsPage(): JSX.Element {
  const hours = useHours()
  return (
    <Page
      title='Pools'
      about='Machines that are created and deleted as the load changes.'
      actions={useIsEnabled('fleet') && <HoursChoice hours={hours} />}
    >
      <WithRole
        name='fleet'
        otherwise={
          <Empty title='Nothing scales yet' command={ENABLE}>
            The role fleet orders machines from your provider when the load grows, within a budget.
          </Empty>
        }
      >
        <Pools />
      </WithRole>
    </Page>
  )
}

const Pools = (): JSX.Element => (
  <Loaded result={useQuery(queries.pools)}>
    {pools =>
      pools.length === 0 ? (
        <div class='card'>
          <Empty title='No pools yet' command={['pool', 'add', '--help']} />
        </div>
      ) : (
        <>
          <Columns side={<Budgets />}>
            <Card title='All pools'>
              <Table noun='pool' columns={COLUMNS} rows={pools} />
            </Card>
          </Columns>
          {pools
            .filter(({ provider }) => provider !== undefined)
            .slice(0, CHARTS_MAX)
            .map(pool => (
              <Load key={pool.name} pool={pool} isLinked />
            ))}
        </>
      )
    }
  </Loaded>
)

const Load = ({ pool: { name, service }, isLinked }: PoolProps & { readonly isLinked?: boolean }): JSX.Element => (
  <Card
    title={`${service ? 'Requests a second' : 'Connections'} of ${name}`}
    aside={isLinked && <a href={hrefOf('pools', name)}>Decisions and machines</a>}
  >
    <Loaded result={useQuery(queries.poolLoad(name, useHours()))}>
      {slots => <Chart slots={slots} series={LOAD} format={numberText} markOf={decisionsIn} />}
    </Loaded>
  </Card>
)

/** @param pool - only its budget, and that of the fleet */
const Budgets = ({ pool }: { readonly pool?: string }): JSX.Element => (
  <Card title='Spending this month'>
    <Loaded result={useQuery(queries.budgets)}>
      {all => {
        const rows = all
          .filter(row => pool === undefined || row.pool === pool || row.pool === 'all')
          .filter(({ budget }) => budget !== '')
        return rows.length > 0 ? (
          <ul class='items'>
            {rows.map(row => (
              <Budget key={row.pool} row={row} />
            ))}
          </ul>
        ) : (
          <Empty title='No budget limits it' command={['pool', 'change', pool ?? 'NAME', '--budget', '200']} />
        )
      }}
    </Loaded>
  </Card>
)

function Budget({ row: { pool, budget, spent, forecast } }: { readonly row: BudgetRow }): JSX.Element {
  const share = Number(spent) / Number(budget)
  const expected = Number(forecast) / Number(budget)
  return (
    <li class='budget'>
      <div class='line'>
        <b>{pool === 'all' ? 'All pools' : pool}</b>
        <span class='push'>
          {spent} of {budget}
        </span>
      </div>
      <Meter share={share} expected={expected} tone={toneOfShare(expected)} text={`${forecast} by the month’s end`} />
    </li>
  )
}

export function PoolPage({ name }: { readonly name: string }): JSX.Element {
  const result = useQuery(queries.pools)
  const pool = result.value?.find(one => one.name === name)
  const hours = useHours()
  return (
    <Page
      title={name}
      within='pools'
      state={pool && <State state={pool.state} />}
      actions={pool && <HoursChoice hours={hours} />}
      about={pool?.provider && `${pool.minimum} to ${pool.maximum} machines · ${placeOf(pool)}`}
    >
      <Columns
        side={
          <>
            {pool && (
              <>
                <Budgets pool={name} />
                <Decisions pool={pool} />
              </>
            )}
            <Why object={`pool/${name}`} />
          </>
        }
      >
        <ProblemsOf object={`pool/${name}`} />
        <Loaded result={result}>
          {() =>
            pool ? (
              <>
                <Load pool={pool} />
                <Machines pool={pool} />
              </>
            ) : (
              <p class='note idle'>This does not exist, or was removed.</p>
            )
          }
        </Loaded>
      </Columns>
    </Page>
  )
}

const DECISIONS_MAX = 8

const isChange = ({ change }: { readonly change: string }): boolean => change !== 'nothing'

function Decisions({ pool: { name } }: PoolProps): JSX.Element {
  const now = useQuery(queries.poolDecisions).value?.find(({ pool }) => pool === name)
  return (
    <Card title='Decisions'>
      <Loaded result={useQuery(queries.poolHistory(name))}>
        {past => (
          <ol class='timeline'>
            {now && (
              <li class='good'>
                <span>
                  <b>Now:</b> {isChange(now) && `${now.change}; `}
                  {now.reason}
                </span>
              </li>
            )}
            {past
              .filter(isChange)
              .slice(-DECISIONS_MAX)
              .reverse()
              .map(({ index, at, change, reason }) => (
                <li key={index} class='busy'>
                  <span>
                    <b>{capitalised(change)}:</b> {reason}
                  </span>
                  <small class='muted'>
                    <Age at={at} />
                  </small>
                </li>
              ))}
          </ol>
        )}
      </Loaded>
    </Card>
  )
}

const MACHINE_COLUMNS: ReadonlyArray<Column<MachineRow>> = [
  { title: 'Name', value: row => row.name, cell: row => <ObjectLink object={`machine/${row.name}`} />, weight: 3.2 },
  { title: 'State', value: row => row.state, cell: row => <State state={row.state} /> },
  { title: 'Since', value: row => row.since, cell: row => <Age at={row.since} />, weight: 1.6, isMinor: true },
  { title: 'Reason', value: row => row.problem || row.reason, weight: 4, isMinor: true }
]

function Machines({ pool: { name } }: PoolProps): JSX.Element {
  const { value: slots = [] } = useQuery(queries.poolLoad(name, useHours()))
  return (
    <Card title='Machines'>
      {slots.length > 0 && <Chart slots={slots} series={MACHINES} format={numberText} height={130} unit={1} />}
      <Loaded result={useQuery(queries.machines(name))}>
        {rows =>
          rows.length > 0 ? (
            <Table noun='machine' columns={MACHINE_COLUMNS} rows={rows} />
          ) : (
            <Empty title='It has none' />
          )
        }
      </Loaded>
    </Card>
  )
}
