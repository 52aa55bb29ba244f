/** All nodes, and those that ask to join. */
import type { JoinRequest, Member, UsageSample } from '@hivemind/api'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { approve, deny } from '../../agent/actions.ts'
import type { HypervisorRow } from '../../agent/answers.ts'
import { useQuery, useQueryOf } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Card, Page } from '../../components/layout.tsx'
import { Loaded } from '../../components/results.tsx'
import { type Column, FilteredTable } from '../../components/table.tsx'
import { Age, Link, Meter, State, Tags } from '../../components/values.tsx'
import { bytesText, countText, MIB, tagTexts } from '../../model/format.ts'
import { nodeState, raftRole } from '../../model/states.ts'
import { NODE_MEASURES, toneOfUsage, wholePercentText } from '../usage.tsx'

interface NodeRow extends Member {
  readonly part: string
  readonly host: HypervisorRow | undefined
  readonly usage: UsageSample | undefined
}

/** The agent asks at most this many nodes at once. In a larger cluster, only the page of a node has its usage. */
const MEASURED_MAX = 100

const reservedShare = ({ host }: NodeRow): number | null =>
  host?.memoryMiB ? 1 - (host.freeMemoryMiB ?? 0) / host.memoryMiB : null

const COLUMNS: ReadonlyArray<Column<NodeRow>> = [
  { title: 'Name', value: row => row.name, cell: row => <Link to='nodes' name={row.name} />, weight: 2.5 },
  { title: 'State', value: nodeState, cell: row => <State state={nodeState(row)} />, weight: 2.7 },
  { title: 'Raft', value: row => row.part, weight: 1.9 },
  { title: 'Address', value: row => row.addresses[0], weight: 3.4, isMinor: true },
  { title: 'Version', value: row => row.version, weight: 1.6, isMinor: true },
  {
    title: 'Tags',
    value: row => tagTexts(row.tags).join(' '),
    cell: row => <Tags tags={tagTexts(row.tags)} />,
    weight: 2.6,
    isMinor: true
  }
]

const USAGE_COLUMNS = NODE_MEASURES.map(
  ({ label, value }): Column<NodeRow> => ({
    title: label,
    value: ({ usage }) => usage && value(usage),
    weight: 1.7,
    isNumber: true,
    isMinor: true,
    cell({ usage }) {
      const percent = usage && value(usage)
      const tone = toneOfUsage(percent ?? 0)
      return <span class={tone === 'good' ? '' : `toned ${tone}`}>{wholePercentText(percent)}</span>
    }
  })
)

const GUEST_COLUMNS: ReadonlyArray<Column<NodeRow>> = [
  { title: 'Guests', value: row => row.host?.guests, weight: 1.6, isNumber: true, isMinor: true },
  {
    title: 'Memory for guests',
    value: reservedShare,
    weight: 4.4,
    isMinor: true,
    cell: row =>
      row.host?.freeMemoryMiB != null && (
        <Meter share={reservedShare(row) ?? 0} text={`${bytesText(row.host.freeMemoryMiB * MIB)} free`} />
      )
  }
]

export function NodesPage(): JSX.Element {
  const result = useQuery(queries.members)
  const leader = useQuery(queries.status).value?.leader?.name
  const { value: hosts } = useQueryOf('placement', queries.hypervisors)
  const { value: requests = [] } = useQuery(queries.joinRequests)
  const isMeasured = (result.value?.length ?? Infinity) <= MEASURED_MAX
  const { value: usages } = useQuery(isMeasured && queries.nodeUsages)
  const columns = [...COLUMNS, ...(isMeasured ? USAGE_COLUMNS : []), ...(hosts ? GUEST_COLUMNS : [])].filter(
    ({ title }) => !(isMeasured && hosts && title === 'Address')
  ) // There is no room for all.
  const rows = useMemo(() => {
    const byName = new Map(hosts?.map(host => [host.name, host]))
    const samples = new Map(usages?.map(({ node, samples }) => [node, samples.at(-1)]))
    return (
      result.value?.map(node => ({
        ...node,
        part: raftRole(node, leader),
        host: byName.get(node.name),
        usage: samples.get(node.name)
      })) ?? []
    )
  }, [result.value, hosts, usages, leader])
  return (
    <Page title='Nodes' about='Every machine that runs the agent. The voters among them keep the log.'>
      {requests.length > 0 && <JoinRequests requests={requests} />}
      <div class='card'>
        <Loaded result={result}>{() => <FilteredTable noun='node' columns={columns} rows={rows} />}</Loaded>
      </div>
    </Page>
  )
}

const JoinRequests = ({ requests }: { readonly requests: readonly JoinRequest[] }): JSX.Element => (
  <Card title='Waiting to join' aside={<State state={countText(requests.length, 'request')} tone='busy' />}>
    <ul class='items'>
      {requests.map(request => (
        <li key={request.id} class='line'>
          <div>
            <p>
              <b>{request.claim.name}</b> {request.voter && <Tags tags={['wants to vote']} />}{' '}
              {request.replaces !== undefined && (
                <State state={`replaces the present ${request.replaces.name}`} tone='bad' />
              )}
            </p>
            <p class='muted'>
              {request.claim.addresses.join(', ')} · asked <Age at={request.requestedAt} />
            </p>
            <code class='muted'>{request.claim.id}</code>
          </div>
          <div class='line push'>
            <ActionButton action={deny(request)} />
            <ActionButton action={approve(request)} />
          </div>
        </li>
      ))}
    </ul>
  </Card>
)
