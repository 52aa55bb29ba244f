/**
 * Invariants of one node, true between any two inputs. Tests and checkers refer to them by number.
 *
 * Pure. The invariants of Raft figure 3 are about all nodes together; the simulation checks those.
 *
 *  1. Entries in memory have no gap, terms never fall along the log, and none is later than the node's term.
 *  2. base <= commit <= last, and persisted <= last.
 *  3. The configuration in force is that of the last configuration entry in the log, or the base's.
 *  4. A leader has leader state and knows itself as the leader; no other node has leader state.
 *  5. A candidate has voted for itself; candidates and pre-candidates know no leader.
 *  6. A node under repair is a follower.
 *  7. A leader tracks exactly the other members of its configuration. None has more entries than the leader, and the
 *     next entry for each comes after those it has.
 *  8. A leader's term begins with its own no-op in its log.
 *  9. A leader steps down in time when its disk hangs, however slow that was before, and gives up a transfer in time.
 * 10. A leader that is not a voter has an uncommitted change of the configuration: it leads only until that is
 *     committed.
 */
import { invariant } from '@hivemind/base'
import { configurationOf, lastIndexOf, termIn } from '../log.ts'
import { membersOf } from '../membership/configuration.ts'
import { changePending, isVoter } from '../membership/membership-change.ts'
import type { LeaderState, Raft } from '../state.ts'
import { diskTimeoutOf, quorumTimeoutOf } from '../tick.ts'

/** Only so many of the newest entries are checked: older ones were checked when they were new. */
const RECENT = 16

/** @throws {Error} on the first invariant that does not hold */
export function checkInvariants(raft: Raft): void {
  checkLog(raft)
  checkRole(raft)
  if (raft.leaderState === null) return
  checkLeader(raft, raft.leaderState)
  checkTimeouts(raft, raft.leaderState)
}

function checkLog({ log, term, commit, persisted, self }: Raft): void {
  const last = lastIndexOf(log)
  for (let at = Math.max(0, log.entries.length - RECENT); at < log.entries.length; at++) {
    const entry = log.entries[at]
    const before = log.entries[at - 1] ?? log.base
    invariant(entry !== undefined && entry.index === log.base.index + 1 + at, `1: the log of ${self} has no gap`)
    invariant(entry.term >= before.term && entry.term <= term, `1: terms rise along the log of ${self}, up to its own`)
  }
  invariant(
    log.base.index <= commit && commit <= last,
    `2: the commit index ${commit} of ${self} is in its log, ${log.base.index} to ${last}`
  )
  invariant(persisted <= last, `2: the disk of ${self}, at ${persisted}, is not ahead of its log, at ${last}`)
  const newest = log.configurations.at(-1)
  const after = Math.max(newest === undefined ? 0 : newest.index - log.base.index, log.entries.length - RECENT)
  for (let at = after; at < log.entries.length; at++)
    invariant(log.entries[at]?.configuration === undefined, `3: ${self} uses the last configuration in its log`)
  invariant(
    log.configurations.every(
      ({ index, configuration }) => log.entries[index - log.base.index - 1]?.configuration === configuration
    ),
    `3: each configuration of ${self} is that of its entry`
  )
}

function checkRole({ role, leader, leaderState, self, votedFor, repair }: Raft): void {
  invariant((role === 'leader') === (leaderState !== null), `4: ${self} has leader state exactly while it leads`)
  invariant((role === 'leader') === (leader === self), `4: ${self} is its own leader exactly while it leads`)
  invariant(role !== 'candidate' || votedFor === self, `5: ${self} votes for itself as a candidate`)
  invariant(!role.endsWith('candidate') || leader === null, `5: ${self} knows no leader while it campaigns`)
  invariant(repair === null || role === 'follower', `6: ${self} is a follower while its log is under repair`)
}

function checkLeader({ log, self, term }: Raft, { progress, firstIndex }: LeaderState): void {
  const others = membersOf(configurationOf(log)).filter(id => id !== self)
  invariant(
    others.length === progress.size && others.every(id => progress.has(id)),
    `7: ${self} tracks the other members of its configuration`
  )
  for (const [id, one] of progress) {
    invariant(one.match <= lastIndexOf(log), `7: ${id} has no more entries than its leader ${self}`)
    invariant(one.match < one.next, `7: the next entry for ${id} comes after those it has`)
  }
  invariant(
    firstIndex <= log.base.index || termIn(log, firstIndex) === term,
    `8: term ${term} of ${self} begins with its own entry`
  )
}

function checkTimeouts(raft: Raft, { diskStallTicks, transfer }: LeaderState): void {
  const hung = diskTimeoutOf(raft)
  invariant(diskStallTicks < hung, `9: the disk of leader ${raft.self} hangs for ${diskStallTicks} of ${hung} ticks`)
  const limit = quorumTimeoutOf(raft)
  const waited = transfer?.elapsedTicks ?? 0
  invariant(waited < limit, `9: ${raft.self} waits for ${transfer?.to} to take over for ${waited} of ${limit} ticks`)
  invariant(isVoter(raft) || changePending(raft), `10: ${raft.self} leads without a vote until that is committed`)
}
