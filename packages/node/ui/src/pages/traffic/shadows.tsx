/** Reports of shadows: whether a candidate answers copies of real requests as the old instances do. */
import type { PathTally, ShadowDifference, ShadowReport } from '@hivemind/contracts'
import type { JSX } from 'preact'
import type { ShadowRow } from '../../agent/answers.ts'
import { useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { Card, Facts } from '../../components/layout.tsx'
import { Loaded } from '../../components/results.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Link, Meter, State, Tags } from '../../components/values.tsx'
import { latencyText, numberText } from '../../model/format.ts'

const COLUMNS: ReadonlyArray<Column<ShadowDifference>> = [
  { title: 'Request', value: row => row.path, cell: row => <code>{row.path}</code>, weight: 3 },
  { title: 'Field', value: row => row.field, cell: row => <code>{row.field}</code>, weight: 3 },
  { title: 'Differing', value: row => row.differing, isNumber: true, isMinor: true },
  { title: 'Judgement', value: row => row.judgement, cell: row => <State state={row.judgement} />, weight: 3.2 }
]

const PATH_COLUMNS: ReadonlyArray<Column<PathTally>> = [
  { title: 'Path', value: row => row.path, cell: row => <code>{row.path}</code>, weight: 4 },
  { title: 'Requests', value: row => row.requests, isNumber: true, weight: 2.5 },
  { title: 'Compared', value: row => row.compared, isNumber: true, weight: 2.5 }
]

/** Renders nothing while these routes have no shadow. */
export function Shadows({ routes }: { readonly routes: readonly string[] }): JSX.Element {
  const { value: shadows = [] } = useQuery(routes.length > 0 && queries.shadows)
  return (
    <>
      {shadows
        .filter(({ route }) => routes.includes(route))
        .map(one => (
          <Shadow key={one.name} shadow={one} />
        ))}
    </>
  )
}

const Shadow = ({ shadow }: { readonly shadow: ShadowRow }): JSX.Element => (
  <Card title='Shadow report' aside={<State state={shadow.verdict} />}>
    <Loaded result={useQuery(queries.shadowReport(shadow.name))}>
      {report => (
        <>
          <Summary shadow={shadow} report={report} />
          {report.differences.length > 0 && (
            <Table
              noun='difference'
              columns={COLUMNS}
              rows={report.differences}
              keyOf={row => `${row.path} ${row.field}`}
              isOrdered
            />
          )}
          {report.paths?.length > 0 && (
            <Table noun='path' columns={PATH_COLUMNS} rows={report.paths} keyOf={row => row.path} isOrdered />
          )}
        </>
      )}
    </Loaded>
  </Card>
)

function Summary({ shadow, report }: { readonly shadow: ShadowRow; readonly report: ShadowReport }): JSX.Element {
  const {
    reason,
    compared,
    needed,
    dropped,
    noise,
    problems,
    unjudgedFields,
    slowerPaths,
    times: { old, candidate }
  } = report
  const countText = (count: number): string | false => count > 0 && numberText(count)
  const timeText = (key: 'medianMs' | 'p99Ms'): string | undefined =>
    old && `${latencyText(candidate?.[key])}, and ${latencyText(old[key])} for the old instances`
  return (
    <Facts
      facts={{
        Verdict: reason,
        Copies: (
          <>
            <Link to='traffic' name={shadow.route} /> → {shadow.to} · {shadow.state}
          </>
        ),
        Compared: (
          <Meter share={compared / needed} tone='busy' text={`${numberText(compared)} of ${numberText(needed)}`} />
        ),
        Dropped: countText(dropped),
        Waiting: countText(report.waiting),
        'Skipped writes': countText(report.skippedWrites),
        'Missed writes': countText(report.lostWrites),
        'Health checks': countText(report.healthChecks),
        'Extra requests': report.extraRequests > 0 && `${numberText(report.extraRequests)} to the old instances`,
        'Clearly slower': slowerPaths.length > 0 && <Tags tags={slowerPaths} />,
        Median: timeText('medianMs'),
        '99th percentile': timeText('p99Ms'),
        'Not judged': unjudgedFields.map(({ field, path }) => `${field} of ${path}`).join(', '),
        Noise: noise.length > 0 && <Tags tags={noise} />,
        Problems: problems.join('; ')
      }}
    />
  )
}
