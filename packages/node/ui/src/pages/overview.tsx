/** The first page: whether the cluster is well, and what has happened lately. */
import type { JSX } from 'preact'
import { useQuery, useQueryOf } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { Events, useEvents } from '../components/history.tsx'
import { Card, Columns, Page, Stat, Stats } from '../components/layout.tsx'
import { ClusterProblems, Verdict } from '../components/problems.tsx'
import { Loaded } from '../components/results.tsx'
import { hrefOf } from '../model/address.ts'
import { headlines } from '../model/events.ts'
import { countText, numberText, percentText } from '../model/format.ts'
import { sumOf, toneOfErrors, totalOf } from '../model/series.ts'
import { ApplicationTable } from './applications/applications.tsx'
import { NodeMap } from './nodes/node-map.tsx'
import { useErrorsNow } from './traffic/route.tsx'

const ENTRIES = 100
const HEADLINES = 9
const APPLICATIONS = 8

export function OverviewPage(): JSX.Element {
  const { value: status } = useQuery(queries.status)
  const { value: applications = [] } = useQueryOf(queries.DEPLOYER, queries.applications)
  const unsettledFirst = applications.toSorted(
    (one, other) => Number(one.state === 'settled') - Number(other.state === 'settled')
  )
  const about = status && `Cluster ${status.cluster?.name} · hivemind ${status.agent.version}`
  return (
    <Page title='Overview' state={<Verdict />} about={about}>
      <Stats>
        <ClusterStats />
        <GuestStat />
        <TrafficStat />
      </Stats>
      <Columns side={<LatestEvents />}>
        <ClusterProblems aside={<a href={hrefOf('problems')}>Earlier problems</a>} />
        <NodeMap />
        {applications.length > 0 && (
          <Card title='Applications' aside={<a href={hrefOf('applications')}>Show all</a>}>
            <ApplicationTable rows={unsettledFirst.slice(0, APPLICATIONS)} />
          </Card>
        )}
      </Columns>
    </Page>
  )
}

function ClusterStats(): JSX.Element {
  const { value: status } = useQuery(queries.status)
  if (status === undefined)
    return (
      <>
        <Stat label='Quorum' />
        <Stat label='Nodes' />
      </>
    )
  const {
    quorum: { voters, reachable, needed, tolerates, stalled = [] },
    members: { total, unreachable }
  } = status
  const working = reachable - stalled.length
  const isLost = working < needed
  const failures = tolerates > 0 ? countText(tolerates, 'failure') : 'no failure'
  return (
    <>
      <Stat
        label='Quorum'
        value={`${working} of ${voters}`}
        href={hrefOf('nodes')}
        note={isLost ? `lost: it needs ${needed} voters` : `survives ${failures}`}
        tone={isLost ? 'bad' : working < voters ? 'warning' : tolerates > 0 ? 'good' : 'idle'}
      />
      <Stat
        label='Nodes'
        value={numberText(total)}
        tone={unreachable > 0 ? 'bad' : 'good'}
        note={unreachable > 0 ? `${unreachable} unreachable` : 'all reachable'}
        href={hrefOf('nodes')}
      />
    </>
  )
}

function GuestStat(): JSX.Element | null {
  const { value: nodes } = useQueryOf('placement', queries.hypervisors)
  if (nodes === undefined) return null
  return (
    <Stat
      label='Guests'
      value={numberText(sumOf(nodes, ({ guests }) => guests))}
      href={hrefOf('guests')}
      note={`placed on ${countText(nodes.filter(({ guests }) => guests > 0).length, 'node')}`}
    />
  )
}

function TrafficStat(): JSX.Element | null {
  const { value: routes, caveat } = useQueryOf('nginx', queries.traffic({ lastHours: 1 }))
  const share = useErrorsNow()
  if (routes === undefined) return null
  const total = totalOf(routes)
  return (
    <Stat
      label='Requests, last hour'
      value={numberText(total.requests)}
      href={hrefOf('traffic')}
      note={caveat ? 'not all are counted' : share === null ? 'none just now' : `${percentText(share)} fail now`}
      tone={caveat ? 'warning' : toneOfErrors(share)}
    />
  )
}

function LatestEvents(): JSX.Element {
  const result = useQuery(queries.log({ limit: ENTRIES }))
  const events = useEvents(result.value?.entries)
  const notable = headlines(events)
  const shown = notable.length > 0 ? notable : events
  return (
    <Card title='Latest events' aside={<a href={hrefOf('log')}>Whole log</a>}>
      <Loaded result={result}>{() => <Events events={shown.slice(0, HEADLINES)} />}</Loaded>
    </Card>
  )
}
