/** Join requests: the only protocol that strangers reach. One small frame each way, within a few seconds. */
import { HivemindError, LIMITS } from '@hivemind/base'
import type { Connection, StreamHandler } from '@libp2p/interface'
import type { Libp2p } from 'libp2p'
import { toMultiaddr, toText } from '../addresses.ts'
import { peerIdOf } from '../connections/admission-gate.ts'
import type { PeerConnections } from '../connections/peer-connections.ts'
import { dialError } from '../dialing/dial-errors.ts'
import { errorOf } from '../errors.ts'
import { checkLength, encodeFrames } from '../framing.ts'
import { NET_LIMITS } from '../limits.ts'
import type { JoinFrame, JoinResponse, NetEvents } from '../net.ts'
import { firstFrame, protocolName, sendOn } from '../streams.ts'

export const JOIN = 'join'
/** For requests that are signed with the key of a join token. */
export const SIGNED_JOIN = 'signed-join'

/** Answers join requests. */
export const joinHandler =
  (peers: PeerConnections, events: NetEvents): StreamHandler =>
  async (stream, connection) => {
    const from = peerIdOf(connection)
    const remoteAddress = toText(connection.remoteAddr)
    const timeoutMs = NET_LIMITS.strangerTimeoutMs
    const timer = setTimeout(() => stream.abort(new Error(`a join request took more than ${timeoutMs} ms`)), timeoutMs)
    let frame: Uint8Array | undefined
    try {
      frame = await firstFrame(stream, LIMITS.joinFrameBytesMax, AbortSignal.timeout(timeoutMs))
      const reply = await events.onJoinRequest(from, frame, remoteAddress)
      sendOn(stream, encodeFrames([reply], LIMITS.joinFrameBytesMax))
      await stream.close()
    } catch (error) {
      const { message: why, code } = error as Error & { code?: string }
      if (frame === undefined && code === 'HIVE_NET_FRAME_SIZE') peers.counters(from).framesRefused++
      events.onLog('info', 'a join request failed', { peer: from, remoteAddress, why })
      stream.abort(error as Error)
    } finally {
      clearTimeout(timer)
    }
  }

/** Send a join request to any node at an address. @throws {HivemindError} see `Net.requestJoin` */
export async function requestJoin(
  node: Libp2p,
  peers: PeerConnections,
  address: string,
  frame: JoinFrame,
  deadlineMs: number
): Promise<JoinResponse> {
  const isSigned = typeof frame === 'function'
  if (!isSigned) checkLength(frame.byteLength, LIMITS.joinFrameBytesMax)
  const target = toMultiaddr(address)
  const signal = AbortSignal.timeout(Math.max(1, Math.min(deadlineMs, NET_LIMITS.joinTimeoutMsMax)))
  let connection: Connection | undefined
  try {
    connection = await node.dial(target, { signal, force: true })
    const stream = await connection.newStream(protocolName(isSigned ? SIGNED_JOIN : JOIN), { signal })
    const sent = isSigned ? frame(peerIdOf(connection)) : frame
    sendOn(stream, encodeFrames([sent], LIMITS.joinFrameBytesMax))
    const reply = await firstFrame(stream, LIMITS.joinFrameBytesMax, signal)
    stream.close().catch((error: Error) => stream.abort(error)) // The connection stays open for now: see below.
    return { from: peerIdOf(connection), reply }
  } catch (error) {
    if (signal.aborted) throw timeoutError(address, deadlineMs, connection !== undefined, error)
    if (connection === undefined) throw dialError(error, address)
    throw answerError(address, isSigned, error)
  } finally {
    if (connection !== undefined) closeUnlessAdmitted(connection, peers)
  }
}

/** Both ends may be about to admit each other; then this connection is used, and none has to be dialled. */
function closeUnlessAdmitted(connection: Connection, peers: PeerConnections): void {
  setTimeout(() => {
    if (!peers.isAdmitted(peerIdOf(connection))) connection.abort(new Error('the join request is over'))
  }, NET_LIMITS.joinLingerMs).unref()
}

function timeoutError(address: string, deadlineMs: number, connected: boolean, cause: unknown): HivemindError {
  const what = connected ? `${address} did not answer the join request` : `${address} did not accept a connection`
  const changed = connected ? 'unknown' : 'no'
  return new HivemindError(errorOf('HIVE_NET_TIMEOUT', `${what} within ${deadlineMs} ms`, { changed }), { cause })
}

function answerError(address: string, isSigned: boolean, cause: unknown): HivemindError {
  if (cause instanceof HivemindError) return cause
  const { name, message } = cause as Error
  if (name === 'UnsupportedProtocolError' && isSigned) {
    const why = `the node at ${address} runs an older release, which cannot check this join token; join through another node`
    return new HivemindError(errorOf('HIVE_NET_UNSUPPORTED', why), { cause })
  }
  if (name === 'UnsupportedProtocolError') return dialError(cause, address)
  const details = errorOf('HIVE_NET_REFUSED', `${address} closed the stream without an answer: ${message}`)
  return new HivemindError(details, { cause })
}
