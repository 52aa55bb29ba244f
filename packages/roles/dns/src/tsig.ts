/** Transaction signatures (TSIG, RFC 8945), which authenticate zone transfers and dynamic updates by a shared key. */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { CLASS, RCODE, TYPE } from './wire/constants.ts'
import { keyOf, type Name, parseName } from './wire/name.ts'
import type { Tsig } from './wire/query-reader.ts'

export interface Key {
  readonly name: Name
  readonly algorithm: Name
  readonly hash: 'sha256' | 'sha384' | 'sha512'
  readonly secret: Buffer
}

const HASHES = { 'hmac-sha256': 'sha256', 'hmac-sha384': 'sha384', 'hmac-sha512': 'sha512' } as const
/** Allowed difference between clocks. RFC 8945 10. */
const FUDGE_SECONDS = 300

/** @throws {Error} what is wrong with the name, the algorithm or the secret */
export function keyFrom(nameText: string, algorithmText: string, secretText: string): Key {
  const name = parseName(nameText)
  if (name === null) throw new Error(`"${nameText}" is not a valid key name`)
  const known = algorithmText.toLowerCase().replace(/\.$/, '')
  if (!Object.hasOwn(HASHES, known))
    throw new Error(`the algorithm is "${algorithmText}", expected ${Object.keys(HASHES).join(', ')}`)
  const secret = Buffer.from(secretText, 'base64')
  if (secret.length === 0 || secret.toString('base64').replace(/=+$/, '') !== secretText.replace(/=+$/, ''))
    throw new Error('the secret is not in Base64')
  return {
    name: keyOf(name) as string as Name,
    algorithm: parseName(known) as Name,
    hash: HASHES[known as keyof typeof HASHES],
    secret
  }
}

export type Verified =
  | { readonly type: 'valid'; readonly mac: Buffer }
  /** `mac` is set when the signature itself is right, and only its time is wrong. */
  | { readonly type: 'invalid'; readonly error: number; readonly mac: Buffer | null }

/** Verify the signature of a request. @param now - wall-clock time in seconds */
export function verify(packet: Buffer, tsig: Tsig, key: Key | null, now: number): Verified {
  const invalid = (error: number, mac: Buffer | null = null): Verified => ({ type: 'invalid', error, mac })
  if (key === null || keyOf(tsig.key) !== (key.name as string) || keyOf(tsig.algorithm) !== (key.algorithm as string))
    return invalid(RCODE.badKey)
  const message = Buffer.from(packet.subarray(0, tsig.at))
  message.writeUInt16BE(tsig.originalId, 0)
  message.writeUInt16BE(message.readUInt16BE(10) - 1, 10)
  const mac = macOf(key, [message, variables(key, tsig.signedAt, tsig.fudge, tsig.error, tsig.other)])
  if (mac.length !== tsig.mac.length || !timingSafeEqual(mac, tsig.mac)) return invalid(RCODE.badSignature)
  return Math.abs(now - tsig.signedAt) > tsig.fudge ? invalid(RCODE.badTime, mac) : { type: 'valid', mac }
}

/** Signs the messages of one exchange; each signature covers the one before it. */
export class Signer {
  readonly #key: Key
  #before: Buffer | null
  #first = true

  /** @param request - signature of the request that is answered; null to sign a request */
  constructor(key: Key, request: Buffer | null) {
    this.#key = key
    this.#before = request
  }

  /** Signature of the last message. */
  get mac(): Buffer | null {
    return this.#before
  }

  sign(packet: Buffer, now: number): Buffer {
    const key = this.#key
    const before = this.#before === null ? [] : [lengthOf(this.#before), this.#before]
    // RFC 8945 5.3.1: from the second message on, only the timers are signed.
    const after = this.#first ? variables(key, now, FUDGE_SECONDS, 0, NO_BYTES) : timers(now, FUDGE_SECONDS)
    const mac = macOf(key, [...before, packet, after])
    this.#before = mac
    this.#first = false
    return appendRecord(packet, tsigRecord(key.name, key.algorithm, now, mac, packet.readUInt16BE(0), 0))
  }
}

/** Verifies the messages of an answer; each signature covers all messages since the one before. */
export class ResponseVerifier {
  readonly #key: Key
  #before: Buffer
  #since: Buffer[] = []
  #first = true

  /** @param request - signature of our request */
  constructor(key: Key, request: Buffer) {
    this.#key = key
    this.#before = request
  }

  /** @returns what is wrong, or null. Unsigned messages are accepted until the next signature, which covers them. */
  verify(packet: Buffer, tsig: Tsig | null, now: number): string | null {
    if (tsig === null) {
      if (this.#first || this.#since.length >= UNSIGNED_MAX) return 'the answer is not signed'
      this.#since.push(Buffer.from(packet))
      return null
    }
    const key = this.#key
    if (keyOf(tsig.key) !== (key.name as string) || tsig.error !== 0)
      return `the server refused the signature: error ${tsig.error}`
    const message = Buffer.from(packet.subarray(0, tsig.at))
    message.writeUInt16BE(tsig.originalId, 0)
    message.writeUInt16BE(message.readUInt16BE(10) - 1, 10)
    const after = this.#first
      ? variables(key, tsig.signedAt, tsig.fudge, tsig.error, tsig.other)
      : timers(tsig.signedAt, tsig.fudge)
    const mac = macOf(key, [lengthOf(this.#before), this.#before, ...this.#since, message, after])
    if (mac.length !== tsig.mac.length || !timingSafeEqual(mac, tsig.mac)) return 'the signature is wrong'
    if (Math.abs(now - tsig.signedAt) > tsig.fudge) return 'the clocks of the two servers differ too much'
    this.#before = mac
    this.#since = []
    this.#first = false
    return null
  }
}

/** RFC 8945 5.3.1. */
const UNSIGNED_MAX = 99

/** The unsigned answer to an invalid signature, with the reason. RFC 8945 5.2. */
export const signatureError = (packet: Buffer, { key, algorithm, signedAt }: Tsig, error: number): Buffer =>
  appendRecord(packet, tsigRecord(key, algorithm, signedAt, NO_BYTES, packet.readUInt16BE(0), error))

/**
 * The answer to a request whose time is wrong: signed, with the time of the server, so that the client can trust it and
 * tell which clock is wrong. RFC 8945 5.2.3.
 *
 * @param request - signature of the request
 */
export function timeError(packet: Buffer, { signedAt }: Tsig, key: Key, request: Buffer, now: number): Buffer {
  const other = Buffer.alloc(6)
  other.writeUIntBE(now, 0, 6)
  const mac = macOf(key, [
    lengthOf(request),
    request,
    packet,
    variables(key, signedAt, FUDGE_SECONDS, RCODE.badTime, other)
  ])
  const id = packet.readUInt16BE(0)
  return appendRecord(packet, tsigRecord(key.name, key.algorithm, signedAt, mac, id, RCODE.badTime, other))
}

const NO_BYTES = Buffer.alloc(0)
const macOf = ({ hash, secret }: Key, parts: readonly Buffer[]): Buffer => {
  const hmac = createHmac(hash, secret)
  for (const part of parts) hmac.update(part)
  return hmac.digest()
}
const lengthOf = (bytes: Buffer): Buffer => Buffer.from([bytes.length >> 8, bytes.length & 0xff])

function timers(at: number, fudge: number): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeUIntBE(at, 0, 6)
  bytes.writeUInt16BE(fudge, 6)
  return bytes
}

/** RFC 8945 4.3.3. */
function variables({ name, algorithm }: Key, at: number, fudge: number, error: number, other: Buffer): Buffer {
  const start = Buffer.from(`${name}\0\xff\0\0\0\0${algorithm}`, 'latin1') // Class ANY, TTL 0.
  return Buffer.concat([start, timers(at, fudge), Buffer.from([error >> 8, error & 0xff]), lengthOf(other), other])
}

function tsigRecord(
  name: Name,
  algorithm: Name,
  at: number,
  mac: Buffer,
  id: number,
  error: number,
  other = NO_BYTES
): Buffer {
  const body = Buffer.concat([
    Buffer.from(algorithm, 'latin1'),
    timers(at, FUDGE_SECONDS),
    lengthOf(mac),
    mac,
    Buffer.from([id >> 8, id & 0xff, error >> 8, error & 0xff]),
    lengthOf(other),
    other
  ])
  const fixed = Buffer.alloc(10)
  fixed.writeUInt16BE(TYPE.TSIG, 0)
  fixed.writeUInt16BE(CLASS.ANY, 2)
  fixed.writeUInt16BE(body.length, 8)
  return Buffer.concat([Buffer.from(name, 'latin1'), fixed, body])
}

function appendRecord(packet: Buffer, record: Buffer): Buffer {
  const signed = Buffer.concat([packet, record])
  signed.writeUInt16BE(signed.readUInt16BE(10) + 1, 10)
  return signed
}
