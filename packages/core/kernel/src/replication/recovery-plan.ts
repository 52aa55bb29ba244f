/**
 * Recovery after a lost majority: compares the logs of the survivors, chooses one, and lists exactly what may be lost
 * (docs/how-to/recovery.md).
 *
 * Pure. The plan follows from the survivors' reports only. Raft 5.4.1: if any survivor has all committed entries, it is
 * the one with the highest last term and index.
 */
import {
  type ErrorDetails,
  fingerprint,
  type Index,
  LIMITS,
  type NodeId,
  type Term,
  index as toIndex,
  term as toTerm
} from '@hivemind/base'
import { type Member, nextLineage } from '@hivemind/control'
import { errorOf } from '../errors.ts'

/** An entry, as far as operators and the comparison need it. */
export interface ReportedEntry {
  readonly index: Index
  readonly term: Term
  readonly type: string
  /** Wall-clock milliseconds; 0 for a no-op. */
  readonly at: number
  readonly txid: string
  /** Chain hash through this entry, hexadecimal. */
  readonly chain: string
}

/** An earlier set of voters; with `outgoing`, a majority of both was needed. */
export interface ReplacedVoters {
  readonly until: Index
  readonly voters: readonly NodeId[]
  readonly outgoing: readonly NodeId[]
}

/** The state of one survivor's disk. It is made on that node and may be copied as a file. */
export interface SurvivorReport {
  readonly version: 1
  readonly id: NodeId
  readonly name: string
  readonly addresses: readonly string[]
  readonly software: string
  readonly cluster: { readonly id: string; readonly name: string }
  readonly epoch: number
  readonly lineage: number
  readonly term: Term
  readonly votedFor: NodeId | null
  readonly firstIndex: Index
  readonly lastIndex: Index
  readonly lastTerm: Term
  readonly chain: string
  /** Highest index that is known on this disk to be committed. */
  readonly commit: Index
  /** Ranges of entries of one term, in order, for the part of the log that was read; the last ends at `lastIndex`. */
  readonly runs: ReadonlyArray<{
    readonly term: Term
    readonly from: Index
    readonly through: Index
    readonly chain: string
  }>
  /** The newest entries, in order: all that are not known to be committed, up to the limit. */
  readonly tail: readonly ReportedEntry[]
  /** The Raft configuration at the end of this log. */
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
  /** The previous voters, if the log ends in a joint configuration (thesis 4.3); empty otherwise. */
  readonly outgoing: readonly NodeId[]
  /** The voters before the entry `until`, for each change that is not known here to be committed, in order. */
  readonly replaced: readonly ReplacedVoters[]
  readonly members: ReadonlyArray<Pick<Member, 'id' | 'name' | 'wanted'>>
  /** Wall-clock milliseconds of the last entry with a time; 0 when there is none. */
  readonly lastAt: number
  /** Set when this disk lost entries that may have been acknowledged. */
  readonly damagedThrough: Index | null
}

interface Named {
  readonly id: NodeId
  readonly name: string
}

/**
 * Entries of a survivor that the chosen log does not have. Their term is earlier than its last, so no quorum had them.
 */
interface Dropped extends Named {
  readonly from: Index
  readonly through: Index
  readonly entries: readonly ReportedEntry[]
}

export interface RecoveryPlan {
  readonly cluster: { readonly id: string; readonly name: string }
  readonly survivor: Named & { readonly lastIndex: Index; readonly lastTerm: Term }
  readonly epoch: { readonly from: number; readonly to: number }
  readonly lineage: { readonly from: number; readonly to: number }
  /** Term of the entries that the recovery writes: higher than every term that a survivor has seen. */
  readonly term: Term
  /** The voters after the recovery, including the survivor. */
  readonly voters: readonly Named[]
  /** Voters and learners that are removed for ever. */
  readonly lost: readonly Named[]
  /** Members without a report. They continue by themselves when they run. */
  readonly others: readonly Named[]
  /** Entries that are kept although no survivor knows them to be committed. Their senders may have got no answer. */
  readonly undecided: {
    readonly from: Index
    readonly through: Index
    readonly entries: readonly ReportedEntry[]
  } | null
  readonly dropped: readonly Dropped[]
  readonly behind: ReadonlyArray<Named & { readonly lastIndex: Index; readonly entries: number }>
  /** Whether the lost voters may have acknowledged entries that no survivor has, and after which index. */
  readonly maybeLost: {
    readonly possible: boolean
    readonly after: Index
    readonly since: number
    readonly why: string
  }
  /** What was compared: one line for each survivor, ordered by id. The new lineage depends on it. */
  readonly compared: readonly string[]
}

/**
 * @param reports - of stopped nodes; all of them become voters
 * @returns the plan, or an error: HIVE_RECOVER_SURVIVORS, HIVE_RECOVER_QUORUM or HIVE_RECOVER_DIVERGED
 */
export function planRecovery(reports: readonly SurvivorReport[]): RecoveryPlan | ErrorDetails {
  const ordered = [...reports].sort((one, other) => (one.id < other.id ? -1 : 1))
  const best = longestLog(ordered)
  const error =
    best === null
      ? errorOf('HIVE_RECOVER_SURVIVORS', 'no survivor is named')
      : (survivorError(ordered, best) ?? quorumError(ordered, best) ?? divergenceError(ordered, best))
  if (best === null || error !== null) return error ?? errorOf('HIVE_RECOVER_SURVIVORS', 'no survivor is named')
  const compared = ordered.map(comparedLine)
  const mark = fingerprint(compared).low
  const names = new Map(best.members.map(({ id, name }) => [id, name]))
  const named = (id: NodeId): Named => ({ id, name: names.get(id) ?? id })
  const survivors = ordered.map(({ id }) => id)
  const counted = [...new Set([...best.voters, ...best.learners, ...best.outgoing])]
  const others = [...names.keys()].filter(id => !survivors.includes(id) && !counted.includes(id))
  return {
    cluster: best.cluster,
    survivor: { ...named(best.id), lastIndex: best.lastIndex, lastTerm: best.lastTerm },
    epoch: { from: best.epoch, to: best.epoch + 1 },
    lineage: { from: best.lineage, to: nextLineage(best.lineage, mark) },
    term: toTerm(Math.max(...ordered.flatMap(({ term, lastTerm }) => [term, lastTerm])) + 1),
    voters: survivors.map(named),
    lost: counted
      .filter(id => !survivors.includes(id))
      .sort()
      .map(named),
    others: others.sort().map(named),
    undecided: undecidedOf(ordered, best),
    dropped: ordered.flatMap(report => droppedOf(report, best)),
    behind: ordered.flatMap(report => behindOf(report, best)),
    maybeLost: maybeLostOf(ordered, best),
    compared
  }
}

/**
 * The log that a voter would choose (Raft 5.4.1); among equals an undamaged one, then that of a voter, as operators
 * expect, then the one with the highest commit index. A damaged log can win: the rest of it is verified and may be the
 * only copy.
 */
function longestLog(reports: readonly SurvivorReport[]): SurvivorReport | null {
  const rank = (report: SurvivorReport): readonly number[] => {
    const { id, damagedThrough, lastTerm, lastIndex, commit, voters } = report
    return [lastTerm, lastIndex, damagedThrough === null ? 1 : 0, voters.includes(id) ? 1 : 0, commit]
  }
  return (
    [...reports].sort((one, other) => {
      const left = rank(one)
      const right = rank(other)
      const at = left.findIndex((value, place) => value !== right[place])
      return at === -1 ? (one.id < other.id ? -1 : 1) : (right[at] ?? 0) - (left[at] ?? 0)
    })[0] ?? null
  )
}

/** Why these nodes cannot be the survivors of one cluster; null when they can. */
function survivorError(reports: readonly SurvivorReport[], best: SurvivorReport): ErrorDetails | null {
  const wrong = (message: string): ErrorDetails => errorOf('HIVE_RECOVER_SURVIVORS', message)
  if (new Set(reports.map(({ id }) => id)).size < reports.length) return wrong('one node is named twice')
  if (reports.length > LIMITS.votersMax)
    return wrong(`${reports.length} survivors are named, at most ${LIMITS.votersMax} can vote`)
  for (const { name, cluster, lineage } of reports) {
    if (cluster.id !== best.cluster.id)
      return wrong(`${name} belongs to cluster ${cluster.id}, and ${best.name} to ${best.cluster.id}`)
    if (lineage !== best.lineage) {
      const found = `${name} has lineage ${lineage}, ${best.name} has ${best.lineage}`
      return wrong(`${found}: one of them was recovered before`)
    }
  }
  const nonMember = reports.find(({ id }) => !best.members.some(member => member.id === id))
  return nonMember === undefined ? null : wrong(`${nonMember.name} is not a member of "${best.cluster.name}" any more`)
}

/** A living majority needs no forced recovery, and one could lose what the majority writes meanwhile. */
function quorumError(reports: readonly SurvivorReport[], best: SurvivorReport): ErrorDetails | null {
  const sides = sidesOf(reports, best)
  if (!sides.every(({ whole, needed }) => whole >= needed)) return null
  const [{ whole, all, needed } = { whole: 0, all: 0, needed: 0 }] = sides
  return errorOf('HIVE_RECOVER_QUORUM', `${whole} of ${all} voters survive undamaged, and ${needed} are a quorum`)
}

/** The voters, and in a joint configuration also the previous ones: a quorum is a majority of each. */
function sidesOf(reports: readonly SurvivorReport[], { voters, outgoing }: Omit<ReplacedVoters, 'until'>) {
  return [voters, outgoing]
    .filter(ids => ids.length > 0)
    .map(ids => {
      const whole = reports.filter(({ id, damagedThrough }) => ids.includes(id) && damagedThrough === null).length
      return { all: ids.length, whole, gone: ids.length - whole, needed: majority(ids.length) }
    })
}

const majority = (voters: number): number => Math.floor(voters / 2) + 1

/** Committed entries must be equal everywhere. If they differ, no choice is safe. */
function divergenceError(reports: readonly SurvivorReport[], best: SurvivorReport): ErrorDetails | null {
  for (const report of reports) {
    const shared = lastShared(report, best)
    if (shared === null) continue
    const left = chainsOf(report)
    const right = chainsOf(best)
    const differs = [...left].find(([at, chain]) => at <= shared && right.has(at) && right.get(at) !== chain)
    if (differs !== undefined) {
      const why = `entry ${differs[0]} differs on ${report.name} and ${best.name} although it has the same term`
      return errorOf('HIVE_RECOVER_DIVERGED', why)
    }
    if (report.commit > shared) {
      const why =
        `on ${report.name} entries through ${report.commit} are committed, ` +
        `but ${best.name} has the same ones only through ${shared}`
      return errorOf('HIVE_RECOVER_DIVERGED', why)
    }
  }
  return null
}

/**
 * Last index at which two logs are equal (Raft 5.3, log matching); null when the parts that were read do not overlap.
 */
function lastShared(one: SurvivorReport, other: SurvivorReport): Index | null {
  let found = 0
  for (const left of one.runs) {
    for (const right of other.runs) {
      const from = Math.max(left.from, right.from)
      const through = Math.min(left.through, right.through)
      if (left.term === right.term && from <= through) found = Math.max(found, through)
    }
  }
  return found === 0 ? null : toIndex(found)
}

const chainsOf = ({ runs, tail }: SurvivorReport): Map<number, string> =>
  new Map([
    ...runs.map(({ through, chain }) => [through as number, chain] as const),
    ...tail.map(({ index, chain }) => [index as number, chain] as const)
  ])

function undecidedOf(reports: readonly SurvivorReport[], best: SurvivorReport): RecoveryPlan['undecided'] {
  const committed = Math.max(...reports.map(({ commit }) => commit))
  if (committed >= best.lastIndex) return null
  const entries = best.tail.filter(({ index }) => index > committed)
  return { from: toIndex(committed + 1), through: best.lastIndex, entries }
}

function droppedOf(report: SurvivorReport, best: SurvivorReport): readonly Dropped[] {
  const shared = lastShared(report, best)
  if (shared === null || report.lastIndex <= shared) return []
  const { id, name, lastIndex, tail } = report
  return [
    { id, name, from: toIndex(shared + 1), through: lastIndex, entries: tail.filter(({ index }) => index > shared) }
  ]
}

function behindOf({ id, name, lastIndex }: SurvivorReport, best: SurvivorReport): RecoveryPlan['behind'] {
  return lastIndex >= best.lastIndex ? [] : [{ id, name, lastIndex, entries: best.lastIndex - lastIndex }]
}

/**
 * Whether the missing voters could be a majority: then they may have committed entries alone (Raft 5.4.3). An
 * uncommitted change of voters may not have reached them, so earlier sets of voters count as well.
 */
function maybeLostOf(reports: readonly SurvivorReport[], best: SurvivorReport): RecoveryPlan['maybeLost'] {
  const committed = Math.max(...reports.map(({ commit }) => commit))
  const ways = [best, ...best.replaced.filter(({ until }) => until > committed)].map(one => sidesOf(reports, one))
  const alone = ways.find(sides => sides.every(({ gone, needed }) => gone >= needed))
  const [side = { gone: 0, all: 0, needed: 1 }] = alone ?? ways[0]?.filter(({ gone, needed }) => gone < needed) ?? []
  const { gone, all, needed } = side
  const why =
    alone !== undefined
      ? `${gone} of ${all} voters are lost or damaged and ${needed} are a majority, ` +
        'so they may have acknowledged entries that no survivor has'
      : `only ${gone} of ${all} voters are lost and ${needed} are a majority, so a survivor has all acknowledged entries`
  return { possible: alone !== undefined, after: best.lastIndex, since: best.lastAt, why }
}

/** Everything that was compared about one survivor. */
const comparedLine = (report: SurvivorReport): string =>
  [
    report.id,
    `lineage ${report.lineage}`,
    `epoch ${report.epoch}`,
    `term ${report.term}`,
    `vote ${report.votedFor ?? '-'}`,
    `last ${report.lastIndex} of term ${report.lastTerm}`,
    `chain ${report.chain}`,
    `committed ${report.commit}`,
    report.damagedThrough === null ? 'whole' : `damaged through ${report.damagedThrough}`
  ].join(', ')
