/** `hivemind route purge`: invalidates a path, and everything below it, in the caches of all balancers. */

import { type Purge, parseMatch } from '@hivemind/contracts'
import { type CommandInput, defineAsk, notFound } from '@hivemind/role'
import * as z from 'zod'
import { readInput } from '../commands/lookup.ts'
import { addPurge, pathsOverlap } from '../control/cache-purge.ts'
import type { WebProxy } from '../proxy.ts'
import { hostsOverlap } from '../routes/match.ts'
import type { Route } from '../routes/route.ts'
import type { RouteAsks } from './lookup.ts'

export const purgeAsks = (proxy: WebProxy): RouteAsks => ({
  'route-purge': defineAsk(z.strictObject({
    match: z.string().min(1).max(1_024).describe('Host and path, such as shop.example.com/img, with all below it.')
  }), async ({ match: text }, context) => {
    const { host, path } = readInput(() => parseMatch(text.replace(/(?<=\/)\*$/, '')))
    const routes = context.view.routes.filter(route => hasPath(route, host, path))
    if (routes.length === 0) throw notFound(`no route with a cache has ${host}${path}; nothing was purged`)
    for (const { id } of routes) await context.resources.change({ id }, ({ definition }) =>
      ({ definition: { ...definition, purges: addPurge((definition['purges'] ?? []) as Purge[], path) } }))
    const purged = { purged: `${host}${path}`, routes: routes.map(({ name }) => name) }
    if (context.dryRun) return { ...purged, balancers: [], missing: [] }
    const answered = await proxy.purges.askAll(context)
    const missing = context.view.balancers.filter(({ name }) => !answered.has(name)).map(({ name }) => name)
    return {
      ...purged, balancers: [...answered].sort(),
      missing: missing.map(node => ({ node, state: 'did not answer; it purges when it is back' }))
    }
  }, { needs: 'operator', dryRun: true, audit: ({ match }) => match })
})

const hasPath = (route: Route, host: string, path: string): boolean =>
  route.cache !== '' && hostsOverlap(route.host, host) && pathsOverlap(route.path, path)

export const purgeCommands: Readonly<Record<string, CommandInput>> = {
  'route purge': {
    about: 'Purge a path and all below it from the caches of all balancers.', arguments: ['match'],
    columns: ['purged', 'routes', 'balancers'], problems: 'missing',
    examples: ['hivemind route purge shop.example.com/img', 'hivemind route purge shop.example.com']
  }
}
