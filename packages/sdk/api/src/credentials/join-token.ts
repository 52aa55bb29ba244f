/**
 * Encodes and decodes join tokens: `hmj_` and base64url of a checksum and JSON.
 *
 * A token identifies the cluster to the joining node and authorises the node to join. It is shown only once; the
 * cluster stores a hash of its secret.
 */
import { HivemindError, type Tags, tagProblem } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { sha256 } from './crypto.ts'

export interface JoinTokenText {
  readonly cluster: string
  /** Public ID of the token. */
  readonly id: string
  /** 32 random bytes, hexadecimal. */
  readonly secret: string
  /** IDs of the voters when the token was created. The joining node uses them to authenticate the cluster. */
  readonly voters: readonly string[]
  /** Wall-clock milliseconds since 1970. */
  readonly expiresAt: number
  /** Tags of the nodes that join with it; absent for none. */
  readonly tags?: Tags
}

const PREFIX = 'hmj_'
const VERSION = 1
const CHECKSUM_BYTES = 4
/** Enough for seven voters. */
const TEXT_CHARACTERS_MAX = 4_096

/** SHA-256 of the secret in hexadecimal, which the joining node sends instead of the secret. */
export const tokenProof = (secret: string): string => sha256OfHex(secret)

/** The hash of a proof, which the cluster stores. A reader of the log or a backup cannot derive a proof from it. */
export const proofHash = (proof: string): string => sha256OfHex(proof)

const sha256OfHex = (hex: string): string => sha256(Buffer.from(hex, 'hex')).toString('hex')

export function encodeJoinToken(token: JoinTokenText): string {
  const { cluster, id, secret, voters, expiresAt, tags } = token
  const more = tags === undefined ? [] : [tags]
  const json = Buffer.from(
    JSON.stringify([VERSION, cluster, id, Buffer.from(secret, 'hex').toString('base64url'), voters, expiresAt, ...more])
  )
  return PREFIX + Buffer.concat([checksum(json), json]).toString('base64url')
}

/**
 * Decode a token. White space is ignored, because pasted tokens may have line breaks.
 *
 * @throws {HivemindError} HIVE_JOIN_TOKEN_MALFORMED; the message never contains the token
 */
export function decodeJoinToken(text: string): JoinTokenText {
  const dense = text.replace(/\s+/g, '')
  if (!dense.startsWith(PREFIX)) throw malformed(`it does not start with ${PREFIX}`)
  if (dense.length > TEXT_CHARACTERS_MAX) {
    throw malformed(`it has ${dense.length} characters, more than ${TEXT_CHARACTERS_MAX}`)
  }
  const bytes = Buffer.from(dense.slice(PREFIX.length), 'base64url')
  const json = bytes.subarray(CHECKSUM_BYTES)
  if (json.length === 0 || !checksum(json).equals(bytes.subarray(0, CHECKSUM_BYTES))) {
    throw malformed('its checksum is wrong')
  }
  return parseFields(json.toString())
}

function parseFields(json: string): JoinTokenText {
  let row: unknown
  try {
    row = JSON.parse(json)
  } catch (cause) {
    throw malformed('it does not contain JSON', cause)
  }
  if (!Array.isArray(row)) throw malformed('it does not contain a list')
  const [version, cluster, id, secret, voters, expiresAt, tags] = row as readonly unknown[]
  if (version !== VERSION) throw malformed(`it has version ${String(version)}, but this release supports ${VERSION}`)
  const secretBytes = Buffer.from(typeof secret === 'string' ? secret : '', 'base64url')
  const isValid =
    typeof cluster === 'string' &&
    typeof id === 'string' &&
    secretBytes.length === 32 &&
    Number.isSafeInteger(expiresAt) &&
    Array.isArray(voters) &&
    voters.every(voter => typeof voter === 'string') &&
    (tags === undefined || areTags(tags))
  if (!isValid) throw malformed('a field is missing')
  return {
    cluster,
    id,
    secret: secretBytes.toString('hex'),
    voters: voters as string[],
    expiresAt: expiresAt as number,
    ...(tags === undefined ? {} : { tags: tags as Tags })
  }
}

const areTags = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).every(([key, text]) => typeof text === 'string' && tagProblem(key, text) === null)

const checksum = (json: Uint8Array): Buffer => sha256(json).subarray(0, CHECKSUM_BYTES)

const malformed = (why: string, cause?: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_JOIN_TOKEN_MALFORMED', `invalid join token: ${why}`), { cause })
