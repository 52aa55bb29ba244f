/** Converts the errors of libp2p, Node and the operating system that a dial can fail with. */
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'

/** Names of errors after which something accepted the connection, but not the expected peer. */
const HANDSHAKE = new Set([
  'EncryptionFailedError',
  'UnexpectedPeerError',
  'InvalidCryptoExchangeError',
  'InvalidPeerIdError',
  'MuxerUnavailableError',
  'UnsupportedProtocolError',
  'HandshakeTimeoutError',
  'ConnectionInterceptedError',
  'InvalidMessageError',
  'InvalidMessageLengthError'
])
const TIMEOUT = new Set(['TimeoutError', 'AbortError'])

export function dialError(cause: unknown, address: string): HivemindError {
  const all = cause instanceof AggregateError ? (cause.errors as Error[]) : [cause as Error]
  const names = all.map(({ name }) => name)
  const why = all.map(({ message }) => message).join('; ')
  if (names.some(name => HANDSHAKE.has(name)))
    return new HivemindError(errorOf('HIVE_NET_HANDSHAKE', `no hivemind handshake with ${address}: ${why}`), { cause })
  if (!names.some(name => TIMEOUT.has(name)))
    return new HivemindError(errorOf('HIVE_NET_UNREACHABLE', `cannot reach ${address}: ${why}`), { cause })
  const details = errorOf('HIVE_NET_TIMEOUT', `no answer from ${address} in time: ${why}`, { changed: 'no' })
  return new HivemindError(details, { cause })
}
