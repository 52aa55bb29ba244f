/** The volumes of an application: where they are, how old their standbys are, and their problems. */
import type { AppStatus } from '@hivemind/contracts'
import type { JSX } from 'preact'
import type { VolumeRow } from '../../agent/answers.ts'
import { useQuery, useQueryOf } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { Card } from '../../components/layout.tsx'
import { Problems } from '../../components/problems.tsx'
import { Caveat } from '../../components/results.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Link, State } from '../../components/values.tsx'

const Standby = ({ standby, copy = '' }: VolumeRow): JSX.Element => standby === undefined
  ? <span class='muted'>none</span>
  : <State state={copy} tone={standby.isBehind || standby.receivedAt === null ? 'warning' : 'good'} />

const COLUMNS: ReadonlyArray<Column<VolumeRow>> = [
  { title: 'Name', value: row => row.name },
  { title: 'Node', value: row => row.node, cell: row => <Link to='nodes' name={row.node} />, weight: 1.5 },
  { title: 'Size', value: row => row.sizeMiB, cell: row => row.size, isNumber: true, isMinor: true, weight: 1.5 },
  { title: 'Used', value: row => row.usedPercent, cell: row => row.used, isNumber: true, isMinor: true, weight: 1 },
  { title: 'Standby', value: row => row.copy ?? '', cell: Standby, weight: 3 }
]

/**
 * Renders nothing for an application without volumes. External volumes are found through the replicas that mount them.
 */
export function Volumes ({ app: { app, replicas } }: { readonly app: AppStatus }): JSX.Element | null {
  const result = useQueryOf('placement', queries.volumes)
  const rows = result.value?.filter(({ application, containers }) =>
    application === app || replicas.some(({ name }) => containers.includes(name))) ?? []
  const problems = useQuery(queries.problems).value
    ?.filter(({ object }) => rows.some(({ name }) => object === `vm/volume.${name}`)) ?? []
  if (rows.length === 0) return null
  return <Card title='Volumes'>
    <Caveat of={result} />
    <Table noun='volume' columns={COLUMNS} rows={rows} />
    {problems.length > 0 && <Problems problems={problems} />}
  </Card>
}
