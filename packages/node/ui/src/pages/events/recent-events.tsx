/** The latest events. Anybody who may append one chooses its payload. */
import type { JSX } from 'preact'
import { useQuery } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { Card } from '../../components/layout.tsx'
import { Empty, Loaded } from '../../components/results.tsx'
import { Age, EntryLink, Link, State } from '../../components/values.tsx'
import { hrefOf } from '../../model/address.ts'
import { numberText } from '../../model/format.ts'

interface Searched {
  /** The first entry that this node has. */
  readonly first: number
  readonly from: number
  readonly through: number
}

function searchedText({ first, from, through }: Searched): string {
  if (from === 1) return 'Searched the whole log.'
  const range = `Searched entries ${numberText(from)} to ${numberText(through)}.`
  return from === first ? `${range} This node has no older events.` : range
}

/** @param type - by default all types */
export function RecentEvents({ type }: { readonly type?: string }): JSX.Element {
  return (
    <Card title='Recent events'>
      <Loaded result={useQuery(queries.recentEvents(type ?? '*'))}>
        {({ entries, ...searched }) => (
          <>
            {entries.length === 0 && <Empty title='No recent events' />}
            <ol class='items recent-events'>
              {entries.map(({ index, type, at, actor, outcome, preview }) => (
                <li key={index}>
                  <div class='line'>
                    <EntryLink index={index}>{index}</EntryLink>
                    <b>
                      <Link to='events' name={type} />
                    </b>
                    {outcome !== undefined && outcome !== 'unknown' && <State state={outcome} tone='warning' />}
                    <small class='muted push'>
                      {actor} · <Age at={at} />
                    </small>
                  </div>
                  <code>{preview}</code>
                </li>
              ))}
            </ol>
            <div class='toolbar'>
              <span class='muted'>{searchedText(searched)}</span>
              {searched.from > searched.first && (
                <a class='push' href={hrefOf('log', '', { object: type ?? '', through: String(searched.from - 1) })}>
                  Older entries →
                </a>
              )}
            </div>
          </>
        )}
      </Loaded>
    </Card>
  )
}
