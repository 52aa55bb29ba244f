/** The advertised addresses of a member, signed by it (proto/whereabouts.proto), and the bytes that are signed. */
import type { AdvertisedAddresses, SignedAddresses } from '@hivemind/kernel'
import { BOOTS_MAX } from '@hivemind/swim'
import { BOUNDS } from '../bounds.ts'
import { cluster, count, fixedBytes, node, required, text } from '../fields.ts'
import { hivemind } from '../generated/messages.js'
import { encodedBytes } from '../protobuf.ts'
import { addresses } from './digest.ts'

/** Separates signatures of advertised addresses from all others. */
const DOMAIN = new TextEncoder().encode('hivemind whereabouts 1\n')

/**
 * The bytes to sign. Two values have the same bytes only if they are equal.
 *
 * @throws {HivemindError} HIVE_WIRE_TOO_LARGE
 */
export function advertisedAddressBytes(advertised: AdvertisedAddresses): Uint8Array {
  const writer = hivemind.Whereabouts.encode(fromAdvertised(advertised))
  const body = encodedBytes('advertised addresses', writer, BOUNDS.joinReplyBytesMax)
  const bytes = new Uint8Array(DOMAIN.length + body.length)
  bytes.set(DOMAIN)
  bytes.set(body, DOMAIN.length)
  return bytes
}

const fromAdvertised = (advertised: AdvertisedAddresses): hivemind.Whereabouts.$Properties => ({
  ...advertised,
  addresses: [...advertised.addresses]
})

export const fromSignedAddress = ({
  advertised,
  signature
}: SignedAddresses): hivemind.SignedWhereabouts.$Properties => ({ whereabouts: fromAdvertised(advertised), signature })

/** @throws {HivemindError} HIVE_WIRE_* */
export const toSignedAddress = (raw: hivemind.SignedWhereabouts.$Properties): SignedAddresses => ({
  advertised: toAdvertised(required(raw.whereabouts, 'advertised addresses')),
  signature: fixedBytes(raw.signature, 'signature', BOUNDS.signatureBytes)
})

const toAdvertised = (raw: hivemind.Whereabouts.$Properties): AdvertisedAddresses => ({
  cluster: cluster(raw.cluster, 'cluster'),
  member: node(raw.member, 'member'),
  boot: count(raw.boot, 'boot', BOOTS_MAX - 1),
  addresses: addresses(raw.addresses),
  version: text(raw.version, 'version', BOUNDS.versionBytesMax)
})
