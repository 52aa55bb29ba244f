/** The users of the ssh proxies, with their sessions and quotas. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { disableUser, enableUser } from '../agent/actions.ts'
import type { Session, UsageRow, User, UserRow } from '../agent/answers.ts'
import { useQuery, useQueryOf } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { ActionButton } from '../components/actions.tsx'
import { Why } from '../components/history.tsx'
import { Card, Columns, Facts, Page, Stat, Stats } from '../components/layout.tsx'
import { Caveat, Empty, Loaded, WithRole } from '../components/results.tsx'
import { type Column, FilteredTable, Table } from '../components/table.tsx'
import { Age, Link, Meter, State, Tags } from '../components/values.tsx'
import { countText, numberText, quotaText } from '../model/format.ts'
import { sumOf } from '../model/series.ts'
import { type Tone, toneOfShare } from '../model/states.ts'

interface Usage {
  readonly quota: string
  readonly usage: UsageRow | undefined
}
interface Row extends UserRow, Usage {
  readonly sessions: number
}

const ENABLE = ['role', 'enable', 'ssh-proxy', '--set', 'targets=git.internal:22']

const usedShare = ({ usage }: Usage): number | null => (usage?.quotaBytes ? usage.bytes / usage.quotaBytes : null)

const Access = ({ access }: Pick<UserRow, 'access'>): JSX.Element => (
  <State state={access} tone={access === 'allowed' ? 'good' : 'warning'} />
)

function Quota(row: Usage): JSX.Element {
  const share = usedShare(row)
  const text = quotaText(row.usage?.used, row.quota)
  return share === null ? <span>{text}</span> : <Meter share={share} text={text} />
}

const COLUMNS: ReadonlyArray<Column<Row>> = [
  { title: 'Name', value: row => row.name, cell: row => <Link to='users' name={row.name} /> },
  { title: 'Access', value: row => row.access, cell: row => <Access access={row.access} />, weight: 2.5 },
  { title: 'Groups', value: row => row.groups.join(' '), cell: row => <Tags tags={row.groups} />, isMinor: true },
  { title: 'Sessions', value: row => row.sessions, weight: 1.3, isNumber: true },
  { title: 'Quota', value: usedShare, cell: row => <Quota {...row} />, weight: 3.5, isMinor: true },
  { title: 'Expires', value: row => row.expires, weight: 1.5, isMinor: true }
]

export const UsersPage = (): JSX.Element => (
  <Page title='Users' about='Who may connect through the ssh proxies, and how much data they have transferred.'>
    <WithRole
      name='ssh-proxy'
      otherwise={
        <Empty title='No node is an ssh proxy yet' command={ENABLE}>
          The role ssh-proxy lets users reach your servers with their keys, within a quota and until a date.
        </Empty>
      }
    >
      <Users />
    </WithRole>
  </Page>
)

function Users(): JSX.Element {
  const users = useQuery(queries.users)
  const sessions = useQuery(queries.sessions)
  const usages = useQueryOf('accounts', queries.usages)
  const rows = useMemo(() => {
    const used = new Map(usages.value?.map(row => [row.name, row]))
    const open = Map.groupBy(sessions.value ?? [], ({ user }) => user)
    return (users.value ?? []).map(user => ({
      ...user,
      usage: used.get(user.name),
      sessions: open.get(user.name)?.length ?? 0
    }))
  }, [users.value, sessions.value, usages.value])
  return (
    <>
      {rows.length > 0 && <UserStats rows={rows} />}
      <div class='card'>
        <Caveat of={sessions} />
        <Caveat of={usages} />
        <Loaded result={users}>
          {() =>
            rows.length > 0 ? (
              <FilteredTable noun='user' columns={COLUMNS} rows={rows} />
            ) : (
              <Empty title='No users yet' command={['user', 'add', '--help']} />
            )
          }
        </Loaded>
      </div>
    </>
  )
}

function UserStats({ rows }: { readonly rows: readonly Row[] }): JSX.Element {
  const count = (test: (row: Row) => boolean): string => numberText(rows.filter(test).length)
  const withQuota = (tone: Tone): string => count(row => toneOfShare(usedShare(row) ?? 0) === tone)
  const online = rows.filter(({ sessions }) => sessions > 0)
  const sessions = sumOf(online, row => row.sessions)
  return (
    <Stats>
      <Stat label='May log in' value={count(row => row.access === 'allowed')} note={`of ${numberText(rows.length)}`} />
      <Stat label='Sessions' value={numberText(sessions)} note={`of ${countText(online.length, 'user')}`} />
      <Stat label='Quota used up' value={withQuota('bad')} note={`${withQuota('warning')} more above 80%`} />
    </Stats>
  )
}

export function UserPage({ name }: { readonly name: string }): JSX.Element {
  const result = useQuery(queries.user(name))
  const { value: user } = result
  const { value: isEnabled } = useQuery(queries.isUserEnabled(name))
  return (
    <Page
      title={name}
      within='users'
      state={user && <Access access={user.access} />}
      actions={isEnabled !== undefined && <ActionButton action={isEnabled ? disableUser(name) : enableUser(name)} />}
    >
      <Columns side={<Why object={`user/${name}`} />}>
        <Loaded result={result}>
          {user => (
            <>
              <Account user={user} />
              <Sessions name={name} />
            </>
          )}
        </Loaded>
      </Columns>
    </Page>
  )
}

function Account({ user }: { readonly user: User }): JSX.Element {
  const { value: usage } = useQueryOf('accounts', queries.usage(user.name))
  return (
    <Card title='Account'>
      <Facts
        facts={{
          Problems: user.problems.join('; '),
          Quota: <Quota quota={user.quota} usage={usage} />,
          'Counts anew': usage?.until,
          Expires: user.expires || 'never',
          Groups: user.groups.length > 0 && <Tags tags={user.groups} />,
          'May reach': user.targets.join(', '),
          Keys:
            user.keys.length > 0 &&
            user.keys.map(key => (
              <p key={key}>
                <code>{key}</code>
              </p>
            ))
        }}
      />
    </Card>
  )
}

const SESSION_COLUMNS: ReadonlyArray<Column<Session & { readonly node: string }>> = [
  { title: 'From', value: row => row.from },
  { title: 'Proxy', value: row => row.node, cell: row => <Link to='nodes' name={row.node} /> },
  { title: 'Began', value: row => row.since, cell: row => <Age at={row.since} /> }
]

const Sessions = ({ name }: { readonly name: string }): JSX.Element => (
  <Card title='Sessions'>
    <Loaded result={useQuery(queries.sessions)}>
      {all => {
        const rows = all.filter(({ user }) => user === name)
        if (rows.length === 0) return <Empty title='Not connected' />
        return <Table noun='session' columns={SESSION_COLUMNS} rows={rows} keyOf={row => Object.values(row).join()} />
      }}
    </Loaded>
  </Card>
)
