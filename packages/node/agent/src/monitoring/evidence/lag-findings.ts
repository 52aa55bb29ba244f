/** Nodes that stay behind the leader, and a cluster in which too few voters answer or store entries. Pure. */
import { isLogStalled } from '@hivemind/api/health'
import { isUnreachable } from '@hivemind/control'
import {
  answeringMajority,
  clusterStatus,
  degradedReason,
  isReached,
  type Kernel,
  reportedLag,
  shutOutReporter,
  view
} from '@hivemind/kernel'
import type { Finding } from '../finding.ts'
import { BEHIND_MS } from '../host/lag-watch.ts'
import { finding } from '../problem-types/index.ts'
import { quorumOf } from './quorum.ts'

/** A voter that stores nothing may be unable to say why, so its own report gets some more time to arrive. */
const UNREPORTED_MS = BEHIND_MS + 10_000

/**
 * A leader may wait five seconds for its disk before it steps down. With this time after that, a write waits less than
 * 15 seconds before a problem says why.
 */
const LEADERLESS_MS = 6_000

/** Why nothing can be changed. */
export function quorumFindings(kernel: Kernel, tickMs: number): readonly Finding[] {
  const { degraded, stalled, ageTicks } = clusterStatus(kernel)
  if (degraded) {
    const lost = {
      reason: degradedReason(kernel),
      node: kernel.name,
      isShutOut: shutOutReporter(kernel) !== null,
      answering: answeringMajority(kernel)
    }
    return [finding('no-quorum', 'cluster', lost, { afterMs: ageTicks * tickMs >= LEADERLESS_MS ? 0 : undefined })]
  }
  if (stalled.length === 0) return []
  const quorum = quorumOf(view(kernel))
  return isLogStalled({ quorum }) ? [finding('log-stalled', 'cluster', { voters: quorum.stalled ?? [] })] : []
}

/** @param kernel - of a node that has the facts of all members */
export function lagFindings(kernel: Kernel): readonly Finding[] {
  const { control } = kernel
  const { degraded, stalled } = clusterStatus(kernel)
  if (degraded) return []
  // While the log is stalled, it cannot record that a node is down.
  const reached = stalled.length === 0 ? [] : view(kernel).members.filter(isReached)
  const running = [...control.members.values()].filter(({ id }) => !isUnreachable(control, id))
  return running.flatMap(({ id, name: node }) => {
    const cause = reportedLag(kernel, id)
    if (cause === null && !(stalled.includes(id) && reached.some(one => one.id === id))) return []
    const about = { node, isVoter: control.voters.includes(id), cause: cause ?? 'unknown' } as const
    return finding('node-behind', `node/${node}`, about, { afterMs: cause === null ? UNREPORTED_MS : 0 })
  })
}
