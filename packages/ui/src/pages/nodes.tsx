/** All nodes, and those that ask to join. */
import type { JoinRequest, Member } from '@hivemind/api'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { approve, deny } from '../agent/actions.ts'
import type { HypervisorRow } from '../agent/answers.ts'
import { useQuery, useQueryOf } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { ActionButton } from '../components/actions.tsx'
import { Card, Page } from '../components/layout.tsx'
import { Loaded } from '../components/results.tsx'
import { type Column, FilteredTable } from '../components/table.tsx'
import { Age, Link, Meter, State, Tags } from '../components/values.tsx'
import { bytesText, countText, MIB, tagTexts } from '../model/format.ts'
import { nodeState, raftRole } from '../model/states.ts'

interface NodeRow extends Member { readonly part: string, readonly host: HypervisorRow | undefined }

const reservedShare = ({ host }: NodeRow): number | null =>
  host?.memoryMiB ? 1 - (host.freeMemoryMiB ?? 0) / host.memoryMiB : null

const COLUMNS: ReadonlyArray<Column<NodeRow>> = [
  { title: 'Name', value: row => row.name, cell: row => <Link to='nodes' name={row.name} />, weight: 2.5 },
  { title: 'State', value: nodeState, cell: row => <State state={nodeState(row)} /> },
  { title: 'Raft', value: row => row.part, weight: 1.3 },
  { title: 'Address', value: row => row.addresses[0], weight: 2.8, isMinor: true },
  { title: 'Version', value: row => row.version, weight: 1.2, isMinor: true },
  {
    title: 'Tags', value: row => tagTexts(row.tags).join(' '), cell: row => <Tags tags={tagTexts(row.tags)} />,
    weight: 3, isMinor: true
  }
]

const WITH_GUESTS: ReadonlyArray<Column<NodeRow>> = [
  ...COLUMNS,
  { title: 'Guests', value: row => row.host?.guests, weight: 1.3, isNumber: true, isMinor: true },
  {
    title: 'Memory for guests', value: reservedShare, weight: 3, isMinor: true,
    cell: row => row.host?.freeMemoryMiB != null &&
      <Meter share={reservedShare(row) ?? 0} text={`${bytesText(row.host.freeMemoryMiB * MIB)} free`} />
  }
]

export function NodesPage (): JSX.Element {
  const result = useQuery(queries.members)
  const leader = useQuery(queries.status).value?.leader?.name
  const { value: hosts } = useQueryOf('placement', queries.hypervisors)
  const { value: requests = [] } = useQuery(queries.joinRequests)
  const rows = useMemo(() => {
    const byName = new Map(hosts?.map(host => [host.name, host]))
    return result.value?.map(node => ({ ...node, part: raftRole(node, leader), host: byName.get(node.name) })) ?? []
  }, [result.value, hosts, leader])
  return <Page title='Nodes' about='Every machine that runs the agent. The voters among them keep the log.'>
    {requests.length > 0 && <JoinRequests requests={requests} />}
    <div class='card'>
      <Loaded result={result}>
        {() => <FilteredTable noun='node' columns={hosts ? WITH_GUESTS : COLUMNS} rows={rows} />}
      </Loaded>
    </div>
  </Page>
}

const JoinRequests = ({ requests }: { readonly requests: readonly JoinRequest[] }): JSX.Element =>
  <Card title='Waiting to join' aside={<State state={countText(requests.length, 'request')} tone='busy' />}>
    <ul class='items'>
      {requests.map(request =>
        <li key={request.id} class='line'>
          <div>
            <p>
              <b>{request.claim.name}</b> {request.voter && <Tags tags={['wants to vote']} />}
              {' '}{request.replaces !== undefined &&
                <State state={`replaces the present ${request.replaces.name}`} tone='bad' />}
            </p>
            <p class='muted'>{request.claim.addresses.join(', ')} · asked <Age at={request.requestedAt} /></p>
            <code class='muted'>{request.claim.id}</code>
          </div>
          <div class='line push'><ActionButton action={deny(request)} /><ActionButton action={approve(request)} /></div>
        </li>)}
    </ul>
  </Card>
