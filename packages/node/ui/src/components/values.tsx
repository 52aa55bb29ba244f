/** Small displays of one value. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useMayOpen } from '../agent/rights.ts'
import { Cell, useCell } from '../cell.ts'
import { hrefOf, hrefOfEntry, hrefOfProblem, parseAddress, type Section } from '../model/address.ts'
import { partsOfObject } from '../model/events.ts'
import { ageText, commandText, dateText, nodeText } from '../model/format.ts'
import { type Tone, toneOf, toneOfShare } from '../model/states.ts'
import { IconButton } from './icon.tsx'
import type { Parent } from './layout.tsx'

export const State = ({
  state,
  tone = toneOf(state)
}: {
  readonly state: string
  readonly tone?: Tone
}): JSX.Element => (
  <span class={`state ${tone}`} title={state}>
    {state}
  </span>
)

/** Only the name, for somebody who may not open its page. */
export function Link({ to, name }: { readonly to: Section; readonly name: string }): JSX.Element {
  const text = to === 'nodes' ? nodeText(name) : name
  return useMayOpen(to) && name !== '' ? <a href={hrefOf(to, name)}>{text}</a> : <span>{text}</span>
}

export const EntryLink = ({ index, children }: Parent & { readonly index: number | string }): JSX.Element =>
  useMayOpen('log') ? (
    <a class='entry' href={hrefOfEntry(index)}>
      {children}
    </a>
  ) : (
    <span>{children}</span>
  )

/** @param object - such as `vm/db` @param type - of the problem that names it */
export function ObjectLink({ object, type = '' }: { readonly object: string; readonly type?: string }): JSX.Element {
  const { kind, name } = partsOfObject(object)
  const own = hrefOfProblem({ type, object })
  const href = useMayOpen(parseAddress(own).section) ? own : hrefOf('problems', object)
  return (
    <a href={href}>
      <span class='kind'>{kind}</span> {name}
    </a>
  )
}

export const Tags = ({ tags }: { readonly tags: readonly string[] }): JSX.Element => (
  <>
    {tags.map(tag => (
      <span key={tag} class='tag'>
        {tag}
      </span>
    ))}
  </>
)

/** Makes ages follow the clock. */
const tick = new Cell(0)
setInterval(() => tick.set(tick.value + 1), 5_000)

/** How long ago something was, or in how long it will be. */
export function Age({ at }: { readonly at: string | null }): JSX.Element | null {
  useCell(tick)
  const time = Date.parse(at ?? '')
  if (Number.isNaN(time)) return null
  return (
    <time dateTime={at ?? ''} title={dateText(time)}>
      {ageText(time, Date.now())}
    </time>
  )
}

interface MeterProps {
  /** From 0 to 1. */
  readonly share: number
  /** A paler part of the bar, for what is expected. */
  readonly expected?: number
  readonly tone?: Tone
  /** Says the same as the bar. */
  readonly text: string
}

const widthOf = (share: number) => ({ width: `${Math.min(1, share || 0) * 100}%` })

export const Meter = ({ share, expected = 0, tone = toneOfShare(share), text }: MeterProps): JSX.Element => (
  <span class={`meter ${tone}`}>
    <span class='track'>
      <span class='expected' style={widthOf(expected)} />
      <span style={widthOf(share)} />
    </span>
    <span>{text}</span>
  </span>
)

export function CopyButton({ text, label }: { readonly text: string; readonly label: string }): JSX.Element {
  const [copied, setCopied] = useState<string | null>(null)
  const isCopied = copied === text
  const copy = (): void => {
    navigator.clipboard.writeText(text).then(
      () => setCopied(text),
      () => setCopied(null)
    )
  }
  return <IconButton icon={isCopied ? 'check' : 'copy'} label={isCopied ? 'Copied' : label} onClick={copy} />
}

/** @param words - those after `hivemind` */
export function Command({ words }: { readonly words: readonly string[] }): JSX.Element {
  const text = commandText(words)
  return (
    <div class='command'>
      <code>{text}</code>
      <CopyButton text={text} label='Copy the command' />
    </div>
  )
}
