/** Warnings about settings of a pool that are valid, but probably a mistake. Pure. */

import { warningLine } from '@hivemind/contracts'
import type { Pool } from '../pool.ts'
import { amountText } from '../spending.ts'
import { warningOf } from './warning-types.ts'

/** Times are measured in steps of 5 %, and vary by more than that on an idle machine. */
const MULTIPLIER_LOW = 1.3
const MULTIPLIER_HIGH = 10

/** @param baselineMs - the longest of its routes; null while none is known */
export function targetWarnings(
  { service, waitMultiplier, ceilingMs = 0 }: Pool,
  baselineMs: number | null
): readonly string[] {
  if (service === '') return []
  const low = 'response times vary that much without any load, so the pool may buy machines that do not help'
  const slow = baselineMs === null ? '' : ` (${Math.round(baselineMs * waitMultiplier)} ms)`
  return [
    ...(waitMultiplier < MULTIPLIER_LOW ? [`--wait-multiplier is only ${waitMultiplier}: ${low}; 2 is usual`] : []),
    ...(waitMultiplier > MULTIPLIER_HIGH && ceilingMs === 0
      ? [
          `requests may take ${waitMultiplier} times as long${slow} before the pool grows; ` +
            'lower --wait-multiplier, or set a --ceiling'
        ]
      : []),
    ...(ceilingMs > 0 && baselineMs !== null && ceilingMs < baselineMs * MULTIPLIER_LOW
      ? [`--ceiling is ${ceilingMs} ms, but a route takes ${baselineMs} ms without any load: machines will not help`]
      : [])
  ].map(text => warningLine(warningOf('pool-settings', text)))
}

/** @param total - the budget of all pools @param price - of a machine; null while it is not known */
export function budgetWarnings({ budget, minimum }: Pool, total: number, price: number | null): readonly string[] {
  if (price === null) return []
  const least = Math.max(1, minimum)
  return (
    [
      [budget, 'its budget'],
      [total, 'the budget of all pools']
    ] as const
  )
    .filter(([cents]) => cents > 0 && cents < least * price)
    .map(([cents, which]) =>
      warningLine(
        warningOf(
          'pool-settings',
          `${which}, ${amountText(cents)} a month, cannot pay for ` +
            `${cents < price ? 'one machine' : `the minimum of ${least} machines`} at ${amountText(price)}`
        )
      )
    )
}
