/**
 * Planted bugs of the node: durability, sessions, log replication, membership.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

/** The order of writes and messages, and what is on disk. */
const DURABILITY: readonly Mutant[] = [
  {
    id: 'kernel-sends-before-its-disk',
    rows: ['RF1', 'D1'],
    file: 'consensus/consensus.ts',
    bug: 'votes and acknowledgements are sent before the data behind them is durable',
    text: "          type: 'send',\n          lane: effect.lane,",
    becomes: "          type: 'send',\n          lane: 'early',"
  },
  {
    id: 'kernel-writes-no-vote',
    rows: ['RF1', 'RF3'],
    file: 'consensus/consensus.ts',
    bug: 'the term and the vote are not written to disk',
    text: '        hard: effect.hard,',
    becomes: '        hard: null,'
  },
  {
    id: 'kernel-votes-with-a-restored-disk',
    rows: ['D10', 'RF29'],
    file: 'membership/restored-disk.ts',
    bug: 'a voter ignores that a peer knows more of its disk than it has',
    text: 'start === null || boot >= start.boot',
    becomes: 'start === null || boot >= 0'
  },
  {
    id: 'kernel-keeps-the-spelling-of-keys',
    rows: ['C5'],
    file: 'proposals/proposals.ts',
    bug: 'two nodes of an earlier release claim one key in two spellings at the same time',
    text: '...withUsualSpelling(kernel.control, named)',
    becomes: '...named'
  },
  {
    id: 'kernel-returns-with-an-old-epoch',
    rows: ['M2'],
    file: 'membership/eviction.ts',
    bug: 'a member keeps the state of an earlier epoch if a node that is behind greets it first',
    text: "mode === 'follow' && !epochConfirmed",
    becomes: "mode === 'follow' && epochConfirmed === undefined"
  },
  {
    id: 'kernel-pulls-behind-a-rival-tail',
    rows: ['RF23', 'RF14'],
    file: 'replication/log-follower.ts',
    bug: 'pulled entries do not replace different entries at the end of the log',
    text: '    truncateFrom: first.index,',
    becomes: '    truncateFrom: null,'
  },
  {
    id: 'kernel-applies-its-whole-log',
    rows: ['RF23', 'D4'],
    file: 'start.ts',
    bug: 'a restart applies entries that are not known to be committed',
    text: 'entry.index > appliedIndex && entry.index <= options.commit)',
    becomes: 'entry.index > appliedIndex)'
  },
  {
    id: 'kernel-snapshot-of-another-index',
    rows: ['RF15'],
    file: 'replication/snapshot-trigger.ts',
    bug: 'a snapshot is saved with the index before its last entry',
    text: "'log', index, term, snapshot",
    becomes: "'log', index: (index - 1) as typeof index, term, snapshot"
  },
  {
    id: 'kernel-raft-misses-a-state',
    rows: ['RF14', 'RF15'],
    file: 'replication/log-follower.ts',
    bug: 'a fetched snapshot is installed, but Raft continues with the old log',
    text: "if (kernel.mode === 'raft') advanceRaft(kernel, from, effects)",
    becomes: "if (kernel.mode === 'raft') kernel.pull = null"
  },
  {
    id: 'kernel-appends-meet-a-fetch',
    rows: ['RF14'],
    file: 'step.ts',
    bug: 'appends of the leader are written during a fetch, to the same log',
    text: '  if (isFetching(kernel) && IGNORED_DURING_FETCH.has(message.type)) return\n',
    becomes: ''
  },
  {
    id: 'kernel-elected-in-a-fetch',
    rows: ['RF14', 'RF4'],
    file: 'step.ts',
    bug: 'a voter is elected while its log is replaced, and then rewrites the log that it leads with',
    text:
      "const IGNORED_DURING_FETCH: ReadonlySet<RaftMessage['type']> = new Set([\n  'append-request',\n" +
      "  'log-tail',\n  'snapshot-offer',\n  'vote-reply'\n])",
    becomes:
      "const IGNORED_DURING_FETCH: ReadonlySet<RaftMessage['type']> = new Set(['append-request', 'log-tail', 'snapshot-offer'])"
  },
  {
    id: 'kernel-history-stays-on-disk',
    rows: ['RF14'],
    file: 'replication/replication-mode.ts',
    bug: 'entries of a broken fetch stay on disk, unknown to the node',
    text: '  traceStart(kernel, effects)\n  rewriteTail(kernel, effects)\n',
    becomes: '  traceStart(kernel, effects)\n'
  },
  {
    id: 'kernel-state-of-another-index',
    rows: ['RF15', 'RF14'],
    file: 'replication/log-follower.ts',
    bug: 'a fetched snapshot is used although its index differs from the announced one',
    text: "if ('code' in state || state.appliedIndex !== index || state.appliedTerm !== term) {",
    becomes: "if ('code' in state) {"
  },
  {
    id: 'kernel-pulls-with-a-gap',
    rows: ['RF14', 'C2'],
    file: 'replication/log-follower.ts',
    bug: 'pulled entries with a gap are accepted',
    text: '  if (newEntries[0]?.index !== next) return abandonPull(kernel, effects)\n',
    becomes: ''
  }
]

/** Commands, answers, reads. */
const ANSWERS: readonly Mutant[] = [
  {
    id: 'kernel-serves-before-it-knows',
    rows: ['RF10', 'RF27'],
    file: 'requests/leader-requests.ts',
    bug: 'a new leader rejects commands before it has applied the entries of its predecessors',
    text: "resultWithoutEntry(kernel, work, draft)?.type === 'refused')",
    becomes: 'draft.type === work.request.type)'
  },
  {
    id: 'kernel-forgets-what-it-inherits',
    rows: ['RF27', 'RF24'],
    file: 'replication/raft-decisions.ts',
    bug: 'a new leader does not know the commands of earlier leaders in its log and writes them again',
    text: '  if (began) trackInherited(kernel)\n',
    becomes: ''
  },
  {
    id: 'kernel-reads-its-own-state',
    rows: ['RF12'],
    file: 'requests/leader-requests.ts',
    bug: 'a read returns the applied index of the leader without a check that it still leads',
    text: "  stepRaft(kernel, { type: 'read', id }, effects)\n",
    becomes: '  completeRead(kernel, id, kernel.control.appliedIndex, effects)\n'
  },
  {
    id: 'kernel-answers-for-another-entry',
    rows: ['RF27', 'RF22'],
    file: 'proposals/proposals.ts',
    bug: 'a request gets the result of any entry that is applied at its index',
    text: '    if (awaited.term !== entry.term) pending.lost = true',
    becomes: '    if (awaited.term > entry.term) pending.lost = true'
  },
  {
    id: 'kernel-believes-late-refusals',
    rows: ['RF27', 'RF24'],
    file: 'requests/request-forwarding.ts',
    bug: 'a late error from an earlier leader ends a command that the next leader has',
    text: '  if (pending === undefined || (pending.sentTo !== from && isRefused(message.answer))) return\n',
    becomes: '  if (pending === undefined) return\n'
  },
  {
    id: 'kernel-numbers-from-one',
    rows: ['RF24', 'RF27'],
    file: 'start.ts',
    bug: 'every start uses the same request numbers, so a late answer ends another request',
    text: 'const nextRequestId = draw({ prng: seed }, 2 ** 30) * 2 ** 20 + 1',
    becomes: 'const nextRequestId = draw({ prng: seed }, 1) + 1'
  },
  {
    id: 'kernel-says-nothing-changed',
    rows: ['RF27', 'C3'],
    file: 'proposals/answers.ts',
    bug: 'a command that the leader has, but did not answer in time, is reported as not changed',
    text: "  sent && request.type !== 'read-index' ? 'unknown' : 'no'",
    becomes: "  sent && request.type === 'transfer' ? 'unknown' : 'no'"
  },
  {
    id: 'kernel-asks-under-a-new-number',
    rows: ['RF25'],
    file: 'requests/request-forwarding.ts',
    bug: 'a command with a session of its own gets the session of the node',
    text: "      draft.session !== '' ? draft : {",
    becomes: "      draft.session !== '' && draft.sequence === 0 ? draft : {"
  },
  {
    id: 'kernel-runs-past-its-window',
    rows: ['RF25'],
    file: 'requests/request-forwarding.ts',
    bug: 'the session of the node gets further ahead than answers are kept',
    text: '  return window <= LIMITS.sessionAnswersMax\n',
    becomes: '  return window >= 0\n'
  },
  {
    id: 'kernel-waits-for-ever',
    rows: ['C3'],
    file: 'requests/request-forwarding.ts',
    bug: 'a request that was sent has no deadline',
    text: '  if (kernel.tick < deadlineAt && !givesUp) return null\n',
    becomes: '  if ((kernel.tick < deadlineAt || sent) && !givesUp) return null\n'
  },
  {
    id: 'kernel-never-degraded',
    rows: ['C4'],
    file: 'consensus/known-leader.ts',
    bug: 'a node without a leader does not report that it is degraded',
    text: 'kernel.tick - kernel.leaderSeenAt > TIMES.degradedTicks',
    becomes: 'kernel.tick < kernel.leaderSeenAt'
  },
  {
    id: 'kernel-shows-a-leader-without-quorum',
    rows: ['C4'],
    file: 'view.ts',
    bug: 'a degraded node still shows the last known leader',
    text: 'leader: leader === null || degraded ? null :',
    becomes: 'leader: leader === null ? null :'
  },
  {
    id: 'kernel-current-while-it-hears-a-leader',
    rows: ['C6'],
    file: 'view.ts',
    bug: 'a node calls its answers current as long as it hears from a leader',
    text: "status.phase !== 'member' || status.lagTicks > TIMES.behindTicks",
    becomes: "status.phase !== 'member'"
  }
]

/** Voters, members and accepted frames. */
const MEMBERS: readonly Mutant[] = [
  {
    id: 'kernel-voter-before-caught-up',
    rows: ['RF9'],
    file: 'membership/voter-changes.ts',
    bug: 'a learner becomes a voter at once, however far behind it is',
    text: '  return raft.lastIndex - progress.match <= CAUGHT_UP_ENTRIES',
    becomes: '  return true'
  },
  {
    id: 'kernel-voter-unaware',
    rows: ['RF9'],
    file: 'membership/voter-changes.ts',
    bug: 'a learner becomes a voter before it has the configuration that includes it',
    text: 'Math.max(raft.configurationIndex, removalIndex)',
    becomes: 'removalIndex'
  },
  {
    id: 'kernel-lets-its-quorum-go',
    rows: ['RF9', 'RF18'],
    file: 'membership/voter-changes.ts',
    bug: 'a voter is removed although too few of the others answer',
    text: ' || !hasQuorum({ voters: after }, keepsUp)) continue',
    becomes: ' || after.length === 0) continue'
  },
  {
    id: 'kernel-hands-over-to-who-goes',
    rows: ['RF21'],
    file: 'membership/voter-changes.ts',
    bug: 'a leader that is removed transfers leadership to another voter that is removed, again and again',
    text: 'voters.filter(id => after.includes(id) && keepsUp(id))',
    becomes: 'voters.filter(id => id !== kernel.self)'
  },
  {
    id: 'kernel-waits-for-a-silent-upstream',
    rows: ['C4'],
    file: 'replication/log-follower.ts',
    bug: 'a member goes on waiting for a silent upstream although it reaches another voter',
    text: 'isStillSilent(kernel, pull) && hasOtherUpstream(kernel)',
    becomes: 'isStillSilent(kernel, pull) && kernel.tick < 0 && hasOtherUpstream(kernel)'
  },
  {
    id: 'kernel-news-is-always-fresh',
    rows: ['C4'],
    file: 'replication/log-follower.ts',
    bug: 'leader information from an upstream member always counts as new',
    text: 'kernel.tick - ageTicks',
    becomes: 'kernel.tick'
  },
  {
    id: 'kernel-hears-strangers',
    rows: ['RF20', 'C1'],
    file: 'membership/peer-authorization.ts',
    bug: 'frames of removed and unknown nodes are accepted',
    text: "  if (!isAdmitted(kernel, from)) return 'not-member'\n",
    becomes: ''
  },
  {
    id: 'kernel-hears-another-lineage',
    rows: ['C1'],
    file: 'membership/peer-authorization.ts',
    bug: 'Raft accepts messages of voters of a later lineage, which have another log',
    text: "return stamped.lineage === own.lineage ? null : 'wrong-lineage'",
    becomes: "return stamped.lineage >= own.lineage ? null : 'wrong-lineage'"
  },
  {
    id: 'kernel-hears-an-old-epoch',
    rows: ['C1'],
    file: 'membership/peer-authorization.ts',
    bug: 'gossip of an earlier epoch is accepted',
    text: "stamped.epoch < own.epoch ? 'old-epoch' : null",
    becomes: "stamped.epoch < 0 ? 'old-epoch' : null"
  },
  {
    id: 'kernel-voter-joins-with-an-empty-log',
    rows: ['RF29'],
    file: 'join/join-admission.ts',
    bug: 'a voter that lost its disk joins again with its old identity',
    text: '  if (!appliedVoters(control).includes(from) && !votesByLog(kernel, from)) return removalError',
    becomes: '  if (appliedVoters(control).length > 0 || votesByLog(kernel, from)) return removalError'
  },
  {
    id: 'kernel-admits-who-will-not-trust',
    rows: ['C3'],
    file: 'join/trust.ts',
    bug: 'a join is approved although the node will not trust the approval, which uses up its token',
    text: 'if (trusts.length === 0 || trusts.includes(kernel.self)',
    becomes: 'if (trusts.length < 8 || trusts.includes(kernel.self)'
  },
  {
    id: 'kernel-removes-who-was-ready',
    rows: ['M7'],
    file: 'proposals/never-ready.ts',
    bug: 'a leader takes a failed member that was ready for an abandoned join, because it knows it only from the log',
    text: '(leadsFrom > 0 && joinedIndex > leadsFrom)',
    becomes: '(leadsFrom > 0 && joinedIndex > 0)'
  },
  {
    id: 'kernel-judges-joins-that-it-missed',
    rows: ['M7'],
    file: 'proposals/never-ready.ts',
    bug: 'a voter that was cut off takes a member that was ready for an abandoned join',
    text: "if (kernel.mode === 'raft' && (isDegraded(kernel) || ",
    becomes: "if (kernel.mode === 'raft' && ("
  },
  {
    id: 'kernel-lets-clients-return-uses',
    rows: ['M7'],
    file: 'proposals/proposals.ts',
    bug: 'a client that removes a member decides whether its token gets a use back',
    text: "work.requester.type === 'own' ? draft :",
    becomes: "work.requester.type !== 'peer' ? draft :"
  },
  {
    id: 'kernel-keeps-abandoned-joins',
    rows: ['RF9'],
    file: 'join/abandoned-joins.ts',
    bug: 'a node that was to become a voter and died during its join stays a learner for ever',
    text: "  if (known?.wanted === 'voter')\n",
    becomes: "  if (known?.wanted === 'member')\n"
  },
  {
    id: 'kernel-welcomes-who-went',
    rows: ['RF20', 'C1'],
    file: 'requests/join-handling.ts',
    bug: 'a removed node is welcomed when it greets a member',
    text: '  if (gone !== null) return refused(gone)\n  const counted',
    becomes: '  const counted'
  },
  {
    id: 'kernel-forgets-earlier-leaders',
    rows: ['RF13'],
    file: 'requests/leader-requests.ts',
    bug: 'a new leader tells that a member never read, though an earlier one served it a moment ago',
    text: 'Math.max(readsSeen.get(member) ?? 0, followedAt + 1)',
    becomes: 'Math.max(readsSeen.get(member) ?? 0, Math.min(followedAt, 1))'
  },
  {
    id: 'kernel-dials-by-the-log-only',
    rows: ['M8'],
    file: 'membership/peers.ts',
    bug: 'a member that has moved is dialled at its old address until the log has the new one',
    text: 'latest !== undefined && latest.boot > boot',
    becomes: 'latest !== undefined && latest.boot < boot'
  },
  {
    id: 'kernel-keeps-moves-to-itself',
    rows: ['M8'],
    file: 'membership/advertised-addresses.ts',
    bug: 'a voter does not tell the others where moved voters are',
    text: '|| !involved.every(node => isVoter(kernel, node))) return',
    becomes: '|| involved.some(node => isVoter(kernel, node))) return'
  },
  {
    id: 'kernel-keeps-quiet-about-clones',
    rows: ['M8'],
    file: 'membership/advertised-addresses.ts',
    bug: 'an agent is not told that a copy of it was started later',
    text: 'if (known !== undefined && known.advertised.boot > boot) return sendSigned(kernel, from, known, effects)',
    becomes: 'if (known !== undefined && known.advertised.boot > boot) return'
  },
  {
    id: 'kernel-forgets-moves-in-a-restart',
    rows: ['M8'],
    file: 'membership/advertised-addresses.ts',
    bug: 'a restarted node ignores new addresses in entries that it does not know to be committed',
    text: 'if (tools.verifyAddresses(signed)) uncommitted',
    becomes: 'if (!tools.verifyAddresses(signed)) uncommitted'
  },
  {
    id: 'kernel-logs-no-move',
    rows: ['M8'],
    file: 'membership/advertised-addresses.ts',
    bug: 'a restart at another address does not reach the log',
    text: '  latest.boot > boot && (latest.addresses.join()',
    becomes: '  latest.boot < boot && (latest.addresses.join()'
  },
  {
    id: 'kernel-counts-a-failure-anew',
    rows: ['M4'],
    file: 'membership/failure-age.ts',
    bug: 'the time for which a member was unreachable starts again whenever another one joins, fails or leaves',
    text: '    if (!isUnreachable(control, id) || isShutOut(control, id)) knownFailures',
    becomes: '    if (control.members.size > 0) knownFailures'
  },
  {
    id: 'kernel-unled-asks-nobody',
    rows: ['M4', 'C4'],
    file: 'replication/leader-discovery.ts',
    bug: 'a removed node with open connections never asks why it knows no leader',
    text: '  if (!alone && kernel.tick - kernel.leaderSeenAt < LEADERLESS_TICKS) return\n',
    becomes: '  if (!alone) return\n'
  },
  {
    id: 'kernel-quiet-past-its-duties',
    rows: ['RF30'],
    file: 'next-deadline.ts',
    bug: 'a leader has idle ticks in which its reconcile loop should run',
    text: 'kernel.reconcileSoon ? 0 : Math.min(idle, ticksToMultiple(kernel.tick, reconcileInterval(kernel)) - 1)',
    becomes: 'kernel.reconcileSoon ? 0 : Math.min(idle, ticksToMultiple(kernel.tick, reconcileInterval(kernel)))'
  }
]

export const KERNEL: readonly Mutant[] = [...DURABILITY, ...ANSWERS, ...MEMBERS]
