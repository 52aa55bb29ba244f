/**
 * Certificates that prove a node's identity: self-signed, for a key that lives as long as the process, with an
 * extension in which the identity key signs that key. Source: libp2p TLS specification 1.0.0.
 *
 * All cryptography is OpenSSL's: keys, signatures, and parsing the certificate. Only the extension, which Node does not
 * expose, is read here. `@libp2p/tls` can do all of it, but takes 200 ms of processor time and 6 MB to load.
 *
 * A mistake here would let a stranger pass as a member, so a test changes each bit of a certificate.
 */
import { generateKeyPair, randomBytes, sign, X509Certificate } from 'node:crypto'
import { promisify } from 'node:util'
import { publicKeyFromProtobuf, publicKeyToProtobuf } from '@libp2p/crypto/keys'
import { InvalidCryptoExchangeError, type PeerId, type PrivateKey, UnexpectedPeerError } from '@libp2p/interface'
import { peerIdFromPublicKey } from '@libp2p/peer-id'
import {
  type BaseBlock,
  BitString,
  Constructed,
  Boolean as Flag,
  fromBER,
  GeneralizedTime,
  Integer,
  ObjectIdentifier,
  OctetString,
  Sequence,
  UTCTime
} from 'asn1js'

/** PEM texts for `node:tls`. */
export interface Certificate {
  readonly cert: string
  readonly key: string
}

const PEER_KEY = '1.3.6.1.4.1.53594.1.1'
const ECDSA_SHA256 = '1.2.840.10045.4.3.2'
/** Tags of fields in a certificate's body (RFC 5280, 4.1). */
const VERSION = 0
const EXTENSIONS = 3
/** Separates this signature from all others that the identity key makes. */
const SIGNED_PREFIX = Buffer.from('libp2p-tls-handshake:')
/**
 * The key ends with the process, so its certificate needs no other end. A validity around the present time would cut
 * off a node whose clock is wrong when it starts, even after the clock is corrected. The year 9999 means no end (RFC
 * 5280, 4.1.2.5).
 */
const VALID_FROM_MS = 0
const VALID_UNTIL_MS = Date.UTC(9999, 11, 31, 23, 59, 59)
const SERIAL_BYTES = 8

const newKeyPair = promisify(generateKeyPair)

/** Create a key pair, and a certificate that binds it to an identity key. */
export async function createCertificate(owner: PrivateKey): Promise<Certificate> {
  const { publicKey, privateKey } = await newKeyPair('ec', { namedCurve: 'P-256' })
  const subjectKey = publicKey.export({ type: 'spki', format: 'der' })
  const proof = sequence(
    octets(publicKeyToProtobuf(owner.publicKey)),
    octets(await owner.sign(signedBytes(subjectKey)))
  )
  const extension = sequence(
    new ObjectIdentifier({ value: PEER_KEY }),
    new Flag({ value: true }),
    octets(bytesOf(proof))
  )
  const algorithm = sequence(new ObjectIdentifier({ value: ECDSA_SHA256 }))
  const body = sequence(
    tagged(VERSION, new Integer({ value: 2 })), // Version 3 has the value 2.
    new Integer({ valueHex: serialNumber() }),
    algorithm,
    sequence(), // No issuer.
    sequence(timeOf(VALID_FROM_MS), timeOf(VALID_UNTIL_MS)),
    sequence(),
    parse(subjectKey),
    tagged(EXTENSIONS, sequence(extension))
  )
  const signature = new BitString({ valueHex: sign('sha256', bytesOf(body), privateKey) })
  const cert = pemOf(bytesOf(sequence(body, algorithm, signature)))
  return { cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string }
}

const sequence = (...value: BaseBlock[]): Sequence => new Sequence({ value })
const octets = (valueHex: Uint8Array): OctetString => new OctetString({ valueHex })
const tagged = (tagNumber: number, content: BaseBlock): Constructed =>
  new Constructed({ idBlock: { tagClass: 3, tagNumber }, value: [content] })
const bytesOf = (block: BaseBlock): Uint8Array => new Uint8Array(block.toBER())

/** Positive and of fixed length: the highest bit is clear and the next one set. */
function serialNumber(): Uint8Array {
  const bytes = randomBytes(SERIAL_BYTES)
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40
  return bytes
}

/** Years before 2050 have two digits, later ones four (RFC 5280, 4.1.2.5). */
function timeOf(ms: number): UTCTime | GeneralizedTime {
  const valueDate = new Date(ms)
  return valueDate.getUTCFullYear() < 2050 ? new UTCTime({ valueDate }) : new GeneralizedTime({ valueDate })
}

function pemOf(bytes: Uint8Array): string {
  const lines =
    Buffer.from(bytes)
      .toString('base64')
      .match(/.{1,64}/g) ?? []
  return ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n')
}

const signedBytes = (subjectKey: Uint8Array): Uint8Array => Buffer.concat([SIGNED_PREFIX, subjectKey])

/**
 * Verify the certificate that a peer presented in the handshake.
 *
 * @param expected - the only peer to accept; any peer if undefined
 * @returns the peer that it belongs to
 * @throws {InvalidCryptoExchangeError} when it is invalid
 * @throws {UnexpectedPeerError} when it belongs to another peer
 */
export async function verifyCertificate(raw: Uint8Array, expected?: PeerId): Promise<PeerId> {
  const owner = await ownerOf(raw)
  if (expected?.equals(owner) === false) throw new UnexpectedPeerError(`expected ${expected}, found ${owner}`)
  return owner
}

async function ownerOf(raw: Uint8Array): Promise<PeerId> {
  try {
    const certificate = new X509Certificate(raw)
    checkValidity(certificate)
    const { publicKey, signature } = identityExtension(raw)
    const key = publicKeyFromProtobuf(publicKey)
    // The key as OpenSSL reads it, since the handshake used that one. Parsing it ourselves could give another key.
    const subjectKey = certificate.publicKey.export({ type: 'spki', format: 'der' })
    if (await key.verify(signedBytes(subjectKey), signature)) return peerIdFromPublicKey(key)
  } catch (error) {
    throw new InvalidCryptoExchangeError(`invalid certificate: ${(error as Error).message}`)
  }
  throw new InvalidCryptoExchangeError('invalid certificate: the identity key did not sign its key')
}

function checkValidity(certificate: X509Certificate): void {
  const { validFromDate, validToDate, issuer, subject, publicKey } = certificate
  const now = Date.now()
  if (!(validFromDate.getTime() <= now && now <= validToDate.getTime()))
    throw new Error(`it is valid from ${validFromDate.toISOString()} to ${validToDate.toISOString()}`)
  if (issuer !== subject || !certificate.verify(publicKey)) throw new Error('it is not self-signed')
}

interface IdentityExtension {
  readonly publicKey: Uint8Array
  readonly signature: Uint8Array
}

/** Find the extension with the identity key and its signature. */
function identityExtension(raw: Uint8Array): IdentityExtension {
  const [body] = childrenOf(parse(raw))
  const isExtensions = ({ idBlock }: BaseBlock): boolean => idBlock.tagClass === 3 && idBlock.tagNumber === EXTENSIONS
  const extensions = childrenOf(body).filter(isExtensions)
  const found = childrenOf(only(childrenOf(only(extensions)))).map(extensionOf)
  const ours = found.filter(({ id }) => id === PEER_KEY)
  const unknown = found.find(extension => extension.critical && !ours.includes(extension))
  if (unknown !== undefined) throw new Error(`unknown critical extension ${unknown.id}`)
  const [publicKey, signature, ...more] = childrenOf(parse(only(ours).value))
  if (more.length > 0) throw new Error('extra values in the identity extension')
  return { publicKey: octetsOf(publicKey), signature: octetsOf(signature) }
}

interface Extension {
  readonly id: string
  readonly critical: boolean
  readonly value: Uint8Array
}

function extensionOf(block: BaseBlock): Extension {
  const [id, ...fields] = childrenOf(block)
  if (!(id instanceof ObjectIdentifier)) throw new Error('an extension without an identifier')
  const [value, flag] = fields.toReversed()
  return { id: id.getValue(), critical: flag instanceof Flag && flag.getValue(), value: octetsOf(value) }
}

/** Parse all of the bytes as one ASN.1 value. */
function parse(bytes: Uint8Array): BaseBlock {
  const { offset, result } = fromBER(bytes)
  if (offset !== bytes.byteLength) throw new Error(`not one ASN.1 value: ${result.error}`)
  return result
}

function childrenOf(block: BaseBlock | undefined): readonly BaseBlock[] {
  if (block instanceof Constructed) return block.valueBlock.value
  throw new Error(`found ${block?.constructor.name ?? 'nothing'}, expected a sequence`)
}

function octetsOf(block: BaseBlock | undefined): Uint8Array {
  if (block instanceof OctetString) return new Uint8Array(block.getValue())
  throw new Error(`found ${block?.constructor.name ?? 'nothing'}, expected an octet string`)
}

function only<Value>(values: readonly Value[]): Value {
  const [first] = values
  if (first === undefined || values.length > 1) throw new Error(`found ${values.length} values, expected one`)
  return first
}
