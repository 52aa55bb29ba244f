/** Containers and virtual machines, and what they print. */
import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { Guest, GuestRow, OutputLine } from '../agent/answers.ts'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { ProblemsOf, Why } from '../components/history.tsx'
import { Card, Columns, Facts, Page } from '../components/layout.tsx'
import { Empty, Loaded, WithRole } from '../components/results.tsx'
import { type Column, FilteredTable } from '../components/table.tsx'
import { Age, Link, Meter, State, Tags } from '../components/values.tsx'
import { amountIn, bytesText, clockText, MIB, numberText, tagTexts } from '../model/format.ts'

const stateOf = ({ state, health }: GuestRow): string => health === 'unhealthy' ? health : state

export const GUEST_COLUMNS: ReadonlyArray<Column<GuestRow>> = [
  { title: 'Name', value: row => row.name, cell: row => <Link to='guests' name={row.name} />, weight: 4 },
  { title: 'State', value: stateOf, cell: row => <State state={stateOf(row)} /> },
  { title: 'Node', value: row => row.node, cell: row => <Link to='nodes' name={row.node} />, isMinor: true },
  { title: 'Address', value: row => row.address, isMinor: true },
  { title: 'CPU', value: row => amountIn(row.cpu), cell: row => row.cpu, weight: 1.2, isNumber: true, isMinor: true },
  { title: 'Memory', value: row => amountIn(row.memory), cell: row => row.memory, weight: 1.6, isNumber: true },
  { title: 'Problem', value: row => row.problem, weight: 3, isMinor: true }
]

export const GuestsPage = (): JSX.Element =>
  <Page title='Guests' about='Containers and virtual machines, with the replicas of applications.'>
    <WithRole name='placement' otherwise={
      <Empty title='No node runs guests yet' command={['role', 'enable', 'hypervisor']}>
        The role hypervisor runs containers and virtual machines, and moves them between nodes.
      </Empty>
    }>
      <GuestList />
    </WithRole>
  </Page>

const GuestList = (): JSX.Element =>
  <div class='card'>
    <Loaded result={useQuery(queries.guests())}>
      {rows => rows.length > 0
        ? <FilteredTable noun='guest' columns={GUEST_COLUMNS} rows={rows} />
        : <Empty title='No guests yet' command={['vm', 'define', '--help']} />}
    </Loaded>
  </div>

export function GuestPage ({ name }: { readonly name: string }): JSX.Element {
  const result = useQuery(queries.guest(name))
  const { value: guest } = result
  return <Page title={name} within='guests' state={guest && <State state={stateOf(guest)} />}>
    <Columns side={<Why object={`vm/${name}`} />}>
      <ProblemsOf object={`vm/${name}`} />
      <Loaded result={result}>
        {guest => <><Definition guest={guest} />{guest.node !== '' && <Output guest={name} />}</>}
      </Loaded>
    </Columns>
  </Page>
}

function memoryOf ({ usage, memoryMiB, memoryLimit }: Guest): JSX.Element | string {
  const [used, limit] = [usage && bytesText(usage.memoryMiB * MIB), bytesText(memoryMiB * MIB)]
  if (memoryLimit !== undefined) return used ? `${used} used · no limit of its own` : 'No limit of its own'
  return usage ? <Meter share={usage.memoryMiB / memoryMiB} text={`${used} of ${limit}`} /> : limit
}

function Definition ({ guest }: { readonly guest: Guest }): JSX.Element {
  const { usage, exit, volumes = [], tags } = guest
  const ownTags = tagTexts(tags).filter(tag => !tag.startsWith('hivemind-'))
  return <Card title={guest.driver === 'container' ? 'Container' : 'Virtual machine'}>
    <Facts facts={{
      'Problem': guest.problem,
      'Application': tags['hivemind-app'] && <Link to='applications' name={tags['hivemind-app']} />,
      'Node': guest.node && <Link to='nodes' name={guest.node} />,
      'Address': guest.address,
      'Image': guest.image,
      'Processors': `${guest.cpus}${usage?.cpuPercent === undefined ? '' : ` · ${numberText(usage.cpuPercent)}% used`}`,
      'Memory': memoryOf(guest),
      'Volumes': volumes.join(', '),
      'Health': guest.health,
      'Last exit': exit && `${exit.outcome}, code ${exit.code}`,
      'Last change': guest.since && <Age at={guest.since} />,
      'Tags': ownTags.length > 0 && <Tags tags={ownTags} />
    }} />
  </Card>
}

export function Output ({ guest, aside }: { readonly guest: string, readonly aside?: ComponentChildren }): JSX.Element {
  const right = useQuery(queries.decision({ route: 'role-ask', role: 'hypervisor', needs: 'operator' }))
  const lines = useQuery(right.value?.allowed === true && queries.output(guest))
  return <Card title='Logs' aside={aside}>
    <Loaded result={right}>
      {decision => decision?.allowed
        ? <Loaded result={lines}>{lines => <Lines key={guest} lines={lines} />}</Loaded>
        : <Empty title='Logs are for operators, since they may contain secrets' command={['vm', 'logs', guest]}>
          {decision?.reason}
        </Empty>}
    </Loaded>
  </Card>
}

const END_PX = 8

/** It follows the end, until somebody scrolls up. */
function Lines ({ lines }: { readonly lines: readonly OutputLine[] }): JSX.Element {
  const box = useRef<HTMLPreElement>(null)
  const isAtEnd = useRef(true)
  useLayoutEffect(() => { if (isAtEnd.current) box.current?.scrollTo(0, box.current.scrollHeight) }, [lines])
  const noteScroll = ({ scrollTop, clientHeight, scrollHeight }: HTMLElement): void => {
    isAtEnd.current = scrollTop + clientHeight >= scrollHeight - END_PX
  }
  if (lines.length === 0) return <Empty title='It has printed nothing' />
  const text = lines.map(({ time, text }) => time === undefined ? text : `${clockText(Date.parse(time))}  ${text}`)
  // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it
  return <pre ref={box} class='output' tabIndex={0} onScroll={event => noteScroll(event.currentTarget)}>
    {text.join('\n')}
  </pre>
}
