/** `hivemind why OBJECT`. */
import { hash } from 'node:crypto'
import type { Client, Reply } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { parseMatch, routeKey, routeName } from '@hivemind/contracts'
import { defineCommand } from '../../framework/command.ts'
import { resultOf } from '../../output/reply.ts'
import { showOrWatch } from '../../output/watch.ts'
import { explanationsText, localZone } from './why-text.ts'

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
      return resultOf(reply, style => explanationsText(reply.items, style))
    })
  }
})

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
