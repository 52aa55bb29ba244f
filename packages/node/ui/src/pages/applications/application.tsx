/** The page of one application, and its tabs. */
import type { ClusterProblem } from '@hivemind/api'
import type { AppStatus } from '@hivemind/contracts'
import type { FunctionComponent, JSX } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import { promote, restart, rollBack } from '../../agent/actions.ts'
import { useQuery, useQueryOf } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { useMayOpen } from '../../agent/rights.ts'
import { useCell } from '../../cell.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Why } from '../../components/history.tsx'
import { Card, Columns, Page } from '../../components/layout.tsx'
import { Output } from '../../components/output.tsx'
import { ProblemsOf } from '../../components/problems.tsx'
import { Loaded } from '../../components/results.tsx'
import { State } from '../../components/values.tsx'
import { hrefOfTab, TABS, type Tab } from '../../model/address.ts'
import { capitalised } from '../../model/format.ts'
import { canRestart, canRollBack, rolloutText } from '../../model/rollout.ts'
import { address, useParameter } from '../../navigation.ts'
import { RouteChart } from '../traffic/route.tsx'
import { Shadows } from '../traffic/shadows.tsx'
import { Backups } from './backups.tsx'
import { Jobs } from './jobs.tsx'
import { Releases } from './releases.tsx'
import { Services } from './services.tsx'
import { Variables } from './variables.tsx'
import { useVolumes, Volumes } from './volumes.tsx'

interface AppProps {
  readonly app: AppStatus
}

const Storage = ({ app }: AppProps): JSX.Element => (
  <>
    <Volumes app={app} />
    <Backups app={app} />
  </>
)

/** These tabs need the application. The overview also explains one that was removed. */
const DETAILS: Readonly<Record<Exclude<Tab, 'overview'>, FunctionComponent<AppProps>>> = {
  logs: Logs,
  releases: Releases,
  jobs: Jobs,
  data: Storage,
  variables: Variables
}

export function ApplicationPage({ name }: { readonly name: string }): JSX.Element {
  const { tab = 'overview' } = useCell(address)
  const { result, isOfPart } = useApplication(name)
  const { value: app } = result
  const isFailing = useQuery(queries.problems).value?.some(one => one.severity === 'critical' && isOfPart(one))
  const Details = tab === 'overview' ? null : DETAILS[tab]
  useLayoutEffect(() => {
    scrollTo(0, 0)
  }, [tab])
  return (
    <Page
      title={name}
      within='applications'
      about={app && rolloutText(app, isFailing) + (app.adminOnly ? ' Only an admin may change this application.' : '')}
      state={app && <State state={isFailing && app.state === 'settled' ? 'failing' : app.state} />}
      actions={
        app && (
          <>
            {canRestart(app) && <ActionButton action={restart(name)} />}
            {canRollBack(app) && <ActionButton action={rollBack(name)} />}
            {app.state === 'canary' && <ActionButton action={promote(name)} />}
          </>
        )
      }
    >
      <nav class='tabs' aria-label='Application'>
        {TABS.map(one => (
          <a key={one} href={hrefOfTab(name, one)} aria-current={one === tab && 'page'}>
            {capitalised(one)}
          </a>
        ))}
      </nav>
      {Details ? <Loaded result={result}>{app => <Details app={app} />}</Loaded> : <Overview name={name} />}
    </Page>
  )
}

/** An application with the names of its routes, and a test for the problems of its services, replicas and routes. */
function useApplication(name: string) {
  const result = useQuery(queries.application(name))
  const { exposed = [], replicas = [] } = result.value ?? {}
  const routes =
    useQueryOf('nginx', queries.routes)
      .value?.filter(({ match }) => exposed.some(({ at }) => at === match))
      .map(({ name }) => name) ?? []
  const isOfPart = ({ object }: ClusterProblem): boolean =>
    object.startsWith(`app/${name}/`) ||
    routes.some(route => object === `route/${route}`) ||
    replicas.some(one => object === `vm/${one.name}`)
  return { result, routes, isOfPart }
}

function Overview({ name }: { readonly name: string }): JSX.Element {
  const { result, routes, isOfPart } = useApplication(name)
  const { value: app } = result
  const { problems: ofVolumes } = useVolumes(app)
  const [route] = useMayOpen('traffic') ? routes : []
  return (
    <Columns
      side={
        <>
          {app && <Addresses app={app} />}
          <Why object={`hivemind-app/${name}`} />
        </>
      }
    >
      <ProblemsOf object={`app/${name}`} also={problem => isOfPart(problem) || ofVolumes.includes(problem)} />
      <Loaded result={result}>{app => <Services app={app} />}</Loaded>
      {route && (
        <>
          <Shadows routes={routes} />
          <RouteChart route={route} />
        </>
      )}
    </Columns>
  )
}

function Addresses({ app: { exposed } }: AppProps): JSX.Element | null {
  if (exposed.length === 0) return null
  return (
    <Card title='Reached at'>
      <ul class='items'>
        {exposed.map(({ at, service, port }) => (
          <li key={at} class='line'>
            <b>{at}</b>
            <span class='muted push'>
              {service}, port {port}
            </span>
          </li>
        ))}
      </ul>
    </Card>
  )
}

function Logs({ app: { app, replicas } }: AppProps): JSX.Element {
  const [chosen, choose] = useParameter('replica')
  const names = new Set(['', ...replicas.filter(({ node }) => node !== '').map(({ name }) => name), chosen])
  return (
    <Output
      query={queries.applicationOutput(app, chosen, replicas.length)}
      command={['app', 'logs', app]}
      aside={
        <select aria-label='Replica' value={chosen} onChange={event => choose(event.currentTarget.value)}>
          {[...names].map(name => (
            <option key={name} value={name}>
              {name || 'All replicas'}
            </option>
          ))}
        </select>
      }
    />
  )
}
