/**
 * A leader that is cut off from a voter hands over to a voter without a broken link. Raft would keep it, because it has
 * a quorum, and the other voter could never write.
 *
 * Pure. The successor has no reason to hand over again, so the leadership does not go round. A member that does not
 * vote must not be able to cause one election after another. So its link counts only if the leader is behind NAT and
 * the successor is not.
 */
import { status as raftStatus } from '@hivemind/raft'
import { stepRaft } from '../consensus/consensus.ts'
import { type Effects, note } from '../effect.ts'
import type { Kernel } from '../state.ts'
import { brokenLinks, cutOffFrom } from './broken-links.ts'
import { CUT_OFF_TICKS, ticksWithoutContact } from './contacts.ts'

/** By then all voters have reported their links: 30 s by default. */
const HANDOVER_TICKS = 2 * CUT_OFF_TICKS
/** An attempt holds up writes, so there is one in 10 s. It must be a multiple of the reconcile loop's intervals. */
const ATTEMPT_TICKS = 500

export function handOverIfCutOff(kernel: Kernel, effects: Effects): void {
  const {
    tick,
    self,
    control: { voters, members },
    contacts: { behindNat }
  } = kernel
  if (tick % ATTEMPT_TICKS !== 0) return
  const watched = behindNat.includes(self) ? [...members.keys()] : voters
  const silent = new Set(watched.filter(id => ticksWithoutContact(kernel, id) >= HANDOVER_TICKS))
  const links = silent.size === 0 ? [] : brokenLinks(kernel)
  const missed = cutOffFrom(links, self).filter(id => silent.has(id))
  if (missed.length === 0) return
  const missesVoter = missed.some(id => voters.includes(id))
  const [successor] = raftStatus(kernel.raft)
    .progress.filter(
      ({ id, recentlyActive }) => recentlyActive && voters.includes(id) && members.get(id)?.wanted === 'voter'
    )
    .filter(({ id }) => cutOffFrom(links, id).length === 0 && (missesVoter || !behindNat.includes(id)))
    .sort((one, other) => other.match - one.match)
  if (successor === undefined) return
  const { id: to } = successor
  effects.push(note('info', 'a link to a member is broken; handing over the leadership', { to, missed }))
  stepRaft(kernel, { type: 'transfer', to }, effects)
}
