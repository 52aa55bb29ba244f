/** What the console says when its data cannot be trusted. Pure. */
import type { Meta, Status } from '@hivemind/api'
import { clockText, durationText } from './format.ts'

export type Connection =
  | { readonly state: 'connecting' }
  | { readonly state: 'live'; readonly meta: Pick<Meta, 'degraded' | 'stale' | 'ageMs' | 'behind'> }
  | { readonly state: 'lost'; readonly heardAt: number | null }

export interface Notice {
  readonly tone: 'bad' | 'warning'
  readonly title: string
  readonly text: string
}

/** Why the console must disable all actions now; null if they are possible. */
export const obstacleOf = (notice: Notice | null): string | null => (notice?.tone === 'bad' ? notice.title : null)

export function noticeOf(
  connection: Connection,
  status: Pick<Status, 'quorum' | 'degradedReason'> | undefined
): Notice | null {
  if (connection.state === 'connecting') return null
  if (connection.state === 'lost') {
    const age = connection.heardAt === null ? 'may be old' : `is from ${clockText(connection.heardAt)}`
    return { tone: 'bad', title: 'The agent does not answer.', text: `What you see ${age}. The page keeps trying.` }
  }
  const { degraded, stale, ageMs, behind } = connection.meta
  const { voters = 0, needed = 0, reachable = 0 } = status?.quorum ?? {}
  const effect = 'Nothing can be changed, and this page may be out of date.'
  if (reachable < needed) {
    const count = `This node can reach ${reachable} of ${voters} voters, and ${needed} are needed.`
    return { tone: 'bad', title: 'The cluster has no quorum.', text: `${count} ${effect}` }
  }
  if (degraded) {
    const reason = status?.degradedReason ? `Cause: ${status.degradedReason}. ` : ''
    return { tone: 'bad', title: 'This node has no contact with a quorum.', text: reason + effect }
  }
  if (!stale) return null
  const age = durationText(ageMs)
  const text =
    behind === true ? `This node is ${age} behind the leader.` : `This node has not heard from a leader for ${age}.`
  return { tone: 'warning', title: 'This page may be out of date.', text }
}
