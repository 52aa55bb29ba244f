/** `hivemind route`: commands that read and change routes, and purge their caches. */
import { isDeepStrictEqual } from 'node:util'
import {
  accessIn,
  audienceOf,
  isStream,
  isUdp,
  type Purge,
  parseMatch,
  ROUTE,
  ROUTE_KEY_PREFIX,
  routeNetworksFlaw,
  TCP_IDLE_SECONDS
} from '@hivemind/contracts'
import { type AskContext, type CommandInput, coversApp, defineAsk, notFound, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { readKeys } from '../clusters/marks.ts'
import type { Config } from '../config.ts'
import { addPurge, pathsOverlap } from '../control/cache-purge.ts'
import { readStatistics } from '../control/statistics.ts'
import { checkServers } from '../instances/server-addresses.ts'
import { ownPortProblem } from '../listeners/port-conflicts.ts'
import { routeProblem } from '../problems.ts'
import type { WebProxy } from '../proxy.ts'
import { TURNED_OFF } from '../routes/defaults.ts'
import { splitDirectives } from '../routes/directive.ts'
import { instancesOf, parseWeights } from '../routes/groups.ts'
import { hostsOverlap, routeNameOf, uniqueKeyOf } from '../routes/match.ts'
import { pathProblem, permissionProblem } from '../routes/permissions.ts'
import {
  entryOf,
  laxerRouteNotes,
  resetDefinition,
  returningLine,
  withAdminRules,
  withAllowOwner,
  withFiledRules,
  withInheritedAccess,
  withKeptRules,
  withOperatorRules
} from '../routes/protection.ts'
import { definitionText, type Route, readRoute, settings, validRoute } from '../routes/route.ts'
import { addedServers, guardedChanges, isApprovable, serviceProblem, withChosenTargets } from '../routes/target-rule.ts'
import { checkUsers } from '../secrets/user-files.ts'
import { natNotes } from '../selection/nat.ts'
import { unknownServiceNotes } from '../selection/offers.ts'
import { supportsAdminTargets } from '../stored.ts'
import type { View } from '../view.ts'
import { historyAsks, lastHours, recentStatistics } from './history.ts'
import { liftAsks, liftCommands } from './lift-limits.ts'
import { findRow, type RouteAsks, readInput, routeOption as route } from './lookup.ts'
import { explainConnection, explainRequest } from './route-test.ts'

const match = z.string().min(1).max(1_024).describe('Host and path, such as shop.example.com/api; tcp:PORT; udp:PORT.')

/**
 * The options of `route add` and `route change`. Switches take on or off, because a flag could not be turned off again.
 */
const options = z.strictObject({
  ...settings.omit({ to: true }).partial().shape,
  streaming: z
    .enum(['on', 'off'])
    .optional()
    .describe(settings.shape.streaming.description ?? ''),
  compress: z
    .enum(['on', 'off'])
    .optional()
    .describe(settings.shape.compress.description ?? ''),
  spread: z
    .enum(['on', 'off'])
    .optional()
    .describe(settings.shape.spread.description ?? ''),
  weights: z
    .string()
    .max(600)
    .optional()
    .describe('Traffic weights by instance tag, such as "canary=10,*=90"; "" for none.'),
  capacity: z
    .number()
    .min(0)
    .max(1_000_000)
    .optional()
    .describe('Requests per second that one instance can handle, as measured by route calibrate; 0 if unknown.'),
  directives: z
    .string()
    .max(32_768)
    .optional()
    .describe(
      'Directives for nginx, separated by semicolons. They replace the existing ones, but allow and deny are ' +
        'kept unless you specify either; "" removes all.'
    )
})
const to = settings.shape.to

type RouteContext = AskContext<Config, View>

type Definition = ResourceRow['definition']

/** @param stored - the definition of the route, if it exists. @throws if an option is invalid */
function fieldsFrom(
  { streaming, spread, compress, weights, directives, ...rest }: z.output<typeof options>,
  stored: Definition = {}
): Definition {
  const fields = {
    ...(rest as Definition),
    ...(streaming === undefined ? {} : { streaming: streaming === 'on' }),
    ...(compress === undefined ? {} : { compress: compress === 'on' }),
    ...(spread === undefined ? {} : { spread: spread === 'on' }),
    ...(weights === undefined ? {} : { groups: readInput(() => parseWeights(weights)) }),
    ...(directives === undefined ? {} : { directives: splitDirectives(directives) })
  }
  const flaw = routeNetworksFlaw(fields, stored)
  if (flaw !== null) throw new Error(flaw)
  return fields
}

const withoutTurnedOff = (definition: Definition): Definition =>
  Object.fromEntries(Object.entries(definition).filter(([name, value]) => !isDeepStrictEqual(value, TURNED_OFF[name])))

/** The definition of a route with the fields of a command. It records the targets and rules that an admin names. */
function revised(
  { definition: before, tags }: Pick<ResourceRow, 'definition' | 'tags'>,
  fields: Definition,
  { caller, view }: RouteContext
): Definition {
  const definition = withoutTurnedOff({ ...before, ...fields })
  const route = readRoute({ id: '', name: '', definition })
  if (typeof route === 'string') throw new Error(route)
  const named = [...('to' in fields ? route.to : []), ...('clusters' in fields ? (route.clusters ?? []) : [])]
  const mayChoose = caller.isAdmin && supportsAdminTargets(view.targetRule) && isApprovable(route)
  const chosen = withChosenTargets(definition, route, mayChoose ? named : [], view.targetRule)
  const mayMark = caller.isAdmin && view.canMarkRules
  return mayMark ? withAdminRules({ definition: chosen, tags }, Object.keys(fields)) : chosen
}

/** The same for a route that exists. @throws if the change needs an admin */
function changedBy(row: ResourceRow, fields: Definition, { guard }: WebProxy, context: RouteContext): Definition {
  const before = row.definition
  const definition = revised(row, withKeptRules(fields, before), context)
  const [after, present] = [definition, withoutTurnedOff(before)].map(one => validRoute({ ...row, definition: one }))
  if (after === undefined || context.caller.isAdmin) return definition
  const { view } = context
  const problem =
    guard.changeProblem(after, present, view.targetRule) ?? guard.shieldProblem({ row, before: present, after }, view)
  if (problem !== null) throw new Error(problem)
  return withOperatorRules(definition, guardedChanges(after, present))
}

/** @throws when no node could use the route, the caller may not have its targets, or nginx refuses it on this node */
async function checkRoute(
  row: Pick<ResourceRow, 'id' | 'name' | 'definition'>,
  proxy: WebProxy,
  context: RouteContext
): Promise<void> {
  const route = readRoute(row)
  if (typeof route === 'string') throw new Error(route)
  const { config, view, caller } = context
  const present = [...view.routes, ...view.unserved].find(({ id }) => id === row.id)
  const refusal = caller.isAdmin ? null : serviceProblem(route, present, view.targetRule)
  if (refusal !== null) throw new Error(refusal)
  // Whether the port of a TCP route is free differs between nodes, so that is not checked here.
  const problem =
    pathProblem(route, config) ??
    permissionProblem(route, config) ??
    (isStream(route) ? ownPortProblem(route, config) : await proxy.testRoute(route, context))
  if (problem !== null) throw new Error(problem)
  if (!caller.isAdmin || isStream(route))
    await checkServers(
      addedServers(
        route,
        view.routes.find(({ id }) => id === row.id)
      ),
      view.targetRule
    )
  if (route.auth !== undefined) await checkUsers(route.auth, context)
  if (route.clusters !== undefined) await readKeys(context)
}

const LISTS = {
  to: 'target',
  directives: 'directive',
  allow: 'network',
  clusters: 'cluster',
  requestHeaders: 'request header',
  responseHeaders: 'response header'
}

/** An option replaces a whole list. This gives the user one note for each entry that is lost by that. */
function removedBy(fields: ResourceRow['definition'], before: ResourceRow['definition']): readonly string[] {
  const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
  return Object.entries(LISTS).flatMap(([name, noun]) =>
    listOf(before[name])
      .filter(item => name in fields && !listOf(fields[name]).includes(item))
      .map(item => `removes the ${noun}: ${item}`)
  )
}

/** What the commands answer about one route. Only a balancer knows its instances. */
function describe(
  { name, definition }: Pick<ResourceRow, 'name' | 'definition'>,
  proxy: WebProxy,
  { view, isHolder }: RouteContext
) {
  const route = readRoute({ id: '', name, definition })
  const problem = proxy.invalidRoutes(view).find(one => one.name === name)?.reason ?? ''
  const instances = !isHolder ? null : typeof route === 'string' ? [] : instancesOf(route, proxy.poolsOf(view))
  const { adminTargets } = definition
  return {
    name,
    ...definitionText(definition),
    access: audienceOf(accessIn(definition)),
    problem,
    instances,
    ...(adminTargets !== undefined && { adminTargets })
  }
}

/** The baseline of a route in milliseconds, and the tests of its instances. */
function testsOf(name: string, proxy: WebProxy, { view, isHolder }: RouteContext): object {
  const route = view.routes.find(route => route.name === name)
  if (route === undefined || route.test === '') return {}
  if (!isHolder) return { baseline: null, tests: null }
  const candidates = proxy.candidatesOf(view)
  return { baseline: proxy.tests.baselineOf(route, candidates), tests: proxy.tests.resultsOf(route, candidates) }
}

function listRoutes(proxy: WebProxy, { view, isHolder, caller }: RouteContext) {
  const { routes, invalid } = proxy.status(view)
  const isVisible = ({ id }: { readonly id: string }): boolean =>
    coversApp(caller.scope, view.applications[id]?.application)
  const served = routes
    .filter(({ route }) => isVisible(route))
    .map(status => ({
      name: status.route.name,
      ...definitionText({ ...status.route }),
      access: audienceOf(entryOf(status.route).access),
      instances: isHolder ? status.instances.length : null,
      problem: isHolder ? (routeProblem(status)?.cause ?? '') : ''
    }))
  const others = invalid
    .filter(isVisible)
    .map(({ name, match, to, reason }) => ({ name, match, to, access: '', instances: 0, problem: reason }))
  return [...served, ...others].sort((one, other) => (one.match < other.match ? -1 : 1))
}

export const routeAsks = (proxy: WebProxy): RouteAsks => ({
  ...writes(proxy),
  ...reads(proxy),
  ...purgeAsks(proxy),
  ...historyAsks(proxy),
  ...liftAsks
})

function writes(proxy: WebProxy): RouteAsks {
  return {
    'route-add': defineAsk(
      z.strictObject({
        match,
        to,
        ...options.shape
      }),
      async ({ match: text, to, ...rest }, context) => {
        const match = readInput(() => parseMatch(text))
        const name = routeNameOf(match)
        const defaults = isStream(match) && !isUdp(match) ? { timeoutSeconds: TCP_IDLE_SECONDS } : {}
        await context.refresh() // Another node may have set a password a moment ago.
        const { fields, notes } = withInheritedAccess(
          { ...match, to, ...defaults, ...fieldsFrom(rest) },
          context.view.routes
        )
        const definition = revised({ definition: {}, tags: {} }, fields, context)
        await checkRoute({ id: '', name, definition }, proxy, context)
        const row = await context.resources.create(ROUTE.name, name, { definition, keys: [uniqueKeyOf(match)] })
        return { ...describe(row, proxy, context), notes: [...notes, ...targetNotes(to, context)] }
      },
      { needs: 'operator', dryRun: true, announces: true, audit: ({ match }) => match }
    ),
    'route-change': defineAsk(
      z.strictObject({
        route,
        to: to.optional(),
        ...options.shape
      }),
      async ({ route: text, to, ...rest }, context) => {
        const row = await findRow(text, context)
        const named = fieldsFrom(rest, row.definition)
        const { fields, notes: kept } = withFiledRules({ ...named, ...(to === undefined ? {} : { to }) }, row)
        await checkRoute({ ...row, definition: changedBy(row, fields, proxy, context) }, proxy, context)
        let removed: readonly string[] = []
        const changed = await context.resources.change({ id: row.id }, now => {
          removed = removedBy(withKeptRules(fields, now.definition), now.definition)
          return { definition: changedBy(now, fields, proxy, context), tags: withAllowOwner(named, now) }
        })
        const notes = [
          ...removed,
          ...kept,
          ...laxerRouteNotes(row.definition, changed.definition, context.view.routes),
          ...targetNotes(to ?? [], context)
        ]
        return { ...describe(changed, proxy, context), removed, notes }
      },
      { needs: 'operator', dryRun: true, announces: true, audit: ({ route }) => route }
    ),
    'route-remove': defineAsk(
      z.strictObject({ route }),
      async ({ route: text }, context) => {
        const row = await findRow(text, context)
        await context.refresh()
        const removal = { row, before: validRoute(row), after: undefined }
        const problem = context.caller.isAdmin ? null : proxy.guard.shieldProblem(removal, context.view)
        if (problem !== null) throw new Error(problem)
        if (resetDefinition(row) === undefined) {
          await context.resources.remove(row)
          return { name: row.name, state: 'removed' }
        }
        context.announce(returningLine(row))
        await context.resources.change({ id: row.id }, now => ({ definition: resetDefinition(now) ?? now.definition }))
        return { name: row.name, state: 'reset' }
      },
      { needs: 'operator', dryRun: true, announces: true, audit: ({ route }) => route }
    )
  }
}

async function showRoute(text: string, proxy: WebProxy, context: RouteContext) {
  const row = await findRow(text, context)
  const { host: _host, path: _path, to: _to, ...rest } = row.definition
  const key = row.keys.find(key => key.startsWith(ROUTE_KEY_PREFIX)) ?? ''
  const problem = listRoutes(proxy, context).find(({ name }) => name === row.name)?.problem ?? ''
  const others = 'clusters' in rest && { otherClusters: proxy.clusters.exchangeOf(row)?.clusters ?? null }
  return { ...describe(row, proxy, context), problem, ...rest, ...others, key, ...testsOf(row.name, proxy, context) }
}

function reads(proxy: WebProxy): RouteAsks {
  return {
    'route-list': defineAsk(z.strictObject({}), (_, context) => listRoutes(proxy, context), {
      fromLog: true,
      scoped: { app: null }
    }),
    'route-show': defineAsk(
      z.strictObject({ route }),
      async ({ route }, context) => await showRoute(route, proxy, context),
      { fromLog: true }
    ),
    'route-test': defineAsk(
      z.strictObject({
        url: z
          .string()
          .min(1)
          .max(8_192)
          .describe('An address, such as http://shop.example.com/api/orders, or tcp:PORT.')
      }),
      async ({ url }, context) =>
        isStream({ host: url })
          ? explainConnection(url, context, proxy.tcpRoutes(context.view))
          : await explainRequest(url, context),
      { reads: true, local: true }
    ),
    'route-stats': defineAsk(
      z.strictObject({
        lastHours: lastHours.optional().describe('Time range, up to a day. Defaults to the time since nginx started.')
      }),
      async ({ lastHours }, context) =>
        lastHours === undefined
          ? await readStatistics(context.view.routes)
          : await recentStatistics(lastHours, proxy, context),
      { reads: true, local: true }
    )
  }
}

/** `route purge` invalidates a path, and everything below it, in the caches of all balancers. */
const purgeAsks = (proxy: WebProxy): RouteAsks => ({
  'route-purge': defineAsk(
    z.strictObject({
      match: z.string().min(1).max(1_024).describe('Host and path prefix, such as shop.example.com/img.')
    }),
    async ({ match: text }, context) => {
      const { host, path } = readInput(() => parseMatch(text.replace(/(?<=\/)\*$/, '')))
      const routes = context.view.routes.filter(route => hasPath(route, host, path))
      if (routes.length === 0) throw notFound(`no route with a cache matches ${host}${path}; nothing was purged`)
      for (const { id } of routes)
        await context.resources.change({ id }, ({ definition }) => ({
          definition: { ...definition, purges: addPurge((definition['purges'] ?? []) as Purge[], path) }
        }))
      const purged = { purged: `${host}${path}`, routes: routes.map(({ name }) => name) }
      if (context.dryRun) return { ...purged, balancers: [], missing: [] }
      const answered = await proxy.purges.askAll(context)
      const missing = context.view.balancers.filter(({ name }) => !answered.has(name)).map(({ name }) => name)
      return {
        ...purged,
        balancers: [...answered].sort(),
        missing: missing.map(node => ({ node, state: 'did not answer; it will purge when it is back' }))
      }
    },
    { needs: 'operator', dryRun: true, audit: ({ match }) => match }
  )
})

const hasPath = (route: Route, host: string, path: string): boolean =>
  route.cache !== '' && hostsOverlap(route.host, host) && pathsOverlap(route.path, path)

const EXAMPLE = 'shop.example.com/api'
const row = ['name', 'match', 'to', 'problem']
/** Options whose names differ from their fields. `--timeout` cannot be used, because every command has it. */
const SPELLING = {
  timeoutSeconds: { name: 'response-timeout' },
  bodyMiB: { name: 'max-body' },
  directives: { join: ';' },
  requestHeaders: { name: 'request-header', split: false },
  responseHeaders: { name: 'response-header', split: false }
} as const

export const commands: Readonly<Record<string, CommandInput>> = {
  ...liftCommands,
  'route purge': {
    about: 'Purge a path and everything below it from the caches of all balancers.',
    arguments: ['match'],
    columns: ['purged', 'routes', 'balancers'],
    problems: 'missing',
    examples: ['hivemind route purge shop.example.com/img', 'hivemind route purge shop.example.com']
  },
  'route add': {
    about: 'Send requests for a host and path to a service, to servers, to a bucket, to files, or elsewhere.',
    details:
      'A path matches itself and everything below it; * matches any single segment. If several routes match, the ' +
      'most specific one wins. The host can be *.example.com, or * for all others. With tcp:PORT, the route ' +
      'forwards TCP connections on that port, and with udp:PORT datagrams. Unless you set them, a new route ' +
      'inherits the password and allowed networks of the route that served its path before, or of the other routes ' +
      'to its target.',
    arguments: ['match'],
    columns: row,
    options: SPELLING,
    notes: 'notes',
    examples: [
      `hivemind route add ${EXAMPLE} --to service:api --sticky cookie`,
      'hivemind route add shop.example.com --to http://10.0.0.5:8080,http://10.0.0.6:8080',
      'hivemind route add shop.example.com/assets --to bucket:https://assets.s3.eu-central-1.amazonaws.com/shop',
      'hivemind route add docs.example.com --to files:/srv/docs --directives "expires 1h"',
      'hivemind route add api.example.com --to service:api --rate 100/s --rate-by address --cache 10m',
      'hivemind route add www.example.com --to redirect:https://example.com',
      'hivemind route add admin.example.com --to service:admin --allow 10.0.0.0/8 --auth nginx.staff --hsts 365d',
      'hivemind route add tcp:5432 --to service:postgres --allow 10.0.0.0/8'
    ]
  },
  'route change': {
    about: 'Change a route.',
    arguments: ['route'],
    columns: row,
    options: SPELLING,
    notes: 'notes',
    details:
      'Settings that you omit are unchanged. A list option replaces the whole list; the removed entries are ' +
      'printed, even with --dry-run.',
    examples: [
      `hivemind route change ${EXAMPLE} --to service:api-next`,
      `hivemind route change ${EXAMPLE} --weights "canary=10,*=90"`,
      `hivemind route change ${EXAMPLE} --response-timeout 5m --max-body 1GiB`,
      `hivemind route change ${EXAMPLE} --response-header "X-Frame-Options: DENY" --response-header "X-Powered-By:"`,
      `hivemind route change ${EXAMPLE} --maintenance "We are back at noon."`,
      `hivemind route change ${EXAMPLE} --maintenance ""`
    ]
  },
  'route remove': {
    about: 'Remove a route.',
    arguments: ['route'],
    columns: ['name', 'state'],
    examples: [`hivemind route remove ${EXAMPLE}`]
  },
  'route list': {
    about: 'List routes with their access rules and problems.',
    columns: ['name', 'match', 'to', 'instances', 'access', 'problem'],
    examples: ['hivemind route list']
  },
  'route show': {
    about: 'Show a route and its instances.',
    arguments: ['route'],
    examples: [`hivemind route show ${EXAMPLE}`]
  },
  'route test': {
    about: 'Show which route and instance a request would get, and why.',
    arguments: ['url'],
    format: 'fields',
    examples: [`hivemind route test http://${EXAMPLE}/orders`, `hivemind route test http://${EXAMPLE} --on px-1`]
  },
  'route stats': {
    about: 'Show requests, errors, latency and slow paths of each route on a node.',
    columns: [
      'route',
      'requests',
      'errors',
      'limited',
      'mean-ms',
      'p50-ms',
      'p99-ms',
      'limited-by',
      'sent-away',
      'received',
      'slow-paths',
      'kept-apart'
    ],
    details:
      'limited-by lists the other nodes whose reports counted against the last client that was limited. sent-away ' +
      'and received count requests to and from other clusters. kept-apart shows how many instances serve the slow ' +
      'paths, or why these are not isolated. Latency is measured to the end of the response, and percentiles are ' +
      'estimates. The history for --last is on the disk of each balancer, and the route-history ask returns it in ' +
      'five-minute slots. A restart loses up to 30 seconds of it, and requests are not counted while the role is ' +
      'down. The server-errors problem means that at least three recent requests, and at least 10 %, got a 5xx ' +
      'status; it is critical at half or more. A route in maintenance reports no problems.',
    examples: ['hivemind route stats --on all']
  }
}

function targetNotes(to: Route['to'], { view }: { readonly view: View }): readonly string[] {
  return [...unknownServiceNotes(to, view.serviceNames), ...natNotes(to, view.separatedOffers)]
}
