/** The nonce of a Content-Security-Policy is noise, but browsers run only the scripts that repeat it. Pure. */

const ATTRIBUTE = /\snonce=["']?([^"'\s>]*)/gi
/** Some templates escape the signs of base64, such as `+` as `&#x2B;`. */
const CHARACTER_REFERENCE = /&#(x[\da-f]+|\d+);/gi

const unescaped = (value: string): string =>
  value.replace(CHARACTER_REFERENCE, (_, code: string) => String.fromCharCode(Number(`0${code}`)))

export const withoutNonces = (policy: string): string => policy.replace(/'nonce-[^']{8,}'/g, "'nonce'")

/** Whether a policy asks for nonces, and the page has one that it does not name. */
export const hasRefusedNonce = (page: string, policy = ''): boolean => policy.includes("'nonce-") &&
  [...page.matchAll(ATTRIBUTE)].some(([, value = '']) => !policy.includes(`'nonce-${unescaped(value)}'`))
