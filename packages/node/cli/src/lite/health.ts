/** Health check in the format of monitoring plugins: one line, a level and an exit code. */
import type { Meta } from '@hivemind/api'
import type { LiteSummary } from '@hivemind/api/health'

const LEVELS = ['ok', 'warning', 'critical', 'unknown'] as const
type Level = (typeof LEVELS)[number]

/** Exit code of a level. Source: Monitoring Plugins guidelines, return codes. */
export const exitOf = (level: Level): 0 | 1 | 2 | 3 => LEVELS.indexOf(level) as 0 | 1 | 2 | 3

interface LiteHealth {
  readonly level: Level
  readonly reasons: readonly string[]
  readonly line: string
}

/** One line about the cluster. */
export function healthLine(status: LiteSummary['status'], meta: Meta): LiteHealth {
  const { level, reasons: found } = status.verdict
  const leader = status.leader === null ? 'no leader' : `leader ${status.leader.name}`
  const cluster = `${status.cluster?.name ?? 'no cluster'} epoch ${status.epoch}`
  const reasons = found.map(({ text }) => text)
  const { alive, total } = status.members
  const words = [...new Set([`${cluster}, ${leader}, ${alive} of ${total} up`, ...reasons])]
    .join('; ')
    .replaceAll('|', '/') // A bar begins the performance data.
  return { level, reasons, line: `${level.toUpperCase()} - ${words} | ${countsOf(status, meta)}` }
}

/** Performance data of the monitoring format. */
const countsOf = ({ members, quorum, appliedIndex, problems }: LiteSummary['status'], meta: Meta): string =>
  Object.entries({
    members: members.total,
    up: members.alive,
    unreachable: members.unreachable,
    voters: quorum.voters,
    applied: appliedIndex,
    age: `${Math.round(meta.ageMs)}ms`,
    ...(problems && { problems: problems.critical + problems.warning })
  })
    .map(([name, value]) => `${name}=${value}`)
    .join(' ')

/** The result when no agent answers. */
export const unknownHealth = (why: string): LiteHealth => ({
  level: 'unknown',
  reasons: [why],
  line: `UNKNOWN - ${why}`
})
