/**
 * Signatures of a log transfer that passes through relays (kernel/upstream/log-relay.ts).
 *
 * The voter signs each frame together with the signature before it, and the first one together with the request, which
 * has a nonce. So a relay can neither change the request, nor change, drop, reorder or replay a frame. Each frame says
 * when it was sent, so it cannot hold them back for long either.
 */
import { HivemindError, type NodeId } from '@hivemind/base'
import type { PullFrame, PullMessage } from '@hivemind/kernel'
import { type BulkWriter, type Identity, signBytes, verifySignature } from '@hivemind/net'
import { decodePullFrame, encodePullFrame, pullRequestBytes, signedFrameBytes } from '@hivemind/wire'
import { errorOf } from '../errors.ts'

/** A status message that is older than this was held back. */
const DELAY_MS_MAX = 5_000

/** Monotonic time in milliseconds. */
type Clock = () => number

/** A stream that signs every frame written to it. */
export function signingWriter(identity: Identity, request: PullMessage, stream: BulkWriter): BulkWriter {
  const startMs = performance.now()
  let before = pullRequestBytes(request)
  return {
    signal: stream.signal,
    write(frame) {
      const elapsedMs = Math.floor(performance.now() - startMs)
      const signature = signBytes(identity, signedFrameBytes(before, elapsedMs, frame))
      before = signature
      return stream.write(encodePullFrame({ type: 'signed', frame, elapsedMs, signer: identity.id, signature }))
    }
  }
}

/** Verifies the frames of one answer, in order. Create it before the request is sent. */
export class FrameVerifier {
  readonly #signers: readonly NodeId[]
  readonly #nowMs: Clock
  readonly #startMs: number
  #before: Uint8Array

  constructor(request: PullMessage, nowMs: Clock = () => performance.now()) {
    this.#signers = request.relayed?.signers ?? []
    this.#nowMs = nowMs
    this.#startMs = nowMs()
    this.#before = pullRequestBytes(request)
  }

  /**
   * @returns the frame that a voter signed, or a refusal, which counts as the relay's own
   * @throws {HivemindError} HIVE_PULL_FORGED, HIVE_PULL_NO_VOTER, HIVE_WIRE_*
   */
  open(outer: PullFrame): PullFrame {
    if (outer.type === 'refused') return outer
    if (outer.type !== 'signed') throw forged(`a frame "${outer.type}" without a signature`)
    const { signer, signature, elapsedMs } = outer
    if (!this.#signers.includes(signer)) throw forged(`a frame signed by ${signer}, which is not a known voter`)
    if (!verifySignature(signer, signedFrameBytes(this.#before, elapsedMs, outer.frame), signature))
      throw forged(`a frame with an invalid signature from ${signer}`)
    this.#before = Uint8Array.from(signature)
    const frame = decodePullFrame(outer.frame)
    // Only status messages: the frames of a snapshot may rightly wait in the buffers of a slow link.
    const delayMs = Math.round(this.#nowMs() - this.#startMs - elapsedMs)
    if (frame.type === 'beat' && delayMs > DELAY_MS_MAX)
      throw new HivemindError(errorOf('HIVE_PULL_NO_VOTER', `the answer of ${signer} arrived ${delayMs} ms late`))
    return frame
  }
}

const forged = (found: string): HivemindError =>
  new HivemindError(errorOf('HIVE_PULL_FORGED', `the relay sent ${found}`))
