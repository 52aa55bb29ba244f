/** Containers and virtual machines, and what they print. */
import type { JSX } from 'preact'
import { moveGuest, restart, restartGuest, startGuest, stopGuest } from '../agent/actions.ts'
import type { Guest, GuestRow } from '../agent/answers.ts'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { ActionButton } from '../components/actions.tsx'
import { Why } from '../components/history.tsx'
import { Card, Columns, Facts, Page } from '../components/layout.tsx'
import { Output } from '../components/output.tsx'
import { ProblemsOf } from '../components/problems.tsx'
import { Empty, Loaded, WithRole } from '../components/results.tsx'
import { type Column, FilteredTable } from '../components/table.tsx'
import { Age, Link, Meter, State, Tags } from '../components/values.tsx'
import { amountIn, bytesText, MIB, numberText, tagTexts } from '../model/format.ts'
import { GuestCharts, useGuestUsage } from './usage.tsx'

const stateOf = ({ state, health }: GuestRow): string => (health === 'unhealthy' ? health : state)

export const GUEST_COLUMNS: ReadonlyArray<Column<GuestRow>> = [
  { title: 'Name', value: row => row.name, cell: row => <Link to='guests' name={row.name} />, weight: 4 },
  { title: 'State', value: stateOf, cell: row => <State state={stateOf(row)} /> },
  { title: 'Node', value: row => row.node, cell: row => <Link to='nodes' name={row.node} />, isMinor: true },
  { title: 'Address', value: row => row.address, isMinor: true },
  { title: 'CPU', value: row => amountIn(row.cpu), cell: row => row.cpu, weight: 1.2, isNumber: true, isMinor: true },
  { title: 'Memory', value: row => amountIn(row.memory), cell: row => row.memory, weight: 1.6, isNumber: true },
  { title: 'Problem', value: row => row.problem, weight: 3, isMinor: true }
]

export const GuestsPage = (): JSX.Element => (
  <Page title='Guests' about='Containers and virtual machines, including application replicas.'>
    <WithRole
      name='placement'
      otherwise={
        <Empty title='No node runs guests yet' command={['role', 'enable', 'hypervisor']}>
          The role hypervisor runs containers and virtual machines, and moves them between nodes.
        </Empty>
      }
    >
      <GuestList />
    </WithRole>
  </Page>
)

const GuestList = (): JSX.Element => (
  <div class='card'>
    <Loaded result={useQuery(queries.guests())}>
      {rows =>
        rows.length > 0 ? (
          <FilteredTable noun='guest' columns={GUEST_COLUMNS} rows={rows} />
        ) : (
          <Empty title='No guests yet' command={['vm', 'define', '--help']} />
        )
      }
    </Loaded>
  </div>
)

export function GuestPage({ name }: { readonly name: string }): JSX.Element {
  const result = useQuery(queries.guest(name))
  const { value: guest } = result
  return (
    <Page
      title={name}
      within='guests'
      state={guest && <State state={stateOf(guest)} />}
      actions={guest && <GuestActions guest={guest} />}
    >
      <Columns side={<Why object={`vm/${name}`} />}>
        <ProblemsOf object={`vm/${name}`} />
        <Loaded result={result}>
          {guest => (
            <>
              <Definition guest={guest} />
              {guest.node !== '' && <Output query={queries.output(name)} command={['vm', 'logs', name]} />}
              {guest.node !== '' && <GuestCharts node={guest.node} name={name} />}
            </>
          )}
        </Loaded>
      </Columns>
    </Page>
  )
}

function memoryOf({ usage, memoryMiB, memoryLimit }: Guest): JSX.Element | string {
  const used = usage && bytesText(usage.memoryMiB * MIB)
  const limit = bytesText(memoryMiB * MIB)
  if (memoryLimit !== undefined) return used ? `${used} used · no limit of its own` : 'No limit of its own'
  return usage ? <Meter share={usage.memoryMiB / memoryMiB} text={`${used} of ${limit}`} /> : limit
}

function Definition({ guest }: { readonly guest: Guest }): JSX.Element {
  const { usage, exit, volumes = [], tags } = guest
  const diskBytes = useGuestUsage(guest.node, guest.name)?.diskBytes
  const ownTags = tagTexts(tags).filter(tag => !tag.startsWith('hivemind-'))
  return (
    <Card title={guest.driver === 'container' ? 'Container' : 'Virtual machine'}>
      <Facts
        facts={{
          Problem: guest.problem,
          Application: tags['hivemind-app'] && <Link to='applications' name={tags['hivemind-app']} />,
          Node: guest.node && <Link to='nodes' name={guest.node} />,
          Address: guest.address,
          Image: guest.image,
          Processors: `${guest.cpus}${usage?.cpuPercent === undefined ? '' : ` · ${numberText(usage.cpuPercent)}% used`}`,
          Memory: memoryOf(guest),
          Disk: diskBytes != null && `${bytesText(diskBytes)} written`,
          Volumes: volumes.join(', '),
          Health: guest.health,
          'Last exit': exit && `${exit.outcome}, code ${exit.code}`,
          'Last change': guest.since && <Age at={guest.since} />,
          Tags: ownTags.length > 0 && <Tags tags={ownTags} />
        }}
      />
    </Card>
  )
}

/** A replica is restarted with its service, and moves only if it has volumes. */
function GuestActions({ guest }: { readonly guest: Guest }): JSX.Element {
  const {
    name,
    state,
    node,
    tags: { 'hivemind-app': app, 'hivemind-service': service },
    volumes = []
  } = guest
  const nodes = (useQuery(queries.hypervisors).value ?? [])
    .filter(one => one.name !== node && one.state === 'ready')
    .map(({ name, freeMemoryMiB }) => [name, `${name} (${bytesText((freeMemoryMiB ?? 0) * MIB)} free)`] as const)
  const canMove = node !== '' && state !== 'migrating' && nodes.length > 0 && (app === undefined || volumes.length > 0)
  const actions = [
    ...(app !== undefined && service !== undefined && state !== 'stopped' ? [restart(app, service)] : []),
    ...(app !== undefined ? [] : state === 'stopped' ? [startGuest(name)] : [restartGuest(name), stopGuest(name)]),
    ...(canMove ? [moveGuest(name, nodes)] : [])
  ]
  return (
    <>
      {actions.map(action => (
        <ActionButton key={action.label} action={action} />
      ))}
    </>
  )
}
