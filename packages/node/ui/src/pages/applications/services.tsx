/** The services of an application with their replicas, and a rollout as it happens. */
import type { AppStatus, ReplicaStatus, ServiceStatus } from '@hivemind/contracts'
import type { JSX } from 'preact'
import { restart, scale } from '../../agent/actions.ts'
import { useMayOpen } from '../../agent/rights.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Card } from '../../components/layout.tsx'
import { useProblemsOnPage } from '../../components/problems.tsx'
import { Meter, State } from '../../components/values.tsx'
import { hrefOf, hrefOfTab } from '../../model/address.ts'
import { bytesText, countText, nodeText } from '../../model/format.ts'
import { canRestart, readyShare, revisionsOf } from '../../model/rollout.ts'
import { toneOf } from '../../model/states.ts'
import { useGuestUsage, wholePercentText } from '../usage.tsx'

interface AppProps {
  readonly app: AppStatus
}

export const Readiness = ({ text }: { readonly text: string }): JSX.Element => (
  <Meter share={readyShare(text)} tone={readyShare(text) < 1 ? 'busy' : 'good'} text={text} />
)

export const Services = ({ app }: AppProps): JSX.Element => (
  <Card title='Services'>
    <ul class='items'>
      {app.services
        .filter(({ state }) => state !== 'scheduled')
        .map(one => (
          <Service key={one.service} app={app} service={one} />
        ))}
    </ul>
  </Card>
)

function Service({ app, service }: AppProps & { readonly service: ServiceStatus }): JSX.Element {
  const { service: name, state, imageSource, ready, wanted, note } = service
  // The deployer says `starting` whenever replicas are missing.
  const shown = state !== 'starting' || app.state !== 'incomplete' ? state : ready === 0 ? 'down' : 'incomplete'
  const isTold = useProblemsOnPage().some(one => one.object === `app/${app.app}/${name}` && one.cause.includes(note))
  return (
    <li>
      <div class='line'>
        <b>{name}</b>
        <State state={shown} />
        <code class='muted'>{imageSource}</code>
        <span class='push'>
          <Readiness text={`${ready}/${wanted} ready`} />
        </span>
        {canRestart(app) && state !== 'finished' && (
          <>
            <ActionButton action={scale(app.app, name, String(wanted))} />
            <ActionButton action={restart(app.app, name)} />
          </>
        )}
      </div>
      {note && !isTold && <p class='muted'>{note}</p>}
      {revisionsOf(app.replicas, name).map(([revision, replicas]) => (
        <div key={revision} class='group'>
          <h3>As in release {revision}</h3>
          <div class='tiles replicas'>
            {replicas.map(one => (
              <Replica key={one.name} app={app} {...one} />
            ))}
          </div>
        </div>
      ))}
    </li>
  )
}

function Replica({ app, name, state, node, note, restarts }: AppProps & ReplicaStatus): JSX.Element {
  const usage = useGuestUsage(state === 'lost' ? '' : node, name)
  const sample = usage?.samples.at(-1)
  const href = useMayOpen('guests') ? hrefOf('guests', name) : hrefOfTab(app.app, 'logs', { replica: name })
  return (
    <a class={toneOf(state)} href={href} title={note}>
      <span class='dot' />
      <b>{name}</b>
      <small class='muted'>
        {state}
        {node && ` on ${nodeText(node)}`}
        {restarts > 0 && ` · ${countText(restarts, 'restart')}`}
      </small>
      {sample && (
        <small class='muted'>
          CPU {wholePercentText(sample.cpuPercent)} · memory {bytesText(sample.memoryBytes)} · disk{' '}
          {bytesText(usage?.diskBytes)}
        </small>
      )}
    </a>
  )
}
