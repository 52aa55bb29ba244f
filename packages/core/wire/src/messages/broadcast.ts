/** Broadcasts (proto/broadcast.proto). */
import { LIMITS, NAMES } from '@hivemind/base'
import type { Stamp } from '@hivemind/kernel'
import { BOUNDS } from '../bounds.ts'
import { malformed } from '../errors.ts'
import { required, text } from '../fields.ts'
import { hivemind } from '../generated/messages.js'
import { decodeMessage, encodedBytes } from '../protobuf.ts'
import { toStamp } from './stamp.ts'

export interface BroadcastMessage {
  readonly stamp: Stamp
  readonly topic: string
  /** JSON. */
  readonly value: string
}

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export const encodeBroadcast = (message: BroadcastMessage): Uint8Array =>
  encodedBytes('broadcast', hivemind.Broadcast.encode(message), BOUNDS.broadcastFrameBytesMax)

/** @throws {HivemindError} HIVE_WIRE_* */
export function decodeBroadcast(bytes: Uint8Array): BroadcastMessage {
  const raw = decodeMessage('broadcast', hivemind.Broadcast, bytes, BOUNDS.broadcastFrameBytesMax)
  const topic = text(raw.topic, 'topic', BOUNDS.nameBytesMax)
  if (!NAMES.word.pattern.test(topic)) throw malformed(`the topic is ${JSON.stringify(topic)}`)
  const value = text(raw.value, 'value', LIMITS.broadcastBytesMax, 1)
  return { stamp: toStamp(required(raw.stamp, 'stamp')), topic, value }
}
