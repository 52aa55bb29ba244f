/** Calendar months in UTC, written as `2030-01`, for the histories of traffic and of spending. Pure. */

/** How many months before the present one a history has. */
export const MONTHS_KEPT = 24

export const MONTH_PATTERN = /^\d{4}-(0[1-9]|1[0-2])$/

export const monthOf = (ms: number): string => new Date(ms).toISOString().slice(0, 7)

export function addMonths(month: string, count: number): string {
  const date = new Date(month)
  return monthOf(date.setUTCMonth(date.getUTCMonth() + count))
}

export const previousMonth = (now: number): string => addMonths(monthOf(now), -1)
export const oldestKeptMonth = (now: number): string => addMonths(monthOf(now), -MONTHS_KEPT)

/** The months from `first` on that have ended and are still kept, in order. */
export function pastMonths(first: string, now: number): readonly string[] {
  const months = [] as string[]
  const oldest = oldestKeptMonth(now)
  for (let month = previousMonth(now); month >= first && month >= oldest; month = addMonths(month, -1))
    months.unshift(month)
  return months
}
