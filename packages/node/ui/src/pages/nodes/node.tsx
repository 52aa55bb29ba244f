/** One node: its machine, its roles and its guests. */
import type { MemberShown, Role } from '@hivemind/api'
import type { JSX } from 'preact'
import { drain, endDrain } from '../../agent/actions.ts'
import type { GuestRow, GuestUsage } from '../../agent/answers.ts'
import { useQuery, useQueryOf } from '../../agent/live.ts'
import * as queries from '../../agent/queries.ts'
import { ActionButton } from '../../components/actions.tsx'
import { Why } from '../../components/history.tsx'
import { Card, Columns, Facts, Page } from '../../components/layout.tsx'
import { ProblemsOf } from '../../components/problems.tsx'
import { Empty, Loaded } from '../../components/results.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Age, Link, State, Tags } from '../../components/values.tsx'
import { bytesText, countText, latencyText, MIB, tagTexts } from '../../model/format.ts'
import { isReachable, nodeState, raftRole } from '../../model/states.ts'
import { GUEST_COLUMNS } from '../guests.tsx'
import { NodeChart, NodeStats } from '../usage.tsx'

interface NodeProps {
  readonly node: MemberShown
}

const COLUMNS: ReadonlyArray<Column<GuestRow & { readonly usage: GuestUsage | undefined }>> = [
  ...GUEST_COLUMNS.filter(({ title }) => !['Node', 'Address', 'Problem'].includes(title)),
  {
    title: 'Reserved',
    value: row => row.usage?.reservedMiB,
    isNumber: true,
    isMinor: true,
    cell: ({ usage }) => bytesText(usage && usage.reservedMiB * MIB)
  },
  {
    title: 'Disk',
    value: row => row.usage?.diskBytes,
    isNumber: true,
    isMinor: true,
    cell: ({ usage }) => bytesText(usage?.diskBytes)
  }
]

export function NodePage({ name }: { readonly name: string }): JSX.Element {
  const result = useQuery(queries.member(name))
  const { value: node } = result
  return (
    <Page
      title={name}
      within='nodes'
      state={node && <State state={nodeState(node)} />}
      actions={node && <ActionButton action={node.draining ? endDrain(name) : drain(name)} />}
    >
      {node && <NodeStats node={name} />}
      <Columns
        side={
          <>
            <Why object={`node/${name}`} />
            {node && <Membership node={node} />}
          </>
        }
      >
        <ProblemsOf
          object={`node/${name}`}
          also={one => one.object.startsWith('storage/') && one.nodes.includes(name)}
        />
        <Loaded result={result}>
          {node => (
            <>
              <NodeChart node={name} />
              <Guests node={node} />
              <Roles node={node} />
              <Machine node={node} />
            </>
          )}
        </Loaded>
      </Columns>
    </Page>
  )
}

function Guests({ node }: NodeProps): JSX.Element | null {
  const guests = useQueryOf('placement', queries.guests({ node: node.name }))
  const hasGuests = Boolean(guests.value?.length)
  const { value: usages } = useQuery(hasGuests && isReachable(node) && queries.guestUsage(node.name))
  if (!hasGuests) return null
  const byName = new Map(usages?.map(usage => [usage.name, usage]))
  const rows = guests.value?.map(row => ({ ...row, usage: byName.get(row.name) })) ?? []
  return (
    <Card title='Guests'>
      <Loaded result={guests}>{() => <Table noun='guest' columns={COLUMNS} rows={rows} />}</Loaded>
    </Card>
  )
}

function Membership({ node }: NodeProps): JSX.Element {
  const leader = useQuery(queries.status).value?.leader?.name
  return (
    <Card title='Membership'>
      <Facts
        facts={{
          Raft: raftRole(node, leader),
          Addresses: node.addresses.join(', '),
          'Round trip': node.rttMs !== null && latencyText(node.rttMs),
          Version: node.version,
          Joined: <Age at={node.joinedAt} />,
          Pool: node.tags?.['pool'] && <Link to='pools' name={node.tags['pool']} />,
          Tags: node.tags && <Tags tags={tagTexts(node.tags)} />,
          ID: <code>{node.id}</code>
        }}
      />
    </Card>
  )
}

function Machine({ node: { facts } }: NodeProps): JSX.Element {
  if (facts === null)
    return (
      <Card title='Machine'>
        <Empty title='The node has not reported its facts' />
      </Card>
    )
  const { host, os, cpu, memory, filesystems, interfaces, agent } = facts
  return (
    <Card title='Machine'>
      <Facts
        facts={{
          Host:
            host &&
            [host.fqdn ?? host.name, host.vendor, host.product, host.virtualisation, host.container]
              .filter(Boolean)
              .join(' · '),
          System: os && `${os.name} · Linux ${os.kernel} · ${os.architecture}`,
          Processor: cpu && `${countText(cpu.threads, 'thread')} · ${cpu.model}`,
          Memory: memory && bytesText(memory.totalBytes),
          'File systems': filesystems?.map(({ mount, type, bytes }) => (
            <p key={mount}>
              {mount} · {bytesText(bytes)} · {type}
            </p>
          )),
          Interfaces: interfaces
            ?.filter(({ addresses }) => addresses.some(address => !address.startsWith('fe80:')))
            .map(({ name, addresses }) => (
              <p key={name}>
                {name} · {addresses.join(', ')}
              </p>
            )),
          'Agent started': agent && <Age at={agent.startedAt} />
        }}
      />
    </Card>
  )
}

const holds = ({ holding }: Role, node: MemberShown): boolean => holding.some(({ id }) => id === node.id)

function Roles({ node }: NodeProps): JSX.Element {
  // A role lists only its first holders. If it has more, the node's own report says whether it runs the role.
  const mayHold = (role: Role): boolean => holds(role, node) || role.holdingCount > role.holding.length
  return (
    <Card title='Roles'>
      <Loaded result={useQuery(queries.roles)}>
        {roles =>
          roles.some(mayHold) ? (
            <ul class='items'>
              {roles.filter(mayHold).map(role => (
                <RoleOn key={role.name} role={role} node={node} />
              ))}
            </ul>
          ) : (
            <Empty title='It runs no role' />
          )
        }
      </Loaded>
    </Card>
  )
}

function RoleOn({ role, node }: NodeProps & { readonly role: Role }): JSX.Element | null {
  const { value } = useQuery(isReachable(node) && queries.roleOn(role.name, node.name))
  const here = value?.here ?? null
  if (here === null && !holds(role, node)) return null
  const text = here?.problem || here?.report || value?.problem || ''
  return (
    <li>
      <div class='line'>
        <Link to='roles' name={role.name} />
        <span class='muted'>{role.version}</span>
        <span class='push'>
          <State state={here?.state ?? 'unknown'} />
        </span>
      </div>
      {text && <p class='muted'>{text}</p>}
    </li>
  )
}
