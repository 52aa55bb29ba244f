/** Certificates of the cluster as nginx uses them. The role `certificates` writes their resources. Pure. */
import { CERTIFICATE, type DefinitionOf, pickFields, readRows } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'

const SERVED = pickFields(
  CERTIFICATE,
  'names',
  'fingerprint',
  'secret',
  'issuer',
  'issuedAt',
  'expiresAt',
  'account',
  'source'
)

export interface Certificate extends Readonly<Omit<DefinitionOf<typeof SERVED>, 'source'>> {
  readonly name: string
  readonly imported: boolean
  /** Of its resource. */
  readonly version?: number
}

export interface Certificates {
  readonly certificates: readonly Certificate[]
  /** Log index of their last change, which tells the role `certificates` what nginx knows. */
  readonly certificatesIndex: number
}

export function selectCertificates(resources: readonly ResourceRow[]): Certificates {
  const certificates = readRows(SERVED, resources).map(({ row, definition: { source, ...fields } }) => ({
    name: row.name,
    version: row.version,
    ...fields,
    imported: source === 'imported'
  }))
  return {
    certificates: certificates.sort((one, other) => (one.name < other.name ? -1 : 1)),
    certificatesIndex: resources
      .filter(({ kind }) => kind === CERTIFICATE.name)
      .reduce((most, { changedIndex = 0 }) => Math.max(most, changedIndex), 0)
  }
}

/** A key and its chain in PEM, and the fingerprint of the certificate. */
export interface KeyPair {
  readonly fingerprint: string
  readonly pem: string
  /** Of the resource when the pair was read. Release 0.1.4 did not save it. */
  readonly version?: number | undefined
}

/** An import may bring another chain for the same certificate. */
export const isCurrent = (pair: KeyPair | undefined, { fingerprint, imported, version }: Certificate): boolean =>
  pair?.fingerprint === fingerprint && (!imported || pair.version === version)

/** What nginx gets (lua/certificates.lua). */
export interface NamedCertificates {
  /** By fingerprint. */
  readonly pems: Readonly<Record<string, string>>
  /** Fingerprint, and when the certificate expires in seconds since 1970, by name. */
  readonly names: Readonly<Record<string, readonly [string, number]>>
  /** Thumbprint of the account at the CA, by name. */
  readonly accounts: Readonly<Record<string, string>>
}

const wildcardFor = (host: string): string => host.replace(/^[^.]+\./, '*.')

/** Fingerprint of the certificate that clients get for a host; undefined if there is none. */
export const fingerprintFor = (host: string, { names }: NamedCertificates): string | undefined =>
  (names[host] ?? names[wildcardFor(host)])?.[0]

/** nginx stores the expiry as a signed number of 32 bits, which ends in 2038. */
const SECONDS_MAX = 2 ** 31 - 1

/** A certificate yields to one that lasts longer in this last part of its lifetime, when a renewal is long overdue. */
const ENDING_SHARE = 1 / 6
const ENDING_MS_MAX = 14 * 86_400_000

function datesOf({ issuedAt, expiresAt }: Certificate): Readonly<Record<'start' | 'ending' | 'end', number>> {
  const start = Date.parse(issuedAt) || 0
  const end = Date.parse(expiresAt) || 0
  return { start, ending: end - Math.min(ENDING_MS_MAX, Math.round((end - start) * ENDING_SHARE)), end }
}

/** From the worst to the best. No client trusts the certificate of a staging CA. */
const RANK = { invalid: 0, staging: 1, ending: 2, ordered: 3, imported: 4 } as const

function rankOf(certificate: Certificate, nowMs: number): number {
  const { start, ending, end } = datesOf(certificate)
  if (nowMs < start || nowMs >= end) return RANK.invalid
  if (!certificate.imported && /\bstaging\b/i.test(certificate.issuer)) return RANK.staging
  if (nowMs >= ending) return RANK.ending
  return certificate.imported ? RANK.imported : RANK.ordered
}

/** When the time alone may next change the result of `chooseCertificates`; Infinity for never. */
export const nextChoiceTime = (certificates: readonly Certificate[], nowMs: number): number =>
  certificates
    .flatMap(one => Object.values(datesOf(one)))
    .reduce((next, at) => (at > nowMs && at < next ? at : next), Infinity)

interface Candidate {
  readonly rank: number
  readonly end: number
  readonly fingerprint: string
}

/** Imported certificates in good standing are equal, so their order by name decides. */
const compare = (one: Candidate, other: Candidate): number =>
  one.rank - other.rank || (one.rank === RANK.imported ? 0 : one.end - other.end)

/**
 * Choose for each name the certificate of the best rank, and of those the one that expires last. A wildcard competes
 * for a name only if the name's own certificate is about to end, or worse.
 */
export function chooseCertificates(
  certificates: readonly Certificate[],
  keys: ReadonlyMap<string, KeyPair>,
  nowMs: number
): NamedCertificates {
  const pems: Record<string, string> = {}
  const accounts: Record<string, string> = {}
  const best = new Map<string, Candidate>()
  for (const one of certificates.map(one => ({ ...one, ...datesOf(one), rank: rankOf(one, nowMs) })).sort(compare)) {
    for (const name of one.names) if (one.account !== '') accounts[name] = one.account
    const key = keys.get(one.secret)
    if (key === undefined) continue
    pems[key.fingerprint] = key.pem
    for (const name of one.names) best.set(name, { ...one, fingerprint: key.fingerprint })
  }
  const names = [...best].map(([name, own]) => {
    const wildcard = best.get(wildcardFor(name)) ?? own
    const { fingerprint, end } = own.rank <= RANK.ending && compare(wildcard, own) > 0 ? wildcard : own
    return [name, [fingerprint, Math.min(SECONDS_MAX, Math.floor(end / 1_000))]] as const
  })
  return { pems, names: Object.fromEntries(names), accounts }
}
