/**
 * Encodes and decodes everything that is sent to other nodes or stored in the log. Decoders validate untrusted input.
 *
 * - protobuf.ts reads untrusted protobuf; fields.ts and bounds.ts say what each kind of field may contain.
 * - frame.ts has the four protocols between members; raft.ts, ask.ts, swim.ts and feed.ts have their messages.
 * - envelope.ts and entry.ts have the contents of log entries.
 * - join.ts, digest.ts and advertised-address.ts have what strangers send and get; pull.ts has log and state transfers,
 *   and call.ts the requests of agents to each other.
 * - state.ts and msgpack.ts have the applied state.
 * - fast-path/ has faster code for the two messages that every write needs. It can be removed without other changes
 *   than its calls in frame.ts and envelope.ts. Its raw-event.ts and skipped-payload.ts read events without
 *   parsing their payloads.
 *
 * The schemas are in proto/; generate.ts generates src/generated/ from them.
 */

export { BOUNDS } from './bounds.ts'
export { configurationOf, type EntryKind, entryOf } from './entry.ts'
export { decodeEnvelope, decodeWithoutPayload, encodeEnvelope, readEnvelope, splitEnvelope } from './envelope.ts'
export { errors } from './errors.ts'
export { type RawEvent, readRawEvent } from './fast-path/raw-event.ts'
export { type SkimmedEvent, skimEvent } from './fast-path/skimmed-event.ts'
export { decodeFrame, encodeFrame } from './frame.ts'
export { advertisedAddressBytes } from './messages/advertised-address.ts'
export { type BroadcastMessage, decodeBroadcast, encodeBroadcast } from './messages/broadcast.ts'
export {
  type CallFrame,
  type CallMessage,
  decodeCall,
  decodeCallFrame,
  encodeCall,
  encodeCallFrame
} from './messages/call.ts'
export { digestBytes } from './messages/digest.ts'
export { signedContentsBytes } from './messages/feed.ts'
export {
  decodeIdentityCheck,
  decodeIdentityReply,
  encodeIdentityCheck,
  encodeIdentityReply,
  type IdentityCheck,
  type IdentityReply,
  startingBytes
} from './messages/identity-check.ts'
export { decodeJoin, decodeJoinReply, encodeJoin, encodeJoinReply } from './messages/join.ts'
export {
  decodePull,
  decodePullFrame,
  encodePull,
  encodePullFrame,
  pullRequestBytes,
  signedFrameBytes
} from './messages/pull.ts'
export { concatState, concatStateSteps, decodeState, encodeState, encodeStateSlices } from './state.ts'
