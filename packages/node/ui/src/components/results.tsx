/** Placeholders for data that is still loading, has been removed, or needs a role that is not enabled. */
import type { ComponentChildren, JSX } from 'preact'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import type { Failure, Result } from '../agent/query-cache.ts'
import { clockText } from '../model/format.ts'
import type { Parent } from './layout.tsx'
import { Command } from './values.tsx'

export const FailureText = ({ failure: { message, hint } }: { readonly failure: Failure }): JSX.Element => (
  <p class='note bad'>
    {message}
    {hint && (
      <>
        <br />
        {hint}
      </>
    )}
  </p>
)

/** Says why an answer is missing, old or incomplete. If the agent is unreachable, the banner says so instead. */
export function Caveat({ of: result }: { readonly of: Result<unknown> }): JSX.Element | null {
  const { value, failure, caveat, at = 0 } = result
  if (failure === undefined) return caveat === undefined ? null : <p class='note warning'>{caveat}</p>
  if (failure.status === 404) return <p class='note idle'>This does not exist, or was removed.</p>
  if (value === undefined) return <FailureText failure={failure} />
  return failure.status === 0 ? null : (
    <p class='note warning'>
      This is from {clockText(at)}: {failure.message}.
    </p>
  )
}

export function Loaded<Value>({
  result,
  children
}: {
  readonly result: Result<Value>
  readonly children: (value: Value) => ComponentChildren
}): JSX.Element {
  const { value, failure } = result
  if (value === undefined && failure === undefined)
    return (
      <p class='loading' aria-busy='true'>
        Loading…
      </p>
    )
  return (
    <>
      <Caveat of={result} />
      {value !== undefined && children(value)}
    </>
  )
}

interface EmptyProps extends Parent {
  readonly title: string
  /** The command that changes it. */
  readonly command?: readonly string[]
}

export const Empty = ({ title, command, children }: EmptyProps): JSX.Element => (
  <div class='empty'>
    <strong>{title}</strong>
    {children && <p class='muted'>{children}</p>}
    {command && <Command words={command} />}
  </div>
)

interface RoleProps extends Parent {
  readonly name: string
  /** Says what the role is good for, and how to get it. */
  readonly otherwise: ComponentChildren
}

export const WithRole = ({ name, otherwise, children }: RoleProps): JSX.Element => (
  <Loaded result={useQuery(queries.roles)}>
    {roles => (roles.some(role => role.name === name) ? children : <div class='card'>{otherwise}</div>)}
  </Loaded>
)
