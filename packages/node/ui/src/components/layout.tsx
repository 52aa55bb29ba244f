/** The frame of a page, and the boxes in it. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { hrefOf, type Section } from '../model/address.ts'
import { capitalised, UNKNOWN } from '../model/format.ts'
import type { Tone } from '../model/states.ts'

export interface Parent {
  readonly children?: ComponentChildren
}

interface PageProps extends Parent {
  readonly title: string
  /** The list that the object of the page is in. */
  readonly within?: Section
  readonly state?: ComponentChildren
  readonly about?: ComponentChildren
  readonly actions?: ComponentChildren
}

export function Page({ title, within, state, about, actions, children }: PageProps): JSX.Element {
  useEffect(() => {
    document.title = `${title} · hivemind`
  }, [title])
  return (
    <>
      <div class='page-head'>
        <div>
          {within && (
            <a class='back' href={hrefOf(within)}>
              {capitalised(within)}
            </a>
          )}
          <div class='line'>
            <h1>{title}</h1>
            {state}
          </div>
          {about && <p class='muted'>{about}</p>}
        </div>
        <div class='line'>{actions}</div>
      </div>
      {children}
    </>
  )
}

export const Card = ({
  title,
  aside,
  children
}: Parent & { readonly title: string; readonly aside?: ComponentChildren }): JSX.Element => (
  <section class='card'>
    <div class='card-head'>
      <h2>{title}</h2>
      {aside}
    </div>
    {children}
  </section>
)

/** Two stacks of cards, of which the first is wider. A narrow screen has them one below the other. */
export const Columns = ({ children, side }: Parent & { readonly side: ComponentChildren }): JSX.Element => (
  <div class='columns'>
    <div class='stack'>{children}</div>
    <div class='stack'>{side}</div>
  </div>
)

export const Stats = ({ children }: Parent): JSX.Element => <div class='stats'>{children}</div>

interface StatProps {
  readonly label: string
  readonly value?: string
  readonly note?: string | undefined
  readonly tone?: Tone | undefined
  readonly href?: string
}

export function Stat({ label, value = UNKNOWN, note, tone = 'idle', href }: StatProps): JSX.Element {
  const content = (
    <>
      <span class='muted'>{label}</span>
      <strong>{value}</strong>
      <span class={`stat-note ${tone}`}>{note}</span>
    </>
  )
  return href === undefined ? (
    <div class='card stat'>{content}</div>
  ) : (
    <a class='card stat' href={href}>
      {content}
    </a>
  )
}

/** Names and values. Those without a value are left out. */
export const Facts = ({ facts }: { readonly facts: Readonly<Record<string, ComponentChildren>> }): JSX.Element => (
  <dl class='facts'>
    {Object.entries(facts)
      .filter(([, value]) => value === 0 || Boolean(value))
      .map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
  </dl>
)
