/**
 * Planted bugs of Raft: membership changes, reads, leases, transfers, liveness.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

/** Membership changes. */
const CONFIGURATIONS: readonly Mutant[] = [
  {
    id: 'raft-change-before-its-term',
    rows: ['RF5'],
    file: 'membership/membership-change.ts',
    bug: 'a new leader changes voters before it has committed in its term',
    text: '  if (raft.leaderState !== null && raft.commit < raft.leaderState.firstIndex)\n',
    becomes: '  if (raft.leaderState !== null && raft.commit < 0 * raft.leaderState.firstIndex)\n'
  },
  {
    id: 'raft-change-while-pending',
    rows: ['RF5'],
    file: 'membership/membership-change.ts',
    bug: 'a change starts while another is not committed',
    text: '  if (!changePending(raft)) return null\n',
    becomes: '  if (!changePending(raft) || raft.commit >= 0) return null\n'
  },
  {
    id: 'raft-two-voters-at-once',
    rows: ['RF5'],
    file: 'membership/membership-change.ts',
    bug: 'two voters change in one step, without a joint configuration',
    text: '  if (changed <= 1) return null\n',
    becomes: '  if (changed <= 2) return null\n'
  },
  {
    id: 'raft-joint-is-left-early',
    rows: ['RF6'],
    file: 'membership/membership-change.ts',
    bug: 'a joint configuration is left before it is committed',
    text: 'configurationIndexOf(raft.log) > raft.commit\n\n',
    becomes: 'configurationIndexOf(raft.log) > raft.commit &&\n  configurationOf(raft.log).outgoing === undefined\n\n'
  },
  {
    id: 'raft-joint-is-never-left',
    rows: ['RF6'],
    file: 'membership/membership-change.ts',
    bug: 'the leader never asks to leave a joint configuration',
    text: "  ready.effects.push({ type: 'leave-joint',",
    becomes: "  if (leaderState.ticks < 0) ready.effects.push({ type: 'leave-joint',"
  },
  {
    id: 'raft-joint-elects-by-half',
    rows: ['RF6'],
    file: 'membership/quorum.ts',
    bug: 'a majority of the incoming voters alone elects a leader',
    text: '  hasMajority(voters, agrees) && (outgoing === undefined || hasMajority(outgoing, agrees))',
    becomes: '  hasMajority(voters, agrees) && (outgoing === undefined || outgoing.length > 0)'
  },
  {
    id: 'raft-joint-commits-by-half',
    rows: ['RF6'],
    file: 'membership/quorum.ts',
    bug: 'a majority of the incoming voters alone commits',
    text: 'index(Math.min(held, majorityIndex(outgoing, matchOf)))',
    becomes: 'index(Math.max(held, majorityIndex(outgoing, matchOf)))'
  },
  {
    id: 'raft-configuration-when-committed',
    rows: ['RF6'],
    file: 'replication/commit.ts',
    bug: 'the quorum is that of the last committed configuration, not of the last in the log',
    text: '  const held = quorumIndex(configurationOf(raft.log), id =>\n',
    becomes:
      '  const { configurations, base } = raft.log\n' +
      '  const held = quorumIndex(configurations.findLast(row => row.index <= raft.commit)?.configuration ?? base.configuration, id =>\n'
  },
  {
    id: 'raft-truncation-keeps-its-voters',
    rows: ['RF7'],
    file: 'log.ts',
    bug: 'a truncated configuration stays in force',
    text: '  while (configurationIndexOf(log) >= from) log.configurations.pop()\n',
    becomes: ''
  },
  {
    id: 'raft-snapshot-keeps-old-voters',
    rows: ['RF7'],
    file: 'log.ts',
    bug: 'configurations of a log that a snapshot replaced stay in force',
    text: '  log.configurations.length = 0\n',
    becomes: ''
  },
  {
    id: 'raft-compaction-loses-voters',
    rows: ['RF7'],
    file: 'log.ts',
    bug: 'compaction forgets the configuration that it drops',
    text: '    configuration = log.configurations[0].configuration\n',
    becomes: ''
  },
  {
    id: 'raft-new-voter-counts-as-silent',
    rows: ['RF9'],
    file: 'replication/leader.ts',
    bug: 'a new voter that has not replied yet makes the leader step down at once',
    text: '    if (before !== null && votesIn(configuration, id) && !votesIn(before, id)) progress.silentTicks = ticks(0)\n',
    becomes: ''
  },
  {
    id: 'raft-removed-leader-leads-on',
    rows: ['RF20', 'RF8'],
    file: 'replication/commit.ts',
    bug: 'a removed leader goes on leading',
    text: '  if (!isVoter(raft) && !changePending(raft)) return stepDownAfterRemoval(raft, ready, leaderState)\n',
    becomes: ''
  },
  {
    id: 'raft-fetched-removal-leads-on',
    rows: ['RF20', 'RF14'],
    file: 'replication/snapshot.ts',
    bug: 'a leader goes on leading although a fetched snapshot shows its removal',
    text: '    if (raft.leaderState !== null) afterCommit(raft, ready, raft.leaderState)\n',
    becomes: ''
  },
  {
    id: 'raft-emptied-learner-keeps-its-match',
    rows: ['RF29'],
    file: 'election/leader-failure.ts',
    bug: 'a learner that lost its disk counts as having what it once acknowledged',
    text: '  progress.match = index(0)\n',
    becomes: ''
  },
  {
    id: 'raft-removed-are-heard',
    rows: ['RF20'],
    file: 'step.ts',
    bug: 'a leader steps down because of the term in a reply of a removed node',
    text: "  if (raft.leaderState !== null && !raft.leaderState.progress.has(from) && message.type.endsWith('-reply')) return\n",
    becomes: ''
  },
  {
    id: 'raft-candidates-depose',
    rows: ['RF20', 'RF17'],
    file: 'step.ts',
    bug: 'a candidate deposes a leader that has a quorum',
    text: "    if (message.type === 'vote-request' && !message.pre && !message.transfer && isSticky(raft)) return\n",
    becomes: ''
  }
]

/** Reads, leases, transfers, and whether a leader is elected at all. */
const LEADING: readonly Mutant[] = [
  {
    id: 'raft-reads-before-its-term',
    rows: ['RF10'],
    file: 'replication/read-index.ts',
    bug: 'a new leader serves reads before it has committed in its term',
    text: ' || raft.commit < leaderState.firstIndex) return\n',
    becomes: ') return\n'
  },
  {
    id: 'raft-late-replies-confirm',
    rows: ['RF11'],
    file: 'replication/read-index.ts',
    bug: 'a reply to an earlier round confirms a later read',
    text: 'if (round === null || context !== leaderState.reads.context) return',
    becomes: 'if (round === null || context > leaderState.reads.context) return'
  },
  {
    id: 'raft-reads-join-a-round',
    rows: ['RF11'],
    file: 'replication/read-index.ts',
    bug: 'a read joins a round whose heartbeats were sent before it arrived',
    text: '  leaderState.reads.waiting.push(id)\n',
    becomes:
      '  if (leaderState.reads.round !== null) leaderState.reads.round = { ...leaderState.reads.round, ids: [...leaderState.reads.round.ids, id] }\n' +
      '  else leaderState.reads.waiting.push(id)\n'
  },
  {
    id: 'raft-reads-without-a-quorum',
    rows: ['RF12'],
    file: 'replication/read-index.ts',
    bug: 'a leader serves reads without asking a quorum',
    text: '  if (holdsLease(raft, leaderState)) {\n',
    becomes: '  if (holdsLease(raft, leaderState) || raft.commit >= leaderState.firstIndex) {\n'
  },
  {
    id: 'raft-lease-after-a-transfer',
    rows: ['RF13'],
    file: 'replication/leader-lease.ts',
    bug: 'a leader relies on its lease after it started a transfer',
    text: 'if (!usesLeases(raft) || leaderState.transfers > 0 || raft',
    becomes: 'if (!usesLeases(raft) || raft'
  },
  {
    id: 'raft-lease-counts-from-the-reply',
    rows: ['RF13'],
    file: 'replication/leader-lease.ts',
    bug: 'a lease counts from the reply, not from the request',
    text: 'ticks(Math.max(progress.leaseGrantedAt, returned))',
    becomes: 'ticks(Math.max(leaderState.ticks, returned))'
  },
  {
    id: 'raft-lease-outlives-a-pause',
    rows: ['RF13'],
    file: 'replication/leader-lease.ts',
    bug: 'a paused process keeps its lease',
    text: '  leaderState.ticks = ticks(leaderState.ticks + (times.leaseTicks ?? 0))\n',
    becomes: '  leaderState.ticks = ticks(leaderState.ticks + 0 * (times.leaseTicks ?? 0))\n'
  },
  {
    id: 'raft-restart-forgets-its-lease-grant',
    rows: ['RF13'],
    file: 'start.ts',
    bug: 'a restarted voter forgets that it granted a lease',
    text: 'leaseGrantTicks: leaseTicks > 0 ? times.electionTicksMin : ticks(0)',
    becomes: 'leaseGrantTicks: ticks(0)'
  },
  {
    id: 'raft-lease-grant-is-broken',
    rows: ['RF13'],
    file: 'election/vote.ts',
    bug: 'a voter that granted a lease votes for another candidate',
    text: '(request.transfer || raft.leaseGrantTicks === 0) && ',
    becomes: ''
  },
  {
    id: 'raft-late-timeout-now',
    rows: ['RF13', 'RF21'],
    file: 'step.ts',
    bug: 'a follower obeys TimeoutNow after the transfer has ended',
    text: 'message.number > raft.transfersOver && ',
    becomes: ''
  },
  {
    id: 'raft-pre-candidates-wait-for-each-other',
    rows: ['RF16', 'RF18'],
    file: 'election/vote.ts',
    bug: 'of two nodes that ask for pre-votes at the same time, each lets the other one go first',
    text: '(from < raft.self || ',
    becomes: "(from !== '' || "
  },
  {
    id: 'raft-pre-candidates-split-the-vote',
    rows: ['RF16', 'RF18'],
    file: 'election/vote.ts',
    bug: 'two nodes that ask for pre-votes at the same time both start an election',
    text: "(raft.role === 'pre-candidate' &&",
    becomes: "(raft.role === 'leader' &&"
  },
  {
    id: 'raft-stale-candidates-get-no-reply',
    rows: ['RF16'],
    file: 'step.ts',
    bug: 'a candidate of an earlier term gets no reply, so it never learns the current term',
    text: "      return send(ready, 'log', from, { type: 'vote-reply', term: raft.term, granted: false, pre: message.pre })\n",
    becomes: '      return\n'
  },
  {
    id: 'raft-no-pre-vote',
    rows: ['RF17'],
    file: 'election/campaign.ts',
    bug: 'a returning node starts a new term at once',
    text: "  raft.role = 'pre-candidate'\n",
    becomes: "  if (raft.term >= 0) return campaign(raft, ready, false)\n  raft.role = 'pre-candidate'\n"
  },
  {
    id: 'raft-pre-votes-against-a-leader',
    rows: ['RF17', 'RF20'],
    file: 'election/vote.ts',
    bug: 'a node grants a pre-vote although it hears a leader',
    text: '  if (isSticky(raft)) return false\n  return request.term',
    becomes: '  return request.term'
  },
  {
    id: 'raft-first-timeout-for-followers',
    rows: ['RF17'],
    file: 'role.ts',
    bug: 'a follower that had a leader uses the short timeout of a node that has just started',
    text: '  raft.startupPeers = null\n',
    becomes: ''
  },
  {
    id: 'raft-starts-alone',
    rows: ['RF17'],
    file: 'election/first-election.ts',
    bug: 'a starting node uses the short election timeout although it is connected to no quorum',
    text: 'if (!hasQuorum(configurationOf(raft.log), id => id === raft.self || startupPeers.has(id))) return',
    becomes: "if (!hasQuorum(configurationOf(raft.log), id => id !== '' || startupPeers.has(id))) return"
  },
  {
    id: 'raft-slow-leader-announces-nothing',
    rows: ['RF18'],
    file: 'replication/heartbeat-interval.ts',
    bug: 'a leader on a busy machine does not tell its followers that its heartbeats may be late',
    text: 'heartbeatInterval + ownSlack(raft)',
    becomes: 'heartbeatInterval + 0 * ownSlack(raft)'
  },
  {
    id: 'raft-slow-replies-depose-a-leader',
    rows: ['RF18'],
    file: 'tick.ts',
    bug: 'a leader whose followers are on busy machines steps down',
    text: 'quorumTimeoutOf(raft) + replySlack(raft, leaderState, laterTicks)',
    becomes: 'quorumTimeoutOf(raft) + 0 * replySlack(raft, leaderState, laterTicks)'
  },
  {
    id: 'raft-no-check-quorum',
    rows: ['RF18'],
    file: 'tick.ts',
    bug: 'a leader without a quorum does not step down',
    text: '  if (!isQuorumActive(raft, leaderState) || leaderState',
    becomes: '  if ((!isQuorumActive(raft, leaderState) && leaderState.ticks < 0) || leaderState'
  },
  {
    id: 'raft-no-candidate-catch-up',
    rows: ['RF18'],
    file: 'election/vote.ts',
    bug: 'a voter does not send the only reachable candidate the entries that it lacks',
    text: '  if (request.pre && !isSticky(raft) && !isAtLeast(',
    becomes: '  if (request.pre && !isSticky(raft) && raft.term < 0 && !isAtLeast('
  },
  {
    id: 'raft-hung-disk-leads',
    rows: ['RF19'],
    file: 'tick.ts',
    bug: 'a leader with a hanging disk does not step down',
    text: ' || leaderState.diskStallTicks >= diskTimeoutOf(raft))\n',
    becomes: ' || diskTimeoutOf(raft) < 0)\n'
  },
  {
    id: 'raft-slow-disk-waits-for-ever',
    rows: ['RF19'],
    file: 'slow-disks.ts',
    bug: 'the timeout for a slow disk grows without a limit',
    text: 'times.diskTimeoutTicksMax ?? 0',
    becomes: 'times.diskTimeoutTicksMax === undefined ? 0 : Infinity'
  },
  {
    id: 'raft-hung-disk-campaigns',
    rows: ['RF19'],
    file: 'role.ts',
    bug: 'a node with a hanging disk campaigns again and again',
    text: 'raft.persisted >= lastIndexOf(raft.log) && ',
    becomes: 'lastIndexOf(raft.log) >= 0 && '
  },
  {
    id: 'raft-transfers-to-a-short-log',
    rows: ['RF21'],
    file: 'replication/leadership-transfer.ts',
    bug: 'the target is told to campaign before it has the whole log',
    text: '  if (leaderState.progress.get(to)?.match !== lastIndexOf(raft.log)) return\n',
    becomes: '  if (lastIndexOf(raft.log) < 0) return\n'
  },
  {
    id: 'raft-transfers-to-a-learner',
    rows: ['RF21', 'RF8'],
    file: 'replication/leadership-transfer.ts',
    bug: 'leadership is transferred to a learner',
    text: ' || !configurationOf(raft.log).voters.includes(target)) {',
    becomes: ') {'
  },
  {
    id: 'raft-transfer-never-ends',
    rows: ['RF21'],
    file: 'tick.ts',
    bug: 'a leader refuses proposals for ever if the target does not take over',
    text: '  leaderState.transfer = null\n',
    becomes: ''
  },
  {
    id: 'raft-timeout-now-is-sent-once',
    rows: ['RF21'],
    file: 'tick.ts',
    bug: 'a lost TimeoutNow is not repeated',
    text: '  sendTimeoutNow(raft, ready, leaderState)\n',
    becomes: '  if (leaderState.ticks < 0) sendTimeoutNow(raft, ready, leaderState)\n'
  },
  {
    id: 'raft-sleeps-past-its-timeout',
    rows: ['RF30'],
    file: 'next-deadline.ts',
    bug: 'a follower reports that it is idle in the tick in which its election timeout ends',
    text: 'raft.electionTimeout - raft.electionElapsed - 1)',
    becomes: 'raft.electionTimeout - raft.electionElapsed)'
  },
  {
    id: 'raft-idle-members-count-as-silent',
    rows: ['RF31'],
    file: 'replication/heartbeat-interval.ts',
    bug: 'members count as silent between the heartbeats of an idle leader',
    text: '  awaitingReply || !isIdleLeader(raft)',
    becomes: '  awaitingReply || raft.leaderState !== null'
  },
  {
    id: 'raft-idle-interval-is-not-announced',
    rows: ['RF31'],
    file: 'replication/heartbeat-interval.ts',
    bug: 'an idle leader sends fewer heartbeats without saying so, and its followers campaign',
    text: '  heartbeatInterval + ownSlack(raft)',
    becomes: '  Math.min(heartbeatInterval, raft.times.heartbeatTicks) + ownSlack(raft)'
  }
]

export const RAFT_LEADING: readonly Mutant[] = [...CONFIGURATIONS, ...LEADING]
