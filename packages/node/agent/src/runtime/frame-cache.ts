/**
 * Encodes frames for peers. A leader sends the same append to its followers, so the last append is encoded only once.
 */
import { type Framed, type HashAt, type Stamp, withPrevHash } from '@hivemind/kernel'
import { encodeFrame } from '@hivemind/wire'

type Append = Extract<Extract<Framed, { readonly protocol: 'raft' }>['message'], { readonly type: 'append-request' }>

export class FrameCache {
  readonly #hashAt: HashAt
  #last: { readonly stamp: Stamp; readonly append: Append; readonly bytes: Uint8Array } | null = null

  /** @param hashAt - the hashes of this node's log, which appends carry */
  constructor(hashAt: HashAt) {
    this.#hashAt = hashAt
  }

  /** @throws {HivemindError} HIVE_WIRE_*: the frame exceeds a limit of the receivers */
  encode(stamp: Stamp, framed: Framed): Uint8Array {
    if (framed.protocol !== 'raft' || framed.message.type !== 'append-request') return encodeFrame(stamp, framed)
    const append = framed.message
    const last = this.#last
    if (last !== null && isSameStamp(last.stamp, stamp) && isSameAppend(last.append, append)) return last.bytes
    const bytes = encodeFrame(stamp, withPrevHash(framed, this.#hashAt))
    this.#last = { stamp, append, bytes }
    return bytes
  }
}

const isSameStamp = (one: Stamp, other: Stamp): boolean =>
  one.cluster === other.cluster && one.lineage === other.lineage && one.epoch === other.epoch

/** Entries from the log in memory are the same objects, so they are compared by reference. */
const isSameAppend = (one: Append, other: Append): boolean =>
  one.term === other.term &&
  one.prevIndex === other.prevIndex &&
  one.prevTerm === other.prevTerm &&
  one.commit === other.commit &&
  one.entries.length === other.entries.length &&
  one.entries.every((entry, at) => entry === other.entries[at])
