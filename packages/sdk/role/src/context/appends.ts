/** `context.append` and `context.lastSequence`: typed events, which a role can number to append them exactly once. */
import { HivemindError, type Numbering, sharedSequenceText } from '@hivemind/base'
import * as z from 'zod'
import { errorFrom } from '../errors.ts'
import { type EventType, isEventType, type NewPayloadOf } from '../kinds/event-type.ts'
import { describeIssue, holdersCount, type Manifest } from '../manifest/manifest.ts'
import type { LogPosition, RoleFact } from '../state/state.ts'
import type { SendRequest } from './requests.ts'
import type { ProposeAll, WriteOptions } from './writes.ts'

export interface AppendOptions extends WriteOptions {
  /**
   * Numbers the events of this type from 1, without gaps. An event takes effect only once under its number, so the call
   * can be repeated after any error. Each node of a role for every node has its own numbers. A single
   * elected holder shares them with its successors, so it must keep a pending event in storage that they can read.
   * A role with several elected holders cannot use them.
   */
  readonly sequence?: number | undefined
}

/** A `repeated` number was used before, so nothing was appended this time. */
export type Appended =
  | { readonly repeated: false; readonly position: LogPosition }
  | { readonly repeated: true; readonly position?: undefined }

export interface Appends {
  /**
   * Append an event of a type that the role lists in `events` or in `proposes`.
   *
   * @throws {HivemindError} HIVE_EVENT_INVALID, HIVE_EVENT_FORBIDDEN, HIVE_EVENT_GAP, HIVE_EVENT_HOLDERS;
   *   otherwise as `propose`
   */
  readonly append: <Of extends EventType>(
    type: Of,
    payload: NewPayloadOf<Of>,
    options?: AppendOptions
  ) => Promise<Appended>
  /** The last `sequence` under which the role has appended this type; 0 for none. It needs a quorum. */
  readonly lastSequence: (type: EventType) => Promise<number>
}

export type NumberedEvent = RoleFact & WriteOptions & { readonly once?: Numbering | undefined }

export const SEQUENCE_REQUEST = 'last-sequence'
export const sequenceRequest = z.object({ type: z.string() })

/** Asks for the position of a consumer's last follow-up. The answer is null unless it comes after that entry. */
export const FOLLOW_UP_REQUEST = 'last-follow-up'
export const followUpRequest = z.object({ consumer: z.string(), after: z.int() })

function requireEventType(given: EventType): EventType {
  if (isEventType(given)) return given
  throw new TypeError('expected an event type from defineEvent')
}

/** @throws {HivemindError} HIVE_EVENT_INVALID with the field */
export function checkPayload({ type, schema }: EventType, payload: unknown): void {
  const { error } = schema.safeParse(payload)
  if (error !== undefined) throw new HivemindError(errorFrom('HIVE_EVENT_INVALID', `${type}: ${describeIssue(error)}`))
}

/** The payload is copied, because the event may wait in a queue while its author goes on changing the object. */
export function eventFact(of: EventType, payload: unknown): RoleFact {
  checkPayload(requireEventType(of), payload)
  return { type: 'event-appended', body: { event: of.type, payload: JSON.parse(JSON.stringify(payload)) } }
}

function numberingOf({ sequence, ...others }: AppendOptions): Numbering | undefined {
  if ('after' in others) throw new TypeError('append: only a consumer can use "after"; other code uses "sequence"')
  if (sequence === undefined) return undefined
  if (Number.isSafeInteger(sequence) && sequence > 0) return { sequence }
  throw new RangeError(`append: expected a sequence number of at least 1, found ${sequence}`)
}

type Holding = Pick<Manifest, 'name' | 'holders'>

/** @throws {HivemindError} HIVE_EVENT_HOLDERS */
function requireOwnSeries({ name, holders }: Holding): void {
  const count = holdersCount(holders)
  if (count > 1) throw new HivemindError(errorFrom('HIVE_EVENT_HOLDERS', sharedSequenceText(name, count)))
}

export const makeAppends = (role: Holding, proposeAll: ProposeAll, request: SendRequest): Appends => ({
  async append(type, payload, options = {}) {
    const event: NumberedEvent = { ...eventFact(type, payload), once: numberingOf(options) }
    if (event.once !== undefined) requireOwnSeries(role)
    const [{ position, error } = {}] = await proposeAll([event], options)
    if (position === undefined) throw error
    return 'repeated' in position ? { repeated: true } : { repeated: false, position }
  },
  async lastSequence(of) {
    requireOwnSeries(role)
    return await request(SEQUENCE_REQUEST, { type: requireEventType(of).type })
  }
})
