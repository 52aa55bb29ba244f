/** Transfers of committed entries and applied state (proto/pull.proto). */
import { index, invariant, LIMITS, ticks } from '@hivemind/base'
import type { PulledEntry, PulledState, PullFrame, PullMessage, RelayedPull } from '@hivemind/kernel'
import { BOUNDS } from '../bounds.ts'
import { fromEntry, toEntryFields } from '../entry.ts'
import { malformed } from '../errors.ts'
import {
  boundedBytes,
  code,
  count,
  epochField,
  fixedBytes,
  indexField,
  list,
  node,
  nodeOrNull,
  required,
  stalledField,
  termField,
  text,
  truncate
} from '../fields.ts'
import { hivemind } from '../generated/messages.js'
import { decodeMessage, encodedBytes } from '../protobuf.ts'
import { toStamp } from './stamp.ts'

/** A request has a stamp, a hash and three numbers; a relayed one also the IDs of its signers. */
const PULL_BYTES_MAX = 1024 + LIMITS.signersMax * (BOUNDS.idBytesMax + 3)

/** Separates signatures of frames from all others. */
const DOMAIN = 'hivemind pull 1\n'

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export function encodePull({ relayed, ...message }: PullMessage): Uint8Array {
  const raw = relayed === undefined ? message : { ...message, relayed: { ...relayed, signers: [...relayed.signers] } }
  return encodedBytes('pull', hivemind.PullRequest.encode(raw), PULL_BYTES_MAX)
}

/** The parts of a request that the first signature of its answer covers: all that the answer depends on. */
export const pullRequestBytes = ({ stamp, after, chain, wantState, through, relayed }: PullMessage): Uint8Array =>
  encodePull({
    stamp,
    after,
    chain,
    wantState,
    through,
    ...(relayed && { relayed: { nonce: relayed.nonce, signers: [], hops: 0 } })
  })

/** The bytes to sign for a frame. @param before - the previous signature; for the first frame, `pullRequestBytes` */
export function signedFrameBytes(before: Uint8Array, elapsedMs: number, frame: Uint8Array): Uint8Array {
  const head = new TextEncoder().encode(`${DOMAIN}${elapsedMs} ${before.length}\n`)
  const bytes = new Uint8Array(head.length + before.length + frame.length)
  bytes.set(head)
  bytes.set(before, head.length)
  bytes.set(frame, head.length + before.length)
  return bytes
}

/** @throws {HivemindError} HIVE_WIRE_* */
export function decodePull(bytes: Uint8Array): PullMessage {
  const raw = decodeMessage('pull', hivemind.PullRequest, bytes, PULL_BYTES_MAX)
  return {
    stamp: toStamp(required(raw.stamp, 'stamp')),
    after: indexField(raw.after, 'after'),
    chain: fixedBytes(raw.chain, 'chain', BOUNDS.hashBytes),
    wantState: raw.wantState ?? false,
    through: indexField(raw.through, 'through'),
    ...(raw.relayed == null ? {} : { relayed: toRelayed(raw.relayed) })
  }
}

const toRelayed = (raw: hivemind.RelayedPull.$Properties): RelayedPull => ({
  nonce: fixedBytes(raw.nonce, 'nonce', BOUNDS.nonceBytes),
  signers: list(raw.signers, 'signers', LIMITS.signersMax, node),
  hops: count(raw.hops, 'hops')
})

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export const encodePullFrame = (frame: PullFrame): Uint8Array =>
  encodedBytes('pull frame', hivemind.PullFrame.encode(fromFrame(frame)), LIMITS.frameBytesMax)

/** @throws {HivemindError} HIVE_WIRE_* */
export function decodePullFrame(bytes: Uint8Array): PullFrame {
  const raw = decodeMessage('pull frame', hivemind.PullFrame, bytes, LIMITS.frameBytesMax)
  if (raw.entries != null) return toEntries(raw.entries)
  if (raw.beat != null) return toBeat(raw.beat)
  if (raw.stateChunk != null) {
    const chunk = boundedBytes(raw.stateChunk.bytes, 'state chunk', LIMITS.stateChunkBytes)
    if (chunk.length === 0) throw malformed('the state chunk is empty')
    return { type: 'state-chunk', bytes: chunk }
  }
  if (raw.start != null) return toStart(raw.start)
  if (raw.signed != null) return toSigned(raw.signed)
  if (raw.refused != null) {
    const message = text(raw.refused.message, 'message', BOUNDS.errorMessageBytesMax)
    return { type: 'refused', code: code(raw.refused.code, 'code'), message }
  }
  throw malformed('the pull frame is empty')
}

const toSigned = (raw: hivemind.SignedFrame.$Properties): PullFrame => ({
  type: 'signed',
  frame: boundedBytes(raw.frame, 'signed frame', LIMITS.frameBytesMax),
  elapsedMs: count(raw.elapsedMs, 'elapsed time'),
  signer: node(raw.signer, 'signer'),
  signature: fixedBytes(raw.signature, 'signature', BOUNDS.signatureBytes)
})

const toBeat = (raw: hivemind.Beat.$Properties): PullFrame => ({
  type: 'beat',
  commit: indexField(raw.commit, 'commit'),
  leader: nodeOrNull(raw.leader, 'leader'),
  ageTicks: ticks(count(raw.ageTicks, 'age')),
  epoch: epochField(raw.epoch, 'epoch'),
  degraded: raw.degraded ?? false,
  ...(raw.lagTicks == null ? {} : { lagTicks: ticks(count(raw.lagTicks, 'lag')) }),
  ...stalledField(raw.stalled)
})

function fromFrame(frame: PullFrame): hivemind.PullFrame.$Properties {
  switch (frame.type) {
    case 'start':
      return { start: frame }
    case 'state-chunk':
      return { stateChunk: frame }
    case 'entries':
      return { entries: fromEntries(frame.entries, frame.chain) }
    case 'beat':
      return { beat: { ...frame, stalled: [...(frame.stalled ?? [])] } }
    case 'signed':
      return { signed: frame }
    case 'refused': {
      const message = truncate(frame.message, BOUNDS.errorMessageBytesMax)
      return { refused: { code: frame.code, message } }
    }
  }
}

function fromEntries(entries: readonly PulledEntry[], chain: Uint8Array): hivemind.PullEntries.$Properties {
  const firstIndex = entries[0]?.index ?? index(0)
  invariant(
    entries.every((entry, offset) => entry.index === firstIndex + offset),
    'pulled entries are consecutive'
  )
  return { firstIndex, entries: entries.map(fromEntry), chain }
}

function toEntries(raw: hivemind.PullEntries.$Properties): PullFrame {
  const first = count(raw.firstIndex, 'first index')
  const chain = fixedBytes(raw.chain, 'chain', BOUNDS.hashBytes)
  return { type: 'entries', entries: toEntryFields(raw.entries, first, 0), chain }
}

function toStart(raw: hivemind.PullStart.$Properties): PullFrame {
  const { baseIndex, baseTerm, baseChain, state } = raw
  return {
    type: 'start',
    baseIndex: indexField(baseIndex, 'base index'),
    baseTerm: termField(baseTerm, 'base term'),
    baseChain: fixedBytes(baseChain, 'base chain', BOUNDS.hashBytes),
    state: state == null ? null : toPulledState(state)
  }
}

const toPulledState = (raw: hivemind.PulledState.$Properties): PulledState => ({
  index: indexField(raw.index, 'state index'),
  term: termField(raw.term, 'state term'),
  bytes: count(raw.bytes, 'state bytes', LIMITS.stateBytesMax),
  sha256: fixedBytes(raw.sha256, 'state hash', BOUNDS.hashBytes)
})
