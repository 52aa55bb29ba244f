/**
 * How a cluster is, judged from the status of one agent. `status`, `doctor` and `hivemind-lite health` all use this, so
 * that they agree.
 */
import type { ClusterProblem, Meta, Status } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { formatDuration } from './units.ts'

export interface Health {
  /** Nothing can be changed, or this agent cannot work: an operator has to act. */
  readonly critical: readonly string[]
  /** Everything works, but something needs attention or is being repaired. */
  readonly warnings: readonly string[]
}

/** Without a leader nothing can be changed, even if the election takes only a moment. */
export const hasNoQuorum = ({ phase, degraded, leader }: Status): boolean =>
  degraded || (phase === 'member' && leader === null)

export const INCOMPLETE = 'no voter tells the problems of other nodes; it may be down, or of an older release'

/** Types of the agents' own problems that the status has fields for, which are set without a delay. */
const IN_STATUS: ReadonlySet<string> = new Set(['no-quorum', 'unreachable', 'capability-missing'])

/** Whether only the list of problems tells about it. */
export const isOnlyListed = ({ role, type }: ClusterProblem): boolean => role !== '' || !IN_STATUS.has(type)

/** The objects whose problem of a type that agents find an admin has acknowledged. */
const acknowledgedAs = ({ problems }: Status, wanted: string): readonly string[] =>
  (problems?.acknowledged ?? []).filter(({ role, type }) => role === '' && type === wanted).map(({ object }) => object)

/** How many problems need attention, and the worst one. */
function problemWarnings ({ problems, phase }: Status): readonly string[] {
  if (problems === undefined) return []
  const { critical, warning, worst, complete } = problems
  const urgent = worst.filter(({ severity }) => severity !== 'info')
  const [first = critical + warning > urgent.length ? urgent[0] : undefined] = urgent.filter(isOnlyListed)
  const count = critical + warning === 1 ? '1 problem' : `${critical + warning} problems`
  return [
    ...first === undefined ? [] : [`${count}: ${first.object}: ${first.cause}`],
    ...complete || phase !== 'member' ? [] : [INCOMPLETE]
  ]
}

export function healthOf (status: Status, meta: Meta): Health {
  const { phase, joining, quorum, members, unmet } = status
  const lacksQuorum = hasNoQuorum(status)
  const knownToLack = acknowledgedAs(status, 'capability-missing')
  return {
    critical: [
      ...phase === 'fenced' ? ['this agent is fenced'] : [],
      ...joining?.step === 'refused' ? [`the join was refused: ${joining.refusal?.detail ?? 'no reason was given'}`] : [],
      ...lacksQuorum ? [status.degradedReason || 'no leader'] : []
    ],
    warnings: [
      ...phase === 'joining' && joining?.step !== 'refused' ? ['this agent is still joining'] : [],
      ...status.repair === null ? [] : ['this agent is repairing its log'],
      ...status.agent.diskNotes,
      ...unmet.filter(({ role }) => !knownToLack.includes(`role/${role}`))
        .map(({ role, capability }) => `role ${role} lacks ${capability}`),
      ...members.unreachable > acknowledgedAs(status, 'unreachable').length
        ? [`${members.unreachable} unreachable: ${members.names.join(', ')}`]
        : [],
      ...!lacksQuorum && quorum.voters > 1 && (quorum.tolerates === 0 || quorum.reachable < quorum.voters)
        ? [`${quorum.reachable} of ${quorum.voters} voters, tolerates ${quorum.tolerates}`]
        : [],
      ...problemWarnings(status),
      ...meta.stale && !lacksQuorum ? [`last contact with a leader ${formatDuration(meta.ageMs)} ago`] : []
    ]
  }
}

/** The exit code of a command that shows the status: 7 without a quorum, 1 when this agent cannot work. */
export function exitOfStatus (status: Status, meta: Meta): ExitCode {
  if (hasNoQuorum(status)) return EXIT.degraded
  return healthOf(status, meta).critical.length > 0 ? EXIT.failure : EXIT.ok
}
