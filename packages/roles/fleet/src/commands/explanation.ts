/** `hivemind pool list --explain`: each number behind the decisions of a pool, and where it comes from. Pure. */

import { isDoubted } from '../demand/capacity.ts'
import type { DemandMeter } from '../demand/demand-meter.ts'
import { isBetter } from '../demand/forecast.ts'
import { CPU_PERCENT } from '../policy/cpu-policy.ts'
import type { Inputs } from '../policy/decision-log.ts'
import {
  GROW_AT,
  METHOD_TEXTS,
  SHRINK_AT,
  SHRINK_AT_OF_SLOW_LOAD,
  targetMsOf,
  type Waits
} from '../policy/wait-policy.ts'
import { followsConnections, hasService, POOLS, type Pool } from '../pool.ts'
import { START_MS } from '../reports/service-load.ts'
import { amountText } from '../spending.ts'

export interface ExplainedNumber {
  readonly name: string
  /** Null for none. */
  readonly value: number | null
  readonly unit: string
  /** The log does not say whether a user typed the default value, so such a value counts as `default`. */
  readonly origin: 'measured' | 'set' | 'default'
  readonly remark: string
}

export interface Measurements {
  readonly inputs: Inputs
  readonly meter: DemandMeter
  /** Null while no machine has started. */
  readonly startMs: number | null
}

const RATE = 'requests/s'
const { shape } = POOLS.schema

const number = (
  origin: ExplainedNumber['origin'],
  name: string,
  value: number | null,
  unit = '',
  remark = ''
): ExplainedNumber => ({ name, value, unit, origin, remark })

type Setting = { [Field in keyof Pool]-?: Pool[Field] extends number ? Field : never }[keyof Pool]
const setting = (pool: Pool, field: Setting, name: string, unit = ''): ExplainedNumber =>
  number(shape[field].safeParse(undefined).data === pool[field] ? 'default' : 'set', name, pool[field], unit)
const optional = (name: string, value: number | undefined, unit = ''): ExplainedNumber =>
  value ? number('set', name, value, unit) : number('default', name, null)
const money = (cents: number): number => Number(amountText(cents))

export function explain(pool: Pool, measured: Measurements): readonly ExplainedNumber[] {
  const { price } = measured.inputs.policy
  return [
    ...(hasService(pool) ? serviceNumbers(pool, measured) : ownNumbers(pool, measured.inputs)),
    setting(pool, 'idleSeconds', 'idle', 's'),
    setting(pool, 'minimum', 'minimum'),
    setting(pool, 'maximum', 'maximum'),
    optional('spares', pool.spares),
    optional('budget', money(pool.budget), 'a month'),
    pool.price > 0
      ? number('set', 'price', money(price), 'a month')
      : number('measured', 'price', price === 0 ? null : money(price), 'a month', "from the provider's price list")
  ]
}

function ownNumbers(pool: Pool, { machines }: Inputs): readonly ExplainedNumber[] {
  const reports = machines.flatMap(({ statistic }) => (typeof statistic === 'string' ? [] : [statistic]))
  const sum = (field: 'active' | 'capacity' | 'cpuPercent'): number =>
    reports.reduce((all, report) => all + (report[field] ?? 0), 0)
  if (followsConnections(pool)) {
    return [
      number('measured', 'load', sum('active'), 'connections'),
      number('measured', 'capacity', sum('capacity'), 'connections', 'as reported by the machines'),
      setting(pool, 'connections', 'connections'),
      setting(pool, 'freeLow', 'free-low'),
      setting(pool, 'freeHigh', 'free-high')
    ]
  }
  return pool.scaleBy === 'none'
    ? []
    : [
        number('measured', 'load', reports.length === 0 ? null : Math.round(sum('cpuPercent') / reports.length), '%'),
        number(pool.cpuPercent === undefined ? 'default' : 'set', 'cpu-percent', pool.cpuPercent ?? CPU_PERCENT, '%')
      ]
}

function serviceNumbers(pool: Pool, measured: Measurements): readonly ExplainedNumber[] {
  const {
    inputs: { waits },
    startMs
  } = measured
  return [
    ...(typeof waits === 'object' ? loadNumbers(pool, waits, measured) : [number('measured', 'load', null, '', waits)]),
    number(startMs === null ? 'default' : 'measured', 'start', Math.round((startMs ?? START_MS) / 1_000), 's'),
    setting(pool, 'waitMultiplier', 'wait-multiplier'),
    optional('ceiling', pool.ceilingMs, 'ms'),
    setting(pool, 'slowSeconds', 'slow', 's')
  ]
}

function loadNumbers(pool: Pool, waits: Waits, { meter, inputs: { at } }: Measurements): readonly ExplainedNumber[] {
  const { route, medianMs, baselineMs, demand, abandoned } = waits
  const target = baselineMs === null ? '' : `; slow above ${Math.round(targetMsOf(baselineMs, pool))} ms`
  const unknown = isDoubted(meter.learned.capacity, at)
    ? 'uncertain for a day: the service was slow, and load was not the cause'
    : 'the service has not been slow recently'
  const source = demand?.origin === 'calibrated' ? 'from the capacity of its routes' : 'when the service was slow'
  const forecasts = meter
    .forecasts(at)
    .map(one =>
      number(
        'measured',
        'forecast',
        one.perSecond,
        RATE,
        `in ${one.minutes} minutes by ${METHOD_TEXTS[one.method]}; error ${one.error}, and ${one.naiveError} without ` +
          `a forecast, so it ${isBetter(one) ? 'counts' : 'is ignored'}`
      )
    )
  return [
    number('measured', 'load', meter.perSecond, RATE),
    ...(abandoned ? [number('measured', 'abandoned', abandoned.perSecond, RATE, 'part of the load')] : []),
    ...(forecasts.length > 0 ? forecasts : [number('measured', 'forecast', null, '', 'too few minutes of load data')]),
    number(
      demand?.origin === 'calibrated' ? 'set' : 'measured',
      'capacity',
      demand?.capacity ?? null,
      RATE,
      demand === undefined ? unknown : `of one machine, ${source}`
    ),
    ...(demand === undefined
      ? [number('default', 'shrink at', SHRINK_AT_OF_SLOW_LOAD * 100, '%', 'of the load at which it grew')]
      : [
          number('default', 'grow at', GROW_AT * 100, '%', 'of the capacity'),
          number('default', 'shrink at', SHRINK_AT * 100, '%', 'of the capacity')
        ]),
    number('measured', 'median', medianMs, 'ms', `route ${route}`),
    number('measured', 'baseline', baselineMs, 'ms', `route ${route}${target}`)
  ]
}

export const explanationLines = (pool: string, numbers: readonly ExplainedNumber[]): readonly string[] => [
  '',
  `pool ${pool}:`,
  ...numbers.map(({ name, value, unit, origin, remark }) =>
    `  ${name.padEnd(16)} ${(value === null ? '-' : `${value} ${unit}`).padEnd(18)} ${origin.padEnd(9)} ${remark}`.trimEnd()
  )
]
