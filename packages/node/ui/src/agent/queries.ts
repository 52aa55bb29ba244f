/** All that the console reads, and when it may have changed. */
import type { Args, Reply, Resource, RouteName } from '@hivemind/api'
import { allConsumerRows } from '@hivemind/api/consumer-rows'
import { verdictOf } from '@hivemind/api/health'
import type {
  AppStatus,
  BackupEntry,
  JobStatus,
  LogLine,
  LogPlaces,
  RouteHistoryRow,
  RunStatus,
  ShadowReport,
  StoredVariable
} from '@hivemind/contracts'
import {
  blamesProgram,
  decidingLines,
  type ErrorRequest,
  LOG_LEAD_MS,
  logRequests,
  placesRequest,
  type RoleSymptom,
  roleErrorLine,
  type Suspect,
  type WaysBack,
  waysBackRequest
} from '@hivemind/contracts/diagnosis'
import { mergeRouteHistories } from '@hivemind/contracts/route-history'
import type { Span } from '../model/series.ts'
import type * as answers from './answers.ts'
import { ask, askAll, call } from './calls.ts'
import type { Answer, Query } from './query-cache.ts'
import { ApiError } from './session.ts'

export const DEPLOYER = 'hivemind-deployer'
export const BACKUP = 'hivemind-backup'

/** How often to read without a sign of a change: what somebody watches happen, measurements, and the rest. */
const WATCHED_MS = 1_000
const MEASURED_MS = 4_000
const SETTLED_MS = 15_000
const OUTPUT_LINES = 1_000
const OUTPUT_NODES = 16
/** The agent answers a long search in parts of a second, which may be empty. */
const SEARCH_ROUNDS = 5
const RECENT_EVENTS = 50
/** The search for them is repeated after each change of the log, so it does not go back further. */
const RECENT_ENTRIES = 10_000

const query = <Value>(
  identity: readonly unknown[],
  topics: readonly string[],
  everyMs: number,
  read: () => Promise<Answer<Value>>
): Query<Value> => ({ key: JSON.stringify(identity), topics, everyMs, read })

const ofAgent = <Name extends RouteName, Value>(
  route: Name,
  args: Args<Name>,
  topics: readonly string[],
  pick: (reply: Reply<Name>) => Value,
  everyMs = SETTLED_MS
): Query<Value> => query([route, args], topics, everyMs, async () => ({ value: pick(await call(route, args)) }))

/** A proxy that removes a path decodes the slash of `KIND/NAME`, which then matches no route. The list still works. */
const ofResource = <Value>(kind: string, name: string, pick: (resource: Resource) => Value): Query<Value> =>
  query(['resource', kind, name], [`resources/${kind}`], SETTLED_MS, async () => {
    try {
      return { value: pick((await call('resource-show', { params: { name: `${kind}/${name}` } })).item) }
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 404) throw error
      const found = (await call('resource-list', { query: { kind } })).items.find(one => one.name === name)
      if (found === undefined) throw error
      return { value: pick(found) }
    }
  })

const ofRole = <Value>(
  role: string,
  name: string,
  input: object,
  kinds: readonly string[],
  everyMs = MEASURED_MS
): Query<Value> =>
  query([role, name, input], ['members', 'roles', ...kinds.map(kind => `resources/${kind}`)], everyMs, () =>
    ask<Value>(role, name, input)
  )

export const status = ofAgent(
  'status',
  {},
  ['status', 'members', 'join-requests', 'problems'],
  ({ item, meta }) => ({ ...item, verdict: verdictOf(item, meta) }),
  MEASURED_MS
)
export const members = ofAgent('member-list', {}, ['members', 'status'], ({ items }) => items)
export const roles = ofAgent('role-list', {}, ['roles'], ({ items }) => items)
export const caller = ofAgent('access-show', {}, [], ({ item }) => item)
export const problems = query(['problems'], ['problems'], SETTLED_MS, async () => {
  const { items, complete } = await call('problem-list', {})
  return {
    value: items,
    ...(!complete && { caveat: 'No voter is responding, so problems on other nodes are not shown.' })
  }
})
export const endedProblems = (hours: number) =>
  query(['ended', hours], ['problems'], SETTLED_MS, async () => {
    const since = new Date(Date.now() - hours * 3_600_000).toISOString()
    const { items, complete } = await call('problem-history', { query: { since } })
    return {
      value: items,
      ...(!complete && { caveat: 'No voter is responding, so problems on other nodes are not shown.' })
    }
  })
export const kinds = ofAgent('kind-list', {}, ['roles'], ({ items }) => items)
export const services = query(['services'], ['members', 'facts/services'], SETTLED_MS, async () => {
  const { items, complete } = await call('service-list', {})
  return { value: items, ...(!complete && { caveat: 'Instances may be missing: only voters have the full list.' }) }
})
export const nodeUsages = ofAgent('usage-list', {}, [], ({ items }) => items, MEASURED_MS)
export const nodeUsage = (node: string) =>
  ofAgent('usage-list', { query: { node } }, [], ({ items: [item] }) => item ?? null, MEASURED_MS)
export const joinRequests = ofAgent(
  'join-request-list',
  { query: { status: 'waiting' } },
  ['join-requests'],
  ({ items }) => items
)

export type Right = NonNullable<Args<'access-show'>['query']>
export const decision = (right: Right) =>
  ofAgent('access-show', { query: right }, ['status'], ({ item }) => item.decision)

export const member = (name: string) =>
  ofAgent('member-show', { params: { name } }, ['members', 'status', 'facts/hosts'], ({ item }) => item)
export const roleOn = (role: string, node: string) =>
  ofAgent('role-nodes', { params: { name: role }, query: { on: node } }, ['roles'], ({ items }) => items[0] ?? null)

export const roleNodes = (role: string, hasConsumers = false) =>
  ofAgent(
    'role-nodes',
    { params: { name: role } },
    ['roles', 'problems'],
    ({ items }) => items,
    hasConsumers ? MEASURED_MS : SETTLED_MS
  )

export function why(object: string) {
  const { timeZone: zone } = new Intl.DateTimeFormat().resolvedOptions()
  return ofAgent('why', { query: { object, zone } }, ['log', 'members', 'problems'], ({ items }) => items)
}

export interface LogSearch {
  readonly object?: string
  readonly actor?: string
  /** The highest index; by default the latest. */
  readonly through?: number | undefined
  readonly ids?: string
  readonly limit: number
}

async function searchLog(search: NonNullable<Args<'log-search'>['query']> & { readonly limit: number }) {
  let { items, page } = await call('log-search', { query: search })
  for (let round = 1; round < SEARCH_ROUNDS && page.next !== null && items.length < search.limit; round++) {
    const rest = { ...search, through: page.next, ids: page.ids, limit: search.limit - items.length }
    const older = await call('log-search', { query: rest })
    items = [...items, ...older.items]
    page = older.page
  }
  return { entries: items, ...page }
}

export const log = (search: LogSearch) =>
  query(['log', search], ['log'], SETTLED_MS, async () => ({ value: await searchLog(search) }))

/** @param event - a type, or `*` for all */
export const recentEvents = (event: string) =>
  query(['recent-events', event], ['log'], SETTLED_MS, async () => {
    const through = (await call('access-show', {})).meta.index
    const from = Math.max(1, through - RECENT_ENTRIES + 1)
    const {
      entries,
      next,
      first = 1
    } = await searchLog({ event, from, through, limit: RECENT_EVENTS, preview: 'true' })
    return { value: { entries, first, from: Math.max(first, next === null ? from : next + 1), through } }
  })

export const eventTypes = ofAgent('event-type-list', {}, ['roles'], ({ items }) => items)
export const accessTokens = ofAgent(
  'resource-list',
  { query: { kind: 'access-token' } },
  ['resources/access-token'],
  ({ items }) => items
)
export const consumers = query(['consumers'], ['roles', 'problems'], MEASURED_MS, async () => {
  const nodesOf = (name: string) =>
    call('role-nodes', { params: { name } }).then(
      ({ items }) => items,
      () => []
    )
  return { value: await allConsumerRows((await call('role-list', {})).items, nodesOf) }
})

const APP_KINDS = ['hivemind-app', 'hivemind-release', 'vm']
export const applications = ofRole<readonly answers.AppRow[]>(DEPLOYER, 'app-list', {}, APP_KINDS, WATCHED_MS)
export const application = (name: string) => ofRole<AppStatus>(DEPLOYER, 'app-show', { name }, APP_KINDS, WATCHED_MS)
export const jobs = (name: string) => ofRole<readonly JobStatus[]>(DEPLOYER, 'app-jobs', { name }, ['hivemind-run'])
export const runs = (name: string) => ofRole<readonly RunStatus[]>(DEPLOYER, 'app-runs', { name }, ['hivemind-run'])
export const variables = (name: string) =>
  ofRole<readonly StoredVariable[]>(DEPLOYER, 'app-env-list', { name }, ['hivemind-app', 'hivemind-variables'])
export const backups = (app: string) =>
  ofRole<readonly BackupEntry[]>(BACKUP, 'backup-list', { name: `app/${app}` }, ['hivemind-backup-record'], SETTLED_MS)

export const guests = (filter: { readonly node?: string } = {}) =>
  ofRole<readonly answers.GuestRow[]>('placement', 'vm-list', filter, ['vm'])
export const guest = (name: string) => ofRole<answers.Guest>('placement', 'vm-show', { name }, ['vm'], WATCHED_MS)
export const volumes = ofRole<readonly answers.VolumeRow[]>('placement', 'volume-list', {}, ['vm'])
export const hypervisors = ofRole<readonly answers.HypervisorRow[]>('placement', 'vm-nodes', {}, ['vm'], SETTLED_MS)

/** With a name, the last hour of that guest; without one, the present of all guests of the node. */
export const guestUsage = (node: string, input: { readonly name?: string } = {}) =>
  query(['guest-usage', node, input], [], MEASURED_MS, () =>
    ask<readonly answers.GuestUsage[]>('hypervisor', 'usage', input, node)
  )

/** The output is polled, because a stream would hold a connection for each tab. */
export const output = (name: string) =>
  query(['output', name], [], MEASURED_MS / 2, async () => {
    const {
      value: { on, vm }
    } = await ask<{ on: string; vm: string }>('placement', 'vm-logs', { name })
    return await ask<readonly answers.OutputLine[]>('hypervisor', 'logs', { vm, tail: OUTPUT_LINES }, on)
  })

/** @param replica - it may have been removed; empty for all. @param count - of the replicas that share the lines */
export const applicationOutput = (name: string, replica: string, count: number) =>
  query<readonly answers.OutputLine[]>(['app-output', name, replica], [], MEASURED_MS / 2, async () => {
    const { value: places } = await ask<LogPlaces | null>(DEPLOYER, 'app-logs', { name })
    if (places === null && replica !== '') return await output(replica).read()
    if (places === null)
      throw new Error('Choose one replica. To see the logs of all replicas, first run: hivemind upgrade finish')
    const nodes = places.nodes
      .filter(({ hasReplicas }) => hasReplicas || replica !== '')
      .sort((one, other) => Number(other.hasReplicas) - Number(one.hasReplicas))
    const which =
      replica === ''
        ? { tail: Math.ceil(OUTPUT_LINES / Math.max(1, count)) }
        : { tail: OUTPUT_LINES, replica, former: true }
    const outcomes = await Promise.allSettled(
      nodes
        .filter(({ reachable }) => reachable)
        .slice(0, OUTPUT_NODES)
        .map(({ on }) => ask<readonly LogLine[]>('hypervisor', 'app-logs', { ...places.selection, ...which }, on))
    )
    const parts = outcomes.flatMap(outcome => (outcome.status === 'fulfilled' ? [outcome.value.value] : []))
    const lines = parts.flat().sort((one, other) => Number(one.time > other.time) - Number(one.time < other.time))
    const caveat = `The lines are from ${parts.length} of ${nodes.length} nodes. For more: hivemind app logs ${name}`
    return { value: lines.slice(-OUTPUT_LINES), ...(parts.length < nodes.length && { caveat }) }
  })

/** A problem is shown without the details that are refused or fail. */
const askDetail = async <Value>(role: string, name: string, input?: object, on?: string): Promise<Value | undefined> =>
  input &&
  (await ask<Value>(role, name, input, on).then(
    ({ value }) => value,
    () => undefined
  ))

export const decidingLine = (suspect: Suspect) =>
  query(['deciding-line', suspect], [], SETTLED_MS, async () => {
    const places = await askDetail<LogPlaces | null>(DEPLOYER, 'app-logs', placesRequest(suspect))
    const requests = logRequests(suspect, places, new Date(Date.parse(suspect.since) - LOG_LEAD_MS).toISOString())
    const parts = await Promise.all(
      requests.map(({ on, input }) => askDetail<LogLine[]>('hypervisor', 'app-logs', input, on))
    )
    return {
      value: decidingLines(
        parts.flatMap(lines => lines ?? []),
        blamesProgram(suspect)
      )[0]
    }
  })

export const roleError = (problem: RoleSymptom, { route, args }: ErrorRequest) =>
  query(['role-error', problem.type, problem.object, problem.cause], [], SETTLED_MS, async () => ({
    value: await call(route, args as never).then(
      reply => roleErrorLine(problem, reply),
      () => undefined
    )
  }))

export const waysBack = (suspect: Suspect) =>
  query(['ways-back', suspect], ['resources/hivemind-app'], SETTLED_MS, async () => ({
    value: await askDetail<WaysBack>(DEPLOYER, 'app-ways-back', waysBackRequest(suspect))
  }))

export const routes = ofRole<readonly answers.RouteRow[]>('nginx', 'route-list', {}, ['route'])
export const route = (name: string) => ofRole<answers.Route>('nginx', 'route-show', { route: name }, ['route'])
export const applicationOfRoute = (name: string) => ofResource('route', name, ({ tags }) => tags['hivemind-app'] ?? '')
export const certificates = ofRole<readonly answers.CertificateRow[]>(
  'certificates',
  'certificate-list',
  {},
  ['certificate'],
  SETTLED_MS
)
export const shadows = ofRole<readonly answers.ShadowRow[]>('nginx', 'shadow-list', {}, ['hivemind-shadow'])
export const shadowReport = (shadow: string) =>
  ofRole<ShadowReport>('nginx', 'shadow-report', { shadow }, ['hivemind-shadow'])

/** With a route, its slots; without one, the sums of each route. */
export const traffic = (input: { readonly route?: string } & Span) =>
  query(['traffic', input], [], MEASURED_MS, async () => {
    const answer = await askAll<RouteHistoryRow>('nginx', 'route-history', input)
    // Balancers have begun to count at different times.
    const rows = input.route === undefined ? answer.value.map(row => ({ ...row, at: '' })) : answer.value
    return { ...answer, value: mergeRouteHistories(rows) }
  })

const FLEET_KINDS = ['pool', 'machine']
export const pools = ofRole<readonly answers.PoolRow[]>('fleet', 'pool-list', {}, FLEET_KINDS, SETTLED_MS)
export const poolDecisions = ofRole<readonly answers.PoolDecision[]>('fleet', 'scale-status', {}, FLEET_KINDS)
export const budgets = ofRole<readonly answers.BudgetRow[]>('fleet', 'scale-budget', {}, FLEET_KINDS, SETTLED_MS)
export const machines = (pool: string) => ofRole<readonly answers.MachineRow[]>('fleet', 'list', { pool }, FLEET_KINDS)
export const poolLoad = (pool: string, lastHours: number) =>
  ofRole<readonly answers.LoadSlot[]>('fleet', 'scale-load', { pool, lastHours }, ['pool'], SETTLED_MS)
export const poolHistory = (pool: string) =>
  ofRole<readonly answers.PastDecision[]>('fleet', 'scale-history', { pool }, FLEET_KINDS, SETTLED_MS)

export const users = ofRole<readonly answers.UserRow[]>('ssh-proxy', 'user-list', {}, ['user'], SETTLED_MS)
export const user = (name: string) => ofRole<answers.User>('ssh-proxy', 'user-show', { name }, ['user'])
export const usages = ofRole<readonly answers.UsageRow[]>('accounts', 'user-usage', {}, ['user'], SETTLED_MS)
export const usage = (name: string) => ofRole<answers.UsageRow>('accounts', 'user-usage', { name }, ['user'])
export const isUserEnabled = (name: string) =>
  ofResource('user', name, ({ definition }) => definition['enabled'] !== false)
export const sessions = query(['sessions'], ['members'], MEASURED_MS, () =>
  askAll<answers.Session>('ssh-proxy', 'user-sessions')
)
