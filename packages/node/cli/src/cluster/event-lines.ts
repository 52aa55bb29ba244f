/** `log append -`: reads events from the lines of stdin, and sends them in batches as they arrive. */
import { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import type { AppendResult, NewEvent } from '@hivemind/api'
import { API_LIMITS, breaksDeclaration, eventJson, problemOf } from '@hivemind/api/internal'
import { type ErrorDetails, HivemindError, parseJson } from '@hivemind/base'
import { type Context, usageError } from '@hivemind/command'
import { textLines } from '@hivemind/command/input'
import { errorFromProblem, logPositionText } from '@hivemind/command/output'
import type { EventSender } from './event-sender.ts'

const BATCH_EVENTS = 256
/** How long the first line of a batch waits for others. */
const LINGER_MS = 100

interface Line {
  readonly number: number
  readonly event: NewEvent
  readonly bytes: number
}

/** Ends with the input, or at Ctrl-C. @param type - of all events; undefined if each line names its own */
export async function appendLines(
  context: Context,
  sender: EventSender,
  type: string | undefined
): Promise<{ readonly sent: number; readonly refused: number }> {
  const { stdin, stop } = context.io
  const count = { sent: 0, refused: 0 }
  let unsent = 1
  // A read may be pending, and would keep the process alive until the producer writes again.
  const close = (): void => {
    if (stdin instanceof Readable) stdin.destroy()
  }
  stop.addEventListener('abort', close)
  try {
    for await (const batch of batchesOf(readLines(stdin, type, () => resumeHint(unsent)))) {
      if (stop.aborted) break
      // The next line may be read while this batch is on its way. Its error is shown only after the batch.
      if (!sender.isDryRun) unsent = (batch.at(-1)?.number ?? 0) + 1
      count.refused += await sendBatch(context, sender, batch, !sender.isDryRun && count.sent > count.refused)
      count.sent += batch.length
    }
  } catch (error) {
    if (error instanceof SyntaxError) throw usageError(`cannot read stdin: ${error.message}`, resumeHint(unsent))
    if (error instanceof HivemindError || !stop.aborted) throw error
  } finally {
    stop.removeEventListener('abort', close)
    close()
  }
  return count
}

/** @param unsent - number of the first line that has not been appended */
const resumeHint = (unsent: number): string =>
  unsent === 1
    ? 'No line was appended. Correct the invalid line and send all lines again.'
    : `The lines before line ${unsent} were appended. Correct the invalid line and continue from line ${unsent}.`

const atLine = (error: ErrorDetails, line: number): ErrorDetails => ({
  ...error,
  message: `line ${line} of stdin: ${error.message}`
})

async function* readLines(
  stdin: NodeJS.ReadableStream,
  type: string | undefined,
  hint: () => string
): AsyncGenerator<Line, void, void> {
  let number = 0
  for await (const text of textLines(stdin)) {
    number++
    if (text.trim() === '') continue
    const event = eventOf(text, type, number, hint)
    yield { number, event, bytes: sizeOf(event, number, hint) }
  }
}

function eventOf(text: string, type: string | undefined, line: number, hint: () => string): NewEvent {
  let found: unknown
  try {
    found = parseJson(text, line)
  } catch (cause) {
    if (text.trim() === '{')
      throw usageError(`the object in line ${line} of stdin spans several lines`, 'Put each event on one line: jq -c .')
    const advice = text.trim() === '[' ? 'Write the items of an array as lines, with: jq -c ".[]"' : hint()
    throw usageError(`line ${line} of stdin is not valid JSON: ${(cause as Error).message}`, advice)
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

/** @throws {HivemindError} if the event is invalid or too large */
function sizeOf({ type, payload }: NewEvent, line: number, hint: () => string): number {
  try {
    return type.length + Buffer.byteLength(eventJson(type, payload))
  } catch (error) {
    throw error instanceof HivemindError ? new HivemindError({ ...atLine(error.details, line), hint: hint() }) : error
  }
}

/** A batch ends when it is full, or when its first line has waited long enough. */
async function* batchesOf(lines: AsyncIterator<Line, void>): AsyncGenerator<readonly Line[], void, void> {
  let pending: Promise<IteratorResult<Line, void>> | null = null
  for (;;) {
    const batch: Line[] = []
    let due: Promise<null> | null = null
    for (let bytes = 0; batch.length < BATCH_EVENTS; pending = null) {
      pending ??= lines.next()
      const read: IteratorResult<Line, void> | null = await (due === null ? pending : Promise.race([pending, due]))
      if (read === null || read.done === true) break
      bytes += read.value.bytes
      if (batch.length > 0 && bytes > API_LIMITS.batchBytesMax) break
      batch.push(read.value)
      due ??= delay(LINGER_MS, null, { ref: false })
    }
    if (batch.length === 0) return
    yield batch
  }
}

/** Sending all lines again would append the earlier ones twice. */
const afterEarlierLines = (error: ErrorDetails, line: number): ErrorDetails => ({
  ...error,
  changed: 'unknown',
  retry: 'no',
  hint:
    `The lines before line ${line} were appended, so do not send them again. ` +
    (error.changed === 'no' ? `Send the rest, from line ${line}.` : error.hint)
})

/** The other lines are appended all the same, so the command as a whole must not be repeated. */
const forOneLine = (error: ErrorDetails): ErrorDetails =>
  error.retry === 'no' ? error : { ...error, retry: 'no', hint: `Send only this line again. ${error.hint}` }

/** Send a batch and show its results. @returns the number of refused events */
async function sendBatch(
  context: Context,
  sender: EventSender,
  batch: readonly Line[],
  hasAppended: boolean
): Promise<number> {
  const lineAt = (at: number): number => batch[at]?.number ?? 0
  const results = await sender.send(batch.map(({ event }) => event)).catch((error: unknown): AppendResult[] => {
    if (!(error instanceof HivemindError)) throw error
    if (breaksDeclaration(error)) return [{ type: 'refused', problem: problemOf(error.details, '') }]
    const details = hasAppended ? afterEarlierLines(error.details, lineAt(0)) : error.details
    context.calls.ownHint = details.hint
    throw new HivemindError(atLine(details, lineAt(0)))
  })
  for (const [at, result] of results.entries())
    if (result.type === 'refused' || !sender.isDryRun) showResult(context, result, lineAt(at))
  return results.filter(({ type }) => type === 'refused').length
}

function showResult({ output, progress }: Context, result: AppendResult, line: number): void {
  if (output.form !== 'table') output.write(`${JSON.stringify({ ...result, line })}\n`)
  else if (result.type === 'appended') output.write(`${logPositionText(output.style, result)}\n`)
  else progress.error(atLine(forOneLine(errorFromProblem(result.problem)), line))
}
