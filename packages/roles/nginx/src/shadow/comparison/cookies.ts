/** Compares the cookies that two answers set (RFC 6265, 4.1): their names, attributes, and values. Pure. */
import { type Alike, type Differences, note } from './differences.ts'
import { haveSimilarLengths } from './shapes.ts'

/** A value of this length may be a session, which each side makes for itself. Only its length is compared. */
export const SESSION_LENGTH = 6
/** A cookie may carry the rest of a lifetime, which the two sides compute at different moments. */
const LIFETIME_VARIES_BY = 0.05

interface Cookie {
  readonly value: string
  readonly attributes: ReadonlyMap<string, string>
}

function pairOf(text: string): readonly [name: string, value: string] {
  const [name = '', ...value] = text.split('=')
  return [name.trim(), value.join('=').trim()]
}

/** @param lines - the values of `Set-Cookie` @returns the cookies by their names */
export const readCookies = (lines: readonly string[]): ReadonlyMap<string, Cookie> =>
  new Map(
    lines.map(line => {
      const [[name, value] = ['', ''], ...rest] = line
        .split(';')
        .filter(part => part.trim() !== '')
        .map(pairOf)
      const attributes = new Map(rest.map(([key, text]) => [key.toLowerCase(), text]))
      // Browsers ignore the date if there is a lifetime.
      if (attributes.has('max-age')) attributes.delete('expires')
      return [name, { value, attributes }]
    })
  )

function isSameAttribute(name: string, old: string | undefined, own: string | undefined, alike: Alike): boolean {
  if (old === own || old === undefined || own === undefined || name === 'path') return old === own
  if (name === 'max-age') return Math.abs(Number(old) - Number(own)) <= LIFETIME_VARIES_BY * Number(old)
  if (name === 'expires') return alike(new Date(old).toJSON() ?? old, new Date(own).toJSON() ?? own)
  return old.toLowerCase() === own.toLowerCase()
}

const attributesText = ({ attributes }: Cookie): string =>
  [...attributes].map(([name, value]) => (value === '' ? name : `${name}=${value}`)).join('; ')

/**
 * The cookies by their field in the report. IDs in their names are masked: they differ between the sides, and are
 * private.
 */
const byField = (lines: readonly string[]): ReadonlyMap<string, Cookie> =>
  new Map(
    [...readCookies(lines)].map(([name, cookie]) => [
      `(cookie ${name.replace(/[^._-]+/g, part => (/^[a-z]{1,20}\d?$/i.test(part) ? part : '*'))})`,
      cookie
    ])
  )

/** Add the differences between the cookies to `found`. A value that may be a session is never included. */
export function compareCookies(
  old: readonly string[],
  candidate: readonly string[],
  alike: Alike,
  found: Differences
): void {
  const ofOld = byField(old)
  const ofCandidate = byField(candidate)
  for (const field of ofCandidate.keys()) if (!ofOld.has(field)) note(found, `${field} (added)`, '(none)', '(set)')
  for (const [field, one] of ofOld) {
    const other = ofCandidate.get(field)
    if (other === undefined) {
      note(found, `${field} (missing)`, '(set)', '(none)')
      continue
    }
    const names = [...one.attributes.keys(), ...other.attributes.keys()]
    if (!names.every(name => isSameAttribute(name, one.attributes.get(name), other.attributes.get(name), alike)))
      note(found, `${field} (attributes)`, attributesText(one), attributesText(other))
    const value = one.value
    const own = other.value
    if (Math.max(value.length, own.length) < SESSION_LENGTH) {
      if (value !== own) note(found, field, value, own)
    } else if (!haveSimilarLengths(value, own))
      note(found, `${field} (length)`, `${value.length} characters`, `${own.length} characters`)
  }
}
