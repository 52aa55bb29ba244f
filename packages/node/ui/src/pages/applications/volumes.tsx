/** The volumes of an application: where they are, how old their standbys are, and their problems. */
import type { AppStatus } from '@hivemind/contracts'
import type { JSX } from 'preact'
import type { VolumeRow } from '../../agent/answers.ts'
import { useQuery, useQueryOf } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { Card } from '../../components/layout.tsx'
import { Problems } from '../../components/problems.tsx'
import { Empty, Loaded, WithRole } from '../../components/results.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Link, State } from '../../components/values.tsx'

const Standby = ({ standby, copy = '' }: VolumeRow): JSX.Element =>
  standby === undefined ? (
    <span class='muted'>none</span>
  ) : (
    <State state={copy} tone={standby.isBehind || standby.receivedAt === null ? 'warning' : 'good'} />
  )

const COLUMNS: ReadonlyArray<Column<VolumeRow>> = [
  { title: 'Name', value: row => row.name },
  { title: 'Node', value: row => row.node, cell: row => <Link to='nodes' name={row.node} />, weight: 1.5 },
  { title: 'Size', value: row => row.sizeMiB, cell: row => row.size, isNumber: true, isMinor: true, weight: 1.5 },
  { title: 'Used', value: row => row.usedPercent, cell: row => row.used, isNumber: true, isMinor: true, weight: 1 },
  { title: 'Standby', value: row => row.copy ?? '', cell: Standby, weight: 3 }
]

/** External volumes are found through the replicas that mount them. */
export function useVolumes(status: AppStatus | undefined) {
  const { app = '', replicas = [] } = status ?? {}
  const result = useQueryOf('placement', queries.volumes)
  const rows =
    result.value?.filter(
      ({ application, containers }) => application === app || replicas.some(({ name }) => containers.includes(name))
    ) ?? []
  const problems =
    useQuery(queries.problems).value?.filter(({ object }) => rows.some(({ name }) => object === `vm/volume.${name}`)) ??
    []
  return { result, rows, problems }
}

const NONE = <Empty title='It has no volumes'>What a replica writes outside a volume ends with that replica.</Empty>

export function Volumes({ app }: { readonly app: AppStatus }): JSX.Element {
  const { result, rows, problems } = useVolumes(app)
  return (
    <Card title='Volumes'>
      <WithRole name='placement' otherwise={<Empty title='Volumes cannot be listed while no node runs guests' />}>
        <Loaded result={result}>
          {() => (rows.length === 0 ? NONE : <Table noun='volume' columns={COLUMNS} rows={rows} />)}
        </Loaded>
      </WithRole>
      {problems.length > 0 && <Problems problems={problems} />}
    </Card>
  )
}
