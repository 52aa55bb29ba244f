/** The sections of the console, and who uses it. On a phone it is a bar at the top. */
import type { JSX } from 'preact'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { useClusterQuery, useScope } from '../agent/rights.ts'
import { signOut } from '../agent/session.ts'
import { useCell } from '../cell.ts'
import { Icon, IconButton } from '../components/icon.tsx'
import { Verdict } from '../components/problems.tsx'
import { hrefOf, type Section } from '../model/address.ts'
import { capitalised } from '../model/format.ts'
import { menuOf, SCOPED_SECTIONS } from '../model/menu.ts'
import { worstTone } from '../model/states.ts'
import { theme, toggleTheme } from '../theme.ts'

export const Brand = (): JSX.Element => (
  <span class='brand'>
    <img src='icon.svg' alt='' />
    hivemind
  </span>
)

export function Sidebar({
  section,
  onSkip
}: {
  readonly section: Section | null
  readonly onSkip: () => void
}): JSX.Element {
  const scope = useScope()
  const { value: status } = useClusterQuery(queries.status)
  const problems = useQuery(queries.problems).value?.filter(({ severity }) => severity !== 'info') ?? []
  const content = {
    kinds: useClusterQuery(queries.kinds).value ?? [],
    roles: useQuery(queries.roles).value ?? [],
    services: useClusterQuery(queries.services).value?.length ?? 0
  }
  const menu = scope === undefined ? menuOf(content, section) : SCOPED_SECTIONS
  const waiting = status?.joinsWaiting ?? 0
  return (
    <header class='sidebar'>
      <button type='button' class='skip' onClick={onSkip}>
        Skip to the page
      </button>
      <Brand />
      <div class='cluster'>
        <b>{scope?.apps.join(', ') ?? status?.cluster?.name}</b>
        <Verdict />
      </div>
      <nav class='menu' aria-label='Sections'>
        {menu.map(one => (
          <a key={one} href={hrefOf(one)} aria-current={one === section ? 'page' : undefined}>
            <Icon name={one || 'overview'} />
            {capitalised(one || 'overview')}
            {one === 'problems' && problems.length > 0 && (
              <span class={`count ${worstTone(problems)}`} title='Problems'>
                {problems.length}
              </span>
            )}
            {one === 'nodes' && waiting > 0 && (
              <span class='count busy' title='Join requests'>
                {waiting}
              </span>
            )}
          </a>
        ))}
      </nav>
      <Account />
    </header>
  )
}

function Account(): JSX.Element {
  const { value: caller } = useQuery(queries.caller)
  const other = `Use the ${useCell(theme) === 'dark' ? 'light' : 'dark'} theme`
  const leave = (): void => {
    signOut().catch((error: Error) => alert(`You are signed out here, but the token is not revoked: ${error.message}.`))
  }
  return (
    <div class='account'>
      {caller && (
        <span class='who'>
          <b>{caller.actor.replace(/^(person|account|token):/, '')}</b>
          <small class='muted'>
            {caller.permission === 'viewer' ? 'read-only' : caller.permission} on {caller.node}
          </small>
        </span>
      )}
      <IconButton icon='theme' label={other} onClick={toggleTheme} />
      <IconButton icon='leave' label='Sign out' onClick={leave} />
    </div>
  )
}
