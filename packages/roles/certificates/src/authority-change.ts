/**
 * Which CA a certificate is from, and what follows when the setting `directory` names another one. Pure.
 *
 * Tags of the resource say it: a cluster that began with 0.1.1 refuses new fields until all its nodes are upgraded.
 */
import { type Certificate, shortened } from './certificate.ts'
import type { Change } from './store.ts'
import { renewalTime } from './timing.ts'

/** A directory as the value of a tag. */
export const authorityTag = (directory: string): string => shortened(directory.replace(/[^\w.:/@+-]/g, '_'), 128)

export const isFrom = ({ source, fingerprint, tags }: Certificate, directory: string): boolean =>
  source === 'acme' && fingerprint !== '' && tags['ca'] === authorityTag(directory)

/** As in `acme-staging-v02.api.letsencrypt.org`, and the issuer `(STAGING) Counterfeit Cashew R10`. */
const isStaging = (text: string): boolean => /\bstaging\b/i.test(text)

const FRESH = { failures: 0, problem: '', ordering: false } as const

/**
 * The tag `ca` is the CA that has issued a certificate, and `next-ca` the one that is to replace it, or at
 * which its first order has failed.
 *
 * @returns null if nothing needs to change
 */
export function followAuthority (certificate: Certificate, directory: string): Change | null {
  const { source, fingerprint, issuer, tags: { ca, 'next-ca': next } } = certificate
  if (source !== 'acme') return null
  const present = authorityTag(directory)
  if (fingerprint === '')
    return next === undefined || next === present ? null : { ...FRESH, nextAt: '', tags: { 'next-ca': undefined } }
  // 0.1.1 did not record it. Most likely it is the present one.
  if (ca === undefined) return { tags: { ca: isStaging(issuer) === isStaging(directory) ? present : 'unknown' } }
  // A trial at a staging CA must not replace the certificates that clients trust.
  if (ca !== present && !isStaging(directory))
    return next === present ? null : { ...FRESH, nextAt: '', tags: { 'next-ca': present } }
  if (next === undefined) return null
  // The change was taken back.
  return { ...FRESH, nextAt: new Date(renewalTime(certificate)).toISOString(), tags: { 'next-ca': undefined } }
}
