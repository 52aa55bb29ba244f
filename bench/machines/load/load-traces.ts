/**
 * Loads for the bench `scaling`: four days each, with one number for each minute. The constants of the policy are
 * chosen on the set `tuning` only, so that `held-out` shows how it does on loads that it was not made for.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { draw, prng } from '@hivemind/base'

export type TraceSet = 'tuning' | 'held-out'
export interface Trace {
  readonly shape: 'wave' | 'ramp' | 'burst' | 'noise'
  readonly source: string
  /** As parts of the peak, which is the 99th percentile: real logs have single minutes with thirty times that. */
  readonly loads: readonly number[]
}

const DAY = 1_440
const MINUTES = 4 * DAY
const SETS = {
  tuning: { seed: 1, quiet: '1998-05-11', matches: '1998-06-15', nasaDay: 4 },
  'held-out': { seed: 2, quiet: '1998-05-25', matches: '1998-06-23', nasaDay: 17 }
}

/** From 0 to 1. */
type Random = () => number
const minutes = (at: (minute: number) => number): number[] => Array.from({ length: MINUTES }, (_, minute) => at(minute))
const within = (random: Random, least: number, most: number): number => least + random() * (most - least)
const jitter = (random: Random, part: number): number => 1 + part * (random() + random() + random() - 1.5) * 2
const rise = (minute: number, start: number, length: number): number =>
  Math.min(1, Math.max(0, (minute - start) / length))

/** A day and a night, and an office that opens at the same time each morning. */
function wave(random: Random): number[] {
  const opens = Math.round(within(random, 7, 10) * 60)
  const heights = [0, 1, 2, 3].map(() => within(random, 0.85, 1.15))
  return minutes(minute => {
    const time = minute % DAY
    const office = rise(time, opens, 4) - rise(time, opens + 480, 60)
    const daylight = Math.sin((Math.PI * time) / DAY) ** 2
    return (0.15 + (0.6 * daylight + 0.25 * office) * (heights[Math.floor(minute / DAY)] ?? 1)) * jitter(random, 0.02)
  })
}

/** Events at random times, about three a day, each with the given minutes of rising, staying and falling. */
function events(random: Random, lengths: () => readonly [number, number, number]): number[] {
  const all = Array.from({ length: 12 }, (_, at) => ({
    start: at * 480 + within(random, 20, 200),
    height: within(random, 0.3, 0.8),
    parts: lengths()
  }))
  return minutes(
    minute =>
      jitter(random, 0.02) *
      all.reduce(
        (sum, { start, height, parts: [up, top, down] }) =>
          sum + height * (rise(minute, start, up) - rise(minute, start + up + top, down)),
        0.2
      )
  )
}

const ramp = (random: Random): number[] =>
  events(random, () => [within(random, 15, 90), within(random, 10, 90), within(random, 20, 90)])
const burst = (random: Random): number[] => events(random, () => [0.01, within(random, 2, 30), 0.01])

function noise(random: Random): number[] {
  let drift = 0
  return minutes(() => {
    drift = 0.9 * drift + jitter(random, 0.06) - 1
    return Math.max(0, (1 + drift) * jitter(random, 0.1))
  })
}

function worldCup(directory: string, firstDay: string): number[] {
  const lines = readFileSync(join(directory, 'invocation_count.csv'), 'utf8').split('\n')
  const first = lines.findIndex(line => line.startsWith(firstDay))
  return lines.slice(first, first + MINUTES).map(line => Number(line.split(',')[1]))
}

/** The file has a number for each second since 1 July 1995. */
function nasa(directory: string, day: number): number[] {
  const seconds = readFileSync(join(directory, 'workload.txt'), 'utf8')
    .split(' ')
    .slice((day - 1) * DAY * 60)
  return minutes(minute => seconds.slice(minute * 60, minute * 60 + 60).reduce((sum, one) => sum + Number(one), 0))
}

function traceOf(shape: Trace['shape'], source: string, loads: readonly number[]): Trace {
  const peak = loads.toSorted((one, other) => one - other)[Math.floor(0.99 * loads.length)] ?? 1
  return { shape, source, loads: loads.map(load => load / peak) }
}

/** @param directory - has the public traces; without it, there are only the generated ones */
export function tracesOf(set: TraceSet, directory?: string): readonly Trace[] {
  const { seed, quiet, matches, nasaDay } = SETS[set]
  const source = { prng: prng(seed) }
  const random = (): number => draw(source, 2 ** 30) / 2 ** 30
  const generated = (
    [
      ['wave', wave],
      ['ramp', ramp],
      ['burst', burst],
      ['noise', noise]
    ] as const
  ).map(([shape, make]) => traceOf(shape, `seed ${seed}`, make(random)))
  return directory === undefined
    ? generated
    : [
        ...generated,
        traceOf('wave', `World Cup ${quiet}`, worldCup(directory, quiet)),
        traceOf('ramp', `World Cup ${matches}`, worldCup(directory, matches)),
        traceOf('noise', `NASA 1995-07-${String(nasaDay).padStart(2, '0')}`, nasa(directory, nasaDay))
      ]
}
