/** `hivemind log search`. */
import { type Client, isActor, isObject, type LogRow, resourceIn, textsIn } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, timeIn } from '@hivemind/command'
import { resultOf } from '@hivemind/command/output'
import { rowText } from '../../output/log-text.ts'

const PAGE = 1_000
/** Leaders' clocks may differ, so the times of the log are not quite in order. */
const CLOCKS_MS = 60_000

export const logSearch = defineCommand({
  name: 'log search',
  about: 'Find entries of the log by time, by who wrote them, and by what they are about.',
  details: 'Times are an age such as 2h, or a time such as 2026-12-24T08:00:00Z. An actor is one such as person:ann, ' +
    'which finds only that name, or any other part, such as ann or @px-1. ' +
    'An object is the name or ID of a node, a resource, a role or anything else. Entries come from ' +
    'the disk of this agent. Refused calls and uses of secrets are in the audit log of each node instead.',
  examples: [
    'hivemind log search --since 2h', 'hivemind log search --actor person:ann --since 7d',
    'hivemind log search --object px-1 --since 2026-12-01T00:00:00Z -o json'
  ],
  operands: [],
  options: {
    since: { kind: 'text', value: 'TIME', default: '24h', about: 'Start of the time.' },
    until: { kind: 'text', value: 'TIME', about: 'End of the time. The default is now.' },
    actor: { kind: 'text', value: 'NAME', about: 'Who wrote it.' },
    object: { kind: 'text', value: 'NAME', about: 'What it is about.' },
    number: { kind: 'count', short: 'n', value: 'N', default: '100', minimum: 1, about: 'Show at most the latest N.' }
  },
  async run ({ options: { since, until, actor = '', object = '', number } }, context) {
    const client = await context.client()
    const [from, to] = [timeIn('--since', since), until === undefined ? Date.now() : timeIn('--until', until)]
    const range = {
      from: await indexAt(client, from - CLOCKS_MS, 'low'),
      through: await indexAt(client, to + CLOCKS_MS, 'high')
    }
    const isInTime = ({ at }: LogRow): boolean => at !== null && Date.parse(at) >= from && Date.parse(at) <= to
    const search = { ...range, actor, object, number, isInTime }
    const items = actor === '' && object === ''
      ? await scan(context, search)
      : await lookUp(context, search).catch(async (error: unknown) => {
        // Agents before 0.1.2 have no index.
        if (!(error instanceof HivemindError) || error.code !== 'HIVE_API_NO_ROUTE') throw error
        return await scan(context, search)
      })
    context.progress.clear()
    if (context.io.stop.aborted) return EXIT.interrupted
    const { meta } = await client.call('log-read', { query: { tail: 1, consistency: 'stale' } })
    context.output.show(resultOf({ kind: 'LogRowList', items, meta }, style => items.length === 0
      ? 'no such entries'
      : items.map(row => rowText({ ...row, type: headOf(row) }, style)).join('\n')))
    return EXIT.ok
  }
})

interface Search {
  readonly from: number
  readonly through: number
  readonly actor: string
  /** Empty for any. */
  readonly object: string
  readonly number: number
  readonly isInTime: (row: LogRow) => boolean
}
type Match = LogRow & { readonly object?: string | undefined }

const readPage = (client: Client, from: number, limit: number) =>
  client.call('log-read', { query: { from, limit, consistency: 'stale' } })

/** An index at most a page below or above the entries of a time, found by bisection, since a log may have millions. */
async function indexAt (client: Client, time: number, side: 'low' | 'high'): Promise<number> {
  const { page: { first, end } } = await client.call('log-read', { query: { tail: 1, consistency: 'stale' } })
  let [low, high] = [first, Math.max(first, end)]
  while (high - low > PAGE) {
    const middle = Math.floor((low + high) / 2)
    const at = (await readPage(client, middle, 10)).items.find(row => row.at !== null)?.at
    if (at == null ? side === 'high' : Date.parse(at) < time) low = middle
    else high = middle
  }
  return side === 'low' ? low : high
}

/** Search with the index of the agent, from the end. */
async function lookUp ({ client, io, progress }: Context, { number, isInTime, ...search }: Search): Promise<Match[]> {
  const found: Match[] = []
  let query = { ...search, ids: '', limit: Math.min(Math.max(number, 100), PAGE) }
  while (!io.stop.aborted) {
    const { items, page: { next, ids } } = await (await client()).call('log-search', { query })
    found.push(...items.filter(isInTime))
    if (next === null || found.length >= number) break
    progress.step(`searching the log, ${next - search.from + 1} entries to go`)
    query = { ...query, through: next, ids }
  }
  return found.slice(0, number).reverse()
}

/** Read all entries. */
async function scan (context: Context, { from, through, actor, object, number, isInTime }: Search): Promise<Match[]> {
  const client = await context.client()
  const names = object === '' ? null : await namesOf(client, object)
  const found: Match[] = []
  for (let next = from; next <= through && !context.io.stop.aborted;) {
    const { items, page } = await readPage(client, next, PAGE)
    for (const row of items) {
      // A resource that was removed since is known only from the entries that created or changed it.
      const resource = resourceIn(row.type, row.payload)
      if (resource !== null && isObject(resource, object)) names?.add(resource.id)
      const isAbout = names === null || textsIn(row.payload).some(text => names.has(text))
      if (isAbout && isInTime(row) && isActor(row.actor ?? '', actor)) found.push(row)
      if (found.length > number) found.shift()
    }
    if (items.length === 0) break
    next = page.next
  }
  return found
}

/** An object and its IDs: entries name some things by their ID. */
async function namesOf (client: Client, object: string): Promise<Set<string>> {
  const [members, { item: { tombstones } }, { items: resources }] =
    await Promise.all([client.members(), client.call('debug-state'), client.call('resource-list')])
  const nodes = [...members, ...tombstones].filter(({ name }) => name === object)
  return new Set([object, ...[...nodes, ...resources.filter(one => isObject(one, object))].map(({ id }) => id)])
}

/** What a role wrote is shown by its own type, with the name of its resource. The reason is never cut off. */
function headOf ({ actor, type, payload, object, reason }: Match): string {
  const written = type === 'role-wrote' ? String(Object(Object(payload).fact).type) : type
  const why = reason ? [`(reason: ${reason})`] : []
  return [actor ?? '-', written, ...object === undefined ? [] : [object], ...why].join('  ')
}
