/** Findings about the consumers for which compaction waits. Pure. */
import type { UnreadEntries } from '../../storage/log-retention.ts'
import type { Finding } from '../finding.ts'
import { finding } from '../problem-types/index.ts'

/** Disabled consumers are a problem of the node, because the problems of a role end when it is disabled. */
export function retentionFindings(node: string, unread: readonly UnreadEntries[]): readonly Finding[] {
  const ofEnabled = unread
    .filter(({ keptUntil }) => keptUntil === null)
    .map(({ role, consumer }) => finding('consumer-holds-log', `role/${role}/${consumer}`, { role, consumer }))
  const disabled = unread.filter(({ keptUntil }) => keptUntil !== null)
  if (disabled.length === 0) return ofEnabled
  const consumers = disabled.map(({ role, consumer }) => `${role}/${consumer}`)
  const day = new Date(Math.min(...disabled.flatMap(({ keptUntil }) => keptUntil ?? []))).toISOString().slice(0, 10)
  return [...ofEnabled, finding('unread-events-expire', `node/${node}`, { node, consumers, day })]
}
