/** Uses the recorded durations of test files to order them, to divide them into shards, and to fill the gate. Pure. */
import { createHash } from 'node:crypto'
import type { Durations } from './durations.ts'
import { isAlwaysInGate, isLong, runsAlone } from './suites.ts'

/** So many files run at a time on the two cores where the durations are recorded. */
const SIDE_BY_SIDE = 3
/** For a file that has no recorded duration yet. */
const ASSUMED_SECONDS = { long: 60, quick: 1 }
/** What is left of the 35 minutes of CI after its other steps and the installs, with a margin for slower machines. */
export const GATE_SECONDS = 20 * 60

const secondsOf = (file: string, durations: Durations): number =>
  durations[file] ?? ASSUMED_SECONDS[isLong(file) ? 'long' : 'quick']

/** How many seconds these files add to a run. */
export const runSeconds = (files: readonly string[], durations: Durations): number =>
  files.reduce((sum, file) => sum + secondsOf(file, durations) / (runsAlone(file) ? 1 : SIDE_BY_SIDE), 0)

/** At the end of a run, the other workers would wait for a long file. */
export const longestFirst = (files: readonly string[], durations: Durations): string[] =>
  files.toSorted((one, other) => secondsOf(other, durations) - secondsOf(one, durations))

/**
 * One of several parts that take about equally long, and together have every file once.
 *
 * @param text - such as `2/4` @throws {Error} for another text
 */
export function shardOf(text: string, files: readonly string[], durations: Durations): string[] {
  const [, nth = 0, count = 0] = /^(\d{1,3})\/(\d{1,3})$/.exec(text)?.map(Number) ?? []
  const shards = Array.from({ length: count }, () => ({ files: [] as string[], seconds: 0 }))
  const wanted = shards[nth - 1]
  if (wanted === undefined) throw new Error(`--shard takes a part and the number of parts, such as 2/4, found ${text}`)
  for (const file of longestFirst(files, durations)) {
    const shortest = shards.reduce((one, other) => (other.seconds < one.seconds ? other : one))
    shortest.files.push(file)
    shortest.seconds += runSeconds([file], durations)
  }
  return wanted.files
}

export interface GateInput {
  /** All long files. */
  readonly files: readonly string[]
  /** Those that the recent changes of packages reach. */
  readonly reached: readonly string[]
  /** The day of the commit, so that a commit always gets the same gate, and other days get other files. */
  readonly day: string
  readonly durations: Durations
}

/** The files of the gate, by the reason for which they are in it. */
export type Gate = Readonly<Record<'always' | 'changed' | 'drawn', readonly string[]>>

export function chooseGate({ files, reached, day, durations }: GateInput, seconds = GATE_SECONDS): Gate {
  const always = files.filter(isAlwaysInGate)
  const lotOf = (file: string): string => createHash('sha256').update(`${day} ${file}`).digest('hex')
  const others = files.filter(file => !isAlwaysInGate(file)).sort((one, other) => (lotOf(one) < lotOf(other) ? -1 : 1))
  let leftSeconds = seconds - runSeconds(always, durations)
  // The first file is taken even if it does not fit, or the longest files would never be in a gate.
  const first = others.find(file => reached.includes(file)) ?? others[0]
  function take(candidates: readonly string[]): string[] {
    const taken: string[] = []
    for (const file of candidates) {
      const needed = runSeconds([file], durations)
      if (needed > leftSeconds && file !== first) continue
      leftSeconds -= needed
      taken.push(file)
    }
    return taken.sort()
  }
  const changed = take(others.filter(file => reached.includes(file)))
  return { always, changed, drawn: take(others.filter(file => !reached.includes(file))) }
}
