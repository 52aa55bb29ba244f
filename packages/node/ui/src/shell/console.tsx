/** The console of somebody who is signed in: the sidebar, the banner, and the page of the address. */
import type { FunctionComponent, JSX } from 'preact'
import { useErrorBoundary, useLayoutEffect, useRef } from 'preact/hooks'
import { connection, goLive, useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { useClusterQuery, useMayOpen, useScope } from '../agent/rights.ts'
import { useCell } from '../cell.ts'
import { Confirmations } from '../components/actions.tsx'
import { Icon } from '../components/icon.tsx'
import { Page } from '../components/layout.tsx'
import { Empty } from '../components/results.tsx'
import type { Address, Section } from '../model/address.ts'
import { noticeOf } from '../model/notice.ts'
import { address } from '../navigation.ts'
import { ApplicationPage } from '../pages/applications/application.tsx'
import { ApplicationsPage } from '../pages/applications/applications.tsx'
import { EventsPage, EventTypePage } from '../pages/events/events.tsx'
import { GuestPage, GuestsPage } from '../pages/guests.tsx'
import { LogPage } from '../pages/log.tsx'
import { NodePage } from '../pages/nodes/node.tsx'
import { NodesPage } from '../pages/nodes/nodes.tsx'
import { OverviewPage } from '../pages/overview.tsx'
import { PoolPage, PoolsPage } from '../pages/pools.tsx'
import { ObjectPage, ProblemsPage } from '../pages/problems.tsx'
import { RolePage, RolesPage } from '../pages/roles.tsx'
import { RoutePage } from '../pages/traffic/route.tsx'
import { ServicePage, ServicesPage } from '../pages/traffic/services.tsx'
import { TrafficPage } from '../pages/traffic/traffic.tsx'
import { UserPage, UsersPage } from '../pages/users.tsx'
import { Sidebar } from './sidebar.tsx'

/** Each section has a page that lists its objects, and a page for a single object. */
const PAGES: Readonly<Record<Section, readonly [FunctionComponent, FunctionComponent<{ name: string }>?]>> = {
  '': [OverviewPage],
  problems: [ProblemsPage, ObjectPage],
  nodes: [NodesPage, NodePage],
  applications: [ApplicationsPage, ApplicationPage],
  guests: [GuestsPage, GuestPage],
  traffic: [TrafficPage, RoutePage],
  services: [ServicesPage, ServicePage],
  roles: [RolesPage, RolePage],
  events: [EventsPage, EventTypePage],
  pools: [PoolsPage, PoolPage],
  users: [UsersPage, UserPage],
  log: [LogPage]
}

/** It first asks who is signed in, because that decides what the pages may read. */
export function Console(): JSX.Element {
  useLayoutEffect(goLive, [])
  const { value, failure } = useQuery(queries.caller)
  return (value ?? failure) === undefined ? (
    <main class='loading' aria-busy='true'>
      Loading…
    </main>
  ) : (
    <Frame />
  )
}

function Frame(): JSX.Element {
  const { section: named, name } = useCell(address)
  const section = useScope() !== undefined && named === '' ? 'applications' : named
  const main = useRef<HTMLElement>(null)
  const view = `${section}/${name}`
  const shown = useRef(view)
  useLayoutEffect(listenForSlash, [])
  useLayoutEffect(() => {
    if (shown.current === view) return
    shown.current = view
    // As after a page has loaded: a screen reader and the Tab key begin at its top.
    main.current?.focus({ preventScroll: true })
    scrollTo(0, 0)
  }, [view])
  return (
    <div class='console'>
      <Sidebar section={section} onSkip={() => main.current?.focus()} />
      <main ref={main} tabIndex={-1}>
        <Banner />
        <div class='page stack'>
          <View key={view} section={section} name={name} />
        </div>
        <Confirmations />
      </main>
    </div>
  )
}

function View({ section, name }: Pick<Address, 'section' | 'name'>): JSX.Element {
  const [error] = useErrorBoundary(reportError) as [unknown, unknown]
  if (!useMayOpen(section))
    return (
      <Page title='You do not have access to this page' about="A deployer's token sees only its own applications." />
    )
  if (error !== undefined) {
    return (
      <Page title='This page cannot be shown'>
        <div class='card'>
          <Empty title={String(error)}>After an upgrade, load the page again.</Empty>
        </div>
      </Page>
    )
  }
  const [All, One] = section === null ? [] : PAGES[section]
  if (name === '' && All !== undefined) return <All />
  if (name !== '' && One !== undefined) return <One name={name} />
  return <Page title='No such page' about='There is no page at this address.' />
}

function Banner(): JSX.Element {
  const notice = noticeOf(useCell(connection), useClusterQuery(queries.status).value)
  return (
    <div class='banner' role='status'>
      {notice && (
        <p class={notice.tone}>
          <Icon name='alert' />
          <span>
            <b>{notice.title}</b> {notice.text}
          </span>
        </p>
      )}
    </div>
  )
}

/** The key `/` goes to the search field of the page. @returns a function that ends it */
function listenForSlash(): () => void {
  const listener = (event: KeyboardEvent): void => {
    const field = document.querySelector<HTMLInputElement>('input[type=search]')
    const isTyping = event.target instanceof HTMLInputElement || event.target instanceof HTMLTextAreaElement
    if (event.key !== '/' || isTyping || field === null) return
    event.preventDefault()
    field.focus()
  }
  addEventListener('keydown', listener)
  return () => removeEventListener('keydown', listener)
}
