/** What the fleet sees of the cluster: pools, machines, nodes, and the connections that the nodes report. */
import {
  BOOT_REPORTS,
  type BootReport,
  CONNECTIONS,
  FIRST_LINEAGE,
  KEPT_DISKS,
  LINEAGE_TAG,
  PACKAGE,
  PACKAGE_NAME,
  packageUrls,
  pickFields,
  publishersOf,
  ROUTE,
  readDefinition,
  readFacts,
  readRows,
  SERVED_PACKAGE,
  WAITS,
  type WaitReport
} from '@hivemind/contracts'
import {
  addressesOf,
  type Context,
  type FeedRow,
  type MemberRow,
  type ResourceRow,
  type RoleState
} from '@hivemind/role'
import { MONTH_PATTERN } from '@hivemind/system'
import type { Config } from './config.ts'
import { readMarks } from './marks.ts'
import { MACHINES, type MachineRow, POOLS, type PoolRow, poolProblem } from './pool.ts'
import { type Ledger, ledger } from './spending.ts'
import { RETIRES_NODES } from './stored.ts'

export type FleetContext = Context<Config, FleetView>

/** A node that sends requests to services. */
export interface Balancer {
  readonly node: string
  readonly reachable: boolean
  /** Changes with each report; null before the first. */
  readonly version: string | null
  readonly services: WaitReport['services']
  readonly cpuPercent?: number
}

export interface Report {
  /** Name of the node. */
  readonly node: string
  /** Changes with each report. */
  readonly version: string
  readonly active: number
  readonly capacity: number
  /** Whether it takes new clients; absent if its role does not say. */
  readonly accepting?: boolean
  readonly cpuPercent?: number
}

/** A node of the cluster. That of a machine has its name. */
export interface NodeRow
  extends Pick<MemberRow, 'id' | 'name' | 'reachable' | 'failedIndex' | 'isStopped' | 'isPreparing' | 'isLeaving'> {
  /** Whether one of its roles reports connections. */
  readonly hasConnections: boolean
  /** The data of users that it holds, in words; empty for none. */
  readonly contents: string
  readonly isHypervisor?: true
  /** How many disks of former guests its hypervisor reports. */
  readonly keptDisks?: number | undefined
  readonly runsReplicas?: true
  /** The IP addresses that it announces. */
  readonly addresses?: readonly string[]
}

export interface InvalidPool {
  readonly name: string
  readonly problem: string
  readonly oldName?: string
}

export interface FleetView {
  /** The lineage of the log, and the last one in which the role was allowed to work. */
  readonly lineage: string
  readonly confirmedLineage: string | undefined
  /** Whether a node may be removed before its machine is deleted. False under the stored manifest of 0.1.7. */
  readonly retiresNodes: boolean
  /** Costs of machines that are gone. */
  readonly ledger: Ledger
  /** Costs of the months before that of the ledger. */
  readonly closedMonths: readonly ResourceRow[]
  readonly pools: readonly PoolRow[]
  readonly machines: readonly MachineRow[]
  readonly nodes: readonly NodeRow[]
  readonly reports: readonly Report[]
  /** Nodes that send requests to services. */
  readonly balancers: readonly Balancer[]
  /** Requests a second that one instance carries, by the name of each route that says so. */
  readonly capacities: ReadonlyMap<string, number>
  /** The history of all pools. Only a new holder reads it. */
  readonly loadRows: readonly ResourceRow[]
  /** URLs of packages that reachable nodes serve. The last part of each is its SHA-256. */
  readonly packages: readonly string[]
  /** SHA-256 of the package that somebody added; null for none. */
  readonly packageHash: string | null
  /** What machines have reported on their first boot, the latest first. */
  readonly bootReports: ReadonlyArray<BootReport & { readonly machine: string }>
  /** Names of all pools, also of those that cannot be used, and the old names of renamed ones. */
  readonly poolNames: readonly string[]
  /** Pools that cannot be used, and why. */
  readonly invalid: readonly InvalidPool[]
}

export const SPENDING_KIND = 'spending'
export const SPENDING_NAME = 'fleet'
export const LOAD_KIND = 'hivemind-load'

const PACKAGE_HASH = pickFields(PACKAGE, 'sha256')
const ROUTE_CAPACITY = pickFields(ROUTE, 'capacity')

export function selectView({ members, resources, feeds, lineage, capabilities = [] }: RoleState): FleetView {
  const poolRows = resources.filter(({ kind }) => kind === POOLS.name)
  const machines = readRows(MACHINES, resources).map(({ row, definition }) => ({
    ...definition,
    ...readMarks(row.tags),
    name: row.name,
    row
  }))
  const names = new Set(poolRows.map(({ name }) => name))
  const oldNames = new Map(machines.filter(({ pool }) => !names.has(pool)).map(({ poolId, pool }) => [poolId, pool]))
  const pools = poolRows.map(row => readPool(row, oldNames.get(row.id)))
  const spending = resources.find(({ kind, name }) => kind === SPENDING_KIND && name === SPENDING_NAME)
  const connections = readFacts(CONNECTIONS, feeds)
  return {
    lineage: lineage || FIRST_LINEAGE,
    confirmedLineage: spending?.tags[LINEAGE_TAG],
    retiresNodes: capabilities.includes(RETIRES_NODES),
    ledger: ledger.safeParse(spending?.definition).data ?? ledger.parse({}),
    closedMonths: resources.filter(({ kind, name }) => kind === SPENDING_KIND && MONTH_PATTERN.test(name)),
    poolNames: [...names, ...poolRows.flatMap(({ id }) => oldNames.get(id) ?? [])],
    pools: pools.flatMap(read => ('problem' in read ? [] : [read])),
    invalid: pools.filter(read => 'problem' in read),
    machines,
    nodes: nodesIn({ members, feeds }, machines),
    balancers: balancersIn({ members, feeds }),
    capacities: new Map(
      readRows(
        ROUTE_CAPACITY,
        resources.filter(({ definition }) => 'capacity' in definition)
      ).flatMap(({ row, definition: { capacity } }) => (capacity === undefined ? [] : [[row.name, capacity]]))
    ),
    loadRows: resources.filter(({ kind }) => kind === LOAD_KIND),
    bootReports: bootReportsIn({ members, feeds }),
    packages: packagesIn({ members, feeds }),
    packageHash:
      readRows(PACKAGE_HASH, resources).find(({ row }) => row.name === PACKAGE_NAME)?.definition.sha256 ?? null,
    reports: members.flatMap(({ id, name: node, isDraining = false }) => {
      const report = connections.get(id)
      if (report === undefined) return []
      const {
        row,
        facts: { active, capacity, accepting: said }
      } = report
      const accepting = isDraining ? false : said
      return [{ node, version: versionOf(row), active, capacity, ...(accepting === undefined ? {} : { accepting }) }]
    })
  }
}

/** Nodes behind NAT come last: a new machine tries the URLs in order, and sends its reports only to the first few. */
function packagesIn({ members, feeds }: Pick<RoleState, 'members' | 'feeds'>): readonly string[] {
  const served = readFacts(SERVED_PACKAGE, feeds)
  const { direct = [], hidden = [] } = Object.groupBy(members, one => (one.isBehindNat ? 'hidden' : 'direct'))
  return [direct, hidden].flatMap(group =>
    group
      .flatMap(member => {
        const facts = served.get(member.id)?.facts
        return facts === undefined || !member.reachable ? [] : packageUrls(facts, addressesOf(member))
      })
      .sort()
  )
}

function nodesIn(
  { members, feeds }: Pick<RoleState, 'members' | 'feeds'>,
  machines: readonly MachineRow[]
): readonly NodeRow[] {
  const hadDisks = new Set(machines.filter(({ keptDisks }) => keptDisks !== undefined).map(({ name }) => name))
  const disks = readFacts(KEPT_DISKS, feeds)
  return members.map(member => {
    const { id, name, reachable, failedIndex, isStopped, isPreparing, isLeaving, publishes = [] } = member
    const { keptDisks, runsReplicas } = disks.get(id)?.facts.node ?? {}
    const contents = dataOn(member, keptDisks, hadDisks.has(name))
    const hasConnections = publishes.includes(CONNECTIONS.name)
    const hypervisor = publishes.includes(KEPT_DISKS.name) && {
      isHypervisor: true as const,
      keptDisks,
      ...(runsReplicas && { runsReplicas })
    }
    const addresses = addressesOf(member)
    return {
      id,
      name,
      reachable,
      hasConnections,
      contents,
      addresses,
      ...hypervisor,
      ...(isStopped && { isStopped }),
      ...(isPreparing && { isPreparing }),
      ...(isLeaving && { isLeaving }),
      ...(failedIndex && { failedIndex })
    }
  })
}

function dataOn({ hasData, publishes = [] }: MemberRow, keptDisks: number | undefined, hadDisks: boolean): string {
  if (hasData === true) return 'guests, or other data of users'
  if (hadDisks && !publishes.includes(KEPT_DISKS.name))
    return 'disks of former guests, which only the role hypervisor can discard'
  // Deleting a machine cannot be undone, so a hypervisor that has not reported counts as one with data.
  if (keptDisks === undefined)
    return publishes.includes(KEPT_DISKS.name) ? 'a hypervisor whose disks are not known' : ''
  return keptDisks > 0 ? 'disks of former guests' : ''
}

const versionOf = ({ boot, seq }: FeedRow): string => `${boot}.${seq}`

function balancersIn({ members, feeds }: Pick<RoleState, 'members' | 'feeds'>): readonly Balancer[] {
  const reports = readFacts(WAITS, feeds)
  return publishersOf(WAITS, members).map(({ id, name: node, reachable }) => {
    const report = reports.get(id)
    const version = report === undefined ? null : versionOf(report.row)
    const { services = {}, cpuPercent } = report?.facts ?? {}
    return { node, reachable, version, services, ...(cpuPercent === undefined ? {} : { cpuPercent }) }
  })
}

function bootReportsIn({ members, feeds }: Pick<RoleState, 'members' | 'feeds'>): FleetView['bootReports'] {
  const reports = readFacts(BOOT_REPORTS, feeds)
  return publishersOf(BOOT_REPORTS, members)
    .flatMap(({ id }) => Object.entries(reports.get(id)?.facts ?? {}))
    .map(([machine, report]) => ({ ...report, machine }))
    .sort((one, other) => other.at - one.at)
}

function readPool({ id, name, definition, changedIndex }: ResourceRow, oldName?: string): PoolRow | InvalidPool {
  if (oldName !== undefined) return { name, oldName, problem: `it was renamed, and its machines belong to ${oldName}` }
  const read = readDefinition(POOLS, definition)
  if (typeof read === 'string') return { name, problem: read }
  const problem = poolProblem(read)
  return problem === null ? { ...read, id, name, changedIndex } : { name, problem }
}
