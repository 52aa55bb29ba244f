/** `hivemind why OBJECT`. */
import { hash } from 'node:crypto'
import type { Client, Explanation, Reply } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import { type Answer, explanationsText, localZone } from '@hivemind/command/health'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { parseMatch, routeKey, routeName } from '@hivemind/contracts'
import { loggedErrors } from '../application/logs/logged-errors.ts'

const PATH_PARTS_MAX = 4

export const why = defineCommand({
  name: 'why',
  about: 'Tell what is wrong with a route, application, node, role or anything else, and how it came to its state.',
  details: 'It begins with the problems of the object and of all that it depends on, the deepest cause first. Then ' +
    'it follows the latest changes back to a person or a measurement, also for what was removed, and lists the ' +
    'problems that have ended within a day. A name that several objects have ' +
    'shows them all. It reads the log of this agent, and needs no quorum. "hivemind log show" shows an entry, ' +
    '"hivemind log search --object" all of them, and "hivemind member why" the evidence that a node is unreachable.',
  examples: [
    'hivemind why shop.example.com', 'hivemind why app/shop', 'hivemind why role/nginx', 'hivemind why node/b -o json'
  ],
  operands: [{ name: 'OBJECT', about: 'NAME, KIND/NAME, node/NAME, an ID, or the host and path of a route.' }],
  options: {},
  watches: true,
  async run ({ operands: [object = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await askWhy(client, [object, ...routeNames(object)]).catch(explainOldAgent)
      const items = await Promise.all(reply.items.map(async one => await withLoggedErrors(context, one)))
      return resultOf({ ...reply, items }, style => explanationsText(items, style))
    })
  }
})

/** The logs are read only if the cluster knows nothing worse than that requests fail. */
async function withLoggedErrors (context: Context, explanation: Explanation): Promise<Answer> {
  const [first, ...others] = explanation.causes ?? []
  const isExplained = others.some(({ type, severity }) => severity === 'critical' && type !== first?.type)
  if (first?.type !== 'server-errors' || isExplained) return explanation
  return { ...explanation, logged: await loggedErrors(context, first.object) }
}

/** @throws the error for the first name, if none is known */
async function askWhy (client: Client, names: readonly string[]): Promise<Reply<'why'>> {
  let unknown: unknown
  for (const object of names) {
    try {
      return await client.call('why', { query: { object, zone: localZone() } })
    } catch (error) {
      if (!(error instanceof HivemindError) || error.code !== 'HIVE_NOT_FOUND') throw error
      unknown ??= error
    }
  }
  throw unknown
}

/**
 * The agent knows no hosts and paths. It finds a route by its unique key, and one that is gone by its usual name. The
 * address of a page leads to the route with the longest beginning of its path.
 */
function routeNames (object: string): readonly string[] {
  const digestOf = (text: string): string => hash('sha256', text)
  try {
    const { host, path } = parseMatch(object.replace(/^route\/|[?#].*/g, ''))
    if (!/[.*:]/.test(host)) return []
    const parts = path.split('/')
    const above = parts.slice(0, PATH_PARTS_MAX).map((_, at) => parts.slice(0, at + 1).join('/') || '/').reverse()
    return [...new Set([path, ...above])].map(path => ({ host, path }))
      .flatMap(match => [`route/${routeKey(match, digestOf)}`, `route/${routeName(match, digestOf)}`])
  } catch { return [] }
}

function explainOldAgent (error: unknown): never {
  if (!(error instanceof HivemindError) || error.code !== 'HIVE_API_NO_ROUTE') throw error
  const hint = 'Ask a node that is upgraded, or use: hivemind log search --object NAME.'
  throw new HivemindError({ ...error.details, message: 'this agent is older than 0.1.2, and cannot tell why', hint })
}
