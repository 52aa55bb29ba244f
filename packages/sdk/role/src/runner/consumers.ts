/**
 * Runs one call of a consumer: `resume`, or `apply` with checked events. Positions and retries are the agent's work,
 * because they must outlive this process.
 */
import { inspect } from 'node:util'
import { invariant, isAsStrict } from '@hivemind/base'
import * as z from 'zod'
import { handleOnce } from '../consumers/each.ts'
import { FollowUps } from '../consumers/follow-ups.ts'
import { positionFault, type ResumeContext, type StoreReport } from '../consumers/resume-terms.ts'
import { type AppendOptions, eventFact, FOLLOW_UP_REQUEST } from '../context/appends.ts'
import type { Context } from '../context/context.ts'
import { untilAborted } from '../context/writes.ts'
import type { ApplyContext, ConsumerContext, LoggedEvent, PreparedConsumer } from '../definition/consumers.ts'
import type { Role } from '../definition/definition.ts'
import { errorReport } from '../failures/error-report.ts'
import type { EventType } from '../kinds/event-type.ts'
import { readPayload } from '../kinds/text.ts'
import { describeIssue } from '../manifest/manifest.ts'
import {
  CONSUMER_ERROR_MAX,
  type ConsumerCall,
  type ConsumerOutcome,
  type ResumeTerms,
  storedPosition
} from '../protocol/consumers.ts'
import { locatedMessage } from '../source-location.ts'
import type { RunnerHost } from './host.ts'

type ApplyCall = ConsumerCall & { readonly type: 'apply' }
type Batch = [LoggedEvent, ...LoggedEvent[]]

interface Setting {
  readonly role: Role
  readonly host: Pick<RunnerHost, 'request'>
  readonly consumer: PreparedConsumer
  readonly context: ConsumerContext
}

const stored = z.union([
  storedPosition.transform(position => ({ position })),
  z.object({ position: storedPosition, followUp: storedPosition })
])

/** Never rejects. */
export async function runConsumer(
  role: Role,
  host: Setting['host'],
  call: ConsumerCall,
  general: Context<unknown>
): Promise<ConsumerOutcome> {
  const consumer = role.consumers?.[call.consumer]
  if (consumer === undefined) return failed(`there is no consumer "${call.consumer}"`)
  const { name, holders } = role.manifest
  const key = [name, call.consumer, ...(holders === 'every' ? [general.self.id] : [])].join('/')
  const context = Object.assign(general, { lineage: call.lineage, consumer: key })
  const setting = { role, host, consumer, context }
  try {
    await context.confirm() // The call may have waited in the pipe of a frozen process.
    const outcome = await (call.type === 'resume' ? resume(setting, call) : apply(setting, call))
    // A function that obeys its signal may return before its work is done.
    return context.signal.aborted ? { type: 'interrupted' } : outcome
  } catch (error) {
    if (context.signal.aborted) return { type: 'interrupted' }
    const fault = positionFault(error)
    if (fault !== null) return { ...failed((error as Error).message), type: fault }
    return { ...failed(locatedMessage(error)), stack: errorReport(error) }
  }
}

const failed = (error: string): ConsumerOutcome & { readonly type: 'failed' } => ({
  type: 'failed',
  error: error.slice(0, CONSUMER_ERROR_MAX)
})

async function resume({ consumer, context }: Setting, call: ResumeTerms): Promise<ConsumerOutcome> {
  const { hasApplied = false, formerKeys = [], applied, onlyReads, position, overwrites } = call
  const reported: StoreReport = {}
  const terms: Partial<ResumeContext> = {
    ...{ hasApplied, formerKeys, applied, onlyReads, position, overwrites },
    reportStore: report => Object.assign(reported, report),
    reportTable: table => Object.assign(reported, { table })
  }
  const found = await consumer.resume?.(Object.assign(context, terms))
  const { success, data } = stored.safeParse(found)
  if (success) return { type: 'resumed', ...data, ...reported }
  return failed(`resume must return the position of an event or null, and returned ${inspect(found)}`)
}

async function apply(setting: Setting, call: ApplyCall): Promise<ConsumerOutcome> {
  const checked: LoggedEvent[] = []
  for (const event of call.events) {
    const schema = setting.consumer.events[event.type]
    if (schema === undefined) return failed(`the consumer does not declare the event ${event.type}`)
    const read = readPayload(schema, event.payload)
    const problem = read.success ? authorProblem(setting.role, call, event) : describeIssue(read.error)
    if (problem !== null) return { type: 'invalid', offset: checked.length, error: `${event.type}: ${problem}` }
    checked.push({ ...event, payload: read.data })
  }
  if (isFilled(checked)) await applyBatch(setting, call, checked)
  return { type: 'applied' }
}

const isFilled = (events: LoggedEvent[]): events is Batch => events.length > 0

/** A consumer relies on the restriction of a type, so it must not get an event that anybody may have appended. */
function authorProblem(role: Role, { restrictions }: ApplyCall, { type, index }: LoggedEvent): string | null {
  const expected = role.typedEvents?.get(type)?.needs
  const enforced = restrictions?.find(one => one.type === type)
  if (!isAsStrict(enforced?.needs, expected))
    return `its author was not checked, because no role declares the type with needs: '${expected}'`
  if (enforced === undefined || index > enforced.sinceIndex) return null
  return `its author was not checked, because needs: '${enforced.needs}' was declared later, in entry ${enforced.sinceIndex}`
}

async function applyBatch(setting: Setting, call: ApplyCall, events: Batch): Promise<void> {
  const { role, host, consumer, context } = setting
  const followUps = new FollowUps(call.consumer, call.events)
  const send = async (queued = followUps): Promise<void> =>
    await untilAborted(queued.send(context.proposeAll, context.progress), context.signal)
  const flush = async (): Promise<string | null> => {
    await send()
    if (role.manifest.proposes.events.length === 0) return null
    const after = call.events.at(-1)?.index
    invariant(after !== undefined, 'a batch has events')
    return await host.request(FOLLOW_UP_REQUEST, { consumer: call.consumer, after }, context.fence)
  }
  const terms = { previous: call.previous ?? null, append: queueingAppend(setting, followUps), flush }
  const runHandler = async (): Promise<FollowUps> => {
    try {
      await consumer.apply(events, Object.assign(context, terms))
    } finally {
      followUps.close()
    }
    context.signal.throwIfAborted() // A function that obeys its signal may return before its work is done.
    return followUps
  }
  if (consumer.each !== undefined)
    return await handleOnce(host, { consumer: call.consumer, position: events[0].position, runHandler, send })
  await runHandler()
  if (!followUps.hasUnsent) return
  await send()
  if (consumer.resume !== undefined)
    throw new Error('apply must await context.flush() before it commits, or a crash loses its follow-ups')
}

function queueingAppend({ consumer, context: { append } }: Setting, followUps: FollowUps): ApplyContext['append'] {
  return ((type: EventType, payload: never, options: AppendOptions & { readonly after?: LoggedEvent } = {}) => {
    if (options.sequence !== undefined) return append(type, payload, options)
    if (options.after === undefined)
      throw new TypeError('append: a consumer needs { after: event }, or a second delivery would append it again')
    if (consumer.resume !== undefined && consumer.recheck !== true)
      throw new TypeError('append: use inPostgres or inSqlite, or give this store "recheck" and context.flush()')
    return followUps.add(eventFact(type, payload), options.after)
  }) as ApplyContext['append']
}
