/** Applications: their releases, and a rollout as it happens. */
import type { AppStatus, ReleaseStatus, ReplicaStatus, ServiceStatus } from '@hivemind/contracts'
import type { JSX } from 'preact'
import { promote, restart, restore, rollBack, scale } from '../../agent/actions.ts'
import type { AppRow } from '../../agent/answers.ts'
import { useQuery, useQueryOf } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Why } from '../../components/history.tsx'
import { Card, Columns, Page } from '../../components/layout.tsx'
import { Output } from '../../components/output.tsx'
import { ProblemsOf } from '../../components/problems.tsx'
import { Empty, Loaded, WithRole } from '../../components/results.tsx'
import { type Column, FilteredTable, Table } from '../../components/table.tsx'
import { Age, Link, Meter, State } from '../../components/values.tsx'
import { hrefOf } from '../../model/address.ts'
import { authorText, bytesText, capitalised, countText, nodeText } from '../../model/format.ts'
import { canRestart, canRollBack, readyShare, releaseText, revisionsOf, rolloutText } from '../../model/rollout.ts'
import { toneOf } from '../../model/states.ts'
import { useParameter } from '../../navigation.ts'
import { RouteChart } from '../traffic/route.tsx'
import { Shadows } from '../traffic/shadows.tsx'
import { useGuestUsage, wholePercentText } from '../usage.tsx'
import { Backups } from './backups.tsx'
import { Jobs } from './jobs.tsx'
import { Volumes } from './volumes.tsx'

interface AppProps { readonly app: AppStatus }

const Readiness = ({ text }: { readonly text: string }): JSX.Element =>
  <Meter share={readyShare(text)} tone={readyShare(text) < 1 ? 'busy' : 'good'} text={text} />

const COLUMNS: ReadonlyArray<Column<AppRow>> = [
  { title: 'Name', value: row => row.app, cell: row => <Link to='applications' name={row.app} /> },
  { title: 'State', value: row => row.state, cell: row => <State state={row.state} /> },
  { title: 'Release', value: row => row.serving, cell: releaseText, weight: 1.5 },
  {
    title: 'Replicas', value: row => row.replicas, isMinor: true,
    cell: row => row.replicas && <Readiness text={row.replicas} />
  },
  { title: 'Reached at', value: row => row.exposed, weight: 3, isMinor: true }
]

export const ApplicationTable = ({ rows }: { readonly rows: readonly AppRow[] }): JSX.Element =>
  <Table noun='application' columns={COLUMNS} rows={rows} isOrdered />

const NONE = <Empty title='No applications yet' command={['apply', '--file', 'compose.yaml']}>
  Apply a Compose file. Each change becomes a release, which is rolled out without downtime.
</Empty>

export function ApplicationsPage (): JSX.Element {
  const result = useQueryOf(queries.DEPLOYER, queries.applications)
  return <Page title='Applications' about='What was applied from Compose files, and which release serves.'>
    <WithRole name={queries.DEPLOYER} otherwise={NONE}>
      <div class='card'>
        <Loaded result={result}>
          {rows => rows.length === 0 ? NONE : <FilteredTable noun='application' columns={COLUMNS} rows={rows} />}
        </Loaded>
      </div>
    </WithRole>
  </Page>
}

export function ApplicationPage ({ name }: { readonly name: string }): JSX.Element {
  const result = useQuery(queries.application(name))
  const { value: app } = result
  const routes = useQueryOf('nginx', queries.routes).value
    ?.filter(({ match }) => app?.exposed.some(({ at }) => at === match)) ?? []
  const [route] = routes
  const isOfPart = ({ object }: { readonly object: string }): boolean => object.startsWith(`app/${name}/`) ||
    routes.some(one => object === `route/${one.name}`) ||
    app?.replicas.some(one => object === `vm/${one.name}`) === true
  const isFailing = useQuery(queries.problems).value?.some(one => one.severity === 'critical' && isOfPart(one))
  return <Page
    title={name} within='applications' about={app && rolloutText(app)}
    state={app && <State state={isFailing && app.state === 'settled' ? 'failing' : app.state} />}
    actions={app && <>
      {canRestart(app) && <ActionButton action={restart(name)} />}
      {canRollBack(app) && <ActionButton action={rollBack(name)} />}
      {app.state === 'canary' && <ActionButton action={promote(name)} />}
    </>}
  >
    <Columns side={<>{app && <Releases app={app} />}<Why object={`hivemind-app/${name}`} /></>}>
      <ProblemsOf object={`app/${name}`} also={isOfPart} />
      <Loaded result={result}>{app => <Services app={app} />}</Loaded>
      <Shadows routes={routes.map(({ name }) => name)} />
      {route && <RouteChart route={route.name} />}
      {app && <Jobs app={name} />}
      {app && <ReplicaOutput app={app} />}
      {app && <Volumes app={app} />}
      {app && <Backups app={app} />}
    </Columns>
  </Page>
}

const Services = ({ app }: AppProps): JSX.Element =>
  <Card title='Services'>
    <ul class='items'>
      {app.services.filter(({ state }) => state !== 'scheduled')
        .map(one => <Service key={one.service} app={app} service={one} />)}
    </ul>
  </Card>

function Service ({ app, service }: AppProps & { readonly service: ServiceStatus }): JSX.Element {
  const { service: name, state, imageSource, ready, wanted, note } = service
  // The deployer says `starting` whenever replicas are missing.
  const shown = state !== 'starting' || app.state !== 'incomplete' ? state : ready === 0 ? 'down' : 'incomplete'
  return <li>
    <div class='line'>
      <b>{name}</b><State state={shown} /><code class='muted'>{imageSource}</code>
      <span class='push'><Readiness text={`${ready}/${wanted} ready`} /></span>
      {canRestart(app) && state !== 'finished' && <>
        <ActionButton action={scale(app.app, name, String(wanted))} /><ActionButton action={restart(app.app, name)} />
      </>}
    </div>
    {note && <p class='muted'>{note}</p>}
    {revisionsOf(app.replicas, name).map(([revision, replicas]) =>
      <div key={revision} class='group'>
        <h3>Revision {revision}</h3>
        <div class='tiles replicas'>{replicas.map(replica => <Replica key={replica.name} {...replica} />)}</div>
      </div>)}
  </li>
}

function Replica ({ name, state, node, note, restarts }: ReplicaStatus): JSX.Element {
  const usage = useGuestUsage(state === 'lost' ? '' : node, name)
  const sample = usage?.samples.at(-1)
  return <a class={toneOf(state)} href={hrefOf('guests', name)} title={note}>
    <span class='dot' />
    <b>{name}</b>
    <small class='muted'>
      {state}{node && ` on ${nodeText(node)}`}{restarts > 0 && ` · ${countText(restarts, 'restart')}`}
    </small>
    {sample && <small class='muted'>
      CPU {wholePercentText(sample.cpuPercent)} · memory {bytesText(sample.memoryBytes)} · disk
      {' '}{bytesText(usage?.diskBytes)}
    </small>}
  </a>
}

const Releases = ({ app }: AppProps): JSX.Element =>
  <Card title='Releases'>
    <ul class='items'>{app.releases.map(one => <Release key={one.release} app={app} release={one} />)}</ul>
  </Card>

function Release ({ app, release }: AppProps & { readonly release: ReleaseStatus }): JSX.Element {
  const { release: number, state, origin, author, at, changed, verdict, reason, replica } = release
  return <li>
    <div class='line'>
      <b>Release {number}</b><State state={state} />{verdict && <State state={verdict} />}
      {state === 'retired' && <span class='push'><ActionButton action={restore(app.app, number)} /></span>}
    </div>
    <small class='muted'>
      {capitalised(origin)} by {authorText(author)}, <Age at={at} />
      {changed.length > 0 && ` · changed ${changed.join(', ')}`}
    </small>
    {reason && <p>{reason}</p>}
    {replica && <p><a href={hrefOf('guests', replica)}>Logs of {replica}</a></p>}
  </li>
}

function ReplicaOutput ({ app: { app, replicas } }: AppProps): JSX.Element {
  const [chosen, choose] = useParameter('replica')
  const names = new Set(['', ...replicas.filter(({ node }) => node !== '').map(({ name }) => name), chosen])
  return <Output query={queries.applicationOutput(app, chosen, replicas.length)} command={['app', 'logs', app]} aside={
    <select aria-label='Replica' value={chosen} onChange={event => choose(event.currentTarget.value)}>
      {[...names].map(name => <option key={name} value={name}>{name || 'All replicas'}</option>)}
    </select>
  } />
}
