/** The message for the notices of one moment: its text for people, and its JSON. Pure. */
import { createHash } from 'node:crypto'
import type { Cluster } from '@hivemind/role'
import { keyOf, type Notice } from './due.ts'

export interface Message {
  /** The same whenever these notices are sent, so that the receiver can drop a second copy. */
  readonly id: string
  readonly cluster: string
  readonly subject: string
  readonly text: string
  readonly notices: readonly object[]
}

/** Chat services refuse long texts. */
const TEXTS_MAX = 20

export const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 24)

export function messageOf (cluster: Cluster, notices: readonly Notice[]): Message {
  const rows = notices.map(({ state, problem }) => {
    const { role, type, object, severity, cause, nodes, since } = problem
    return {
      id: digestOf(`${cluster.id} ${keyOf(problem)} ${since} ${severity} ${state}`),
      state,
      role,
      type,
      object,
      severity,
      cause,
      remedy: 'remedy' in problem ? problem.remedy : '',
      nodes,
      since: new Date(since).toISOString()
    }
  })
  const texts = rows.slice(0, TEXTS_MAX).map(({ state, severity, object, cause, remedy, nodes }) => {
    const place = nodes.length === 0 ? '' : ` (on ${nodes.join(', ')})`
    return state === 'ended' ? `resolved: ${object}: ${cause}` : `${severity}: ${object}: ${cause}${place}\n  ${remedy}`
  })
  const [headline = ''] = (texts[0] ?? '').split('\n')
  const subject = `${cluster.name}: ${rows.length > 1 ? `${rows.length} notices, first ` : ''}${headline}`
  const more = rows.length > TEXTS_MAX ? [`and ${rows.length - TEXTS_MAX} more: hivemind problems`] : []
  return {
    id: digestOf(rows.map(({ id }) => id).join()), cluster: cluster.name, subject, notices: rows,
    text: [`Cluster ${cluster.name}`, ...texts, ...more].join('\n')
  }
}
