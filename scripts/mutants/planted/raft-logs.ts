/**
 * Planted bugs of Raft: elections and the log.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

/** Terms and votes, and what must be on disk before a message leaves. */
const VOTING: readonly Mutant[] = [
  {
    id: 'raft-votes-twice',
    rows: ['RF1', 'RF24'],
    file: 'election/vote.ts',
    bug: 'a second candidate of the same term gets a vote too',
    text: '(raft.votedFor === null && raft.leader === null)',
    becomes: 'raft.leader === null'
  },
  {
    id: 'raft-vote-leaves-early',
    rows: ['RF1'],
    file: 'election/vote.ts',
    bug: 'a vote is sent before it is on disk',
    text: "  send(ready, 'log', from, { type: 'vote-reply', term, granted,",
    becomes: "  send(ready, 'early', from, { type: 'vote-reply', term, granted,"
  },
  {
    id: 'raft-vote-is-not-written',
    rows: ['RF1', 'RF2'],
    file: 'ready.ts',
    bug: 'a vote is written only if the term changes with it',
    text: 'const hard = raft.term !== before.term || raft.votedFor !== before.votedFor',
    becomes: 'const hard = raft.term !== before.term'
  },
  {
    id: 'raft-new-term-keeps-the-vote',
    rows: ['RF2'],
    file: 'role.ts',
    bug: 'a later term begins with the vote of an earlier one',
    text: '  raft.term = term\n  raft.votedFor = null\n',
    becomes: '  raft.term = term\n'
  },
  {
    id: 'raft-candidate-has-no-vote',
    rows: ['RF3'],
    file: 'election/campaign.ts',
    bug: 'a candidate does not record its own vote',
    text: '  raft.votedFor = raft.self\n',
    becomes: ''
  },
  {
    id: 'raft-vote-request-leaves-early',
    rows: ['RF3', 'RF1'],
    file: 'election/campaign.ts',
    bug: 'a candidate requests votes before its own vote is on disk',
    text: "  send(ready, 'log', to, {\n    type: 'vote-request',",
    becomes: "  send(ready, 'early', to, {\n    type: 'vote-request',"
  },
  {
    id: 'raft-sole-voter-sends-early',
    rows: ['RF1'],
    file: 'replication/leader.ts',
    bug: 'a sole voter sends messages of its term before that is on disk',
    text: 'termDurable: !isSoleVoter(configuration, raft.self)',
    becomes: 'termDurable: configuration.voters.length > 0'
  },
  {
    id: 'raft-longer-log-wins',
    rows: ['RF23'],
    file: 'election/vote.ts',
    bug: 'a vote goes to the longer log, whatever its last term',
    text: 'lastTerm > term || (lastTerm === term && lastIndex >= index)',
    becomes: 'lastIndex >= index && lastTerm >= 0 * term'
  },
  {
    id: 'raft-pre-votes-elect',
    rows: ['RF24'],
    file: 'election/campaign.ts',
    bug: 'late replies to the pre-vote count in the election itself',
    text:
      '  if (pre && granted && term !== raft.term + 1) return\n' +
      "  if (raft.role !== (pre ? 'pre-candidate' : 'candidate')) return\n",
    becomes: "  if (!raft.role.endsWith('candidate')) return\n"
  },
  {
    id: 'raft-old-pre-votes-count',
    rows: ['RF24'],
    file: 'election/campaign.ts',
    bug: 'a reply to an earlier pre-vote counts in a later one',
    text: '  if (pre && granted && term !== raft.term + 1) return\n',
    becomes: ''
  },
  {
    id: 'raft-anybody-elects',
    rows: ['RF8'],
    file: 'election/campaign.ts',
    bug: 'votes are counted without checking that they come from voters',
    text: 'hasQuorum(configurationOf(log), id => votes.get(id) === true)',
    becomes: '[...votes.values()].filter(Boolean).length > configurationOf(log).voters.length / 2'
  },
  {
    id: 'raft-learner-campaigns',
    rows: ['RF8'],
    file: 'role.ts',
    bug: 'a node that is not a voter campaigns',
    text: 'votesIn(configurationAt(log, commit), self) ||',
    becomes: 'commit >= 0 ||\n    votesIn(configurationAt(log, commit), self) ||'
  },
  {
    id: 'raft-repair-campaigns',
    rows: ['RF29', 'D3'],
    file: 'role.ts',
    bug: 'a node that lost a part of its log campaigns',
    text: '  if (repair !== null) return false\n',
    becomes: ''
  },
  {
    id: 'raft-repair-votes',
    rows: ['RF29', 'D3'],
    file: 'election/vote.ts',
    bug: 'a node that lost a part of its log votes for a candidate that lacks it too',
    text: '  (repair === null || isAtLeast(candidate, repair.term, repair.index))',
    becomes: '  (repair === null || isAtLeast(candidate, repair.term, lastIndexOf(log)) || lastIndexOf(log) >= 0)'
  },
  {
    id: 'raft-repair-ends-early',
    rows: ['RF29'],
    file: 'replication/log-repair.ts',
    bug: 'a repair ends with entries that are not known to be committed',
    text: 'index(Math.min(raft.commit, raft.persisted))',
    becomes: 'index(raft.persisted)'
  }
]

/** Entries, commit indexes, truncation, snapshots. */
const LOGS: readonly Mutant[] = [
  {
    id: 'raft-acknowledges-early',
    rows: ['D1'],
    file: 'replication/follower.ts',
    bug: 'a follower acknowledges entries before they are on disk',
    text: "  send(ready, 'log', to, {\n    type: 'append-reply',\n    term: raft.term,\n    success: true,",
    becomes: "  send(ready, 'early', to, {\n    type: 'append-reply',\n    term: raft.term,\n    success: true,"
  },
  {
    id: 'raft-leader-counts-its-memory',
    rows: ['D1'],
    file: 'replication/commit.ts',
    bug: 'a leader counts itself for entries that are not on its disk',
    text: 'id === raft.self ? raft.persisted :',
    becomes: 'id === raft.self ? lastIndexOf(raft.log) :'
  },
  {
    id: 'raft-figure-8',
    rows: ['RF4'],
    file: 'replication/commit.ts',
    bug: 'an entry of an earlier term is committed because a quorum has it',
    text: '  if (held > raft.commit && termIn(raft.log, held) === raft.term) {\n',
    becomes: '  if (held > raft.commit && termIn(raft.log, held) !== null) {\n'
  },
  {
    id: 'raft-late-disk-acknowledgement',
    rows: ['RF22'],
    file: 'step.ts',
    bug: 'a late disk acknowledgement of replaced entries counts for the new ones',
    text: 'termIn(raft.log, through) !== term) return',
    becomes: 'termIn(raft.log, through) === null) return'
  },
  {
    id: 'raft-truncated-stays-durable',
    rows: ['RF22'],
    file: 'ready.ts',
    bug: 'truncated entries still count as being on disk',
    text: '  if (raft.persisted >= from) raft.persisted = index(from - 1)\n',
    becomes: ''
  },
  {
    id: 'raft-truncates-committed',
    rows: ['RF23'],
    file: 'replication/follower.ts',
    bug: 'entries that conflict with a committed one replace it',
    text: '  if (first <= raft.commit) return first\n',
    becomes: ''
  },
  {
    id: 'raft-late-append-truncates',
    rows: ['RF23', 'RF24'],
    file: 'replication/follower.ts',
    bug: 'an old append that arrives late truncates newer entries',
    text: '  const added = known === 0 ? entries : entries.slice(known)\n',
    becomes: '  const added = entries.filter(entry => entry.index > Math.max(raft.commit, known * 0))\n'
  },
  {
    id: 'raft-heartbeat-commits-too-much',
    rows: ['RF23'],
    file: 'replication/sender.ts',
    bug: 'a heartbeat sends the full commit index to a follower whose last entries may differ',
    text: 'const commit = index(Math.min(raft.commit, progress.match))',
    becomes: 'const commit = index(raft.commit)'
  },
  {
    id: 'raft-append-commits-too-much',
    rows: ['RF23'],
    file: 'replication/follower.ts',
    bug: 'an append commits entries that the leader has not compared',
    text: 'index(Math.min(request.commit, last))',
    becomes: 'index(Math.min(request.commit, lastIndexOf(raft.log)))'
  },
  {
    id: 'raft-takes-a-shorter-tail',
    rows: ['RF23', 'RF18'],
    file: 'election/candidate-catch-up.ts',
    bug: 'a candidate accepts entries that make its log less up to date',
    text: '  if (last.term < ownTerm || (last.term === ownTerm && last.index <= ownIndex)) return\n',
    becomes: '  if (ownTerm < 0 || ownIndex < 0) return\n'
  },
  {
    id: 'raft-snapshot-goes-back',
    rows: ['RF14', 'RF23'],
    file: 'replication/snapshot.ts',
    bug: 'a snapshot that is behind the log replaces it',
    text: '  if (point.index > raft.commit) {\n',
    becomes: '  if (point.index > raft.log.base.index) {\n'
  },
  {
    id: 'raft-snapshot-leaves-a-tail',
    rows: ['RF14'],
    file: 'replication/snapshot.ts',
    bug: 'the disk keeps conflicting entries after an installed snapshot',
    text: '      if (lastIndexOf(raft.log) > point.index) ready.dropFrom = index(point.index + 1)\n',
    becomes: ''
  },
  {
    id: 'raft-offer-of-what-it-lacks',
    rows: ['RF14'],
    file: 'replication/snapshot.ts',
    bug: 'a snapshot offer counts as known because the log is as long, whatever its term',
    text: 'termIn(raft.log, offer.index) === offer.lastTerm) {',
    becomes: 'termIn(raft.log, offer.index) !== null) {'
  },
  {
    id: 'raft-offer-is-made-once',
    rows: ['RF14'],
    file: 'tick.ts',
    bug: 'a lost snapshot offer is not repeated',
    text: '    if (progress.offeredTicks >= raft.times.electionTicksMin) offerSnapshot(',
    becomes: '    if (progress.offeredTicks < 0) offerSnapshot('
  },
  {
    id: 'raft-acknowledges-what-it-skipped',
    rows: ['RF14', 'D1'],
    file: 'replication/follower.ts',
    bug: 'a follower acknowledges all entries of an append that begins before its memory, although it added none',
    text: ': acceptAppend(raft, ready, from, raft.commit)',
    becomes: ': acceptAppend(raft, ready, from, index(prevIndex + entries.length))'
  },
  {
    id: 'raft-ignores-another-history',
    rows: ['D10'],
    file: 'replication/follower.ts',
    bug: "a follower does not compare the hash of its log with the leader's",
    text: 'prevHash !== undefined && ownHash !== undefined && prevHash !== ownHash',
    becomes: 'prevHash !== undefined && ownHash !== undefined && prevIndex < 0'
  },
  {
    id: 'raft-accepts-other-contents',
    rows: ['D10'],
    file: 'replication/follower.ts',
    bug: 'an entry that the follower has in the same term counts as equal, whatever it contains',
    text: 'own.payload === payload ||',
    becomes: 'own.index > 0 ||'
  },
  {
    id: 'raft-snapshot-ends-replication',
    rows: ['RF14'],
    file: 'replication/leader.ts',
    bug: 'a follower gets no more entries after it fetched a snapshot',
    text: "  if (progress.state === 'snapshot' && progress.match >= raft.log.base.index) replicate(progress)\n",
    becomes: ''
  }
]

export const RAFT_LOGS: readonly Mutant[] = [...VOTING, ...LOGS]
