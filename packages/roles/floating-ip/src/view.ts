/** What the role reads from the state of the cluster: addresses, and the nodes that may have them. Pure. */
import { hash } from 'node:crypto'
import {
  ANYBODY,
  FIRST_LINEAGE,
  isLeaving,
  isUnreached,
  LINEAGE_TAG,
  MACHINE,
  pickFields,
  ROUTES,
  readFacts,
  readRows
} from '@hivemind/contracts'
import type { MemberRow, ResourceRow, RoleState } from '@hivemind/role'
import { parseProbe } from '@hivemind/system'
import { ADDRESSES, type Address, readAddress } from './address.ts'

/** Topic on which each node publishes whether it is ready for each IP address. */
export const READINESS = 'addresses'

const MACHINE_STATE = pickFields(MACHINE, 'state', 'spare', 'reached')

export interface Readiness {
  readonly ready: boolean
  readonly problem: string
  /** Why the provider does not send the address to the node, which has it. */
  readonly refusal?: string
}

/** A node that may have an address. */
export interface Candidate extends Readiness {
  readonly id: string
  readonly name: string
}

export interface AddressView {
  readonly address: Address
  readonly row: ResourceRow
  /** In their order of preference. */
  readonly candidates: readonly Candidate[]
  /** Empty for none. */
  readonly holderName: string
  /** Whether the holder may have the address, and can be reached and runs the role, as far as others know. */
  readonly isHolderPresent: boolean
  /** The log index at which the holder failed, was drained, or began to be deleted by the role `fleet`. */
  readonly departure?: number
  /** The lineage of a restored or recovered cluster, until one of its nodes has held the address. */
  readonly newLineage?: string
  /** Whether its holder was left behind by a restore or a recovery, and may still serve it in the original cluster. */
  readonly isInherited?: boolean
}

export interface View {
  readonly addresses: readonly AddressView[]
  readonly invalid: ReadonlyArray<{ readonly id: string; readonly name: string; readonly problem: string }>
}

export function selectView({ self, members, resources, feeds, lineage }: RoleState): View {
  const machines = new Map(
    readRows(MACHINE_STATE, resources).map(({ row, definition }) => [
      row.name,
      { ...definition, index: row.changedIndex }
    ])
  )
  // Spares come after other nodes, and last of all come new machines, whose ports may be closed.
  const rankOf = ({ name }: MemberRow): number =>
    isUnreached(machines.get(name) ?? {}) ? 2 : Number(machines.get(name)?.spare ?? false)
  // A machine that the role `fleet` is about to delete gives its addresses away, like a drained node.
  const running = members
    .filter(({ reachable, publishes }) => reachable && publishes?.includes(READINESS) === true)
    .map(member =>
      isLeaving(machines.get(member.name) ?? { state: 'ready' }) ? { ...member, isDraining: true } : member
    )
  const facts = new Map(feeds.filter(({ topic }) => topic === READINESS).map(({ origin, facts }) => [origin, facts]))
  const balancers = balancersIn(feeds)
  const read = resources
    .filter(({ kind }) => kind === ADDRESSES.name)
    .sort((one, other) => (one.name < other.name ? -1 : 1))
    .map(row => ({ row, address: readAddress(row) }))
  return {
    addresses: read.flatMap(({ row, address }) => {
      if (typeof address === 'string') return []
      const allowed = running
        .filter(member => mayHave(member, address))
        .sort(byPreference(address))
        .sort((one, other) => rankOf(one) - rankOf(other))
      const holder = members.find(({ id }) => id === address.holder)
      const machine = machines.get(holder?.name ?? '')
      const departure = holder?.failedIndex ?? holder?.drainedIndex ?? (machine && isLeaving(machine) && machine.index)
      const reported = allowed.map(member => candidateOf(member, facts.get(member.id)?.[address.ip]))
      const isNew = lineage && lineage !== (row.tags[LINEAGE_TAG] ?? FIRST_LINEAGE)
      return [
        {
          address,
          row,
          ...(departure && { departure }),
          ...(isNew && { newLineage: lineage, isInherited: address.holder !== '' && holder === undefined }),
          candidates: avoidOutages(reported, balancers, address.check),
          holderName: holder?.name ?? address.holder,
          isHolderPresent:
            address.holder === self.id ? mayHave(self, address) : allowed.some(({ id }) => id === address.holder)
        }
      ]
    }),
    invalid: read.flatMap(({ row: { id, name }, address }) =>
      typeof address === 'string' ? [{ id, name, problem: address }] : []
    )
  }
}

const mayHave = ({ id, name }: Pick<MemberRow, 'id' | 'name'>, { nodes }: Address): boolean =>
  nodes.length === 0 || nodes.includes(name) || nodes.includes(id)

function candidateOf({ id, name, isDraining }: MemberRow, fact: unknown): Candidate {
  const { ready, problem, refusal } = (fact ?? { ready: false, problem: 'it has not reported yet' }) as Readiness
  const node = { id, name, ...(typeof refusal === 'string' ? { refusal } : {}) }
  return isDraining === true ? { ...node, ready: false, problem: 'it is drained' } : { ...node, ready, problem }
}

interface Balancer {
  readonly outage: string
  readonly ports: readonly number[]
}

/** By the id of their node. */
const balancersIn = (feeds: RoleState['feeds']): ReadonlyMap<string, Balancer> =>
  new Map(
    [...readFacts(ROUTES, feeds)].map(
      ([
        node,
        {
          facts: { outage = '', ports }
        }
      ]) => [node, { outage, ports: ports?.own ?? [] }]
    )
  )

/**
 * Keep an address away from a balancer that reports an outage, as long as another one serves.
 *
 * @param check - that of the address. One on a port that is not the balancer's shows that it serves something else.
 */
function avoidOutages(
  candidates: readonly Candidate[],
  balancers: ReadonlyMap<string, Balancer>,
  check: string
): readonly Candidate[] {
  if (!candidates.some(({ id, ready }) => ready && balancers.get(id)?.outage === '')) return candidates
  return candidates.map(node => {
    const { outage = '', ports = [] } = balancers.get(node.id) ?? {}
    const isAffected = node.ready && outage !== '' && (check === '' || ports.includes(portOf(check)))
    return isAffected ? { ...node, ready: false, problem: `its balancer fails: ${outage}` } : node
  })
}

function portOf(check: string): number {
  const probe = parseProbe(check)
  if (probe.type === 'tcp') return probe.port
  const { port, protocol } = new URL(check)
  return Number(port) || (protocol === 'https:' ? 443 : 80)
}

/**
 * Order the nodes as the address lists them. Without a list, rendezvous hashing spreads the addresses over the nodes.
 */
function byPreference({ id: address, nodes }: Address): (one: MemberRow, other: MemberRow) => number {
  const place = ({ id, name }: MemberRow): string => {
    const listed = nodes.findIndex(node => node === name || node === id)
    return `${String(listed).padStart(3, '0')} ${hash('sha256', `${address} ${id}`)}`
  }
  return (one, other) => (place(one) < place(other) ? -1 : 1)
}

/** Only the role may change these fields, because they keep two nodes from having an address at once. */
const HELD = ['holder', 'former'] as const
/** The number is limited, because every node publishes a report for each address. */
const ADDRESSES_MAX = 100
const NEW = { holder: '', former: ANYBODY }

/** Why an operator may not write an address so; null if nothing is wrong. */
export function writeProblem(row: Parameters<typeof readAddress>[0], { addresses }: View): string | null {
  const address = readAddress(row)
  if (typeof address === 'string') return address
  const present = addresses.find(({ row: { id } }) => id === row.id)?.address ?? { ...NEW, ip: address.ip }
  // A node may still have the new IP from a removed resource, and only a new resource waits for that lease to end.
  if (address.ip !== present.ip) return 'ip cannot be changed; remove this address, and add the new one'
  if (addresses.length >= ADDRESSES_MAX && !addresses.some(({ row: { id } }) => id === row.id))
    return `the limit of ${ADDRESSES_MAX} addresses is reached`
  return HELD.every(field => address[field] === present[field])
    ? null
    : `${HELD.join(', ')} are managed by the role; use hivemind address move`
}
