/** The events of a team: their types, who appends and consumes them, and the latest ones. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import type { Result } from '../../agent/query-cache.ts'
import { Consumers } from '../../components/consumers.tsx'
import { Card, Columns, Facts, Page } from '../../components/layout.tsx'
import { Empty, Loaded } from '../../components/results.tsx'
import { type Column, FilteredTable } from '../../components/table.tsx'
import { Link } from '../../components/values.tsx'
import { authorsText, type EventTypeRow, eventTypeRows, isBuiltIn, ownerText } from '../../model/event-types.ts'
import { RecentEvents } from './recent-events.tsx'

const RoleLinks = ({ names }: { readonly names: readonly string[] }): JSX.Element => (
  <>
    {names.map((name, at) => (
      <span key={name}>
        {at > 0 && ', '}
        <Link to='roles' name={name} />
      </span>
    ))}
  </>
)

const producersOf = ({ declared }: EventTypeRow): readonly string[] => declared?.producers ?? []

const rolesColumn = (title: string, namesOf: typeof producersOf): Column<EventTypeRow> => ({
  title,
  value: row => namesOf(row).join(', '),
  cell: row => <RoleLinks names={namesOf(row)} />
})

const COLUMNS: ReadonlyArray<Column<EventTypeRow>> = [
  { title: 'Type', value: row => row.type, cell: row => <Link to='events' name={row.type} />, weight: 3 },
  { title: 'Owner', value: ownerText },
  { title: 'Permission', value: authorsText, weight: 3, isMinor: true },
  { ...rolesColumn('Producers', producersOf), isMinor: true },
  { ...rolesColumn('Consumers', row => row.consumers), weight: 2.5 }
]

function useEventTypes(): Result<readonly EventTypeRow[]> {
  const { value: declared, ...rest } = useQuery(queries.eventTypes)
  const { value: roles } = useQuery(queries.roles)
  const { value: tokens, ...ofTokens } = useQuery(queries.accessTokens)
  const value = useMemo(
    () => declared && tokens && eventTypeRows(declared, roles ?? [], tokens, Date.now()),
    [declared, roles, tokens]
  )
  return value === undefined ? (declared === undefined ? rest : ofTokens) : { ...rest, value }
}

/** @param type - by default all types */
function ConsumersCard({ type }: { readonly type?: string }): JSX.Element {
  const { value: roles = [] } = useQuery(queries.roles)
  const reads = (role: string, consumer: string): boolean =>
    type === undefined ||
    roles.some(
      one => one.name === role && one.consumes?.some(own => own.name === consumer && own.events.includes(type))
    )
  return (
    <Card title='Consumers'>
      <Loaded result={useQuery(queries.consumers)}>
        {all => {
          const rows = all.filter(({ role, name }) => reads(role, name))
          return rows.length > 0 ? <Consumers rows={rows} /> : <Empty title='No consumers' />
        }}
      </Loaded>
    </Card>
  )
}

export const EventsPage = (): JSX.Element => (
  <Page title='Events' about='What programs and roles have appended to the log, and how far each consumer has read.'>
    <ConsumersCard />
    <Card title='Types'>
      <Loaded result={useEventTypes()}>
        {rows =>
          rows.length > 0 ? (
            <FilteredTable noun='type' columns={COLUMNS} rows={rows} />
          ) : (
            <Empty title='No role declares or consumes events' command={['role', 'scaffold', '--help']} />
          )
        }
      </Loaded>
    </Card>
    <RecentEvents />
  </Page>
)

export function EventTypePage({ name }: { readonly name: string }): JSX.Element {
  const details = (
    <Loaded result={useEventTypes()}>
      {rows => (
        <TypeDetails row={rows.find(({ type }) => type === name) ?? { type: name, consumers: [], tokens: [] }} />
      )}
    </Loaded>
  )
  return (
    <Page title={name} within='events'>
      <ConsumersCard type={name} />
      {isBuiltIn(name) ? (
        details
      ) : (
        <Columns side={details}>
          <RecentEvents type={name} />
        </Columns>
      )}
    </Page>
  )
}

function TypeDetails({ row }: { readonly row: EventTypeRow }): JSX.Element {
  const listed = (names: readonly string[]): JSX.Element | false => names.length > 0 && <RoleLinks names={names} />
  return (
    <>
      <Card title='Type'>
        <Facts
          facts={{
            Owner: ownerText(row),
            Permission: authorsText(row),
            Producers: listed(producersOf(row)),
            Consumers: listed(row.consumers)
          }}
        />
      </Card>
      {!isBuiltIn(row.type) && (
        <Card title='Schema'>
          {row.declared === undefined ? (
            <Empty title='No schema'>No role declares this type, so the cluster accepts any payload.</Empty>
          ) : (
            <pre class='body schema'>{JSON.stringify(row.declared.schema, null, 2)}</pre>
          )}
        </Card>
      )}
    </>
  )
}
