/** Reads the usage that a proxy publishes. A proxy may be compromised, so its reports are validated. Pure. */
import type { FeedRow } from '@hivemind/role'
import * as z from 'zod'
import { periodStarts, type UserBytes, usageFact } from '../../shared/accounting.ts'
import type { DailyBytes, OwnPeriods, Period } from '../../shared/quota.ts'

type Facts = FeedRow['facts']

const userBytes = z.object({ bytes: z.number().min(0), days: z.record(z.iso.date(), z.number().min(0)) })
/** Facts that have not changed are the same objects in the next report, and are not validated again. */
const validFacts = new WeakSet<object>()

function usageIn(fact: unknown): UserBytes | undefined {
  if (typeof fact !== 'object' || fact === null) return undefined
  if (!validFacts.has(fact) && userBytes.safeParse(fact).success) validFacts.add(fact)
  return validFacts.has(fact) ? (fact as UserBytes) : undefined
}

export function publishedBy({ facts }: Pick<FeedRow, 'facts'>, name: string): UserBytes | undefined {
  const fact = usageFact(name)
  return Object.hasOwn(facts, fact) ? usageIn(facts[fact]) : undefined
}

/** The names that a report may have usage for. */
export const namesIn = ({ facts }: Pick<FeedRow, 'facts'>): readonly string[] =>
  Object.keys(facts).map(fact => (fact.startsWith('user/') ? fact.slice('user/'.length) : fact))

const daysIn = (fact: unknown): DailyBytes => usageIn(fact)?.days ?? {}

export function largestMonth(fact: unknown): number {
  const months = new Map<string, number>()
  for (const [day, bytes] of Object.entries(daysIn(fact)))
    months.set(day.slice(0, 7), (months.get(day.slice(0, 7)) ?? 0) + bytes)
  return Math.max(0, ...months.values())
}

/** The bytes that a report adds to an earlier one, on the days that a quota can still ask for. */
export function growthOf(before: Facts, facts: Facts, now: number, periods: OwnPeriods): number {
  const firstDayOf = (period?: Period): string => periodStarts(now, period)[0] ?? ''
  const firstDays = new Map([...new Set(periods.values())].map(period => [period, firstDayOf(period)]))
  const byFact = new Map([...periods].map(([user, period]) => [usageFact(user), firstDays.get(period)]))
  const usualFirstDay = firstDayOf()
  const bytesOf = (name: string, fact: unknown): number => {
    const first = byFact.get(name) ?? usualFirstDay
    return Object.entries(daysIn(fact)).reduce((sum, [day, bytes]) => (day >= first ? sum + bytes : sum), 0)
  }
  return Object.entries(facts)
    .filter(([name, fact]) => fact !== before[name])
    .reduce((sum, [name, fact]) => sum + Math.max(0, bytesOf(name, fact) - bytesOf(name, before[name])), 0)
}
