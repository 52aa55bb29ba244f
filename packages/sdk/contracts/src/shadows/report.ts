/**
 * Merges the tallies of all balancers into the report of a shadow. Its verdict depends on the differences, and on
 * whether the compared answers cover the real traffic. Pure.
 *
 * A compared request has three answers: two of old instances, and one of the candidate. If the candidate behaves like
 * the old instances, each of the three is the odd one equally often. So for each field, an odd answer of the candidate
 * adds 1 to the evidence against it, and a difference between the old answers takes 3 away. By chance alone, that sum
 * ever reaches 10 for only one of 50,000 fields (gambler's ruin), however often the report is read.
 */
import type { BalancerState } from '../routes/groups.ts'
import { publishersOf } from '../topic.ts'
import {
  type FieldTally,
  NO_ANSWER_FIELD,
  OTHER_PATHS,
  type PathTally,
  SHADOW_COUNTS,
  SHADOW_TALLIES,
  type ShadowCounts,
  type ShadowDefinition,
  type ShadowDifference,
  type ShadowReport,
  type ShadowTally,
  type ShadowTimes,
  type ShadowVerdict,
  shadowFactName,
  shadowTally,
  timeOfClass,
  UNPAIRED_ID
} from './shadow.ts'

export interface ReportedShadow {
  readonly id: string
  readonly version: number
  readonly definition: Pick<ShadowDefinition, 'answers' | 'report'>
}

const NOISE_WEIGHT = 3
const CONFIRMED_WEIGHT = 3
const DOUBTFUL = 3
const DIFFERENT = 10
/** With this many confirmed differences a field differs on one path, even if it is noise on other paths. */
const DIFFERENT_ON_PATH = 3
/** A report must fit into its resource. */
const ROWS_MAX = 20
const BYTES_MAX = { differences: 5_000, noise: 1_500, unjudged: 1_200, slower: 500 }
/** A field that differs in more than this share of a path's answers keeps the verdict open, however few they are. */
const OPEN_SHARE = 0.25

/** @param state - of a role that watches members and the topic `SHADOW_TALLIES` */
export function shadowReport(
  { id, version, definition }: ReportedShadow,
  { members, feeds }: BalancerState
): ShadowReport {
  if (definition.report !== undefined) return definition.report
  const facts = new Map(feeds.filter(({ topic }) => topic === SHADOW_TALLIES.name).map(row => [row.origin, row.facts]))
  const balancers = publishersOf(SHADOW_TALLIES, members).map(member => ({
    ...member,
    tally: shadowTally.safeParse(facts.get(member.id)?.[shadowFactName(id)]).data
  }))
  const reachable = balancers.filter(({ reachable }) => reachable)
  // What a balancer has found still counts when it is gone, but it will finish no check.
  const tallies = balancers.flatMap(({ tally, reachable }) =>
    tally === undefined ? [] : [reachable ? tally : { ...tally, checking: 0, waiting: 0 }]
  )
  const counts = Object.fromEntries(
    SHADOW_COUNTS.map(name => [name, sum(tallies.map(one => one[name]))])
  ) as ShadowCounts
  const rows = mergeFieldTallies(
    tallies.flatMap(({ fields }) => fields),
    ({ path }) => path
  )
  const old = timesOf(tallies, 'oldTimes')
  const candidate = timesOf(tallies, 'candidateTimes')
  const paths = fittingPaths(tallies.flatMap(tally => tally.paths))
  const found = {
    ...counts,
    needed: definition.answers,
    differences: judgeRows(rows, counts),
    paths,
    noise: firstWithin(noisyFields(rows), BYTES_MAX.noise),
    unjudgedFields: rows.filter(row => row.unjudged > 0).sort((one, other) => other.unjudged - one.unjudged),
    slowerPaths: firstWithin(slowerPathsOf(paths), BYTES_MAX.slower),
    times: { ...(old && { old }), ...(candidate && { candidate }) },
    balancers: balancers
      .filter(({ tally }) => (tally?.compared ?? 0) > 0)
      .map(({ name }) => name)
      .sort(),
    behind: reachable
      .filter(({ tally }) => (tally?.version ?? -1) < version)
      .map(({ name }) => name)
      .sort(),
    problems: reachable
      .flatMap(({ name, tally }) => (tally?.problem ? [`${name}: ${tally.problem}`] : []))
      .sort()
      .slice(0, ROWS_MAX)
  }
  const [verdict, reason] = verdictOf(found)
  return {
    verdict,
    reason,
    ...found,
    differences: firstWithin(found.differences.slice(0, ROWS_MAX), BYTES_MAX.differences),
    unjudgedFields: firstWithin(found.unjudgedFields, BYTES_MAX.unjudged)
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)

/** Add up the rows that have the same field, and get the same path. */
export function mergeFieldTallies(rows: readonly FieldTally[], pathOf: (row: FieldTally) => string): FieldTally[] {
  const merged = new Map<string, FieldTally>()
  for (const row of rows) {
    const path = pathOf(row)
    const { field } = row
    const { differing = 0, confirmed = 0, noise = 0, unjudged = 0 } = merged.get(`${path}\n${field}`) ?? {}
    merged.set(`${path}\n${field}`, {
      path,
      field,
      differing: differing + row.differing,
      confirmed: confirmed + row.confirmed,
      noise: noise + row.noise,
      unjudged: unjudged + row.unjudged
    })
  }
  return [...merged.values()]
}

/** How much speaks against the candidate. */
export const evidenceOf = ({ differing, confirmed, noise }: FieldTally): number =>
  differing + CONFIRMED_WEIGHT * confirmed - NOISE_WEIGHT * noise

const JUDGEMENTS = ['different', 'doubtful', 'noise'] as const

/** A difference may show on one path, in one field of many paths, or in another field each time. */
function judgeRows(rows: readonly FieldTally[], { differing, unsteady }: ShadowCounts): ShadowDifference[] {
  const byField = new Map(mergeFieldTallies(rows, () => '').map(row => [row.field, row]))
  const isOftenOdd = differing - NOISE_WEIGHT * unsteady >= DIFFERENT
  const judge = (row: FieldTally): ShadowDifference['judgement'] => {
    const field = byField.get(row.field) ?? row
    const isDifferent =
      evidenceOf(field) >= DIFFERENT ||
      (isOftenOdd && field.noise === 0) ||
      row.confirmed - NOISE_WEIGHT * row.noise >= DIFFERENT_ON_PATH
    return isDifferent ? 'different' : evidenceOf(field) >= DOUBTFUL ? 'doubtful' : 'noise'
  }
  return rows
    .filter(row => row.differing > 0)
    .map(row => ({ ...row, judgement: judge(row) }))
    .sort(
      (one, other) =>
        JUDGEMENTS.indexOf(one.judgement) - JUDGEMENTS.indexOf(other.judgement) || other.differing - one.differing
    )
}

const noisyFields = (rows: readonly FieldTally[]): string[] =>
  mergeFieldTallies(rows, () => '')
    .filter(({ noise }) => noise > 0)
    .sort((one, other) => other.noise - one.noise)
    .slice(0, ROWS_MAX)
    .map(({ field }) => field)

function timesOf(tallies: readonly ShadowTally[], side: 'oldTimes' | 'candidateTimes'): ShadowTimes | null {
  const classes = tallies
    .flatMap(tally => Object.entries(tally[side]))
    .map(([timeClass, answers]) => ({ ms: timeOfClass(Number(timeClass)), answers }))
    .sort((one, other) => one.ms - other.ms)
  const total = sum(classes.map(({ answers }) => answers))
  const quantile = (share: number): number => {
    let below = 0
    const reached = classes.find(({ answers }) => {
      below += answers
      return below >= share * total
    })
    return Number((reached?.ms ?? 0).toPrecision(2))
  }
  return total === 0 ? null : { medianMs: quantile(0.5), p90Ms: quantile(0.9), p99Ms: quantile(0.99) }
}

type Findings = Omit<ShadowReport, 'verdict' | 'reason'>

/** Why a field that is not known to differ is not known to be the same either; null if there is no such field. */
function openField({ differences, unjudgedFields, paths }: Findings): string | null {
  const unpaired = unjudgedFields.find(({ field }) => field.endsWith(UNPAIRED_ID))
  if (unpaired !== undefined)
    return `${unpaired.field} of ${unpaired.path} cannot be judged; if it has the IDs of new rows, use --ignore-field`
  const open = [...differences, ...unjudgedFields].find(({ path, differing, unjudged, noise }) => {
    const { compared = Infinity } = paths.find(row => row.path === path) ?? {}
    const unexplained = differing + unjudged - NOISE_WEIGHT * noise
    // If the field has also differed without overlapping writes, those writes may not be the explanation.
    return unexplained > OPEN_SHARE * (compared + unjudged) || (differing > 0 && noise === 0 && unexplained >= DOUBTFUL)
  })
  if (open === undefined) return null
  const why = open.unjudged > open.differing ? 'overlapping writes may be why' : 'the path has too few answers to tell'
  return `${open.field} of ${open.path} often differs, but ${why}`
}

const sameText = ({ compared, skippedWrites, slowerPaths: [slower] }: Findings): string =>
  `${compared} answers were compared, and differ only by noise` +
  (skippedWrites === 0 ? '' : `; ${skippedWrites} writes were not tried`) +
  (slower === undefined ? '' : `; but the candidate takes more than twice as long for ${slower}`)

function verdictOf(report: Findings): readonly [ShadowVerdict, string] {
  const {
    compared,
    needed,
    dropped,
    lostWrites,
    checking,
    differences,
    problems: [problem]
  } = report
  const different = differences.filter(({ judgement }) => judgement === 'different')
  if (different.some(({ field }) => field === NO_ANSWER_FIELD))
    return ['different', 'the candidate does not answer requests that the old instances answer']
  const [worst] = differences
  const where = `${worst?.field} of ${worst?.path}`
  if (different.length > 0 && lostWrites === 0)
    return ['different', `${where} differs in ${worst?.differing} of ${compared} answers`]
  const doubts: ReadonlyArray<readonly [boolean, string]> = [
    [different.length > 0, `${where} differs, but the candidate has missed ${lostWrites} writes, which may be why`],
    [compared < needed, `${compared} of ${needed} answers were compared${problem === undefined ? '' : `; ${problem}`}`],
    [problem !== undefined, `no copies are sent by ${problem}`],
    [dropped > compared, `${dropped} of ${dropped + compared} copies were dropped: too many, or old instances refused`],
    [worst?.judgement === 'doubtful', `${where} has differed, but too rarely to tell`],
    [checking > 0, 'some answers have differed, and their requests are being repeated']
  ]
  const doubt =
    doubts.find(([applies]) => applies)?.[1] ?? openField(report) ?? coverageProblem(report.paths, report.skippedWrites)
  return doubt === null ? ['same', sameText(report)] : ['too little traffic', doubt]
}

/** A path is covered once this many of its answers were compared, or those to half of its requests. */
const ANSWERS_OF_PATH = 5
/** For "same", the covered paths must carry these shares of the requests that can be copied, and of all requests. */
const OF_COPIED = 0.9
const OF_ALL = 0.5
/** A path is clearly slower if this share of its answers is slower, and it has at least this many answers. */
const SLOWER_SHARE = 0.75
const SLOWER_ANSWERS = 10
const PATHS_BYTES_MAX = 2_500

export const jsonBytesOf = (value: unknown): number => new TextEncoder().encode(JSON.stringify(value)).length

/** The first items, as far as their JSON fits into so many bytes. */
export function firstWithin<Item>(items: readonly Item[], bytes: number): Item[] {
  let used = 0
  const end = items.findIndex(item => {
    used += jsonBytesOf(item) + 1
    return used > bytes
  })
  return items.slice(0, end < 0 ? items.length : end)
}

function totalOf(rows: readonly PathTally[], path = OTHER_PATHS): PathTally {
  const sum = (name: Exclude<keyof PathTally, 'path'>): number => rows.reduce((all, row) => all + row[name], 0)
  return { path, requests: sum('requests'), compared: sum('compared'), slower: sum('slower') }
}

/** One row for each of the busiest paths, and one for all others. */
export function fittingPaths(rows: readonly PathTally[]): PathTally[] {
  const merged = [...Map.groupBy(rows, ({ path }) => path)]
    .map(([path, same]) => totalOf(same, path))
    .sort((one, other) => other.requests - one.requests)
  const named = firstWithin(
    merged.filter(({ path }) => path !== OTHER_PATHS),
    PATHS_BYTES_MAX
  )
  const others = merged.filter(row => !named.includes(row))
  return others.length === 0 ? named : [...named, totalOf(others)]
}

/** Why the compared answers do not stand for the traffic; null if they do. */
export function coverageProblem(paths: readonly PathTally[], skippedWrites: number): string | null {
  const lacking = paths.filter(({ requests, compared }) => compared < Math.min(ANSWERS_OF_PATH, requests / 2))
  const all = totalOf(paths).requests
  const covered = all - totalOf(lacking).requests
  if (covered >= OF_COPIED * (all - skippedWrites) && covered >= OF_ALL * all) return null
  const remedy = skippedWrites > OF_ALL * all ? '; only an isolated target gets writes' : ''
  return (
    `the compared paths carry only ${Math.floor((100 * covered) / all)} % of the requests, ` +
    `and the busiest other one is ${lacking[0]?.path}${remedy}`
  )
}

/** If no path has enough answers to tell, all of them together may. */
export function slowerPathsOf(paths: readonly PathTally[]): string[] {
  const isSlower = ({ compared, slower }: PathTally): boolean =>
    compared >= SLOWER_ANSWERS && slower >= SLOWER_SHARE * compared
  return (paths.some(isSlower) ? paths : [totalOf(paths)]).filter(isSlower).map(({ path }) => path)
}
