/** The resource `certificate`: its names, and what is known about it. The key is a secret. Pure. */

import { createHash } from 'node:crypto'
import { domainToASCII } from 'node:url'
import { CERTIFICATE, CERTIFICATE_KEY_PREFIX, type CertificateDefinition, readDefinition } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'

/** A certificate that was neither ordered nor imported yet. */
export const NEW: CertificateDefinition = {
  ...CERTIFICATE.schema.omit({ names: true }).parse({}),
  names: []
}

export interface Certificate extends Readonly<CertificateDefinition> {
  readonly id: string
  readonly name: string
  readonly version: number
  readonly tags: ResourceRow['tags']
  /** Log index of its last change. */
  readonly index: number
}

/** @returns the certificate, or why it cannot be used */
export function readCertificate({
  id,
  name,
  version,
  tags,
  definition,
  changedIndex = 0
}: Omit<ResourceRow, 'kind' | 'parent' | 'keys'>): Certificate | string {
  const read = readDefinition(CERTIFICATE, definition)
  if (typeof read === 'string') return read
  const wrong = read.names.find(one => nameProblem(one) !== null)
  return wrong === undefined ? { ...read, id, name, version, tags, index: changedIndex } : (nameProblem(wrong) ?? '')
}

/** Whether a certificate was ever issued or imported. It may have expired since. */
export const wasIssued = ({ fingerprint }: Pick<Certificate, 'fingerprint'>): boolean => fingerprint !== ''

/** The tag has the fingerprint, because an import by release 0.1.4 has left the stored tag in place. */
export const lacksChain = ({ fingerprint, tags }: Certificate): boolean => tags['no-chain'] === fingerprint

/** The names below which a certificate has wildcards. */
export const wildcardBases = (names: readonly string[]): readonly string[] =>
  names.filter(name => name.startsWith('*.')).map(name => name.slice(2))

/**
 * Whether a certificate was created for a wildcard route, and was never issued. That is only worth a note: many such
 * routes do without, because their DNS is elsewhere or the CA cannot see it.
 */
export const isOptionalWildcard = (certificate: CertificateDefinition): boolean =>
  certificate.automatic && !wasIssued(certificate) && wildcardBases(certificate.names).length > 0

/** After this many refusals, the hosts below a wildcard stop waiting for it. */
export const REFUSALS_MAX = 3

/** How many of the failures in a row were refusals. It is a tag, which the stored schema of any release accepts. */
export const refusalsOf = ({ failures, tags }: Pick<Certificate, 'failures' | 'tags'>): number =>
  Math.min(failures, Number(tags['refusals']) || 0)

/** The value of the tag `refused`. It has a digit for each name, because the names themselves would not fit. */
export const refusedTag = (names: readonly string[], hosts: readonly string[]): string =>
  names.map(name => (hosts.includes(name.replace(/^\*\./, '')) ? '1' : '0')).join('')

/** The names that have failed the CA's last validation. */
export const refusedNames = (one: Certificate): readonly string[] =>
  refusalsOf(one) === 0 ? [] : one.names.filter((_, at) => one.tags['refused']?.[at] === '1')

/** When its last validations have failed, the oldest first. */
export const refusalTimes = ({ tags }: Pick<Certificate, 'tags'>): readonly number[] =>
  (tags['refused-at'] ?? '')
    .split('.')
    .filter(text => /^\d{1,14}$/.test(text))
    .map(Number)

/** Whether the CA has not found a balancer behind the names of a new certificate. */
export const awaitsArrival = (one: Certificate): boolean =>
  !wasIssued(one) && refusedNames(one).length > 0 && wildcardBases(one.names).length === 0

/** @param place - the tag `dns` (`challenges/arrival.ts`) */
export const isHere = (place = ''): boolean => place.startsWith('here.')

/** Whether neither the CA nor our own lookup has seen the names of a new certificate lead here. */
export const leadsElsewhere = (one: Certificate): boolean => awaitsArrival(one) && !isHere(one.tags['dns'])

/**
 * The problem of a wildcard while nobody can tell whether it can be ordered. It is a stored format and must not change,
 * because it is written while the manifest of release 0.1.1 accepts no field for a code.
 */
export const ZONES_UNKNOWN =
  'the zones of the dns role are not known: the role has not started yet, or the cluster was ' +
  'upgraded and needs: hivemind upgrade finish'

/** Whether a certificate is not ordered again until somebody runs `certificate renew`. */
export const isGivenUp = (one: CertificateDefinition): boolean =>
  isOptionalWildcard(one) && one.failures >= REFUSALS_MAX && one.nextAt === ''

/** What a certificate is now, in a word. */
export function stateOf(certificate: Certificate, agreed: boolean, now: number): string {
  const { source, expiresAt, ordering, failures, problem } = certificate
  const isValid = wasIssued(certificate) && Date.parse(expiresAt) > now
  if (isValid && lacksChain(certificate)) return 'chain missing'
  if (isValid) return failures > 0 || problem !== '' ? 'valid, renewal fails' : 'valid'
  if (wasIssued(certificate)) return 'expired'
  if (source === 'acme' && !agreed) return 'not ordered'
  if (leadsElsewhere(certificate)) return 'needs DNS'
  return failures > 0 ? 'failed' : problem !== '' ? 'needs DNS' : ordering ? 'ordering' : 'waiting'
}

const HOST = /^(\*\.)?([a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/

/** Why a CA gives no certificate for a name; null when it may. */
export function nameProblem(name: string): string | null {
  if (name.length <= 253 && HOST.test(name)) return null
  return `"${name.slice(0, 80)}": expected a name such as shop.example.com or *.example.com`
}

/**
 * Parse a name as people type it.
 *
 * @throws {SyntaxError}
 */
export function parseHost(text: string): string {
  const [, wildcard = '', rest = ''] = /^(\*\.)?(.*)$/s.exec(text.trim().replace(/\.$/, '')) ?? []
  const name = `${wildcard}${domainToASCII(rest) || rest}`
  const problem = nameProblem(name)
  if (problem !== null) throw new SyntaxError(problem)
  return name
}

/** Whether a certificate for `name` is valid for a host: a wildcard stands for one label (RFC 9525 6.3). */
export const covers = (name: string, host: string): boolean =>
  name === host || (name.startsWith('*.') && host.slice(host.indexOf('.')) === name.slice(1) && !host.startsWith('*'))

/** Top-level names that no public CA knows (RFC 6761, RFC 6762, RFC 8375, ICANN 2024). */
const PRIVATE = /\.(test|example|invalid|localhost|local|internal|home\.arpa|lan|onion)$/
export const isPrivate = (name: string): boolean => PRIVATE.test(name)

export const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 8)
export const shortened = (text: string, length: number): string =>
  text.length <= length ? text : `${text.slice(0, length - 9)}-${digestOf(text)}`

/** The name of a resource cannot contain `*`. The underscore keeps the substitute apart from usual host names. */
const withoutStar = (host: string): string => host.replace(/^\*/, 'wildcard_')

/** Name of the resource of a certificate. */
export const certificateNameFor = (host: string): string => shortened(withoutStar(host), 127)

/** The name for a certificate that is ordered because the imported one, which has the usual name, is running out. */
export const replacementNameFor = (host: string): string => certificateNameFor(`ordered_.${withoutStar(host)}`)

/** Secrets of the role: those of a certificate, and the key of the account at the CA. */
export const ACCOUNT_SECRET = 'certificates.account'
export const EXTERNAL_ACCOUNT_SECRET = 'certificates.external-account'
export const keySecret = (name: string): string => `${CERTIFICATE_KEY_PREFIX}${shortened(name.toLowerCase(), 46)}`
export const orderSecret = (name: string): string => `certificates.order.${shortened(name.toLowerCase(), 44)}`
