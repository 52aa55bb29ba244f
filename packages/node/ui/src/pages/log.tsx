/** The log of the cluster: who changed what, and why. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { useCell } from '../cell.ts'
import { EventText, useEvents, Why } from '../components/history.tsx'
import { Page } from '../components/layout.tsx'
import { Empty, Loaded } from '../components/results.tsx'
import { hrefOf } from '../model/address.ts'
import type { LogEvent } from '../model/events.ts'
import { dateText } from '../model/format.ts'
import { address } from '../navigation.ts'

const PAGE_ENTRIES = 50

interface Search {
  readonly object: string
  readonly actor: string
}

export function LogPage(): JSX.Element {
  const { object = '', actor = '', entry = '', through = entry, ids = '' } = useCell(address).parameters
  const page = { ids, through: Number(through) || undefined, limit: PAGE_ENTRIES }
  const result = useQuery(queries.log({ object, actor, ...page }))
  const events = useEvents(result.value?.entries)
  const isEventType = result.value?.entries.some(({ kind, type }) => kind === 'event' && type === object) === true
  return (
    <Page title='Log' about='Every change to the cluster, and who or what caused it.'>
      <SearchForm object={object} actor={actor} />
      {isEventType && (
        <p>
          These are events of the type <a href={hrefOf('events', object)}>{object}</a>.
        </p>
      )}
      {object !== '' && result.value !== undefined && !isEventType && <Why object={object} hasLogLink={false} />}
      <div class='card'>
        <Loaded result={result}>
          {({ next, ids }) => (
            <>
              {events.length > 0 ? (
                <ol class='entries'>
                  {events.map(event => (
                    <LogEntry key={event.entry.index} event={event} isWanted={String(event.entry.index) === entry} />
                  ))}
                </ol>
              ) : (
                <Empty title={next === null ? 'No such entries' : `None after entry ${next}`} />
              )}
              <div class='toolbar pager'>
                {through !== '' && <a href={hrefOf('log', '', { object, actor })}>← Latest entries</a>}
                {next !== null && (
                  <a class='push' href={hrefOf('log', '', { object, actor, through: String(next), ids })}>
                    Older entries →
                  </a>
                )}
              </div>
            </>
          )}
        </Loaded>
      </div>
    </Page>
  )
}

function SearchForm(initial: Search): JSX.Element {
  const [search, setSearch] = useState(initial)
  useEffect(() => setSearch(initial), [initial.object, initial.actor])
  const submit = (event: Event): void => {
    event.preventDefault()
    location.hash = hrefOf('log', '', { object: search.object.trim(), actor: search.actor.trim() })
  }
  const field = (key: keyof Search, label: string, placeholder: string): JSX.Element => (
    <label class='field'>
      {label}
      <input
        type='search'
        maxLength={256}
        placeholder={placeholder}
        value={search[key]}
        onInput={event => setSearch({ ...search, [key]: event.currentTarget.value })}
      />
    </label>
  )
  return (
    <form class='log-search' onSubmit={submit}>
      {field('object', 'About', 'a name, or kind/name')}
      {field('actor', 'By', 'a person, a token or a role')}
      <button type='submit' class='primary'>
        Search
      </button>
    </form>
  )
}

/** @param isWanted - whether the address names it */
function LogEntry({ event, isWanted }: { readonly event: LogEvent; readonly isWanted: boolean }): JSX.Element {
  const { entry, object, actor, tone } = event
  const [isOpen, setIsOpen] = useState(isWanted)
  return (
    <li>
      <button
        type='button'
        class='plain'
        aria-expanded={isOpen}
        aria-label={`Entry ${entry.index}`}
        onClick={() => setIsOpen(!isOpen)}
      >
        {entry.index}
      </button>
      <time class='muted'>{entry.at && dateText(Date.parse(entry.at))}</time>
      <span class={`what ${tone}`}>
        <span class='dot' />
        <EventText event={event} />
      </span>
      <span class='muted' title={entry.actor ?? ''}>
        {actor}
      </span>
      <span>
        {object && (
          <a href={hrefOf('log', '', { object })} aria-label={`Why: ${object}`}>
            Why
          </a>
        )}
      </span>
      {isOpen && <pre>{JSON.stringify(entry, null, 2)}</pre>}
    </li>
  )
}
