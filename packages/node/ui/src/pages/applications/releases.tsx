/** The releases of an application: who ordered each, from which commit and why, and what became of it. */
import type { AppStatus, ReleaseStatus } from '@hivemind/contracts'
import type { JSX } from 'preact'
import { rollBackTo } from '../../agent/actions.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Card } from '../../components/layout.tsx'
import { Age, State } from '../../components/values.tsx'
import { hrefOfTab } from '../../model/address.ts'
import { authorText, commitText } from '../../model/format.ts'
import { originText } from '../../model/rollout.ts'
import { toneOf } from '../../model/states.ts'

interface AppProps {
  readonly app: AppStatus
}

export const Releases = ({ app }: AppProps): JSX.Element => (
  <Card title='Releases'>
    <ul class='items'>
      {app.releases.map(one => (
        <Release key={one.release} app={app} release={one} />
      ))}
    </ul>
  </Card>
)

function Release({ app, release }: AppProps & { readonly release: ReleaseStatus }): JSX.Element {
  const { release: number, state, origin, author, at, commit, message, changed, verdict, reason, replica } = release
  return (
    <li>
      <div class='line'>
        <b>Release {number}</b>
        <State state={state} />
        {verdict && <State state={`shadow: ${verdict}`} tone={toneOf(verdict)} />}
        {commit && (
          <code class='tag' title={`Commit ${commit}`}>
            {commitText(commit)}
          </code>
        )}
        {state === 'retired' && app.state !== 'removing' && (
          <span class='push'>
            <ActionButton action={rollBackTo(app.app, number)} />
          </span>
        )}
      </div>
      {message && <p>{message}</p>}
      <small class='muted'>
        {originText(origin)} by {authorText(author)}, <Age at={at} />
        {changed.length > 0 && ` · changed ${changed.join(', ')}`}
      </small>
      {reason && <p>{reason}</p>}
      {replica && (
        <p>
          <a href={hrefOfTab(app.app, 'logs', { replica })}>Logs of {replica}</a>
        </p>
      )}
    </li>
  )
}
