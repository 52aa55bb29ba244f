/** `hivemind shadow`: start, list and stop shadows, and the asks behind `shadow report`. */
import { ROUTE, SHADOW, SHADOWS_MAX, type ShadowSummary, shadowSettings } from '@hivemind/contracts'
import { type CommandInput, defineAsk, notFound, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { checkServers } from '../instances/server-addresses.ts'
import { targetPool } from '../routes/groups.ts'
import { serversOf, serviceProblem } from '../routes/target-rule.ts'
import { copyProblem, hasEnded, readShadow, type SelectedShadow, type Shadow, targetsOf } from '../selection/shadows.ts'
import type { Shadows } from '../shadow/shadows.ts'
import { supportsAdminTargets } from '../stored.ts'
import type { ProxyContext, View } from '../view.ts'
import { findRow, type RouteAsks, routeOption } from './lookup.ts'

const shadowOption = z.string().min(1).max(1_024).describe('Name of the shadow, or its route.')
const start = z.strictObject({
  route: routeOption,
  ...shadowSettings,
  forSeconds: z
    .int()
    .min(1)
    .max(7 * 86_400)
    .default(3_600)
    .describe('Stop mirroring after this time.')
})

function summaryOf({ name, definition, report }: SelectedShadow): ShadowSummary {
  const { route, to, isolated, until, held } = definition
  const { verdict, reason, compared, differing } = report
  const state = hasEnded(definition, Date.now()) ? 'ended' : held ? 'held' : 'copying'
  return { name, route, to: to.join(', '), isolated, until, state, verdict, reason, compared, differing }
}

/**
 * Find a shadow by its name or its route. If the route has several, this is the one that ends last.
 *
 * @throws when there is none
 */
async function findShadow(text: string, context: ProxyContext): Promise<SelectedShadow> {
  const { shadows } = context.view
  const named = shadows.find(({ name }) => name === text)
  const route = named === undefined ? await findRow(text, context).catch(() => null) : null
  const endOf = ({ definition }: Shadow): number => Date.parse(definition.until)
  const [found = named] = shadows
    .filter(({ definition }) => definition.route === route?.name)
    .sort((one, other) => endOf(other) - endOf(one))
  if (found === undefined) throw notFound(`there is no shadow "${text.slice(0, 80)}"; hivemind shadow list shows all`)
  return found
}

/** A key that is equal for targets with the same instances, whether or not an admin has chosen them. */
const poolKeyOf = ({ targets }: Pick<Shadow, 'targets'>): string =>
  targetPool({ targets: targets.map(target => ({ ...target, isExempt: false })) })

/** Why a new shadow would copy nothing; null when it would. */
function startProblem({ name, definition, targets }: Shadow, { routes, shadows, canShadow }: View): string | null {
  if (!canShadow) return 'shadows are new in this release; when every node is upgraded, run: hivemind upgrade finish'
  const route = routes.find(route => route.name === definition.route)
  if (route === undefined) return `route ${definition.route} is not served; hivemind route list shows why`
  if (shadows.some(other => other.name === name))
    return `route ${name} already has a shadow; stop it with: hivemind shadow stop ${name}`
  if (shadows.filter(({ definition }) => definition.report === undefined).length >= SHADOWS_MAX)
    return `the limit of ${SHADOWS_MAX} shadows is reached; stop one with: hivemind shadow stop NAME`
  const real = (definition.isolated ? routes : [route]).find(
    one => one.groups === undefined && poolKeyOf(one) === poolKeyOf({ targets })
  )
  return (
    copyProblem(route) ??
    (real === undefined ? null : `to: the target already serves real clients through route ${real.name}`)
  )
}

/** What a change or the removal of a route does to its running shadows. Each line completes "this ...". */
export function shadowLosses(
  { before, after }: Readonly<Record<'before' | 'after', ResourceRow | null>>,
  { shadows }: View
): string[] {
  if (before?.kind !== ROUTE.name || String(before.definition['to']) === String(after?.definition['to'])) return []
  return shadows
    .filter(({ definition }) => definition.route === before.name && !hasEnded(definition, Date.now()))
    .map(({ name }) =>
      after === null
        ? `stops mirroring for the shadow ${name}`
        : `mixes the answers of two targets in the verdict of the shadow ${name}; stop it, and start it again`
    )
}

const writes: RouteAsks = {
  'shadow-start': defineAsk(
    start,
    async ({ route: text, forSeconds, credentials, ...settings }, context) => {
      const { name } = await findRow(text, context)
      const until = new Date(Date.now() + forSeconds * 1_000).toISOString()
      const definition = { route: name, ...settings, ...(credentials === true && { credentials }), until }
      const shadow = readShadow({ id: '', name, version: 0, definition })
      if (typeof shadow === 'string') throw new Error(shadow)
      const {
        caller: { isAdmin },
        view
      } = context
      const problem =
        startProblem(shadow, view) ?? (isAdmin ? null : serviceProblem(targetsOf(shadow), undefined, view.targetRule))
      if (problem !== null) throw new Error(problem)
      const servers = serversOf(targetsOf(shadow))
      if (!isAdmin) await checkServers(servers, view.targetRule)
      const isChosen = isAdmin && servers.length > 0 && supportsAdminTargets(view.targetRule)
      await context.resources.create(SHADOW.name, name, {
        definition: { ...definition, ...(isChosen && { adminTargets: settings.to }) }
      })
      const copies = settings.isolated ? 'all methods' : 'GET and HEAD'
      return {
        name,
        to: settings.to.join(', '),
        copies,
        until,
        next: [`see what differs: hivemind shadow report ${name}`]
      }
    },
    {
      needs: 'operator',
      dryRun: true,
      audit: ({ route }) => route,
      stricter: { needs: 'admin', about: 'with credentials', when: ({ credentials }) => credentials === true }
    }
  ),
  'shadow-stop': defineAsk(
    z.strictObject({ shadow: shadowOption }),
    async ({ shadow: text }, context) => {
      const shadow = await findShadow(text, context)
      await context.resources.remove(shadow)
      return { ...summaryOf(shadow), state: 'removed' }
    },
    { needs: 'operator', dryRun: true, audit: ({ shadow }) => shadow }
  )
}

export const shadowAsks = (shadows: Shadows): RouteAsks => ({
  ...writes,
  'shadow-list': defineAsk(z.strictObject({}), (_, { view }) => view.shadows.map(summaryOf), { reads: true }),
  'shadow-report': defineAsk(
    z.strictObject({ shadow: shadowOption }),
    async ({ shadow: text }, context) => {
      const shadow = await findShadow(text, context)
      return { ...summaryOf(shadow), ...shadow.report }
    },
    { reads: true }
  ),
  // Examples contain data of users. Operators may see it, because they could route the requests to their own server
  // anyway.
  'shadow-examples': defineAsk(
    z.strictObject({ shadow: shadowOption }),
    async ({ shadow: text }, context) => shadows.examplesOf((await findShadow(text, context)).id),
    { needs: 'operator', local: true, audit: ({ shadow }) => shadow }
  )
})

export const shadowCommands: Readonly<Record<string, CommandInput>> = {
  'shadow start': {
    about: 'Mirror the traffic of a route to a candidate, and compare its responses.',
    details:
      "Clients get only the old instances' responses, and never wait for a mirrored request. GET and HEAD are " +
      'mirrored to both the candidate and an old instance. Other methods are mirrored only to an isolated target, ' +
      'never to an old instance. Conditional headers such as If-None-Match are removed from reads. Copies wait in ' +
      'a queue; those that do not fit are dropped and counted. A copy that comes back to a balancer is not copied ' +
      'again, and is refused if it writes. On a terminal, --isolated asks for confirmation, because hivemind ' +
      'cannot check that the target is isolated.',
    arguments: ['route'],
    columns: ['name', 'to', 'copies', 'until'],
    notes: 'next',
    options: {
      ignorePaths: { name: 'ignore-path' },
      ignoreFields: { name: 'ignore-field', split: false },
      headers: { name: 'header' }
    },
    examples: [
      'hivemind shadow start shop.example.com --to service:shop-next',
      'hivemind shadow start shop.example.com --to service:shop-clone --isolated --for 30m',
      'hivemind shadow start shop.example.com/api --to http://10.0.0.9:8080 --percent 10 --ignore-field version'
    ]
  },
  'shadow stop': {
    about: 'Stop a shadow, print its verdict, and delete its report.',
    arguments: ['shadow'],
    columns: ['name', 'state', 'verdict', 'reason'],
    examples: ['hivemind shadow stop shop.example.com']
  },
  'shadow list': {
    about: 'List shadows with their verdicts so far.',
    examples: ['hivemind shadow list'],
    columns: ['name', 'route', 'to', 'state', 'compared', 'verdict']
  }
}
