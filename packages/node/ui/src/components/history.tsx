/** What has happened and why: entries of the log, and explanations. */
import type { Explanation } from '@hivemind/api'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { useMayOpen } from '../agent/rights.ts'
import { hrefOf } from '../model/address.ts'
import { type Entry, eventOf, type LogEvent, requestersIn } from '../model/events.ts'
import { toneOf } from '../model/states.ts'
import { Card } from './layout.tsx'
import { useProblemsOnPage } from './problems.tsx'
import { Remedy } from './remedy.tsx'
import { Empty, Loaded } from './results.tsx'
import { Age, Command, ObjectLink } from './values.tsx'

/** The root causes come first, followed by their consequences. */
const CAUSES_SHOWN = 3

export function useEvents(entries: readonly Entry[] | undefined): readonly LogEvent[] {
  const { value: members } = useQuery(queries.members)
  return useMemo(() => {
    const names = new Map(requestersIn(entries ?? []))
    for (const { id, name } of members ?? []) names.set(id, name)
    return entries?.map(entry => eventOf(entry, names)) ?? []
  }, [entries, members])
}

export const EventText = ({ event: { object, text, reason } }: { readonly event: LogEvent }): JSX.Element => (
  <span>
    {object && <ObjectLink object={object} />} {text}
    {reason && <span class='muted'>: {reason}</span>}
  </span>
)

export const Events = ({ events }: { readonly events: readonly LogEvent[] }): JSX.Element => (
  <ol class='timeline'>
    {events.map(event => (
      <li key={event.entry.index} class={event.tone}>
        <EventText event={event} />
        <small class='muted'>
          <Age at={event.entry.at} />
          {event.actor && ` · ${event.actor}`}
        </small>
      </li>
    ))}
  </ol>
)

interface WhyProps {
  /** Such as `vm/db`. It may have been removed. */
  readonly object: string
  readonly hasLogLink?: boolean
}

export function Why({ object, hasLogLink = true }: WhyProps): JSX.Element {
  const result = useQuery(queries.why(object))
  const isLinked = useMayOpen('log') && hasLogLink
  return (
    <Card title='Why' aside={isLinked && <a href={hrefOf('log', '', { object })}>Log entries</a>}>
      {result.failure?.status === 404 ? (
        <Empty title='No explanation'>{result.failure.message}</Empty>
      ) : (
        <Loaded result={result}>
          {all => (
            <div class='body stack'>
              {all.map(one => (
                <Stories key={one.object} explanation={one} isNamed={one.object !== object} />
              ))}
              <Command words={['why', object.replace(/^hivemind-app\//, 'app/')]} />
            </div>
          )}
        </Loaded>
      )}
    </Card>
  )
}

function Stories({
  explanation,
  isNamed
}: {
  readonly explanation: Explanation
  readonly isNamed: boolean
}): JSX.Element {
  const { object, causes = [], leads = [], stories, ended = [], notes } = explanation
  const texts = new Set([...leads, ...stories].map(({ steps }) => steps.map(({ text }) => text).join(' ')))
  const onPage = useProblemsOnPage()
  const untold = causes
    .slice(0, CAUSES_SHOWN)
    .filter(cause => !onPage.some(({ type, object }) => type === cause.type && object === cause.object))
  const [first] = causes
  return (
    <>
      {isNamed && (
        <h3>
          <ObjectLink object={object} />
        </h3>
      )}
      {untold.map(({ object, type, severity, cause }) => (
        <p key={`${type} ${object}`} class={`note ${toneOf(severity)}`}>
          <ObjectLink object={object} type={type} />
          <br />
          {cause}
        </p>
      ))}
      {first && untold.includes(first) && (
        <p class='muted'>
          <Remedy of={first} />
        </p>
      )}
      {[...texts].map(text => (
        <p key={text} class='story'>
          {text}
        </p>
      ))}
      {ended.map(({ type, object, endedAt, cause }) => (
        <p key={`${type} ${object} ${endedAt}`} class='muted'>
          Ended <Age at={endedAt} />: {cause}
        </p>
      ))}
      {notes.map(note => (
        <p key={note} class='muted'>
          {note}
        </p>
      ))}
    </>
  )
}
