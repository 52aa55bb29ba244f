/** Starts the console in the browser. */
import { render } from 'preact'
import 'uplot/dist/uPlot.min.css'
import './style/base.css'
import './style/shell.css'
import './style/components.css'
import './style/displays.css'
import type { Failure } from './agent/query-cache.ts'
import { isSignedIn, onSession, takeLoginLink } from './agent/session.ts'
import { readAddress } from './navigation.ts'
import { Console } from './shell/console.tsx'
import { SignIn } from './shell/sign-in.tsx'
import { followTheme } from './theme.ts'

/** Each session begins anew, since it may be that of another person. */
function show(failure?: Failure, hasEnded = false): void {
  render(null, document.body)
  render(isSignedIn() ? <Console /> : <SignIn linkFailure={failure} hasEnded={hasEnded} />, document.body)
}

/** A login link may also be pasted into a tab that shows the console already. */
async function follow(): Promise<Failure | undefined> {
  const failure = await takeLoginLink().then(
    () => undefined,
    (error: Failure) => error
  )
  readAddress()
  return failure
}

followTheme()
show(await follow())
onSession(() => show(undefined, true))
addEventListener('hashchange', () => {
  void follow().then(failure => {
    if (failure !== undefined) show(failure)
  })
})
