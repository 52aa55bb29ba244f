/** Frames of the four protocols between members: a stamp and one message. */
import { LIMITS } from '@hivemind/base'
import type { Framed, Stamp } from '@hivemind/kernel'
import { BOUNDS } from './bounds.ts'
import { fastDecodeAppend, fastEncodeAppend } from './fast-path/append-frame.ts'
import { name, required } from './fields.ts'
import { hivemind } from './generated/messages.js'
import { fromAsk, toAsk } from './messages/ask.ts'
import { fromFeed, toFeed } from './messages/feed.ts'
import { checkOrder, fromRaft, toRaft } from './messages/raft.ts'
import { toStamp } from './messages/stamp.ts'
import { fromSwim, toSwim } from './messages/swim.ts'
import { decodeMessage, encodedBytes } from './protobuf.ts'

/**
 * Encode a frame. Its protocol is not part of it: the receiver knows it from the stream.
 *
 * @throws {HivemindError} HIVE_WIRE_TOO_LARGE, and HIVE_WIRE_* for drafts that a leader would reject
 */
export function encodeFrame(stamp: Stamp, framed: Framed): Uint8Array {
  if (framed.protocol === 'raft' && framed.message.type === 'append-request') {
    const append = fastEncodeAppend(stamp, checkOrder(framed.message))
    if (append !== null) return append
  }
  return encodedBytes(`${framed.protocol} frame`, writer(stamp, framed), bytesMax(framed.protocol))
}

const bytesMax = (protocol: Framed['protocol']): number =>
  protocol === 'feed' ? BOUNDS.feedFrameBytesMax : LIMITS.frameBytesMax

function writer(stamp: Stamp, framed: Framed): ReturnType<typeof hivemind.RaftFrame.encode> {
  switch (framed.protocol) {
    case 'raft':
      return hivemind.RaftFrame.encode({ stamp, ...fromRaft(framed.message) })
    case 'ask':
      return hivemind.AskFrame.encode({ stamp, ...fromAsk(framed.message) })
    case 'swim':
      return hivemind.SwimFrame.encode({ stamp, ...fromSwim(framed.message) })
    case 'feed':
      return hivemind.FeedFrame.encode({ stamp, topic: framed.topic, ...fromFeed(framed.message) })
  }
}

/**
 * Decode a frame. Payloads of entries are views of `bytes`, which must not be changed afterwards.
 *
 * @throws {HivemindError} HIVE_WIRE_*, and nothing else, for any bytes
 */
export function decodeFrame(
  protocol: Framed['protocol'],
  bytes: Uint8Array
): { readonly stamp: Stamp; readonly framed: Framed } {
  switch (protocol) {
    case 'raft': {
      const append = fastDecodeAppend(bytes)
      if (append !== null) return { stamp: append.stamp, framed: { protocol, message: append.message } }
      const raw = decodeMessage('raft frame', hivemind.RaftFrame, bytes, LIMITS.frameBytesMax)
      return { stamp: toStamp(required(raw.stamp, 'stamp')), framed: { protocol, message: toRaft(raw) } }
    }
    case 'ask': {
      const raw = decodeMessage('ask frame', hivemind.AskFrame, bytes, LIMITS.frameBytesMax)
      return { stamp: toStamp(required(raw.stamp, 'stamp')), framed: { protocol, message: toAsk(raw) } }
    }
    case 'swim': {
      const raw = decodeMessage('swim frame', hivemind.SwimFrame, bytes, LIMITS.frameBytesMax)
      return { stamp: toStamp(required(raw.stamp, 'stamp')), framed: { protocol, message: toSwim(raw) } }
    }
    case 'feed': {
      const raw = decodeMessage('feed frame', hivemind.FeedFrame, bytes, BOUNDS.feedFrameBytesMax)
      const framed: Framed = { protocol, topic: name(raw.topic, 'topic'), message: toFeed(raw) }
      return { stamp: toStamp(required(raw.stamp, 'stamp')), framed }
    }
  }
}
