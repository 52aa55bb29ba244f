/** One route: its requests over time, and its instances. */
import type { RouteHistoryRow } from '@hivemind/contracts'
import { addTimes, quantileOfTimes } from '@hivemind/contracts/route-history'
import type { JSX } from 'preact'
import type { Instance, InstanceTest, Route } from '../../agent/answers.ts'
import { useQuery, useQueryOf } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { Chart, HoursChoice, type Series, useHours } from '../../components/chart.tsx'
import { Why } from '../../components/history.tsx'
import { Card, Columns, Facts, Page, Stat, Stats } from '../../components/layout.tsx'
import { ProblemsOf } from '../../components/problems.tsx'
import { Empty, Loaded } from '../../components/results.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Link, ObjectLink, State } from '../../components/values.tsx'
import { clockText, countText, latencyText, numberText, percentText } from '../../model/format.ts'
import { errorShare, NOW, outagesIn, slotMsOf, spanOf, sumOf, toneOfErrors, totalOf } from '../../model/series.ts'
import { endpointOf, healthOf } from './services.tsx'
import { Shadows } from './shadows.tsx'

type Lines = ReadonlyArray<Series<RouteHistoryRow>>

const rateOf = (slot: RouteHistoryRow, count: number): number =>
  slot.requests === 0 ? 0 : (slot.perSecond * count) / slot.requests

const RATES: Lines = [
  { label: 'Requests', colour: 'honey', look: 'blocks', value: slot => slot.perSecond },
  { label: 'Errors', colour: 'red', look: 'blocks', value: slot => rateOf(slot, slot.errors) }
]
const TIMES: Lines = [
  { label: 'Median', colour: 'honey', look: 'area', value: slot => slot.medianMs },
  { label: 'p99', colour: 'blue', value: slot => slot.p99Ms },
  { label: 'Baseline', colour: 'grey', look: 'dashed', value: slot => slot.baselineMs }
]

/** The share of the latest requests that failed, of one route or of all; null without requests. */
export function useErrorsNow(route?: string): number | null {
  const { value: rows = [] } = useQueryOf('nginx', queries.traffic(NOW))
  return errorShare(totalOf(rows.filter(row => route === undefined || row.route === route)))
}

/** @param rows - of several routes, or of several times */
export function TrafficStats({
  rows = [],
  route
}: {
  readonly rows: readonly RouteHistoryRow[] | undefined
  readonly route?: string
}): JSX.Element {
  const total = totalOf(rows)
  const times = addTimes(rows.map(row => row.times))
  const share = useErrorsNow(route)
  return (
    <Stats>
      <Stat
        label='Requests'
        value={numberText(rows.length === 0 ? null : total.requests)}
        note={`${numberText(sumOf(rows, row => row.limited))} more over a rate limit`}
      />
      <Stat
        label='Errors now'
        value={percentText(share)}
        tone={toneOfErrors(share)}
        note={`${countText(total.errors, 'answer')} with 5xx in all`}
      />
      <Stat label='Median' value={latencyText(quantileOfTimes(times, 0.5))} note='half were faster' />
      <Stat label='99th percentile' value={latencyText(quantileOfTimes(times, 0.99))} note='1 in 100 was slower' />
    </Stats>
  )
}

const OUTAGES_SHOWN = 3

function Rates({ slots }: { readonly slots: readonly RouteHistoryRow[] }): JSX.Element {
  const slotMs = slotMsOf(useHours(1))
  const latestAt = Date.parse(slots.at(-1)?.at ?? '')
  return (
    <>
      <Chart slots={slots} slotMs={slotMs} series={RATES} format={numberText} height={180} />
      {outagesIn(slots, slotMs)
        .slice(-OUTAGES_SHOWN)
        .reverse()
        .map(({ from, to, errors, requests }) => (
          <p key={from} class='note bad'>
            <b>Outage</b> from {clockText(from)} until {to > latestAt ? 'now' : clockText(to)}: {numberText(errors)} of{' '}
            {countText(requests, 'request')} failed.
          </p>
        ))}
    </>
  )
}

/** The requests of a route, for other pages than its own. */
export const RouteChart = ({ route }: { readonly route: string }): JSX.Element => (
  <Card title='Requests a second' aside={<Link to='traffic' name={route} />}>
    <Loaded result={useQuery(queries.traffic({ route, ...spanOf(useHours(1)) }))}>
      {slots => <Rates slots={slots} />}
    </Loaded>
  </Card>
)

export function RoutePage({ name }: { readonly name: string }): JSX.Element {
  const result = useQuery(queries.route(name))
  const { value: route } = result
  const { value: app } = useQuery(route !== undefined && queries.applicationOfRoute(route.name))
  const hours = useHours(1)
  const history = useQuery(route !== undefined && queries.traffic({ route: route.name, ...spanOf(hours) }))
  return (
    <Page
      title={route?.match ?? name}
      within='traffic'
      about={route && <>Requests go to {app ? <ObjectLink object={`app/${app}`} /> : route.to}.</>}
      actions={route && <HoursChoice hours={hours} />}
    >
      {route && <TrafficStats rows={history.value} route={route.name} />}
      <Columns
        side={
          <>
            {route && <Settings route={route} />}
            <Why object={`route/${name}`} />
          </>
        }
      >
        <ProblemsOf object={`route/${name}`} />
        <Loaded result={result}>
          {route => (
            <>
              <Card title='Requests a second'>
                <Loaded result={history}>{slots => <Rates slots={slots} />}</Loaded>
              </Card>
              <Card title='Response time'>
                <Loaded result={history}>
                  {slots => <Chart slots={slots} slotMs={slotMsOf(hours)} series={TIMES} format={latencyText} />}
                </Loaded>
              </Card>
              <Shadows routes={[route.name]} />
              <Instances route={route} />
            </>
          )}
        </Loaded>
      </Columns>
    </Page>
  )
}

const Settings = ({ route }: { readonly route: Route }): JSX.Element => (
  <Card title='Route'>
    <Facts
      facts={{
        Problem: route.problem,
        Maintenance: route.maintenance,
        Target: route.to,
        Test: route.test ? <code>{route.test}</code> : 'None, so it has no baseline',
        Weights: route.groups?.map(({ name, weight }) => `${name}: ${weight}`).join(', '),
        'Rate limit': route.rate,
        Cache: route.cache
      }}
    />
  </Card>
)

interface TestedInstance extends Instance {
  readonly state: string
  readonly test: InstanceTest | undefined
}

const COLUMNS: ReadonlyArray<Column<TestedInstance>> = [
  { title: 'Address', value: row => row.id, weight: 2.8 },
  { title: 'Node', value: row => row.node, cell: row => <Link to='nodes' name={row.node} />, weight: 1.4 },
  { title: 'State', value: row => row.state, cell: row => <State state={row.state} />, weight: 3 },
  { title: 'Group', value: row => row.group ?? '', isMinor: true },
  {
    title: 'Test',
    value: row => row.test?.ms,
    weight: 2.5,
    isMinor: true,
    cell: ({ test }) =>
      test &&
      (test.problem ? (
        <State state={test.problem} tone='bad' />
      ) : (
        <State state={`passed in ${latencyText(test.ms)}`} tone='good' />
      ))
  }
]

/** A balancer names only the instances that get requests. The others matter most, and are known by their service. */
function Instances({ route: { to, instances, tests } }: { readonly route: Route }): JSX.Element | null {
  const { value: offered = [] } = useQuery(queries.services)
  if (instances === null) return null
  const results = new Map(tests?.map(test => [test.instance, test]))
  const service = /^service:([a-z0-9-]+)/.exec(to)?.[1]
  const others = offered
    .filter(one => one.service === service && !one.tags.includes('hivemind-balancer'))
    .map(one => ({ id: endpointOf(one), node: one.node, state: one.health === 'passing' ? 'unused' : healthOf(one) }))
    .filter(({ id }) => !instances.some(one => one.id === id))
  const rows = [...instances.map(one => ({ ...one, state: 'serving' })), ...others].map(one => ({
    ...one,
    test: results.get(one.id)
  }))
  return (
    <Card title='Instances'>
      {rows.length > 0 ? <Table noun='instance' columns={COLUMNS} rows={rows} /> : <Empty title='It has no instance' />}
    </Card>
  )
}
