/**
 * Upstream selection: the member from which this node pulls the log, and when to use another one.
 *
 * Pure. Voters first, chosen by rendezvous hash, which also gives the replacement of a failed one
 * (docs/internals/membership.md).
 */
import { fingerprint, type NodeId, type Ticks, ticks } from '@hivemind/base'
import { appliedVoters } from '../consensus/applied-configuration.ts'
import { isDegraded } from '../consensus/known-leader.ts'
import { isRecovered } from '../membership/eviction.ts'
import type { ActivePull, Kernel } from '../state.ts'

/** Do not use an upstream member again for this long after it failed. */
export const BACKOFF_TICKS = 50

/** An upstream member sends its status several times a second. Leave it after this silence: 2 s by default. */
const SILENCE_TICKS_MIN = 100
/** The longest timeout, when one upstream after the other falls silent: 16 s. */
const SILENCE_TICKS_MAX = 800
/** After 30 s without a silent upstream the shortest timeout is used again. */
const SILENCE_RESET_TICKS = 1_500

/** @returns a connected member, a voter if possible; null when none can be used now */
export function chooseUpstream(kernel: Kernel): NodeId | null {
  const avoid = kernel.phase === 'joining' ? (kernel.joining?.plan.avoid ?? []) : []
  const usable = [...kernel.open].filter(id => kernel.tick >= (kernel.backoffUntil.get(id) ?? 0) && !avoid.includes(id))
  if (kernel.suspended !== null) return usable.find(id => id === kernel.suspended?.from) ?? null
  // Members that a recovery left behind would follow each other for ever.
  const recovered = isDegraded(kernel) ? usable.filter(id => isRecovered(kernel, id)) : []
  const believed = recovered.filter(id => kernel.vouchedPeers.has(id) || knownVoters(kernel).includes(id))
  const voters = believed.length > 0 ? believed : usable.filter(id => knownVoters(kernel).includes(id))
  const others = recovered.length > 0 ? recovered : usable
  return upstreamOf(kernel.self, voters.length > 0 ? voters : leastRecentlyFailed(kernel, others))
}

/** Other members take turns, so that one that withholds the log is not chosen again and again. */
function leastRecentlyFailed({ backoffUntil }: Kernel, ids: readonly NodeId[]): readonly NodeId[] {
  const failedAt = (id: NodeId): number => backoffUntil.get(id) ?? 0
  const earliest = ids.reduce((least, id) => Math.min(least, failedAt(id)), Number.POSITIVE_INFINITY)
  return ids.filter(id => failedAt(id) === earliest)
}

/**
 * The upstream of a member among some nodes, by rendezvous hash (Thaler and Ravishankar 1996): it spreads the load, and
 * when a node fails, only its own followers choose another one.
 */
export function upstreamOf(member: NodeId, among: readonly NodeId[]): NodeId | null {
  const weigh = (id: NodeId): number => fingerprint([member, id]).high
  return [...among].sort((a, b) => weigh(b) - weigh(a))[0] ?? null
}

/** Fewer entries than this do not delay other traffic on the shared connection. Snapshots replace longer logs only. */
const NEARLY_CAUGHT_UP_ENTRIES = 1_000

/** Whether this node is known to lack few entries. */
export function isNearlyCaughtUp({ control, upstream, joining }: Kernel): boolean {
  const known = Math.max(upstream.commit, joining?.digest?.index ?? 0)
  return known > 0 && known - control.appliedIndex <= NEARLY_CAUGHT_UP_ENTRIES
}

export const knownVoters = ({ control, joining }: Kernel): readonly NodeId[] =>
  control.voters.length > 0 ? appliedVoters(control) : (joining?.digest?.voters ?? [])

/** Check at this interval whether another upstream would be better: 5 s by default. */
const PREFERENCE_CHECK_TICKS = 250
/** Do not return to an upstream member sooner after it failed or had no leader: 30 s. */
const RETURN_TICKS = 1_500

/**
 * Whether the hash assigns another usable voter to this member than the one that it follows. New members start with the
 * first voter that they reach, and others have lost theirs: without this check, one voter would end up with all of
 * them.
 */
export function hasBetterUpstream(kernel: Kernel): boolean {
  const { pull, phase, tick, upstream } = kernel
  if (tick % PREFERENCE_CHECK_TICKS !== 0 || phase !== 'member') return false
  if (pull?.purpose !== 'follow' || upstream.degraded) return false
  const preferred = chooseUpstream(kernel)
  if (preferred === null || preferred === pull.from || !knownVoters(kernel).includes(preferred)) return false
  return tick - (kernel.backoffUntil.get(preferred) ?? -RETURN_TICKS) >= RETURN_TICKS
}

/** Whether this node could follow that member instead of its present upstream. */
export const isOtherUpstream = ({ pull, open, backoffUntil, tick }: Kernel, id: NodeId): boolean =>
  id !== pull?.from && open.has(id) && tick >= (backoffUntil.get(id) ?? 0)

export const hasOtherUpstream = (kernel: Kernel): boolean => knownVoters(kernel).some(id => isOtherUpstream(kernel, id))

/**
 * Whether this node only returned to a silent upstream for lack of another one. So it is after a pause of the process:
 * the others have closed their connections, and the one to a peer that is cut off is still open.
 */
export const isStillSilent = ({ lastSilence }: Kernel, { from, answered }: ActivePull): boolean =>
  !answered && lastSilence?.from === from

export const backOff = (kernel: Kernel, source: NodeId): void => {
  kernel.backoffUntil.set(source, ticks(kernel.tick + BACKOFF_TICKS))
}

/**
 * How long the upstream may be silent. If several fall silent in a row they are overloaded, not dead, and every change
 * makes more work for the next one. So the timeout doubles each time, like that of a retransmission (RFC 6298, 5.5).
 */
export function silenceTimeout({ lastSilence }: Kernel, { heardAt }: ActivePull): Ticks {
  if (lastSilence === null || heardAt - lastSilence.at > SILENCE_RESET_TICKS) return ticks(SILENCE_TICKS_MIN)
  return ticks(Math.min(2 * lastSilence.timeoutTicks, SILENCE_TICKS_MAX))
}

/** Ticks until a follower may choose another upstream member. */
export function ticksToUpstreamCheck(kernel: Kernel): number {
  const { pull, tick } = kernel
  if (pull === null || isStillSilent(kernel, pull)) return 0
  const toTimeout = pull.heardAt + silenceTimeout(kernel, pull) + 1 - tick
  return Math.min(toTimeout, PREFERENCE_CHECK_TICKS - (tick % PREFERENCE_CHECK_TICKS))
}
