/** What has happened and why: entries of the log, explanations, and problems. */
import type { ClusterProblem, Explanation } from '@hivemind/api'
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { hrefOf } from '../model/address.ts'
import { type Entry, eventOf, type LogEvent, requestersIn } from '../model/events.ts'
import { countText } from '../model/format.ts'
import { Card } from './layout.tsx'
import { Empty, Loaded } from './results.tsx'
import { Age, Command, ObjectLink, State } from './values.tsx'

export function useEvents (entries: readonly Entry[] | undefined): readonly LogEvent[] {
  const { value: members } = useQuery(queries.members)
  return useMemo(() => {
    const names = new Map(requestersIn(entries ?? []))
    for (const { id, name } of members ?? []) names.set(id, name)
    return entries?.map(entry => eventOf(entry, names)) ?? []
  }, [entries, members])
}

export const EventText = ({ event: { object, text, reason } }: { readonly event: LogEvent }): JSX.Element =>
  <span>{object && <ObjectLink object={object} />} {text}{reason && <span class='muted'>: {reason}</span>}</span>

export const Events = ({ events }: { readonly events: readonly LogEvent[] }): JSX.Element =>
  <ol class='timeline'>
    {events.map(event =>
      <li key={event.entry.index} class={event.tone}>
        <EventText event={event} />
        <small class='muted'><Age at={event.entry.at} />{event.actor && ` · ${event.actor}`}</small>
      </li>)}
  </ol>

interface WhyProps {
  /** Such as `vm/db`. It may have been removed. */
  readonly object: string
  readonly hasLogLink?: boolean
}

export function Why ({ object, hasLogLink = true }: WhyProps): JSX.Element {
  const result = useQuery(queries.why(object))
  return <Card title='Why' aside={hasLogLink && <a href={hrefOf('log', '', { object })}>Log entries</a>}>
    {result.failure?.status === 404
      ? <Empty title='No explanation'>{result.failure.message}</Empty>
      : <Loaded result={result}>
        {all => <div class='body stack'>
          {all.map(one => <Stories key={one.object} explanation={one} isNamed={one.object !== object} />)}
          <Command words={['why', object]} />
        </div>}
      </Loaded>}
  </Card>
}

const Stories = (
  { explanation: { object, stories, notes }, isNamed }: { readonly explanation: Explanation, readonly isNamed: boolean }
): JSX.Element => <>
  {isNamed && <h3><ObjectLink object={object} /></h3>}
  {stories.map(({ steps }) => steps.map(({ text }) => text).join(' '))
    .map(text => <p key={text} class='story'>{text}</p>)}
  {notes.map(note => <p key={note} class='muted'>{note}</p>)}
</>

const PROBLEMS_STEP = 6

/** The worst first, and more on request. */
export function Problems ({ problems }: { readonly problems: readonly ClusterProblem[] }): JSX.Element {
  const [count, setCount] = useState(PROBLEMS_STEP)
  return <ul class='items'>
    {problems.slice(0, count).map(({ role, type, object, severity, cause, remedy, since, muted }) =>
      <li key={`${role} ${type} ${object}`}>
        <div class='line'>
          <State state={muted === undefined ? severity : 'muted'} />
          <ObjectLink object={object} /><small class='muted push'><Age at={since} /></small>
        </div>
        <p>{cause}</p>
        <p class='muted'>{remedy}</p>
        {muted !== undefined && <p class='muted'>
          Muted as {muted.severity} until {new Date(muted.until).toLocaleString()}.
          {' '}{muted.reason}
        </p>}
      </li>)}
    {problems.length > count && <li>
      <div class='line'>
        <button type='button' onClick={() => setCount(count * 4)}>Show more</button>
        <span class='muted'>{countText(problems.length - count, 'more problem')}</span>
      </div>
    </li>}
  </ul>
}

/** Nothing while the object has none. */
export function ProblemsOf ({ object }: { readonly object: string }): JSX.Element | null {
  const problems = useQuery(queries.problems).value?.filter(problem => problem.object === object) ?? []
  return problems.length === 0 ? null : <Card title='Problems'><Problems problems={problems} /></Card>
}
