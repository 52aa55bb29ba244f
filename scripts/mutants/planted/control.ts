/**
 * Planted bugs in the applied state.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

export const CONTROL: readonly Mutant[] = [
  {
    id: 'control-applies-a-repetition',
    rows: ['RF25'],
    file: 'step.ts',
    bug: 'a repeated command is applied again',
    text: '  if (before !== null) {\n',
    becomes: "  if (before !== null && before.code !== '') {\n"
  },
  {
    id: 'control-forgets-refusals',
    rows: ['RF27', 'RF25'],
    file: 'step.ts',
    bug: 'an error is not stored in the session, so the repeated command may succeed after its failure was reported',
    text: '  rememberAnswer(control, session, sequence, ',
    becomes: '  if ((first.error as unknown) === null) rememberAnswer(control, session, sequence, '
  },
  {
    id: 'control-forgets-the-newest',
    rows: ['RF25'],
    file: 'sessions.ts',
    bug: 'a full session drops its newest answers',
    text: '= takeLowest(session.answers)\n',
    becomes:
      '= [...eachAnswer(session.answers)].at(-1) as ReturnType<typeof takeLowest>\n  session.answers.values.length -= 5\n'
  },
  {
    id: 'control-applies-what-it-forgot',
    rows: ['RF25'],
    file: 'sessions.ts',
    bug: 'a command whose answer has expired is applied as if it were new',
    text: '  if (sequence > floor && !late) return null\n',
    becomes: '  if (sequence >= 0 || late) return null\n'
  },
  {
    id: 'control-applies-what-comes-too-late',
    rows: ['RF25'],
    file: 'sessions.ts',
    bug: "a command from outside its session's window is applied, and leaves a state that cannot be restored",
    text: '  if (sequence > floor && !late) return null\n',
    becomes: '  if (sequence > floor) return null\n'
  },
  {
    id: 'control-forgets-what-is-asked-for',
    rows: ['RF25'],
    file: 'sessions.ts',
    bug: 'answers expire while clients may still repeat their commands',
    text: 'const through = control.appliedIndex - LIMITS.answersReach\n',
    becomes: 'const through = control.appliedIndex - 1\n'
  },
  {
    id: 'control-forgets-a-used-session',
    rows: ['RF25', 'RF26'],
    file: 'sessions.ts',
    bug: 'the oldest session is dropped, not the least recently used one',
    text: '    control.sessions.delete(name)\n    control.sessions.set',
    becomes: '    control.sessions.set'
  },
  {
    id: 'control-session-order-is-lost',
    rows: ['RF26', 'RF15', 'RF28'],
    file: 'snapshot/snapshot.ts',
    bug: 'a restored state drops other sessions than the other replicas',
    text: 'sessions: [...control.sessions].map(exportSession)',
    becomes: 'sessions: [...control.sessions].sort(([one], [other]) => one < other ? -1 : 1).map(exportSession)'
  },
  {
    id: 'control-token-by-own-clock',
    rows: ['RF26'],
    file: 'members/join-requests.ts',
    bug: 'whether a token has expired depends on the clock of the replica',
    text: 'checkTokenApproval(control, request, entry.at, neverReady)',
    becomes: 'checkTokenApproval(control, request, Date.now() as WallMs, neverReady)'
  },
  {
    id: 'control-returns-more-than-was-used',
    rows: ['RF26'],
    file: 'members/join-tokens.ts',
    bug: 'a failed join gives a use back to a token that did not admit the node',
    text: 'token !== null && decidedBy === decisionOf(token))',
    becomes: 'token !== null)'
  },
  {
    id: 'control-hash-keeps-what-is-gone',
    rows: ['RF28'],
    file: 'state-hash.ts',
    bug: 'the hash does not change when a record is dropped',
    text: '  exclude(control.hash, fingerprint([table, key, found]))\n',
    becomes: ''
  },
  {
    id: 'control-name-stays-taken',
    rows: ['RF28', 'RF15'],
    file: 'members/members.ts',
    bug: 'the name of a removed member is free on restarted replicas, and taken on the others',
    text: '  control.names.delete(name)\n',
    becomes: ''
  },
  {
    id: 'control-sessions-hold-configurations',
    rows: ['RF28', 'RF6'],
    file: 'step.ts',
    bug: 'a change of voters is not applied because its session repeats, although Raft obeys it',
    text: "  if (kind === 'configuration' || entry.session === '') return",
    becomes: "  if (entry.session === '') return"
  },
  {
    id: 'control-voters-in-a-command',
    rows: ['RF6'],
    file: 'step.ts',
    bug: 'an ordinary command changes the voters without Raft',
    text: "(type === 'voters-changed') === (kind === 'configuration')) return null",
    becomes: "kind !== 'noop') return null"
  },
  {
    id: 'control-removes-a-voter',
    rows: ['RF8'],
    file: 'members/members.ts',
    bug: 'a member is removed while it is in the Raft configuration',
    text: '  return counts === null ? null :',
    becomes: '  return counts === null || counts.length > 0 ? null :'
  },
  {
    id: 'control-last-voter-may-go',
    rows: ['RF9'],
    file: 'members/voters.ts',
    bug: 'the only current voter can be removed, since another member should vote but does not yet',
    text: "control.voters.some(other => other !== id && control.members.get(other)?.wanted === 'voter')",
    becomes: "[...control.members.values()].some(other => other.id !== id && other.wanted === 'voter')"
  },
  {
    id: 'control-bumps-twice',
    rows: ['C1'],
    file: 'cluster/epochs.ts',
    bug: 'an epoch bump that is based on an older epoch is applied',
    text: '  if (from !== epoch) return',
    becomes: '  if (from > epoch) return'
  },
  {
    id: 'control-token-lets-in-too-many',
    rows: ['C1', 'RF28'],
    file: 'members/join-requests.ts',
    bug: 'a token is checked by the leader only, not when the approval is applied',
    text: "by === 'token' ? checkTokenApproval(control, request, entry.at, neverReady) : checkAdmission(control, request)",
    becomes:
      "by === ('' as string)\n      ? checkTokenApproval(control, request, entry.at, neverReady)\n" +
      '      : checkAdmission(control, request)'
  },
  {
    id: 'control-gone-comes-back',
    rows: ['C1', 'RF20'],
    file: 'members/join-requests.ts',
    bug: 'a removed identity can join again',
    text: '  if (gone !== undefined) {\n',
    becomes: "  if (gone !== undefined && gone.how === 'left') {\n"
  },
  {
    id: 'control-writes-too-new',
    rows: ['RF28'],
    file: 'previous.ts',
    bug: 'an entry is written that plain members of an older release do not understand',
    text: '.filter(({ version }) => isOlder(version, since))',
    becomes: ".filter(({ version, wanted }) => wanted === 'voter' && isOlder(version, since))"
  },
  {
    id: 'control-forgets-what-was-used',
    rows: ['RF28'],
    file: 'stored.ts',
    bug: 'a node joins that does not understand an entry of the log',
    text: '  [...releases.keys()].some(since => isOlder(version, since))',
    becomes: '  [...releases.keys()].some(since => isOlder(since, version))'
  },
  {
    id: 'control-loses-a-needed-key',
    rows: ['C1'],
    file: 'secrets/secrets.ts',
    bug: 'the voters drop the old key of secrets while one is still encrypted with it',
    text: 'if (!needed.has(id)) drop(',
    becomes: 'if (!needed.has(id) || id !== presentSecretKey(control)) drop('
  },
  {
    id: 'control-believes-a-damaged-state',
    rows: ['D8'],
    file: 'snapshot/snapshot.ts',
    bug: 'a snapshot with a wrong hash is used',
    text: '  if (found === snapshot.hash) return control',
    becomes: "  if (found !== '') return control"
  },
  {
    id: 'control-lets-any-member-write',
    rows: ['C1'],
    file: 'write-rights.ts',
    bug: 'a node that does not vote changes the whole cluster',
    text: 'control.voters.includes(writer) || ',
    becomes: 'control.members.has(writer) || '
  },
  {
    id: 'control-opens-consoles-to-any-member',
    rows: ['C1'],
    file: 'write-rights.ts',
    bug: 'a node that does not vote changes the virtual machines of other nodes',
    text: '  return runsMachines\n',
    becomes: '  return !runsMachines\n'
  }
]
