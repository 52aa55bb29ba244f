/** Finds the author and the type of a client's event without parsing its JSON, for an index of millions of entries. */
import { ACTOR, AT, BODY, SEQUENCE, TYPE, VERSION } from './envelope.ts'
import { Cursor, noLastText, readAscii } from './protobuf-cursor.ts'

const START = '{"event":"'
const QUOTE = 0x22

const lastType = noLastText()
const lastActor = noLastText()
const lastStart = noLastText()

export interface SkimmedEvent {
  readonly actor: string
  readonly event: string
  /** The JSON of its type and its payload, which is not checked. */
  readonly body: Uint8Array
}

/** @returns null for other entries, and for events that only `decodeEnvelope` can read */
export function skimEvent(bytes: Uint8Array): SkimmedEvent | null {
  const cursor = new Cursor(bytes)
  let type: string | null = null
  let actor: string | null = ''
  let body: Uint8Array | null = null
  for (let tag = cursor.tag(); tag >= 0; tag = cursor.tag()) {
    const from = tag === VERSION || tag === AT || tag === SEQUENCE ? cursor.varint() : cursor.bytesField()
    if (from < 0 || tag > BODY) return null
    if (tag === TYPE) type = readAscii(bytes, from, cursor.at, lastType)
    else if (tag === ACTOR) actor = readAscii(bytes, from, cursor.at, lastActor)
    else if (tag === BODY) body = bytes.subarray(from, cursor.at)
  }
  if (type !== 'event-appended' || actor === null || body === null) return null
  const start = readAscii(body, 0, Math.max(0, body.indexOf(QUOTE, START.length)), lastStart)
  return start?.startsWith(START) && !start.includes('\\') ? { actor, event: start.slice(START.length), body } : null
}
