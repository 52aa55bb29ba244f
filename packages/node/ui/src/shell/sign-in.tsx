/**
 * The page for somebody who is not signed in.
 *
 * The button for single sign-on is there even without a provider, and then says that there is none. A login link works
 * once, either here or for a command.
 */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Failure } from '../agent/query-cache.ts'
import { beginSignOn, type SignOn, signIn } from '../agent/session.ts'
import { FailureText } from '../components/results.tsx'
import { Brand } from './sidebar.tsx'

interface SignInProps {
  /** Why the link in the address did not work. */
  readonly linkFailure: Failure | undefined
  /** Whether this tab had a session until now. */
  readonly hasEnded: boolean
}

export function SignIn({ linkFailure, hasEnded }: SignInProps): JSX.Element {
  const [failure, setFailure] = useState(linkFailure)
  const [text, setText] = useState('')
  useEffect(() => {
    document.title = 'Sign in · hivemind'
  }, [])
  const submit = (event: Event): void => {
    event.preventDefault()
    signIn(text).catch(setFailure)
  }
  return (
    <main class='sign-in stack'>
      <Brand />
      <form class='card stack' onSubmit={submit}>
        <h1>Sign in</h1>
        {hasEnded && !failure && (
          <p class='note idle' role='status'>
            Your session has ended.
          </p>
        )}
        {failure && (
          <div role='alert'>
            <FailureText failure={failure} />
          </div>
        )}
        <label class='field'>
          Login link or access token
          <input type='password' required autoComplete='off' onInput={event => setText(event.currentTarget.value)} />
        </label>
        <button type='submit' class='primary'>
          Sign in
        </button>
        <SingleSignOn onFailure={setFailure} />
      </form>
      <p class='muted'>
        An admin makes a link with <code>hivemind person link NAME</code>. On a node or a laptop that is signed in,{' '}
        <code>hivemind ui</code> prints one.
      </p>
    </main>
  )
}

function SingleSignOn({ onFailure }: { readonly onFailure: (failure: Failure | undefined) => void }): JSX.Element {
  const [isWanted, setIsWanted] = useState(false)
  const [signOn, setSignOn] = useState<SignOn | null>(null)
  useEffect(() => {
    if (!isWanted) return undefined
    const left = new AbortController()
    onFailure(undefined)
    beginSignOn(left.signal)
      .then(begun => {
        setSignOn(begun)
        return begun.done
      })
      .catch((failure: Failure) => {
        if (left.signal.aborted) return
        onFailure(failure)
        setSignOn(null)
        setIsWanted(false)
      })
    return () => left.abort()
  }, [isWanted])
  if (signOn === null)
    return (
      <button type='button' disabled={isWanted} onClick={() => setIsWanted(true)}>
        Single sign-on
      </button>
    )
  return (
    <p class='note busy' aria-live='polite'>
      <a href={signOn.url} target='_blank' rel='noreferrer'>
        Open the page of your provider
      </a>
      , and confirm the code <b>{signOn.code}</b> there. This page waits for you.
    </p>
  )
}
