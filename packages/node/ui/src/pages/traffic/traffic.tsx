/** All routes with their requests, and the certificates. */
import type { RouteHistoryRow } from '@hivemind/contracts'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import type { CertificateRow, RouteRow } from '../../agent/answers.ts'
import { useIsEnabled, useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { HoursChoice, useHours } from '../../components/chart.tsx'
import { Card, Page } from '../../components/layout.tsx'
import { Caveat, Empty, Loaded, WithRole } from '../../components/results.tsx'
import { type Column, FilteredTable, Table } from '../../components/table.tsx'
import { Age, Meter, State } from '../../components/values.tsx'
import { hrefOf, hrefOfObject } from '../../model/address.ts'
import { countText, latencyText, numberText, percentText } from '../../model/format.ts'
import { errorShare, slowness, spanOf, toneOfErrors } from '../../model/series.ts'
import { RouteChart, TrafficStats } from './route.tsx'

interface Row extends RouteRow {
  readonly sums: RouteHistoryRow | undefined
}

/** By default, a pool grows when the response time reaches this multiple of the baseline. */
const SLOW = 2

const measure = (
  title: string,
  read: (sums: RouteHistoryRow) => number | null,
  format: (value: number | null) => JSX.Element | string
): Column<Row> => {
  const value = ({ sums }: Row): number | null => (sums ? read(sums) : null)
  return { title, value, cell: row => format(value(row)), weight: 1.6, isNumber: true }
}

const COLUMNS: ReadonlyArray<Column<Row>> = [
  {
    title: 'Route',
    value: row => row.match,
    weight: 4,
    cell: row => <a href={hrefOf('traffic', row.name)}>{row.match}</a>
  },
  {
    title: 'Target',
    value: ({ to, problem }) => (problem ? `${to} · ${problem}` : to),
    weight: 4.5,
    isMinor: true,
    cell: ({ problem, to, instances }) => (
      <>
        {to}{' '}
        {problem ? (
          <span class='toned bad'>· {problem}</span>
        ) : (
          Boolean(instances) && <span class='muted'>· {countText(instances ?? 0, 'instance')}</span>
        )}
      </>
    )
  },
  measure(
    'Rate',
    sums => sums.perSecond,
    rate => (rate === null ? numberText(rate) : `${numberText(rate)}/s`)
  ),
  measure('Errors', errorShare, share => <span class={`toned ${toneOfErrors(share)}`}>{percentText(share)}</span>),
  { ...measure('Median', sums => sums.medianMs, latencyText), isMinor: true },
  { ...measure('p99', sums => sums.p99Ms, latencyText), isMinor: true },
  {
    ...measure('Against baseline', slowness, times =>
      times === null ? (
        ''
      ) : (
        <Meter share={times / (2 * SLOW)} tone={times < SLOW ? 'good' : 'warning'} text={`${numberText(times)}×`} />
      )
    ),
    weight: 2.6,
    isNumber: false,
    isMinor: true
  }
]

export function TrafficPage(): JSX.Element {
  const hours = useHours(1)
  return (
    <Page
      title='Traffic'
      about='Traffic that the balancers measured for each route.'
      actions={useIsEnabled('nginx') && <HoursChoice hours={hours} />}
    >
      <WithRole
        name='nginx'
        otherwise={
          <Empty title='No node runs a load balancer yet' command={['role', 'enable', 'nginx']}>
            The role nginx sends requests to your services, and measures their rate, errors and times.
          </Empty>
        }
      >
        <Routes hours={hours} />
      </WithRole>
      <WithRole
        name='certificates'
        otherwise={
          <Empty title='No certificates yet' command={['role', 'enable', 'certificates', '--set', 'agreed=true']}>
            The role certificates gets one for each route from Let’s Encrypt, if you agree to its terms.
          </Empty>
        }
      >
        <Certificates />
      </WithRole>
    </Page>
  )
}

function Routes({ hours }: { readonly hours: number }): JSX.Element {
  const routes = useQuery(queries.routes)
  const traffic = useQuery(queries.traffic(spanOf(hours)))
  const rows = useMemo(() => {
    const sums = new Map(traffic.value?.map(row => [row.route, row]))
    return routes.value?.map(route => ({ ...route, sums: sums.get(route.name) })) ?? []
  }, [routes.value, traffic.value])
  const [busiest] = rows
    .filter(({ sums }) => sums?.requests)
    .sort((one, other) => (other.sums?.requests ?? 0) - (one.sums?.requests ?? 0))
  return (
    <>
      {rows.length > 0 && <TrafficStats rows={traffic.value} />}
      <div class='card'>
        <Caveat of={traffic} />
        <Loaded result={routes}>
          {() =>
            rows.length > 0 ? (
              <FilteredTable noun='route' columns={COLUMNS} rows={rows} />
            ) : (
              <Empty title='No routes yet' command={['route', 'add', 'shop.example.com', '--to', 'service:shop']} />
            )
          }
        </Loaded>
      </div>
      {busiest && <RouteChart route={busiest.name} />}
    </>
  )
}

const CERTIFICATE_COLUMNS: ReadonlyArray<Column<CertificateRow>> = [
  {
    title: 'Names',
    value: row => row.names.join(', ') || row.name,
    weight: 4,
    cell: row => <a href={hrefOfObject(`certificate/${row.name}`)}>{row.names.join(', ') || row.name}</a>
  },
  { title: 'State', value: row => row.state, cell: row => <State state={row.state} /> },
  { title: 'Expires', value: row => row.expires, cell: row => <Age at={row.expires} />, weight: 1.5 },
  { title: 'Issuer', value: row => row.issuer, weight: 3.5, isMinor: true },
  { title: 'Problem', value: row => row.problem, weight: 3.5, isMinor: true }
]

const Certificates = (): JSX.Element => (
  <Card title='Certificates'>
    <Loaded result={useQuery(queries.certificates)}>
      {rows =>
        rows.length > 0 ? (
          <Table noun='certificate' columns={CERTIFICATE_COLUMNS} rows={rows} keyOf={row => row.name} />
        ) : (
          <Empty title='No certificates yet'>Each route with a public host name gets one by itself.</Empty>
        )
      }
    </Loaded>
  </Card>
)
