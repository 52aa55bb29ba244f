/** The enabled roles: where each one runs, how it does there, and its settings. */
import type { Role, RoleNode } from '@hivemind/api'
import { consumerRows } from '@hivemind/api/consumer-rows'
import type { JSX } from 'preact'
import { useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { Consumers } from '../components/consumers.tsx'
import { Why } from '../components/history.tsx'
import { Card, Columns, Facts, Page } from '../components/layout.tsx'
import { ProblemsOf } from '../components/problems.tsx'
import { Empty, Loaded } from '../components/results.tsx'
import { type Column, FilteredTable, Table } from '../components/table.tsx'
import { Age, Link, State } from '../components/values.tsx'
import { bytesText, countText } from '../model/format.ts'
import { worstTone } from '../model/states.ts'

const HOLDERS_NAMED = 5

const holdersText = ({ holding, holdingCount }: Role): string =>
  holdingCount > HOLDERS_NAMED
    ? countText(holdingCount, 'node')
    : holding
        .filter(({ reachable }) => reachable)
        .map(({ name }) => name)
        .sort()
        .join(', ')

function placementText({ holders, members, selector }: Role): string {
  const among = selector !== null ? `the nodes with ${selector}` : members.length > 0 ? 'the chosen nodes' : 'all nodes'
  return holders === 0 ? among : `${holders} of ${among}`
}

/** The problems of a consumer have the object `role/ROLE/CONSUMER`. */
const isAboutRole = (object: string, name: string): boolean => `${object}/`.startsWith(`role/${name}/`)

function RoleState({ role: { name, holdingCount, update } }: { readonly role: Role }): JSX.Element {
  const problems =
    useQuery(queries.problems).value?.filter(
      ({ object, severity }) => isAboutRole(object, name) && severity !== 'info'
    ) ?? []
  if (problems.length > 0) return <State state={countText(problems.length, 'problem')} tone={worstTone(problems)} />
  if (holdingCount === 0) return <State state='no holder' tone='warning' />
  return update === null ? <State state='enabled' tone='good' /> : <State state='updating' tone='busy' />
}

const COLUMNS: ReadonlyArray<Column<Role>> = [
  { title: 'Name', value: row => row.name, cell: row => <Link to='roles' name={row.name} /> },
  { title: 'State', value: row => row.holdingCount, cell: row => <RoleState role={row} /> },
  { title: 'Runs on', value: holdersText },
  { title: 'Wanted on', value: placementText, isMinor: true },
  { title: 'Version', value: row => row.version, weight: 1, isMinor: true }
]

const stateOn = ({ here }: RoleNode): string => here?.state ?? 'unknown'

const NODE_COLUMNS: ReadonlyArray<Column<RoleNode>> = [
  { title: 'Node', value: row => row.node, cell: row => <Link to='nodes' name={row.node} />, weight: 1.5 },
  { title: 'State', value: stateOn, cell: row => <State state={stateOn(row)} /> },
  {
    title: 'Memory',
    value: row => row.here?.rssBytes,
    cell: row => bytesText(row.here?.rssBytes || null),
    weight: 1.5,
    isNumber: true,
    isMinor: true
  },
  { title: 'Report', value: ({ here, problem = '' }) => here?.problem || here?.report || problem, weight: 5 }
]

export const RolesPage = (): JSX.Element => (
  <Page title='Roles' about='The programs that the agents run for the cluster. Each feature is a role.'>
    <div class='card'>
      <Loaded result={useQuery(queries.roles)}>
        {rows =>
          rows.length > 0 ? (
            <FilteredTable noun='role' columns={COLUMNS} rows={rows} />
          ) : (
            <Empty title='No role is enabled' command={['role', 'enable', '--help']} />
          )
        }
      </Loaded>
    </div>
  </Page>
)

export function RolePage({ name }: { readonly name: string }): JSX.Element {
  const result = useQuery(queries.roles)
  const role = result.value?.find(one => one.name === name)
  return (
    <Page title={name} within='roles' state={role && <RoleState role={role} />}>
      <Columns side={<Why object={`role/${name}`} />}>
        <ProblemsOf object={`role/${name}`} also={({ object }) => isAboutRole(object, name)} />
        <Loaded result={result}>
          {() =>
            role === undefined ? (
              <div class='card'>
                <Empty title='This role is not enabled' command={['role', 'enable', name]} />
              </div>
            ) : (
              <RoleDetails role={role} />
            )
          }
        </Loaded>
      </Columns>
    </Page>
  )
}

function RoleDetails({ role }: { readonly role: Role }): JSX.Element {
  const { name, version, update, unmet, config, changedAt } = role
  const settings = Object.entries(config).map(([key, value]) => `${key}=${JSON.stringify(value)}`)
  const nodes = useQuery(queries.roleNodes(name, role.consumes !== undefined))
  return (
    <>
      <Card title='Nodes'>
        <Loaded result={nodes}>{rows => <Table noun='node' columns={NODE_COLUMNS} rows={rows} />}</Loaded>
      </Card>
      {role.consumes !== undefined && (
        <Card title='Consumers'>
          <Loaded result={nodes}>{rows => <Consumers rows={consumerRows(role, rows)} />}</Loaded>
        </Card>
      )}
      <Card title='Role'>
        <Facts
          facts={{
            Version: version,
            Update: update && `to ${update.version}: ${update.done} done, ${update.left} left`,
            'Wanted on': placementText(role),
            'Waits for': unmet.join(', '),
            'Last change': <Age at={changedAt} />,
            Settings:
              settings.length > 0 &&
              settings.map(line => (
                <p key={line}>
                  <code>{line}</code>
                </p>
              ))
          }}
        />
      </Card>
    </>
  )
}
