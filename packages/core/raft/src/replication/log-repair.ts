/**
 * Log repair: when a node that lost a part of its log may campaign again. Protocol-aware recovery, Alagappan et al.
 * 2018.
 *
 * Pure. The node may have acknowledged the lost entries, and some may be committed because it did. It has all committed
 * ones again as soon as its disk has a committed entry at or after the last one lost, or one of a later term: committed
 * entries of earlier terms come before that in the log. Until then it does not campaign and votes only for logs that
 * reach as far as the lost one (election/vote.ts), so no leader is elected without those entries. It does follow and
 * acknowledge, since that only reports what is on its disk now.
 */
import { index } from '@hivemind/base'
import { termIn } from '../log.ts'
import type { Ready } from '../ready.ts'
import type { Raft } from '../state.ts'

/** End the repair if the log is complete again. */
export function finishRepair(raft: Raft, ready: Ready): void {
  if (raft.repair === null) return
  const held = index(Math.min(raft.commit, raft.persisted))
  if (held < raft.repair.index && (termIn(raft.log, held) ?? 0) <= raft.repair.term) return
  raft.repair = null
  ready.effects.push({ type: 'repaired', lane: 'early', index: held })
}
