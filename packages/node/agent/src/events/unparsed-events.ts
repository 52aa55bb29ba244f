/**
 * Events whose payloads stay JSON text on their way from the log to a role, and the message that carries them.
 *
 * This is only an optimisation: the role gets the same values as from `JSON.stringify`. To remove it, delete this file,
 * its calls in local-events.ts and role-process.ts, and `readRawEvent` of `@hivemind/wire`.
 */
import type { ConsumerCall } from '@hivemind/role/protocol'
import type { RawEvent } from '@hivemind/wire'
import type { LoggedEvent } from './local-events.ts'

/** V8 and glibc map and unmap memory for each text from 128 KiB. The role also starts reading sooner. */
const PIECE_CHARACTERS = 32 * 1024

/** Consecutive events mostly have the same actor. */
let lastActor = { text: '', json: '""' }

export class UnparsedEvent implements LoggedEvent {
  readonly position: string
  readonly index: number
  readonly #raw: RawEvent

  constructor(position: string, index: number, raw: RawEvent) {
    this.position = position
    this.index = index
    this.#raw = raw
  }

  get type(): string {
    return this.#raw.type
  }
  get payload(): unknown {
    return JSON.parse(this.#raw.payloadJson)
  }
  get at(): number {
    return this.#raw.at
  }
  get actor(): string {
    return this.#raw.actor
  }

  get json(): string {
    const { type, payloadJson, at, actor } = this.#raw
    if (lastActor.text !== actor) lastActor = { text: actor, json: JSON.stringify(actor) }
    return (
      `{"position":"${this.position}","index":${this.index},"type":"${type}","payload":${payloadJson},` +
      `"at":${at},"actor":${lastActor.json}}`
    )
  }

  toJSON(): unknown {
    return JSON.parse(this.json)
  }
}

/** The line of a `consume` message with a batch of events, in pieces. */
export function* applyLine({ events, ...call }: ConsumerCall & { readonly type: 'apply' }): Generator<string> {
  let piece = `{"type":"consume","call":${JSON.stringify(call).slice(0, -1)},"events":[`
  let separator = ''
  for (const event of events) {
    piece += separator + (event instanceof UnparsedEvent ? event.json : JSON.stringify(event))
    separator = ','
    if (piece.length < PIECE_CHARACTERS) continue
    yield piece
    piece = ''
  }
  yield `${piece}]}}\n`
}
