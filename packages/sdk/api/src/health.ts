/**
 * The rules that say how a cluster is. `status`, `doctor`, `problems`, `hivemind-lite` and the console all show their
 * verdict, so they agree. The rules run in the client, so that they also judge the agents of earlier releases.
 *
 * Pure, and without imports of Node.js, because a browser loads it too.
 */
import { hivemind, type RaisedProblem, remedyText, type Step, step } from '@hivemind/base/problems'
import { type SHARED_TYPES, sharedProblem, stalledText } from './health/problem-types.ts'
import type { Member } from './routes/cluster/members.ts'
import type { ServiceInstance } from './routes/monitoring/metrics.ts'
import type { ClusterProblem, ProblemGroup, ProblemSummary } from './routes/monitoring/problems.ts'
import type { Status } from './routes/monitoring/status.ts'
import type { Meta } from './schemas/envelope.ts'

export {
  type AbsentNode,
  type AbsentNodes,
  type LostQuorum,
  reserveOf,
  SHARED_TYPES,
  SLOW_FLUSH_MS,
  SPACE_MIN_BYTES,
  type SupplyKind,
  sharedProblem,
  stalledText
} from './health/problem-types.ts'

/** Why a cluster is not healthy. */
export interface Reason {
  readonly rule: RuleName | 'problems'
  readonly severity: 'critical' | 'warning'
  readonly text: string
  readonly remedy: string
  readonly steps?: readonly Step[]
  /** Whether `hivemind problems` also lists it, so that a view that shows both can avoid a repetition. */
  readonly listed: boolean
}

export interface Verdict {
  readonly level: 'ok' | 'warning' | 'critical'
  /** The word to show. */
  readonly state: Status['health'] | 'warning' | 'critical'
  /** Worst first. */
  readonly reasons: readonly Reason[]
}

/** An instance without the reason for its health, which may quote the URL or the output of its check. */
export type LiteInstance = Pick<
  ServiceInstance,
  'service' | 'instance' | 'node' | 'address' | 'port' | 'protocol' | 'health'
>

export const liteInstance = ({
  service,
  instance,
  node,
  address,
  port,
  protocol,
  health
}: LiteInstance): LiteInstance => ({
  service,
  ...(instance !== undefined && { instance }),
  node,
  address,
  port,
  protocol,
  health
})

/** The list is `complete` if it is the whole list of a voter that has caught up with the other nodes. */
export interface LiteServices {
  readonly items: readonly LiteInstance[]
  readonly complete: boolean
}

/** What an agent shows to every account on its machine, for `hivemind-lite`: a fixed part of its status and members. */
export interface LiteSummary {
  readonly status: Pick<Status, 'name' | 'epoch' | 'appliedIndex'> & {
    readonly cluster: { readonly name: string } | null
    readonly leader: { readonly name: string } | null
    readonly quorum: Pick<Status['quorum'], 'voters' | 'reachable'>
    readonly members: Pick<Status['members'], 'total' | 'alive' | 'unreachable'>
    readonly problems?: Pick<ProblemSummary, 'critical' | 'warning'> | undefined
    readonly verdict: Omit<Verdict, 'reasons'> & { readonly reasons: ReadonlyArray<Pick<Reason, 'severity' | 'text'>> }
  }
  readonly nodes: ReadonlyArray<
    Pick<Member, 'name' | 'condition' | 'stopped' | 'shutOut' | 'sinceMs' | 'raft' | 'addresses' | 'roles'>
  >
  readonly meta: Meta
}

type Age = Pick<Meta, 'stale' | 'ageMs' | 'behind' | 'shutOut'>
type Fault = Pick<RaisedProblem, 'severity' | 'cause' | 'steps'>

interface Rule {
  readonly find: (status: Status, age: Age) => readonly Fault[]
  /** The type of the problem that agents report if this condition persists. */
  readonly listedAs?: keyof typeof SHARED_TYPES
  /** The fields of the status say all that this problem does, and say it sooner. */
  readonly replacesProblem?: true
}

/** Without a leader nothing can be changed, even if the election takes only a moment. */
export const hasNoQuorum = ({ phase, degraded, leader }: Status): boolean =>
  degraded || (phase === 'member' && leader === null)

/** A leader stays in office while a quorum replies, which needs no disk. */
export const isLogStalled = ({ quorum: { reachable, needed, stalled = [] } }: Pick<Status, 'quorum'>): boolean =>
  stalled.length > 0 && reachable - stalled.length < needed

/** How many voters work, and how many of them may fail. */
export function votersText({ reachable, voters, tolerates, stalled = [] }: Status['quorum']): string {
  const stalls = stalled.length === 0 ? '' : `, but ${stalledText(stalled)}`
  return `${reachable} of ${voters} voters${stalls}, tolerates ${tolerates}`
}

/** Why stale data may be out of date. @param age - its age in words */
export const staleText = ({ behind }: Pick<Meta, 'behind'>, age: string): string =>
  behind === true
    ? `this node is behind the leader, and was last up to date ${age} ago`
    : `last contact with a leader ${age} ago`

export const INCOMPLETE =
  'no voter has reported the problems of other nodes; the voter may be down, or run an older release'
const JOIN_AGAIN = step('Run ', hivemind`agent reset`, ', and join again.')

const when = (isSo: boolean, fault: Fault): readonly Fault[] => (isSo ? [fault] : [])
const critical = (cause: string, ...steps: readonly Step[]): Fault => ({ severity: 'critical', cause, steps })
const warning = (cause: string, ...steps: readonly Step[]): Fault => ({ severity: 'warning', cause, steps })

/** The problem of an agent that has no quorum, or is about to notice that. */
export const quorumProblem = ({ name, degraded, degradedReason, quorum }: Status, age: Age): RaisedProblem =>
  sharedProblem('no-quorum', 'cluster', {
    reason: degradedReason || 'no leader',
    node: name,
    isShutOut: age.shutOut === true,
    isElection: !degraded && quorum.reachable >= quorum.needed,
    answering: quorum.answering,
    reachesNoVoter: quorum.reachable === 0
  })

/**
 * The objects for which a problem of this type is muted. Only problems that agents report count, not those of roles.
 */
const mutedAs = ({ problems }: Status, wanted: string): readonly string[] =>
  (problems?.muted ?? []).filter(({ role, type }) => role === '' && type === wanted).map(({ object }) => object)

/**
 * The conditions that can be read from an agent's status without a delay. Any other fault must persist for some
 * seconds, and then counts as a listed problem.
 */
const RULES = {
  fenced: { find: ({ phase }) => when(phase === 'fenced', critical('this agent is fenced', JOIN_AGAIN)) },
  'join-refused': {
    find: ({ joining }) =>
      when(
        joining?.step === 'refused',
        critical(`the join was refused: ${joining?.refusal?.detail ?? 'no reason was given'}`, JOIN_AGAIN)
      )
  },
  'no-quorum': {
    listedAs: 'no-quorum',
    replacesProblem: true,
    find: (status, age) => when(hasNoQuorum(status), quorumProblem(status, age))
  },
  'log-stalled': {
    listedAs: 'log-stalled',
    replacesProblem: true,
    find: status =>
      when(isLogStalled(status), sharedProblem('log-stalled', 'cluster', { voters: status.quorum.stalled ?? [] }))
  },
  joining: {
    find: ({ phase, health, joining }) =>
      when(
        (phase === 'joining' || health === 'joining') && joining?.step !== 'refused',
        warning('this agent is still joining', step('See what it is waiting for: ', hivemind`status`))
      )
  },
  repairing: {
    find: ({ repair }) =>
      when(
        repair !== null,
        warning(
          'this agent is repairing its log',
          step('Wait until it has fetched the missing entries from other nodes.')
        )
      )
  },
  disk: {
    listedAs: 'disk-full',
    find: status =>
      status.agent.diskNotes.map(note =>
        note === status.agent.diskFull && !mutedAs(status, 'disk-full').includes(`node/${status.name}`)
          ? sharedProblem('disk-full', 'node', { node: status.name, shortage: note })
          : warning(note, step('Check the disk of this node: ', hivemind`doctor`))
      )
  },
  'capability-missing': {
    listedAs: 'capability-missing',
    replacesProblem: true,
    find: status =>
      status.unmet
        .filter(({ role }) => !mutedAs(status, 'capability-missing').includes(`role/${role}`))
        .map(({ role, capability }) => ({
          ...sharedProblem('capability-missing', 'role', { role, missing: [capability] }),
          cause: `role ${role} lacks ${capability}`
        }))
  },
  unreachable: {
    listedAs: 'unreachable',
    find(status) {
      const { unreachable: count, names } = status.members
      return when(
        count > mutedAs(status, 'unreachable').length,
        sharedProblem('unreachable', 'node', { count, names, hasQuorum: !hasNoQuorum(status) })
      )
    }
  },
  'few-voters': {
    listedAs: 'unreachable',
    find(status) {
      const { voters, reachable, tolerates, stalled = [] } = status.quorum
      const isAtRisk = voters > 1 && (tolerates === 0 || reachable - stalled.length < voters)
      const works = !hasNoQuorum(status) && !isLogStalled(status)
      return when(works && isAtRisk, warning(votersText(status.quorum), ...voterSteps(status)))
    }
  },
  incomplete: {
    find: ({ problems, phase }) =>
      when(phase === 'member' && problems?.complete === false, warning(INCOMPLETE, step('Ask on a voter.')))
  },
  stale: {
    find(status, age) {
      const suspect =
        age.behind === true ? 'the disk and the load of this node' : 'the network between this node and the voters'
      return when(
        age.stale && !hasNoQuorum(status),
        warning(staleText(age, `${Math.round(age.ageMs / 1_000)} s`), step(`Check ${suspect}: `, hivemind`doctor`))
      )
    }
  }
} satisfies Readonly<Record<string, Rule>>
type RuleName = keyof typeof RULES

/** What lets a cluster that has a quorum tolerate more failures. */
export function voterSteps({ quorum: { reachable, voters, brokenLinks = [], stalled = [] } }: Status): readonly Step[] {
  const repairs = [
    ...brokenLinks.map(pair => step(`Repair the network between ${pair.join(' and ')}.`)),
    ...stalled.map(name => step(`On ${name}, check the disk: `, hivemind`doctor`, '.'))
  ]
  if (reachable < voters) {
    return [
      ...repairs,
      step('Start the voters that are down: ', hivemind`cp peers`, '.'),
      step('Replace one that is lost: ', hivemind`cp replace OLD NEW`, '.')
    ]
  }
  if (repairs.length > 0) return repairs
  return [step('Add voters until there are three or five: ', hivemind`cp add NODE`, '.')]
}

/** Whether fields of the status report this problem too, so that a view of both needs no line for it. */
export const isInStatus = ({ role, type }: Identity): boolean =>
  role === '' && Object.values<Rule>(RULES).some(rule => rule.replacesProblem && rule.listedAs === type)

const adviceOf = (steps: readonly Step[]) => ({ remedy: remedyText(steps), steps })

const RANKS = { critical: 0, warning: 1, info: 2 } as const

/**
 * Judge a cluster by the status of one agent.
 *
 * @param age - how recent the status is, from the `meta` of its response
 */
export function verdictOf(status: Status, age: Age): Verdict {
  const { problems } = status
  const shown = problems === undefined ? [] : [...problems.worst, ...groupsOf(problems).map(({ problem }) => problem)]
  const isListed = (wanted: string | undefined): boolean =>
    shown.some(({ role, type, muted }) => role === '' && type === wanted && muted === undefined)
  const found = (Object.entries(RULES) as Array<[RuleName, Rule]>).flatMap(([rule, { find, listedAs }]) =>
    find(status, age).flatMap(({ severity, cause: text, steps }): Reason[] =>
      severity === 'info' ? [] : [{ rule, severity, text, ...adviceOf(steps), listed: isListed(listedAs) }]
    )
  )
  const reasons = [...found, ...(problems === undefined ? [] : problemReasons(problems))].sort(
    (one, other) => RANKS[one.severity] - RANKS[other.severity]
  )
  const level = reasons[0]?.severity ?? 'ok'
  return { level, state: stateOf(status, level), reasons }
}

/** Choose the word to show. A word such as `repairing` is more specific than `warning`, but never hides `critical`. */
function stateOf(status: Status, level: Verdict['level']): Verdict['state'] {
  if (hasNoQuorum(status)) return 'degraded'
  if (status.phase !== 'member' || level === 'ok') return status.health
  return level === 'critical' || status.health === 'healthy' ? level : status.health
}

/** How many problems need attention, and the cause of the worst one. */
function problemReasons(summary: ProblemSummary): readonly Reason[] {
  const count = summary.critical + summary.warning
  if (count === 0) return []
  const first = groupsOf(summary)
    .flatMap(({ problem, effects }) => [problem, ...effects])
    .find(({ severity }) => severity !== 'info')
  return [
    {
      rule: 'problems',
      severity: summary.critical > 0 ? 'critical' : 'warning',
      listed: true,
      text: `${count} ${count === 1 ? 'problem' : 'problems'}${first ? `: ${first.object}: ${first.cause}` : ''}`,
      ...adviceOf([step('See the causes and what to do: ', hivemind`problems`)])
    }
  ]
}

/** The worst groups of a status. Without groups, each problem stands alone. */
export const groupsOf = ({ groups, worst }: ProblemSummary): readonly ProblemGroup[] => groups ?? underCauses(worst)

type Identity = Pick<ClusterProblem, 'role' | 'type' | 'object'>

export const problemKey = ({ role, type, object }: Identity): string => `${role} ${type} ${object}`

/**
 * Group the problems by their root cause.
 *
 *
 * @param problems - worst first. The groups then come in the order of their worst problems.
 */
export function underCauses(problems: readonly ClusterProblem[]): ProblemGroup[] {
  const byKey = new Map(problems.map(one => [problemKey(one), one]))
  const firstCauseOf = (problem: ClusterProblem): ClusterProblem => {
    const chain = new Set([problem])
    for (const { causedBy } of chain) chain.add((causedBy && byKey.get(problemKey(causedBy))) ?? problem)
    return [...chain].at(-1) ?? problem
  }
  return [...Map.groupBy(problems, firstCauseOf)].map(([problem, all]) => ({
    problem,
    effects: all.filter(one => one !== problem)
  }))
}
