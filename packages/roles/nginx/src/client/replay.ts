/** `hivemind route replay`: reads files of this machine, and has a balancer send their requests when they are due. */
import { existsSync } from 'node:fs'
import { EXIT, HivemindError, parseDuration } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, errorOf, throwIfInterrupted, usageError } from '@hivemind/command'
import { fields, formatDuration, printable, type Style } from '@hivemind/command/output'
import { valueIn } from '@hivemind/command/roles'
import {
  REPLAY_PART_REQUESTS_MAX,
  type RecordedRequest,
  type ReplayProgress,
  type ReplaySummary
} from '@hivemind/contracts'
import { countsText, fileOptions, filesFor, numberOption } from './request-files.ts'
import { overlay } from './timeline.ts'

const ASK = 'route-replay'
const NO_BODY = 'body not recorded'
const PART_CHARACTERS = 262_144
/** The deadline for sending one part, which allows for a slow connection. */
const PART_MS = 60_000

export const routeReplay = defineCommand({
  name: 'route replay',
  role: 'nginx',
  permission: shippedPermission('nginx', ASK),
  about: 'Send the requests of recordings or access logs to a route, and summarize statuses and latency.',
  details:
    'Each request is sent at its recorded time, whether or not earlier ones are answered. Several files are ' +
    'replayed concurrently; to send them in sequence, pipe them to -. Latency is measured to the first byte, and a ' +
    'request times out after 60 seconds. "changed" counts responses whose status differs from the file. The ' +
    'command skips and counts lines that it cannot read or that are more than a minute out of order, requests of ' +
    'other sites or routes, those that got 401 or 403, and those whose body was not recorded. Method overrides ' +
    'need --all-methods. The exit code is 1 if a request failed or got a status of 500 or more, if one that ' +
    'succeeded in the file was refused or redirected, or if there was none to send. It is 10 if requests were ' +
    'dropped, if --all-methods found requests without their body, or if the sender fell more than 5 % behind.',
  examples: [
    'hivemind route replay staging.example.com monday.ndjson --speed 10',
    'hivemind route replay shop.example.com access.log.2.gz nightly-job.ndjson@10m --for 30m',
    'hivemind route replay shop.example.com access.log --dry-run'
  ],
  operands: [
    { name: 'ROUTE', about: 'Name of the route, or its host and path.' },
    { name: 'FILE', many: true, about: 'File on this machine, or - for stdin. FILE@10m begins ten minutes later.' }
  ],
  options: {
    speed: { kind: 'text', value: 'FACTOR', default: '1', about: 'Speed relative to the recorded rate.' },
    for: { kind: 'duration', minimum: 1, about: 'Stop after this time; by default at the end of the files.' },
    'all-methods': { kind: 'flag', about: 'Also send requests that change data, such as POST and DELETE.' },
    'max-open': { kind: 'count', minimum: 1, default: '1000', about: 'Drop requests while this many are in flight.' },
    ...fileOptions,
    on: {
      kind: 'text',
      value: 'NODE',
      about: 'The balancer that sends the requests. Defaults to the one that handles this command.'
    },
    'dry-run': { kind: 'flag', about: 'Count the requests in the files without sending them.' }
  },
  async run({ operands: [route = '', ...operands], options }, context) {
    const { on, 'dry-run': dryRun } = options
    const speed = numberOption('speed', options.speed, 0.001, 1_000_000)
    const named = operands.map(parseOperand)
    if (named.filter(({ path }) => path === '-').length > 1) throw usageError('stdin can be read only once')
    if (on === 'all') throw usageError('one balancer sends a replay', 'Specify one node, or remove --on.')
    const files = await filesFor(route, options, context)
    const requests = overlay(
      named.map(({ path, startMs }) => ({ requests: files.read(path), startMs })),
      speed
    )
    const input = { route, allMethods: options['all-methods'], maxOpen: options['max-open'] }
    const sent = await sendParts(context, { input, on, dryRun }, partsOf(requests, options.for ?? Infinity))
    const summary = { ...sent, skipped: { ...files.skipped, ...sent.skipped } }
    const notes = [...files.notes, ...notesOn(summary, dryRun)]
    context.output.show({
      kind: 'Replay',
      item: { ...summary, notes },
      text: style => [summaryText(summary, dryRun, style), ...notes.map(printable)].join('\n')
    })
    throwIfInterrupted(context.io.stop, 'No more requests are sent.')
    if (summary.failed > 0 || summary.refused > 0 || summary.sent === 0) return EXIT.failure
    const lacksWrites = options['all-methods'] && NO_BODY in summary.skipped
    return summary.dropped > 0 || lacksWrites || isBehind(summary) ? EXIT.partial : EXIT.ok
  }
})

function parseOperand(text: string): { readonly path: string; readonly startMs: number } {
  const [, path, start] = /^(.+)@([^@/]+)$/s.exec(text) ?? []
  if (path === undefined || start === undefined || existsSync(text)) return { path: text, startMs: 0 }
  try {
    return { path, startMs: parseDuration(start) }
  } catch (error) {
    throw usageError(`file ${text} does not exist, and the text after @ is not a duration: ${(error as Error).message}`)
  }
}

interface Part {
  readonly requests: readonly RecordedRequest[]
  readonly isLast: boolean
}

async function* partsOf(all: AsyncIterable<RecordedRequest>, endMs: number): AsyncGenerator<Part, undefined> {
  let requests = [] as RecordedRequest[]
  let characters = 0
  for await (const request of all) {
    if (request.at >= endMs) break
    requests.push(request)
    characters += JSON.stringify(request).length
    if (characters < PART_CHARACTERS && requests.length < REPLAY_PART_REQUESTS_MAX) continue
    yield { requests, isLast: false }
    requests = []
    characters = 0
  }
  yield { requests, isLast: true }
}

interface ReplayRequest {
  readonly input: object
  readonly on: string | undefined
  readonly dryRun: boolean
}

/**
 * Start the replay, and send the next part whenever the balancer's progress asks for one.
 *
 * @returns the last summary, also after Ctrl-C
 */
async function sendParts(
  context: Context,
  request: ReplayRequest,
  parts: AsyncGenerator<Part, undefined>
): Promise<ReplaySummary> {
  const client = await context.client()
  const failed = new AbortController()
  const signal = AbortSignal.any([context.io.stop, failed.signal])
  // A file without requests is refused before anything begins.
  let next = Promise.resolve(await parts.next())
  const send = async (on: string, id: string): Promise<void> => {
    const { value } = await next
    next = parts.next()
    next.catch((error: unknown) => failed.abort(error))
    await client.askRole({
      role: 'nginx',
      ask: `${ASK}-part`,
      input: { id, ...value },
      on,
      signal,
      deadlineMs: PART_MS
    })
  }
  let last: ReplayProgress | undefined
  try {
    const reply = await client.askRole({ role: 'nginx', ask: ASK, ...request, signal })
    for await (const row of reply.type === 'stream' ? reply.rows : []) {
      last = valueIn(row) as ReplayProgress
      if (last.wantsPart) send(row.node, last.id).catch((error: unknown) => failed.abort(error))
      if (context.output.form === 'table') context.progress.step(progressText(last.summary))
    }
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    context.progress.clear()
  }
  if (last !== undefined && (last.isDone || context.io.stop.aborted)) return last.summary
  throwIfInterrupted(context.io.stop, 'No request was sent.')
  throw (
    failed.signal.reason ??
    new HivemindError(
      errorOf('HIVE_CLI_ROLE', 'the replay was interrupted', {
        changed: 'unknown'
      })
    )
  )
}

const progressText = ({ sent, failed, medianMs }: ReplaySummary): string =>
  `${sent} sent, ${failed} failed${medianMs === null ? '' : `, median ${medianMs} ms`}`

const isBehind = ({ behindSeconds, seconds }: ReplaySummary): boolean => behindSeconds > seconds / 20

function notesOn(summary: ReplaySummary, dryRun: boolean): readonly string[] {
  const { dropped, refused, behindSeconds, statuses, skipped } = summary
  return [
    isBehind(summary) &&
      `The sender fell ${behindSeconds} s behind, so the route got less load than was recorded. Lower --speed, or ` +
        'send with --on from a node with more spare CPU.',
    dropped > 0 && `${dropped} requests were dropped, because --max-open requests, or 32 MiB, were already in flight.`,
    refused > 0 &&
      `${refused} requests that succeeded in the file were refused or redirected. They may lack a session, a ` +
        'token, or query values.',
    NO_BODY in skipped && 'Bodies are recorded only with: hivemind route record --credentials',
    '429' in statuses && "Status 429 may come from the route's rate limit: see hivemind route lift-limits.",
    'changes data' in skipped && 'Only GET, HEAD and OPTIONS are sent without --all-methods.',
    dryRun && 'Dry run: nothing was sent.'
  ].filter(note => note !== false)
}

function summaryText(summary: ReplaySummary, dryRun: boolean, style: Style): string {
  const { route, sent, seconds, perSecond, statuses, changed, medianMs, p90Ms, p99Ms, maxMs, skipped } = summary
  const rows: ReadonlyArray<readonly [string, string]> = [
    ['route', route],
    [dryRun ? 'to send' : 'sent', `${sent} requests in ${formatDuration(seconds * 1_000)}, ${perSecond} a second`],
    ['statuses', countsText(statuses)],
    ['changed', changed === 0 ? '' : `${changed} with a different status than in the file`],
    ['times', medianMs === null ? '' : `median ${medianMs} ms, p90 ${p90Ms} ms, p99 ${p99Ms} ms, longest ${maxMs} ms`],
    ['skipped', countsText(skipped)]
  ]
  return fields(
    style,
    rows.filter(([, text]) => text !== '').map(([name, text]) => [name, printable(text)])
  )
}
