/** Certificates of the cluster as nginx uses them. The role `certificates` writes their resources. Pure. */
import { CERTIFICATE, type DefinitionOf, pickFields, readRows } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'


const SERVED = pickFields(CERTIFICATE, 'names', 'fingerprint', 'secret', 'expiresAt', 'account', 'source')

export interface Certificate extends Readonly<Omit<DefinitionOf<typeof SERVED>, 'source'>> {
  readonly name: string
  readonly imported: boolean
}

export interface Certificates {
  readonly certificates: readonly Certificate[]
  /** Log index of their last change, which tells the role `certificates` what nginx knows. */
  readonly certificatesIndex: number
}

export function selectCertificates (resources: readonly ResourceRow[]): Certificates {
  const certificates = readRows(SERVED, resources).map(({ row: { name }, definition: { source, ...fields } }) =>
    ({ name, ...fields, imported: source === 'imported' }))
  return {
    certificates: certificates.sort((one, other) => one.name < other.name ? -1 : 1),
    certificatesIndex: resources.filter(({ kind }) => kind === CERTIFICATE.name)
      .reduce((most, { changedIndex = 0 }) => Math.max(most, changedIndex), 0)
  }
}

/** A key and its chain in PEM, and the fingerprint of the certificate. */
export interface KeyPair { readonly fingerprint: string, readonly pem: string }

/** What nginx gets (lua/certificates.lua). */
export interface NamedCertificates {
  /** By fingerprint. */
  readonly pems: Readonly<Record<string, string>>
  /** Fingerprint, and when the certificate expires in seconds since 1970, by name. */
  readonly names: Readonly<Record<string, readonly [string, number]>>
  /** Thumbprint of the account at the CA, by name. */
  readonly accounts: Readonly<Record<string, string>>
}

/** Fingerprint of the certificate that clients get for a host; undefined if there is none. */
export const fingerprintFor = (host: string, { names }: NamedCertificates): string | undefined =>
  (names[host] ?? names[host.replace(/^[^.]+\./, '*.')])?.[0]

/** nginx stores the expiry as a signed number of 32 bits, which ends in 2038. */
const SECONDS_MAX = 2 ** 31 - 1

/** Choose a certificate for each name: a valid imported one if there is one, or else the one that expires last. */
export function chooseCertificates (
  certificates: readonly Certificate[], keys: ReadonlyMap<string, KeyPair>, nowMs: number
): NamedCertificates {
  const endOf = ({ expiresAt }: Certificate): number => Date.parse(expiresAt) || 0
  const rank = (one: Certificate): number => one.imported && endOf(one) > nowMs ? Infinity : endOf(one)
  const pems: Record<string, string> = {}
  const names: Record<string, [string, number]> = {}
  const accounts: Record<string, string> = {}
  for (const one of certificates.toSorted((one, other) => rank(one) - rank(other) || 0)) {
    for (const name of one.names) if (one.account !== '') accounts[name] = one.account
    const key = keys.get(one.secret)
    if (key === undefined) continue
    pems[key.fingerprint] = key.pem
    for (const name of one.names) names[name] = [key.fingerprint, Math.min(SECONDS_MAX, Math.floor(endOf(one) / 1_000))]
  }
  return { pems, names, accounts }
}
