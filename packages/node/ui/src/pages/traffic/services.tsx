/** Services, whether a node has registered them or a guest offers them, and the health of their instances. */
import type { ServiceInstance } from '@hivemind/api'
import type { JSX } from 'preact'
import { useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { Why } from '../../components/history.tsx'
import { Card, Columns, Page } from '../../components/layout.tsx'
import { ProblemsOf } from '../../components/problems.tsx'
import { Empty, Loaded } from '../../components/results.tsx'
import { type Column, FilteredTable, Table } from '../../components/table.tsx'
import { Link, Meter, State, Tags } from '../../components/values.tsx'

interface Service {
  readonly name: string
  readonly instances: readonly ServiceInstance[]
}

export const endpointOf = ({ address, port }: ServiceInstance): string =>
  `${address.includes(':') ? `[${address}]` : address}:${port}`
export const healthOf = ({ health, reason }: ServiceInstance): string =>
  reason === '' ? health : `${health}: ${reason}`

const passingOf = ({ instances }: Service): number => instances.filter(({ health }) => health === 'passing').length
const distinct = (texts: readonly string[]): string => [...new Set(texts)].sort().join(', ')
const keyOf = (instance: ServiceInstance): string => `${instance.node} ${endpointOf(instance)}`

function Passing(service: Service): JSX.Element {
  const passing = passingOf(service)
  const all = service.instances.length
  const text = `${passing} of ${all} passing`
  if (passing === 0) return <State state={text} tone='bad' />
  return <Meter share={passing / all} tone={passing < all ? 'warning' : 'good'} text={text} />
}

const COLUMNS: ReadonlyArray<Column<Service>> = [
  { title: 'Name', value: row => row.name, cell: row => <Link to='services' name={row.name} /> },
  { title: 'Instances', value: row => passingOf(row) / row.instances.length, cell: Passing },
  { title: 'Ports', value: row => distinct(row.instances.map(one => `${one.port}/${one.protocol}`)), isMinor: true },
  { title: 'Nodes', value: row => distinct(row.instances.map(one => one.node)), weight: 3, isMinor: true }
]

const INSTANCE_COLUMNS: ReadonlyArray<Column<ServiceInstance>> = [
  { title: 'Node', value: row => row.node, cell: row => <Link to='nodes' name={row.node} />, weight: 1.5 },
  { title: 'Address', value: endpointOf, weight: 2.5 },
  {
    title: 'Health',
    value: healthOf,
    cell: row => (
      <>
        <State state={row.health} /> {row.reason}
      </>
    ),
    weight: 3
  },
  {
    title: 'Tags',
    value: row => row.tags.join(' '),
    isMinor: true,
    cell: row => <Tags tags={row.standby ? ['standby', ...row.tags] : row.tags} />
  }
]

const servicesOf = (all: readonly ServiceInstance[]): readonly Service[] =>
  [...Map.groupBy(all, ({ service }) => service)].map(([name, instances]) => ({ name, instances }))

export const ServicesPage = (): JSX.Element => (
  <Page title='Services' about='The targets of routes and DNS. Only instances that pass their check get traffic.'>
    <div class='card'>
      <Loaded result={useQuery(queries.services)}>
        {all =>
          all.length > 0 ? (
            <FilteredTable noun='service' columns={COLUMNS} rows={servicesOf(all)} />
          ) : (
            <Empty title='No services yet' command={['service', 'register', '--help']} />
          )
        }
      </Loaded>
    </div>
  </Page>
)

export function ServicePage({ name }: { readonly name: string }): JSX.Element {
  const result = useQuery(queries.services)
  const instances = result.value?.filter(({ service }) => service === name) ?? []
  return (
    <Page title={name} within='services' state={result.value && <Passing name={name} instances={instances} />}>
      <Columns side={<Why object={`service/${name}`} />}>
        <ProblemsOf object={`service/${name}`} />
        <Card title='Instances'>
          <Loaded result={result}>
            {() =>
              instances.length > 0 ? (
                <Table noun='instance' columns={INSTANCE_COLUMNS} rows={instances} keyOf={keyOf} />
              ) : (
                <Empty title='No node offers this service' />
              )
            }
          </Loaded>
        </Card>
      </Columns>
    </Page>
  )
}
