/** What guests have printed. It can be paused, searched and copied while it grows. */
import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { OutputLine } from '../agent/answers.ts'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import type { Query } from '../agent/query-cache.ts'
import { clockText, countText, numberText } from '../model/format.ts'
import { filterRows } from '../model/rows.ts'
import { useParameter } from '../navigation.ts'
import { Icon } from './icon.tsx'
import { Card } from './layout.tsx'
import { Empty, Loaded } from './results.tsx'
import { CopyButton } from './values.tsx'

interface OutputProps {
  readonly query: Query<readonly OutputLine[]>
  /** The command that prints the same. */
  readonly command: readonly string[]
  readonly aside?: ComponentChildren
}

export function Output({ query, command, aside }: OutputProps): JSX.Element {
  const right = useQuery(queries.decision({ route: 'role-ask', role: 'hypervisor', needs: 'operator' }))
  const lines = useQuery(right.value?.allowed === true && query)
  return (
    <Card title='Logs' aside={aside}>
      <Loaded result={right}>
        {decision =>
          decision?.allowed ? (
            <Loaded result={lines}>{lines => <Lines key={query.key} latest={lines} />}</Loaded>
          ) : (
            <Empty title='Only operators can see logs, because they may contain secrets' command={command}>
              {decision?.reason}
            </Empty>
          )
        }
      </Loaded>
    </Card>
  )
}

const END_PX = 8

const lineText = ({ time, replica, text, partial }: OutputLine): string =>
  [time && clockText(Date.parse(time)), replica, text, partial && '[line continues]'].filter(Boolean).join('  ')

/** The view follows the end of the output, and pauses when the user scrolls up or begins to select text. */
function Lines({ latest }: { readonly latest: readonly OutputLine[] }): JSX.Element {
  const box = useRef<HTMLPreElement>(null)
  const [paused, setPaused] = useState<readonly OutputLine[] | null>(null)
  const [search, setSearch] = useParameter('search')
  const lines = (paused ?? latest).map(lineText)
  const found = filterRows(lines, search, line => [line])
  const text = found.join('\n')
  useLayoutEffect(() => {
    if (paused === null) box.current?.scrollTo(0, box.current.scrollHeight)
  }, [text, paused])
  const pause = (): void => setPaused(paused ?? latest)
  const noteScroll = ({ scrollTop, clientHeight, scrollHeight }: HTMLElement): void => {
    if (scrollTop + clientHeight < scrollHeight - END_PX) pause()
  }
  if (lines.length === 0) return <Empty title='It has printed nothing' />
  return (
    <>
      <div class='toolbar output-tools'>
        <label class='search'>
          <Icon name='search' />
          <input
            type='search'
            aria-label='Search the logs'
            aria-keyshortcuts='/'
            placeholder='Search the logs'
            value={search}
            onInput={event => setSearch(event.currentTarget.value)}
          />
          <kbd>/</kbd>
        </label>
        <span class='muted push'>
          {paused && 'Paused · '}
          {search && `${numberText(found.length)} of `}
          {countText(lines.length, 'line')}
        </span>
        <button type='button' onClick={() => setPaused(paused ? null : latest)}>
          {paused ? 'Follow' : 'Pause'}
        </button>
        <CopyButton text={text} label='Copy the lines' />
      </div>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it */}
      <pre ref={box} class='output' tabIndex={0} onPointerDown={pause} onScroll={one => noteScroll(one.currentTarget)}>
        {found.length > 0 ? text : <span class='muted'>None of these lines has all your words.</span>}
      </pre>
    </>
  )
}
