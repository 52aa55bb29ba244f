/** `hivemind app logs`: the output of many replicas, merged by time from the hypervisors of their nodes. */
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, pause, timeIn, usageError } from '@hivemind/command'
import { paint, printable } from '@hivemind/command/output'
import { outputLine } from '@hivemind/command/roles'
import { DEPLOYER, type LogLine, type PlacedReplica } from '@hivemind/contracts'
import { logTime, mergeByTime } from '@hivemind/system'
import { findSources, type Query, type Rows, type Source } from '../cluster/log-sources.ts'
import { askDeployer, lastLinesOf } from '../cluster/requests.ts'

const POLL_MS = 1_000

export const appLogs = defineCommand({
  name: 'app logs',
  role: DEPLOYER,
  permission: shippedPermission('hypervisor', 'app-logs'),
  about: 'Show the container logs of an application, in chronological order.',
  details:
    'With --since, --until, --release or --replica it includes removed replicas, whose logs stay on their node for ' +
    'up to seven days. Times are an age such as 2h, or a time such as 2026-12-24T08:00:00Z. If a node does not ' +
    'answer, it says so, shows the lines of the others, and exits with 10.',
  examples: [
    'hivemind app logs shop --tail 20',
    'hivemind app logs shop web -f',
    'hivemind app logs shop web --since 2d --release 17 -t'
  ],
  operands: [
    { name: 'NAME', about: 'Name of the application.' },
    { name: 'SERVICE', about: 'Only these services.', optional: true, many: true }
  ],
  options: {
    follow: { kind: 'flag', short: 'f', about: 'Keep running and show new lines, including those of new replicas.' },
    tail: { kind: 'count', short: 'n', about: 'Number of lines to show from the end of each log.' },
    since: { kind: 'text', value: 'TIME', about: 'Show only lines since this time.' },
    until: { kind: 'text', value: 'TIME', about: 'Show only lines before this time.' },
    release: { kind: 'count', minimum: 1, about: 'Show only the replicas and jobs of this release.' },
    replica: { kind: 'text', value: 'NAME', about: 'Show only this replica or job run.' },
    timestamps: { kind: 'flag', short: 't', about: 'Show the time of each line, in UTC.' },
    health: {
      kind: 'flag',
      about: 'Show the health check output from when each replica was last unhealthy, instead of the logs.'
    }
  },
  async run({ operands: [app = '', ...services], options }, context) {
    const { follow, tail, release, replica, timestamps } = options
    if (options.health) {
      if (follow || timestamps || (tail ?? release ?? options.since ?? options.until) !== undefined)
        throw usageError('--health can be combined only with --replica')
      return await showHealthOutput(context, app, services, replica)
    }
    const since = parseLogTime('--since', options.since)
    const until = parseLogTime('--until', options.until)
    if (follow && until !== undefined) throw usageError('-f shows new lines, so it cannot be used with --until')
    if (since !== undefined && until !== undefined && since > until)
      throw usageError('--since must be earlier than --until', 'For example: --since 2h --until 1h.')
    const former = (since ?? until ?? release ?? replica) !== undefined
    const query = { app, services, release, replica, former, since, until, tail, follow }
    const abort = new AbortController()
    const signal = AbortSignal.any([context.io.stop, abort.signal])
    const session = { context, query, signal, print: (line: LogLine) => print(context, line, timestamps) }
    try {
      return await (follow ? followAll(session, abort) : showAll(session))
    } finally {
      abort.abort()
    }
  }
})

const parseLogTime = (option: string, text: string | undefined): string | undefined =>
  text === undefined ? undefined : logTime(new Date(Math.max(0, timeIn(option, text))).toISOString())

function print({ output }: Context, line: LogLine, hasTime: boolean): void {
  const time = hasTime ? `${line.time.replace(/\d{6}Z$/, 'Z')} ` : ''
  const prefix = paint(output.style, 'dim', printable(`${time}${line.replica} |`))
  output.write(`${output.form === 'table' ? `${prefix} ${outputLine(line)}` : JSON.stringify(line)}\n`)
}

async function showHealthOutput(
  context: Context,
  name: string,
  services: readonly string[],
  only: string | undefined
): Promise<ExitCode> {
  const all = await askDeployer<readonly PlacedReplica[]>(context, 'app-replicas', { name, services }, { reads: true })
  let isEmpty = true
  for (const { name: replica, service } of all.filter(one => only === undefined || one.name === only)) {
    for (const text of await lastLinesOf(context, replica, true)) {
      print(context, { service, replica, time: '', text }, false)
      isEmpty = false
    }
  }
  if (isEmpty) context.progress.hint('(no node returned output from a failed health check)')
  return EXIT.ok
}

interface Session {
  readonly context: Context
  readonly query: Query
  readonly signal: AbortSignal
  readonly print: (line: LogLine) => void
}

/** Whether another node, or a later attempt, may succeed. */
const isTransient = (error: unknown): error is HivemindError =>
  error instanceof HivemindError && error.details.exit !== EXIT.permission

const merged = (cursors: readonly Cursor[]): AsyncIterable<LogLine> =>
  mergeByTime(cursors.map(cursor => ({ from: '', lines: cursor.lines() })))

/** Print the existing lines. If a node does not answer, the lines of the other nodes are still shown. */
async function showAll(session: Session): Promise<ExitCode> {
  const {
    context,
    context: { output, progress },
    query
  } = session
  const cursors = (await findSources(context, query)).map(source => new Cursor(source, session))
  const items: LogLine[] = []
  let isEmpty = true
  for await (const line of merged(cursors)) {
    isEmpty = false
    if (output.form === 'json') items.push(line)
    else session.print(line)
  }
  if (session.signal.aborted) return EXIT.interrupted
  const errors = cursors.flatMap(({ error }) => error ?? [])
  if (isEmpty && errors[0] !== undefined && errors.length === cursors.length) throw errors[0]
  // Errors come after the lines, where they do not scroll away.
  for (const cursor of cursors) cursor.reportError()
  if (output.form === 'json') output.show({ kind: 'ApplicationLog', items, text: () => '' })
  else if (isEmpty) progress.hint(query.former ? '(no such lines)' : '(no lines; --since 7d includes earlier replicas)')
  return errors.length === 0 ? EXIT.ok : EXIT.partial
}

/** Old lines come in the order of their time, and new ones as they arrive. */
async function followAll(session: Session, abort: AbortController): Promise<ExitCode> {
  const { context, query, signal, print } = session
  let sources = await findSources(context, query)
  const cursors = new Map(sources.map(source => [source.id, new Cursor(source, session)]))
  for await (const line of merged([...cursors.values()])) print(line)
  while (!signal.aborted) {
    for (const source of sources) {
      const cursor = cursors.getOrInsertComputed(
        source.id,
        () => new Cursor(source, { ...session, query: { ...query, tail: undefined } })
      )
      cursor.follow(source).catch((error: unknown) => abort.abort(error))
    }
    await pause(POLL_MS, signal)
    // Keep the known sources while the deployer moves to another node.
    sources = await findSources(context, query).catch((error: unknown) => {
      if (!isTransient(error) || error.details.exit === EXIT.notFound) throw error
      return sources
    })
  }
  abort.signal.throwIfAborted()
  return EXIT.ok
}

/** How far a source was read. A stream that breaks goes on from there, and repeats no line. */
class Cursor {
  /** Why lines are missing at the moment. */
  error: HivemindError | undefined
  readonly #session: Session
  #source: Source
  #rows: Rows | undefined
  /** The latest time so far, and how many lines had it. */
  #time = ''
  #count = 0
  #hasCaughtUp = false
  #isFollowing = false
  #isReported = false

  constructor(source: Source, session: Session) {
    this.#source = source
    this.#session = session
  }

  /** Yields lines until the node reports that all existing lines are sent, or until the stream ends. */
  async *lines(): AsyncGenerator<LogLine, void, void> {
    this.#rows ??= this.#read()
    for (let row = await this.#rows.next(); row.done !== true; row = await this.#rows.next()) {
      if ('caughtUpAt' in row.value) return
      yield row.value
    }
    this.#rows = undefined
  }

  /** Print lines until the stream ends, unless an earlier call still does. */
  async follow(source: Source): Promise<void> {
    this.#source = source
    if (this.#isFollowing) return
    this.#isFollowing = true
    do {
      for await (const line of this.lines()) this.#session.print(line)
    } while (this.#rows !== undefined)
    this.reportError()
    this.#isFollowing = false
  }

  reportError(): void {
    if (this.error !== undefined && !this.#isReported)
      this.#session.context.progress.failed(`lines may be missing from ${this.#source.name}: ${this.error.message}`)
    this.#isReported = this.error !== undefined
  }

  /**
   * A node closes a stream that nobody has read for a minute, as happens under a pager. So a broken stream is opened
   * again, provided that it has delivered new lines.
   */
  async *#read(): Rows {
    const before = this.#time
    try {
      yield* this.#resume()
      this.error = undefined
    } catch (error) {
      const { signal, query } = this.#session
      if (signal.aborted) return
      if (!isTransient(error)) throw error
      this.error = error
      if (this.#time !== before && !query.follow) yield* this.#read()
    }
  }

  async *#resume(): Rows {
    const { query, signal } = this.#session
    const since = this.#time
    // While the stream was broken, replicas may have come and gone.
    const rest = { ...query, since, ...(this.#hasCaughtUp && { tail: undefined, former: true }) }
    let repeated = this.#count
    for await (const row of this.#source.read(since === '' ? query : rest, signal)) {
      const isLine = 'time' in row
      const time = isLine ? row.time : row.caughtUpAt
      if (isLine && time === since && repeated-- > 0) continue
      if (time > this.#time) [this.#time, this.#count, this.#isReported] = [time, 0, false]
      if (!isLine) this.#hasCaughtUp = true
      else if (time === this.#time) this.#count++
      yield row
    }
  }
}
