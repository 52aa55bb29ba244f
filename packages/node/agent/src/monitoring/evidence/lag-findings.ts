/** Nodes that stay behind the leader, and a log that too few voters store. Pure. */
import { isUnreachable } from '@hivemind/control'
import { clusterStatus, type Kernel, reportedLag } from '@hivemind/kernel'
import type { Finding } from '../finding.ts'
import { BEHIND_MS } from '../host/lag-watch.ts'
import { finding } from '../problem-types/index.ts'

/** A voter that stores nothing may be unable to say why, so its own report gets some more time to arrive. */
const UNREPORTED_MS = BEHIND_MS + 10_000

/** @param kernel - of a node that has the facts of all members */
export function lagFindings(kernel: Kernel): readonly Finding[] {
  const { control } = kernel
  const { degraded, stalled } = clusterStatus(kernel)
  if (degraded) return []
  const running = [...control.members.values()].filter(({ id }) => !isUnreachable(control, id))
  const behind = running.flatMap(({ id, name: node }) => {
    const cause = reportedLag(kernel, id)
    if (cause === null && !stalled.includes(id)) return []
    const about = { node, isVoter: control.voters.includes(id), cause: cause ?? 'unknown' } as const
    return finding('node-behind', `node/${node}`, about, { afterMs: cause === null ? UNREPORTED_MS : 0 })
  })
  const voters = running.filter(({ id }) => control.voters.includes(id))
  const stuck = voters.filter(({ id }) => stalled.includes(id)).map(({ name }) => name)
  const isStalled = stuck.length > 0 && voters.length - stuck.length <= control.voters.length / 2
  return isStalled ? [finding('log-stalled', 'cluster', { voters: stuck }), ...behind] : behind
}
