/** `hivemind route lift-limits`: no rate limit until a given time, such as for a load test. It ends by itself. */
import { type CommandInput, defineAsk, parseDuration } from '@hivemind/role'
import * as z from 'zod'
import { findRow, type RouteAsks, readInput, routeOption } from './lookup.ts'

const LONGEST_MS = 7 * 86_400_000
/** A time without a zone is in UTC. */
const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d)?)\s?(Z|UTC|[+-]\d\d:\d\d)?$/

/**
 * Parse `1h`, `in 1 hour`, `2030-01-31 18:00` or `now`. Pure.
 *
 * @returns milliseconds since 1970
 * @throws {SyntaxError}
 */
export function parseUntil(text: string, nowMs: number): number {
  const given = text.trim()
  if (given === 'now') return nowMs
  const [, date, time, zone = 'Z'] = TIME.exec(given) ?? []
  const untilMs =
    date === undefined ? nowMs + durationOf(given) : Date.parse(`${date}T${time}${zone === 'UTC' ? 'Z' : zone}`)
  if (untilMs >= nowMs && untilMs <= nowMs + LONGEST_MS) return untilMs
  throw new SyntaxError(`until "${given.slice(0, 80)}": expected a time within the next 7 days`)
}

function durationOf(text: string): number {
  try {
    return parseDuration(text.replace(/^in\s+/, ''))
  } catch (error) {
    throw new SyntaxError(`until: expected a time such as 2030-01-31 18:00, or ${(error as Error).message}`)
  }
}

export const liftAsks: RouteAsks = {
  'route-lift-limits': defineAsk(
    z.strictObject({
      route: routeOption,
      until: z.string().max(80).describe('When to restore the limits, such as 1h, 2030-01-31 18:00 or now.'),
      reason: z.string().max(200).describe('Shown in route show.')
    }),
    async ({ route, until, reason }, { resources, view }) => {
      const limitsLiftedUntil = new Date(readInput(() => parseUntil(until, Date.now()))).toISOString()
      const {
        id,
        name,
        definition: { rate }
      } = await findRow(route, { resources, view })
      if (!rate) throw new Error(`route ${name} has no rate limit; nothing was changed`)
      await resources.change({ id }, ({ definition }) => ({
        definition: { ...definition, limitsLiftedUntil, limitsLiftedFor: reason }
      }))
      return { name, rate, until: limitsLiftedUntil, reason }
    },
    { needs: 'operator', dryRun: true, audit: ({ route }) => route }
  )
}

export const liftCommands: Readonly<Record<string, CommandInput>> = {
  'route lift-limits': {
    about: 'Lift the rate limit of a route until a given time, such as for a load test.',
    arguments: ['route'],
    columns: ['name', 'rate', 'until', 'reason'],
    examples: [
      'hivemind route lift-limits api.example.com --until "in 1 hour" --reason "load test"',
      'hivemind route lift-limits api.example.com --until now --reason "the test has ended"'
    ]
  }
}
