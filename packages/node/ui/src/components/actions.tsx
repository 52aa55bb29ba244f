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
import type { ApiError } from '../agent/session.ts'
import { Cell, useCell } from '../cell.ts'
import { issueInMessage } from '../compat.ts'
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
  const text = failure.issue?.text ?? issueInMessage(failure.message)
  return text === undefined ? failure : { message: `${capitalised(text)}.` }
}

/** A refused dry run needs no warning: some requests have none, and the action itself reports any other refusal. */
const warningsOfFailure = ({ status = 0, message }: Failure): readonly string[] =>
  status >= 400 && status < 500 ? [] : [`The impact of this change is unknown: ${message}`]

/** What the action takes away; null until the dry run with its present values has ended. */
function useWarnings(action: Action): readonly string[] | null {
  const [tried, setTried] = useState<{ readonly action: Action; readonly warnings: readonly string[] } | null>(null)
  useEffect(() => {
    let isCurrent = true
    const timer = setTimeout(
      async () => {
        const warnings = await action.losses?.().then(all => all.map(loss => `This ${loss}.`), warningsOfFailure)
        if (isCurrent && warnings !== undefined) setTried({ action, warnings })
      },
      action.choices ? TYPING_MS : 0
    )
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [action])
  if (action.losses === undefined) return []
  return tried?.action === action ? tried.warnings : null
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
  const warnings = useWarnings(action)
  const isRunning = progress === 'running'
  const mustWait = isRunning || warnings === null
  const submit = (event: Event): void => {
    event.preventDefault()
    if (mustWait) return
    setProgress('running')
    void action
      .run(reason.trim())
      .then(reply => {
        onDone(typeof action.done === 'string' ? action.done : action.done(reply))
        dialog.current?.close()
      }, setProgress)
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
          <Command words={withReason(action.command, reason.trim())} />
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
          <button type='submit' class={action.isDisruptive ? 'danger' : 'primary'} aria-disabled={mustWait}>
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
