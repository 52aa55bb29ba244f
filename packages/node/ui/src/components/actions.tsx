/**
 * Buttons that change the cluster, and the question that each one asks first.
 *
 * A confirmed action cannot be cancelled, so its question stays until the answer comes, for up to 20 seconds.
 */
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Action, Choice } from '../agent/actions.ts'
import { connection, readAgain, useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import type { Failure } from '../agent/query-cache.ts'
import { Cell, useCell } from '../cell.ts'
import { reasonWords } from '../model/format.ts'
import { noticeOf, obstacleOf } from '../model/notice.ts'
import { Icon } from './icon.tsx'
import { FailureText } from './results.tsx'
import { Command } from './values.tsx'

const DONE_MS = 6_000
const REASON_MAX = 200

/** The action that awaits confirmation. It stays as it was when clicked, while the page below keeps updating. */
const asked = new Cell<Action | null>(null)

/** Renders nothing for a person who lacks the permission for the action. */
export function ActionButton ({ action }: { readonly action: Action }): JSX.Element | null {
  const obstacle = obstacleOf(noticeOf(useCell(connection), useQuery(queries.status).value))
  if (useQuery(queries.decision(action.right)).value?.allowed !== true) return null
  const title = obstacle ?? action.question
  return <button type='button' disabled={obstacle !== null} title={title} onClick={() => asked.set(action)}>
    {action.label}
  </button>
}

/** The dialog that confirms an action. The console renders it once, for all pages. */
export function Confirmations (): JSX.Element {
  const action = useCell(asked)
  const [done, setDone] = useState('')
  useEffect(() => () => asked.set(null), [])
  useEffect(() => {
    const timer = setTimeout(() => setDone(''), DONE_MS)
    return () => clearTimeout(timer)
  }, [done])
  return <>
    {action && <Confirmation action={action} onDone={setDone} />}
    <div aria-live='polite'>{done && <p class='toast'><Icon name='check' />{done}</p>}</div>
  </>
}

interface ConfirmationProps { readonly action: Action, readonly onDone: (text: string) => void }

function Confirmation ({ action, onDone }: ConfirmationProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  const [reason, setReason] = useState('')
  const [progress, setProgress] = useState<'asking' | 'running' | Failure>('asking')
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const isRunning = progress === 'running'
  const submit = (event: Event): void => {
    event.preventDefault()
    if (isRunning) return
    setProgress('running')
    void action.run(reason.trim()).then(() => {
      onDone(action.done)
      dialog.current?.close()
    }, setProgress).finally(() => readAgain('all'))
  }
  const stayForOutcome = (event: Event): void => { if (isRunning) event.preventDefault() }
  return <dialog ref={dialog} aria-labelledby='question' onCancel={stayForOutcome} onClose={() => asked.set(null)}>
    <form class='stack' onSubmit={submit}>
      <h2 id='question'>{action.question}</h2>
      <p>{action.consequence}</p>
      {action.choice && <Chooser choice={action.choice} />}
      {action.reason && <Reason isRequired={action.reason === 'required'} onInput={setReason} />}
      <div class='field'>
        The same on the command line
        <Command words={[...action.command, ...reasonWords(reason.trim())]} />
      </div>
      {typeof progress === 'object' && <div role='alert'><FailureText failure={progress} /></div>}
      <div class='line end'>
        <button type='button' disabled={isRunning} onClick={() => dialog.current?.close()}>Cancel</button>
        <button type='submit' class={action.isDisruptive ? 'danger' : 'primary'} aria-disabled={isRunning}>
          {action.label}
        </button>
      </div>
    </form>
  </dialog>
}

function Chooser ({ choice }: { readonly choice: Choice }): JSX.Element {
  const { label, value, options } = choice
  const choose = (event: { readonly currentTarget: { readonly value: string } }): void =>
    asked.set(choice.with(event.currentTarget.value))
  return <div class='field'>
    <label for='choice'>{label}</label>
    {options === undefined
      ? <input id='choice' type='number' min={0} required value={value} onInput={choose} />
      : <select id='choice' value={value} onChange={choose}>
        {options.map(([value, text]) => <option key={value} value={value}>{text}</option>)}
      </select>}
  </div>
}

const Reason = (
  { isRequired, onInput }: { readonly isRequired: boolean, readonly onInput: (text: string) => void }
): JSX.Element =>
  <label class='field'>
    {isRequired ? 'Reason' : 'Reason (optional)'}
    <input required={isRequired} maxLength={REASON_MAX} onInput={event => onInput(event.currentTarget.value)} />
  </label>
