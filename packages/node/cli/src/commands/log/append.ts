/** `hivemind log append --type NAME JSON`. */
import { randomBytes } from 'node:crypto'
import type { AppendResult, Client, NewEvent } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError, parseJson } from '@hivemind/base'
import { type Context, defineCommand, usageError } from '@hivemind/command'
import { jsonArgument, textLines } from '@hivemind/command/input'
import { errorFromProblem, logPositionText, reasonOf, reasonOption } from '@hivemind/command/output'

/** Events in one request. */
const BATCH = 256
const TRIES = 3

export const logAppend = defineCommand({
  name: 'log append',
  about: 'Append a JSON event to the log, exactly once.',
  details:
    'With -, each line of stdin is an event: only the payload if you use --type, otherwise {"type": ..., "payload": ' +
      '...}. Events keep their order. Exit code 10 means that some were rejected.',
  examples: [
    'hivemind log append --type user.created \'{"name":"ada"}\'',
    'hivemind log append --type metric - < points.ndjson',
    'hivemind log append --type deploy.done'
  ],
  operands: [{ name: 'JSON', about: 'Payload, or - to read lines from stdin. The default is null.', optional: true }],
  options: {
    type: { kind: 'text', value: 'NAME', about: 'Type of the event, such as user.created.' },
    'dry-run': { kind: 'flag', about: 'Check all events, without appending any.' },
    reason: reasonOption
  },
  async run ({ operands: [text], options: { type, reason, 'dry-run': dryRun } }, context) {
    if (text === '-') return await appendLines(context, type, reason, dryRun)
    if (type === undefined)
      throw usageError('--type is missing', 'Example: --type user.created.')
    const event = { type, payload: text === undefined ? null : jsonArgument(text, 'the payload', '{"name":"ada"}') }
    const { eventJson } = await import('@hivemind/api')
    eventJson(event.type, event.payload)
    if (dryRun) return showChecked(context, 1)
    const client = await context.client()
    const [result] = await appendBatch(client, [event], randomBytes(12).toString('hex'), 1, reason)
    if (result === undefined) throw new Error('the agent returned no result')
    if (result.type === 'refused') throw new HivemindError(errorFromProblem(result.problem))
    context.output.show({ kind: 'Appended', item: result, text: style => logPositionText(style, result) })
    return EXIT.ok
  }
})

function showChecked ({ output }: Context, events: number): ExitCode {
  const text = (): string => `${events} valid events\n(dry run: nothing was changed)`
  output.show({ kind: 'AppendChecked', item: { events }, text })
  return EXIT.ok
}

async function appendLines (
  context: Context, type: string | undefined, reason: string | undefined, dryRun: boolean
): Promise<ExitCode> {
  const { eventJson } = await import('@hivemind/api')
  const session = randomBytes(12).toString('hex')
  const count = { sent: 0, refused: 0 }
  let batch: NewEvent[] = []
  const flush = async (): Promise<void> => {
    if (batch.length === 0) return
    const results = dryRun ? [] : await appendBatch(await context.client(), batch, session, count.sent + 1, reason)
    for (const result of results) {
      if (result.type === 'refused') count.refused++
      showResult(context, result)
    }
    count.sent += batch.length
    batch = []
  }
  let line = 0
  let unsent = 1
  try {
    for await (const text of textLines(context.io.stdin)) {
      line++
      if (text.trim() === '') continue
      const event = eventOf(text, type, line, unsent)
      checkLine(() => eventJson(event.type, event.payload), line, unsent)
      batch.push(event)
      if (batch.length === BATCH) {
        await flush()
        if (!dryRun) unsent = line + 1
      }
      if (context.io.stop.aborted) return EXIT.interrupted
    }
  } catch (cause) {
    throw cause instanceof SyntaxError ? usageError(`cannot read stdin: ${cause.message}`, resumeHint(unsent)) : cause
  }
  await flush()
  if (dryRun) return showChecked(context, count.sent)
  if (count.refused > 0) return count.refused === count.sent ? EXIT.failure : EXIT.partial
  return EXIT.ok
}

/** @param unsent - number of the first line that has not been appended */
const resumeHint = (unsent: number): string => unsent === 1
  ? 'No line was appended. Correct it and send all lines again.'
  : `The lines before line ${unsent} were appended. Correct it and continue from line ${unsent}.`

/** Name the line of an invalid event. */
function checkLine (check: () => void, line: number, unsent: number): void {
  try {
    check()
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    throw new HivemindError({
      ...error.details,
      message: `line ${line} of stdin: ${error.message}`,
      hint: resumeHint(unsent)
    })
  }
}

function eventOf (text: string, type: string | undefined, line: number, unsent: number): NewEvent {
  let found: unknown
  try {
    found = parseJson(text, line)
  } catch (cause) {
    const hint = text.trim() === '[' ? 'Write the items of an array as lines, with: jq -c ".[]"' : resumeHint(unsent)
    throw usageError(`line ${line} of stdin is not valid JSON: ${(cause as Error).message}`, hint)
  }
  if (type !== undefined) return { type, payload: found }
  const event = found as Partial<NewEvent> | null
  if (event === null || typeof event !== 'object' || typeof event.type !== 'string')
    throw usageError(
      `line ${line} of stdin has no type; expected {"type": ..., "payload": ...}`,
      'To use the same type for all lines, add --type NAME.'
    )
  return { type: event.type, payload: event.payload ?? null }
}

/** Append events in order. Session and sequence make it safe to resend a batch whose response was lost. */
async function appendBatch (
  client: Client,
  events: readonly NewEvent[],
  session: string,
  sequence: number,
  reason: string | undefined
): Promise<readonly AppendResult[]> {
  for (let attempt = 1; ; attempt++) {
    try {
      return (
        await client.call('log-append', { body: { events: [...events], session, sequence, ...reasonOf(reason) } })
      ).items
    } catch (error) {
      if (
        !(error instanceof HivemindError) ||
        error.details.changed !== 'unknown' ||
        error.details.retry === 'no' ||
        attempt === TRIES
      )
        throw error
    }
  }
}

function showResult (context: Context, result: AppendResult): void {
  const { output, progress } = context
  if (output.form !== 'table') output.write(`${JSON.stringify(result)}\n`)
  else if (result.type === 'appended') output.write(`${logPositionText(output.style, result)}\n`)
  else progress.error(errorFromProblem(result.problem))
}
