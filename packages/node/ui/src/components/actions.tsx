/**
 * Buttons that change the cluster, and the question that each one asks first.
 *
 * A confirmed action cannot be cancelled, so its question stays until the answer comes, for up to 20 seconds.
 */
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Action, Choice } from '../agent/actions.ts'
import { connection, readAgain } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import type { Failure } from '../agent/query-cache.ts'
import { useClusterQuery, useMayDo } from '../agent/rights.ts'
import { ApiError } from '../agent/session.ts'
import { Cell, useCell } from '../cell.ts'
import { capitalised, withReason } from '../model/format.ts'
import { noticeOf, obstacleOf } from '../model/notice.ts'
import { Icon } from './icon.tsx'
import { FailureText } from './results.tsx'
import { Command } from './values.tsx'

/** A long message stays until it can have been read. */
const DONE_MS = { least: 6_000, perCharacter: 80 } as const
const REASON_MAX = 200
/** An action with a value is tried when the person has stopped typing for so long. */
const TYPING_MS = 300

/** The action that awaits confirmation. It stays as it was when clicked, while the page below keeps updating. */
const asked = new Cell<Action | null>(null)

/** Renders nothing for a person who lacks the permission for the action. */
export function ActionButton({ action }: { readonly action: Action }): JSX.Element | null {
  const obstacle = obstacleOf(noticeOf(useCell(connection), useClusterQuery(queries.status).value))
  if (!useMayDo(action)) return null
  const title = obstacle ?? action.question
  return (
    <button type='button' disabled={obstacle !== null} title={title} onClick={() => asked.set(action)}>
      {action.label}
    </button>
  )
}

/** The dialog that confirms an action. The console renders it once, for all pages. */
export function Confirmations(): JSX.Element {
  const action = useCell(asked)
  const [done, setDone] = useState('')
  useEffect(() => () => asked.set(null), [])
  useEffect(() => {
    const timer = setTimeout(() => setDone(''), Math.max(DONE_MS.least, done.length * DONE_MS.perCharacter))
    return () => clearTimeout(timer)
  }, [done])
  return (
    <>
      {action && <Confirmation action={action} onDone={setDone} />}
      <div aria-live='polite'>
        {done && (
          <p class='toast'>
            <Icon name='check' />
            {done}
          </p>
        )}
      </div>
    </>
  )
}

/** A role that rejects a value names its ask and the path in the input, which the form does not have. */
function inFormWords(failure: Failure & Partial<Pick<ApiError, 'issue'>>): Failure {
  const text = failure.issue?.text
  return text === undefined ? failure : { message: `${capitalised(text)}.` }
}

/** A refused dry run needs no warning: some requests have none, and the action itself reports any other refusal. */
const warningsOfFailure = ({ status = 0, message }: Failure): readonly string[] =>
  status >= 400 && status < 500 ? [] : [`The impact of this change is unknown: ${message}`]

interface Forecast {
  /** What the action takes away; null until the dry run with its present values has ended. */
  readonly warnings: readonly string[] | null
  /** The losses among them. Confirming the action accepts these, and no others. */
  readonly accept: readonly string[]
  /** Add the losses for which a request was refused. @returns whether it has named a new one */
  readonly addLosses: (failure: unknown) => boolean
}

const NO_LOSSES: ApiError['losses'] = []

function useForecast(action: Action): Forecast {
  const [refused, setRefused] = useState({ action, losses: NO_LOSSES })
  const [tried, setTried] = useState<(typeof refused & { readonly warnings: readonly string[] }) | null>(null)
  const losses = refused.action === action ? refused.losses : NO_LOSSES
  const accept = losses.map(({ id }) => id)
  const addLosses = (failure: unknown): boolean => {
    const added = failure instanceof ApiError ? failure.losses.filter(({ id }) => !accept.includes(id)) : []
    if (added.length > 0) setRefused({ action, losses: [...losses, ...added] })
    return added.length > 0
  }
  useEffect(() => {
    let isCurrent = true
    const show = (warnings: readonly string[]): void => {
      if (isCurrent) setTried({ action, losses, warnings })
    }
    const fail = (failure: Failure): void => {
      if (isCurrent && !addLosses(failure)) show(warningsOfFailure(failure))
    }
    const timer = setTimeout(
      () => void action.announcements?.(accept).then(all => show(all.map(text => `This ${text}.`)), fail),
      action.choices ? TYPING_MS : 0
    )
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [action, losses])
  if (action.announcements === undefined) return { warnings: [], accept, addLosses: () => false }
  if (tried?.action !== action || tried.losses !== losses) return { warnings: null, accept, addLosses }
  const lost = losses.map(({ text, remedy = '' }) => `This ${text}. ${remedy}`.trim())
  return { warnings: [...lost, ...tried.warnings], accept, addLosses }
}

const MORE_LOSSES: Failure = {
  message: 'Nothing was changed, because this would now lose more. Read the warnings, and confirm again.'
}

interface ConfirmationProps {
  readonly action: Action
  readonly onDone: (text: string) => void
}

function Confirmation({ action, onDone }: ConfirmationProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  const [reason, setReason] = useState('')
  const [progress, setProgress] = useState<'asking' | 'running' | Failure>('asking')
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const { warnings, accept, addLosses } = useForecast(action)
  const acceptOption = accept.length === 0 ? [] : ['--accept', accept.join(',')]
  const isRunning = progress === 'running'
  const mustWait = isRunning || warnings === null
  const submit = (event: Event): void => {
    event.preventDefault()
    if (mustWait) return
    setProgress('running')
    void action
      .run(reason.trim(), accept)
      .then(
        reply => {
          onDone(typeof action.done === 'string' ? action.done : action.done(reply))
          dialog.current?.close()
        },
        failure => setProgress(addLosses(failure) ? MORE_LOSSES : failure)
      )
      .finally(() => readAgain('all'))
  }
  const stayForOutcome = (event: Event): void => {
    if (isRunning) event.preventDefault()
  }
  return (
    <dialog ref={dialog} aria-labelledby='question' onCancel={stayForOutcome} onClose={() => asked.set(null)}>
      <form class='stack' onSubmit={submit}>
        <h2 id='question'>{action.question}</h2>
        <p>{action.consequence}</p>
        {warnings?.map(text => (
          <p key={text} class='note warning'>
            {text}
          </p>
        ))}
        {action.choices?.map(choice => (
          <div key={choice.label} class='field'>
            <label for={choice.label}>{choice.label}</label>
            <Chooser choice={choice} />
          </div>
        ))}
        {action.reason && <Reason isRequired={action.reason === 'required'} onInput={setReason} />}
        <div class='field'>
          The same on the command line
          <Command words={withReason([...action.command, ...acceptOption], reason.trim())} />
        </div>
        {typeof progress === 'object' && (
          <div role='alert'>
            <FailureText failure={inFormWords(progress)} />
          </div>
        )}
        <div class='line end'>
          {warnings === null && <small class='muted'>Checking what this takes away…</small>}
          <button type='button' disabled={isRunning} onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button
            type='submit'
            class={action.isDisruptive || accept.length > 0 ? 'danger' : 'primary'}
            aria-disabled={mustWait}
          >
            {action.label}
          </button>
        </div>
      </form>
    </dialog>
  )
}

/** A browser must not correct a secret, remember it, or send it to a spelling service. */
const VERBATIM = { autocomplete: 'off', autocapitalize: 'off', spellcheck: false } as const

function Chooser({ choice }: { readonly choice: Choice }): JSX.Element {
  const { label: id, value, type, options } = choice
  const choose = (event: { readonly currentTarget: { readonly value: string } }): void =>
    asked.set(choice.with(event.currentTarget.value))
  if (options !== undefined) {
    return (
      <select id={id} value={value} onChange={choose}>
        {options.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    )
  }
  const field = { id, value, required: true, onInput: choose }
  if (type === undefined) return <input type='number' min={0} {...field} />
  return type === 'name' ? <input {...VERBATIM} {...field} /> : <textarea rows={3} {...VERBATIM} {...field} />
}

const Reason = ({
  isRequired,
  onInput
}: {
  readonly isRequired: boolean
  readonly onInput: (text: string) => void
}): JSX.Element => (
  <label class='field'>
    {isRequired ? 'Reason' : 'Reason (optional)'}
    <input required={isRequired} maxLength={REASON_MAX} onInput={event => onInput(event.currentTarget.value)} />
  </label>
)
