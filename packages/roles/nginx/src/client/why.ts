/** Lets `hivemind why` take the address of a page, by translating it into names of routes. Pure. */
import { hash } from 'node:crypto'
import type { WhyExtension } from '@hivemind/command/clients'
import { parseMatch, routeKey, routeName } from '@hivemind/contracts'

const PATH_PARTS_MAX = 4

export const why: WhyExtension = { objectNames: routeNames }

/**
 * The agent knows no hosts and paths. It finds a route by its unique key, and one that is gone by its usual name. The
 * address of a page leads to the route with the longest beginning of its path.
 */
function routeNames(object: string): readonly string[] {
  const digestOf = (text: string): string => hash('sha256', text)
  try {
    const { host, path } = parseMatch(object.replace(/^route\/|[?#].*/g, ''))
    if (!/[.*:]/.test(host)) return []
    const parts = path.split('/')
    const above = parts
      .slice(0, PATH_PARTS_MAX)
      .map((_, at) => parts.slice(0, at + 1).join('/') || '/')
      .reverse()
    return [...new Set([path, ...above])]
      .map(path => ({ host, path }))
      .flatMap(match => [`route/${routeKey(match, digestOf)}`, `route/${routeName(match, digestOf)}`])
  } catch {
    return []
  }
}
