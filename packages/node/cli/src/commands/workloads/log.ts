/** `hivemind log`: appends to the replicated log, and reads, searches and exports its entries. */
import { once } from 'node:events'
import type { Client, LogPage, LogRow } from '@hivemind/api'
import { eventJson } from '@hivemind/api/internal'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, timeIn, usageError } from '@hivemind/command'
import { jsonArgument } from '@hivemind/command/input'
import {
  ageText,
  errorFromProblem,
  fields,
  formatCount,
  logPositionText,
  printable,
  reasonOption,
  resultOf,
  showReply,
  terminalText,
  warnIfStale
} from '@hivemind/command/output'
import { appendLines } from '../../cluster/event-lines.ts'
import { refuseIgnoredInput } from '../../cluster/event-mistakes.ts'
import { EventSender } from '../../cluster/event-sender.ts'
import { type LogRange, readLatestOfType, readRange } from '../../terminal/log-pages.ts'
import { contactText, rowText, typeText } from '../../terminal/log-text.ts'

export const logAppend = defineCommand({
  name: 'log append',
  about: 'Append a JSON event to the log, exactly once.',
  details:
    'With -, each line of stdin is an event: only the payload if you use --type, otherwise {"type": ..., "payload": ' +
    '...}. Lines are appended in order, as they arrive. Exit code 10 means that some were rejected. A dry run ' +
    'asks the cluster, which checks declared types and free disk space. If the cluster cannot be asked, the dry ' +
    'run warns, and checks only the syntax and size. An undeclared type that looks like a typo of a declared one ' +
    'is refused.',
  examples: [
    'hivemind log append --type user.created \'{"name":"ada"}\'',
    'hivemind log append --type metric - < points.ndjson',
    'hivemind log append --type deploy.done null'
  ],
  operands: [{ name: 'JSON', about: 'Payload, or - to read lines from stdin. The default is null.', optional: true }],
  excess: 'the type needs --type, and the payload needs single quotes around it',
  options: {
    type: { kind: 'text', value: 'NAME', about: 'Type of the event, such as user.created.' },
    'dry-run': { kind: 'flag', about: 'Check all events, without appending any.' },
    reason: reasonOption
  },
  async run({ operands: [text], options: { type, reason, 'dry-run': dryRun } }, context) {
    const sender = new EventSender(context, { reason, dryRun })
    if (text === '-') {
      const { sent, refused } = await appendLines(context, sender, type)
      if (context.io.stop.aborted) return EXIT.interrupted
      if (refused > 0) return refused === sent ? EXIT.failure : EXIT.partial
      return dryRun ? showChecked(context, sent, sender) : EXIT.ok
    }
    if (type === undefined) throw usageError('--type is missing', 'Example: --type user.created.')
    const event = { type, payload: text === undefined ? null : jsonArgument(text, 'the payload', '{"name":"ada"}') }
    eventJson(event.type, event.payload)
    if (text === undefined) refuseIgnoredInput(context)
    const [result] = await sender.send([event])
    if (result?.type === 'refused') throw new HivemindError(errorFromProblem(result.problem))
    if (dryRun) return showChecked(context, 1, sender)
    if (result === undefined) throw new Error('the agent returned no result')
    context.output.show({ kind: 'Appended', item: result, text: style => logPositionText(style, result) })
    return EXIT.ok
  }
})

function showChecked({ output }: Context, events: number, { checkedByCluster }: EventSender): ExitCode {
  const text = (): string => `${events} valid events\n(dry run: nothing was changed)`
  output.show({ kind: 'AppendChecked', item: { events, checkedByCluster }, text })
  return EXIT.ok
}

export const logTail = defineCommand({
  name: 'log tail',
  about: 'Show the latest entries of the log.',
  details:
    'Entries come from the disk of this agent and may be out of date; --consistency linearizable asks the leader ' +
    'first. With -f, the output continues without gaps or duplicates after a restart of the agent.',
  examples: [
    'hivemind log tail',
    'hivemind log tail -f',
    'hivemind log tail --from 100 -n 10',
    'hivemind log tail -f -o ndjson | jq .type'
  ],
  operands: [],
  options: {
    follow: { kind: 'flag', short: 'f', about: 'Keep running and show new entries.' },
    from: { kind: 'count', value: 'N', about: 'Start at index N.' },
    number: {
      kind: 'count',
      short: 'n',
      value: 'N',
      default: '20',
      about: 'Number of existing entries to show.'
    },
    type: { kind: 'text', value: 'NAME', about: 'Show only entries of this type.' },
    consistency: {
      kind: 'text',
      value: 'C',
      default: 'stale',
      choices: ['stale', 'linearizable'],
      about: "stale reads from this agent's disk; linearizable asks the leader first."
    }
  },
  async run({ options }, context) {
    const client = await context.client()
    const { from, number, type, follow } = options
    const range =
      from === undefined ? { tail: Math.max(1, number) } : { from: Math.max(1, from), limit: Math.max(1, number) }
    const read = (query: LogRange) => client.call('log-read', { query })
    const consistency = options.consistency as 'stale'
    const searchesBack = type !== undefined && from === undefined && number > 0
    const page = searchesBack
      ? await readLatestOfType(read, { tail: number, type, consistency }, left => goesOn(context, left))
      : await readRange(read, { ...range, consistency, ...(type === undefined ? {} : { type }) })
    context.progress.clear()
    if (searchesBack && context.io.stop.aborted) return EXIT.interrupted
    if (searchesBack && page.items.length < number) hintAtCompaction(context, page.page.first)
    const items = number === 0 ? [] : page.items
    if (context.output.form === 'json' && !follow) context.output.show(resultOf({ ...page, items }, () => ''))
    else for (const row of items) writeRow(context, row)
    warnIfStale(context, page.meta)
    return follow ? await followRows(context, client, page.page.next, type) : EXIT.ok
  }
})

/** Show the progress of a search. @returns false after Ctrl-C */
function goesOn({ progress, io }: Context, left: number): boolean {
  progress.advance(`searching the log, ${formatCount(left)} entries to go`)
  return !io.stop.aborted
}

/** For a search that has reached the first entry on this node. */
function hintAtCompaction({ progress }: Context, first: number): void {
  if (first > 1) progress.hint(`(the log of this node begins at entry ${first}; older entries were compacted)`)
}

/** Show new entries until Ctrl-C. */
async function followRows(context: Context, client: Client, from: number, type: string | undefined): Promise<ExitCode> {
  const rows = client.log.follow({
    from,
    ...(type !== undefined && { types: [type] }),
    onStatus: status => context.io.stderr.write(contactText(status)),
    signal: context.io.stop
  })
  for await (const row of rows) writeRow(context, row)
  return EXIT.ok
}

function writeRow({ output }: Context, row: Parameters<typeof rowText>[0]): void {
  output.write(`${output.form === 'table' ? rowText(row, output.style) : JSON.stringify(row)}\n`)
}

export const logShow = defineCommand({
  name: 'log show',
  about: 'Show an entry of the log.',
  examples: ['hivemind log show 812', 'hivemind log show 812 --consistency stale'],
  operands: [{ name: 'N', about: 'Index of the entry.' }],
  options: {
    consistency: {
      kind: 'text',
      value: 'C',
      default: 'linearizable',
      choices: ['stale', 'linearizable'],
      about: 'linearizable asks the leader first; stale reads from the disk of this agent, even without a quorum.'
    }
  },
  async run({ operands: [text = ''], options }, context) {
    if (!/^[1-9]\d{0,14}$/.test(text)) throw usageError(`the index must be a whole number, at least 1; found "${text}"`)
    const client = await context.client()
    const reply = await client.call('log-show', {
      params: { index: Number(text) },
      query: { consistency: options.consistency as 'stale' }
    })
    const row = reply.item
    showReply(context, reply, style =>
      fields(style, [
        ['index', String(row.index)],
        ['term', String(row.term)],
        ['epoch', String(row.epoch)],
        ['kind', row.kind],
        ['type', printable(row.type)],
        ...(row.outcome === undefined ? [] : [['outcome', printable(row.outcome)] as const]),
        ['at', ageText(style, row.at)],
        ['actor', printable(row.actor ?? '-')],
        ['txid', row.txid ?? '-'],
        ...(row.cause === undefined ? [] : [['cause', printable(row.cause)] as const]),
        ['reason', printable(row.reason) || '-'],
        ['hash', row.hash],
        ['payload', row.payload === undefined ? '-' : JSON.stringify(row.payload, null, 2)]
      ])
    )
    return EXIT.ok
  }
})

const PAGE = 1_000
/** Leaders' clocks may differ, so the times of the log are not quite in order. */
const CLOCKS_MS = 60_000

export const logSearch = defineCommand({
  name: 'log search',
  about: 'Search the log by time, author and object.',
  details:
    'Times are an age such as 2h, or a time such as 2026-12-24T08:00:00Z. An actor is a full name such as ' +
    'person:ann, which must match exactly, or a fragment such as ann or @px-1. An object is the name or ID of a ' +
    'node, a resource, a role or anything else. Entries come from the disk of this agent. Refused calls and uses of ' +
    'secrets are in the audit log of each node instead.',
  examples: [
    'hivemind log search --since 2h',
    'hivemind log search --actor person:ann --since 7d',
    'hivemind log search --object px-1 --since 2026-12-01T00:00:00Z -o json'
  ],
  operands: [],
  options: {
    since: { kind: 'text', value: 'TIME', default: '24h', about: 'Start of the time range.' },
    until: { kind: 'text', value: 'TIME', about: 'End of the time range. The default is now.' },
    actor: { kind: 'text', value: 'NAME', about: 'Filter by author.' },
    object: { kind: 'text', value: 'NAME', about: 'Filter by object.' },
    number: { kind: 'count', short: 'n', value: 'N', default: '100', minimum: 1, about: 'Show at most the latest N.' }
  },
  async run({ options: { since, until, actor = '', object = '', number } }, context) {
    const client = await context.client()
    const from = timeIn('--since', since)
    // The clock of the leader may be ahead of this one.
    const to = until === undefined ? Infinity : timeIn('--until', until)
    const { meta, page } = await client.call('log-read', { query: { tail: 1, consistency: 'stale' } })
    const through = until === undefined ? page.end : await indexAt(client, page, to + CLOCKS_MS, 'high')
    const isInTime = ({ at }: LogRow): boolean => at !== null && Date.parse(at) >= from && Date.parse(at) <= to
    // One more than is shown tells whether there are more.
    const search = { log: page, sinceMs: from - CLOCKS_MS, through, number: number + 1, isInTime }
    const found = await (actor === '' && object === '' ? scan(context, search) : lookUp(context, search, actor, object))
    const items = found.slice(0, number).reverse()
    context.progress.clear()
    if (context.io.stop.aborted) return EXIT.interrupted
    context.output.show(
      resultOf({ kind: 'LogRowList', items, meta }, style =>
        items.length === 0
          ? 'no such entries'
          : items.map(row => rowText({ ...row, type: headOf(row) }, style)).join('\n')
      )
    )
    if (found.length > number) context.progress.hint(`(the latest ${number}; for earlier ones, use -n or --until)`)
    else if (page.first > 1 && ((await timeAt(client, page.first)) ?? Infinity) > from)
      hintAtCompaction(context, page.first)
    return EXIT.ok
  }
})

interface Search {
  readonly log: LogPage['page']
  /** No match comes before an entry that is older than this. */
  readonly sinceMs: number
  readonly through: number
  readonly number: number
  readonly isInTime: (row: LogRow) => boolean
}
type Match = LogRow & { readonly object?: string | undefined }

/** The time of an entry, or of one soon after it, because an election has none. */
async function timeAt(client: Client, from: number): Promise<number | null> {
  const { items } = await client.call('log-read', { query: { from, limit: 10, consistency: 'stale' } })
  const at = items.find(row => row.at !== null)?.at
  return at == null ? null : Date.parse(at)
}

/** An index at most a page below or above the entries of a time, found by bisection, since a log may have millions. */
async function indexAt(client: Client, log: LogPage['page'], time: number, side: 'low' | 'high'): Promise<number> {
  let low = log.first
  let high = Math.max(log.first, log.end)
  while (high - low > PAGE) {
    const middle = Math.floor((low + high) / 2)
    const at = await timeAt(client, middle)
    if (at === null ? side === 'high' : at < time) low = middle
    else high = middle
  }
  return side === 'low' ? low : high
}

/** Search with the index of the agent. @returns the latest first */
async function lookUp(context: Context, search: Search, actor: string, object: string): Promise<Match[]> {
  const { log, sinceMs, through, number, isInTime } = search
  const client = await context.client()
  const from = await indexAt(client, log, sinceMs, 'low')
  const found: Match[] = []
  let query = { from, through, actor, object, ids: '', limit: Math.min(Math.max(number, 100), PAGE) }
  for (;;) {
    const { items, page } = await client.call('log-search', { query })
    found.push(...items.filter(isInTime))
    if (page.next === null || found.length >= number || !goesOn(context, page.next - from + 1)) return found
    query = { ...query, through: page.next, ids: page.ids }
  }
}

/** Read backwards until there are enough entries, or the time range has ended. @returns the latest first */
async function scan(context: Context, { log, sinceMs, through, number, isInTime }: Search): Promise<Match[]> {
  const client = await context.client()
  const read = (query: LogRange) => client.call('log-read', { query })
  const found: Match[] = []
  for (let last = through, size = Math.min(number, PAGE); last >= log.first; size = Math.min(2 * size, PAGE)) {
    const from = Math.max(log.first, last - size + 1)
    const { items } = await readRange(read, { from, limit: last - from + 1, consistency: 'stale' })
    found.push(...items.filter(isInTime).reverse())
    const isPast =
      items.every(({ at }) => at === null || Date.parse(at) < sinceMs) && items.some(({ at }) => at !== null)
    if (found.length >= number || isPast || !goesOn(context, from - log.first)) break
    last = from - 1
  }
  return found
}

/**
 * The start of a line: actor, type, object and reason. It is never truncated. An entry that a role has written is shown
 * with the role's own type.
 */
function headOf({ actor, kind, type, payload, object, reason }: Match): string {
  const isByRole = kind !== 'event' && type === 'role-wrote'
  const written = isByRole ? String(Object(Object(payload).fact).type) : typeText({ kind, type })
  const why = reason ? [`(reason: ${reason})`] : []
  return [actor ?? '-', written, ...(object === undefined ? [] : [object]), ...why].join('  ')
}

export const logExport = defineCommand({
  name: 'log export',
  about: 'Export the log as NDJSON.',
  details:
    'Entries come from the disk of this agent, with or without a quorum. The hash of each entry covers all ' +
    'entries before it: two nodes with the same last line have the same log.',
  examples: ['hivemind log export > log.ndjson', 'hivemind log export --from 500 | jq -r .hash'],
  operands: [],
  options: { from: { kind: 'count', value: 'N', about: 'Start at index N. The default is the first entry on disk.' } },
  async run({ options: { from } }, context) {
    const client = await context.client()
    const { stdout, stop } = context.io
    let rows = 0
    for await (const row of client.log.export({
      ...(from === undefined ? {} : { from: Math.max(1, from) }),
      signal: stop
    })) {
      // Wait for a slow reader, such as a pager, instead of buffering the log in memory.
      const isFull = stdout.write(terminalText(`${JSON.stringify(row)}\n`)) === false
      if (isFull) await once(stdout as NodeJS.WritableStream, 'drain')
      rows++
    }
    const isRedirected = context.progress.style.width !== null && context.output.style.width === null
    if (isRedirected) context.progress.hint(`${rows} entries`)
    return stop.aborted ? EXIT.interrupted : EXIT.ok
  }
})
