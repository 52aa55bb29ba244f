/**
 * Runs one call of a consumer: `resume`, or `apply` with checked payloads. Positions and retries are the agent's work,
 * because they must outlive this process.
 */
import { inspect } from 'node:util'
import type { Consumer, ConsumerContext, LoggedEvent } from '../definition/consumers.ts'
import { errorReport } from '../failures/error-report.ts'
import { describeIssue } from '../manifest/manifest.ts'
import { CONSUMER_ERROR_MAX, type ConsumerCall, type ConsumerOutcome, storedPosition } from '../protocol/consumers.ts'
import { locatedMessage } from '../source-location.ts'

/** Never rejects. */
export async function runConsumer (
  consumer: Consumer | undefined, call: ConsumerCall, context: ConsumerContext
): Promise<ConsumerOutcome> {
  if (consumer === undefined) return failed(`there is no consumer "${call.consumer}"`)
  try {
    await context.confirm() // The call may have waited in the pipe of a frozen process.
    const outcome = await (call.type === 'resume' ? resume(consumer, context) : apply(consumer, call.events, context))
    // A function that obeys its signal may return before its work is done.
    return context.signal.aborted ? { type: 'interrupted' } : outcome
  } catch (error) {
    if (context.signal.aborted) return { type: 'interrupted' }
    return { ...failed(locatedMessage(error)), stack: errorReport(error) }
  }
}

const failed = (error: string): ConsumerOutcome & { readonly type: 'failed' } =>
  ({ type: 'failed', error: error.slice(0, CONSUMER_ERROR_MAX) })

async function resume (consumer: Consumer, context: ConsumerContext): Promise<ConsumerOutcome> {
  const found = await consumer.resume?.(context)
  const { success, data: position } = storedPosition.safeParse(found)
  if (success) return { type: 'resumed', position }
  return failed(`resume must return the position of an event or null, and returned ${inspect(found)}`)
}

async function apply (
  consumer: Consumer, events: readonly LoggedEvent[], context: ConsumerContext
): Promise<ConsumerOutcome> {
  const checked: LoggedEvent[] = []
  for (const event of events) {
    const read = consumer.events[event.type]?.safeParse(event.payload)
    if (read === undefined) return failed(`the consumer does not declare the event ${event.type}`)
    if (!read.success)
      return { type: 'invalid', offset: checked.length, error: `${event.type}: ${describeIssue(read.error)}` }
    checked.push({ ...event, payload: read.data })
  }
  if (isFilled(checked)) await consumer.apply(checked, context)
  return { type: 'applied' }
}

const isFilled = (events: LoggedEvent[]): events is [LoggedEvent, ...LoggedEvent[]] => events.length > 0
