/** The header `Retry-After`, which has seconds or a date (RFC 9110 10.2.3). Pure. */

/** @returns undefined if the header is missing or invalid */
export function retryAfterMs(header: unknown, now = Date.now()): number | undefined {
  const text = String(header ?? '')
  const ms = /^\d{1,9}$/.test(text) ? Number(text) * 1_000 : Date.parse(text) - now
  return Number.isNaN(ms) ? undefined : Math.max(0, ms)
}
