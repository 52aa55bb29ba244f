/**
 * Protection against server-side request forgery. Routes, shadows and ssh forwards of operators and users must not lead
 * to these addresses unless an admin permits it, because what listens there trusts everybody who reaches it. The code
 * that connects checks the address to which a name has resolved. Pure.
 */

import { type AddressRange, containsRange, parseRange, throughNat64 } from '../address-range.ts'
import { ADMIN_ONLY_TAG } from '../guests/admin-only.ts'
import { APPLICATION_TAG, GUEST_KINDS } from '../guests/replica.ts'

export interface AdminNetwork {
  readonly subnet: string
  readonly application: string
}

interface Row {
  readonly kind: string
  readonly definition: Readonly<Record<string, unknown>>
  readonly tags: Readonly<Record<string, string>>
}

/** Only `isolated` networks count. Operators cannot write those, so they can neither set nor remove the tag. */
export const adminNetworksIn = (rows: readonly Row[]): readonly AdminNetwork[] =>
  rows
    .filter(
      ({ kind, definition, tags }) =>
        kind === GUEST_KINDS.network && definition['isolated'] === true && ADMIN_ONLY_TAG in tags
    )
    .map(({ definition, tags }) => ({ subnet: String(definition['subnet']), application: tags[APPLICATION_TAG] ?? '' }))
    .sort((one, other) => (one.subnet < other.subnet ? -1 : 1))

export interface ClosedRange {
  /** `local`: the machine that connects, or its link. */
  readonly kind: 'local' | 'metadata' | 'application'
  /** Completes "the address is ...". */
  readonly what: string
  readonly range: AddressRange | null
}

const closed = (kind: ClosedRange['kind'], what: string, ranges: readonly string[]): readonly ClosedRange[] =>
  ranges.map(text => ({ kind, what, range: parseRange(text) }))

const LINK_LOCAL = '169.254.0.0/16'
/** The metadata services of Alibaba, Azure and Oracle, which are not link-local. */
const METADATA = ['100.100.100.200/32', '168.63.129.16/32', '192.0.0.192/32']

const ALWAYS: readonly ClosedRange[] = [
  // A connection to the unspecified address arrives at loopback.
  ...closed('local', 'a loopback address', ['127.0.0.0/8', '0.0.0.0/8', '::/127']),
  ...closed('local', 'a link-local address', [LINK_LOCAL, 'fe80::/10']),
  ...closed('metadata', 'the metadata service of a cloud', [
    ...METADATA,
    ...[LINK_LOCAL, ...METADATA].map(throughNat64),
    'fd00:ec2::254',
    'fd20:ce::254'
  ])
]

export const closedRanges = (networks: readonly AdminNetwork[]): readonly ClosedRange[] => [
  ...ALWAYS,
  ...networks.flatMap(({ subnet, application }) =>
    closed('application', `in a network of the admin-only application ${application}`, [subnet])
  )
]

/** The closed range that contains an address, or all of a range; undefined for others, and for names. */
export function closedRangeOf(address: string, networks: readonly AdminNetwork[] = []): ClosedRange | undefined {
  const wanted = parseRange(address)
  return closedRanges(networks).find(({ range }) => containsRange(range, wanted))
}
