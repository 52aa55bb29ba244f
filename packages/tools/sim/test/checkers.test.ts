/**
 * Goal: every checker can fail. Method: each gets a short correct history and the same with one planted violation, and
 * must only report the second.
 */
import { index } from '@hivemind/base'
import t from 'tap'
import { allCheckers, type Observation } from '../src/index.ts'
import {
  A,
  accounted,
  acted,
  added,
  applied,
  asks,
  B,
  beats,
  C,
  committed,
  counted,
  D,
  E,
  effect,
  ended,
  foreseen,
  given,
  gone,
  granted,
  holds,
  invoked,
  joins,
  joint,
  leads,
  letsIn,
  mark,
  notified,
  ran,
  repaired,
  returned,
  rose,
  stands,
  started,
  stateSays,
  synced,
  ticked,
  urged,
  VOTED,
  VOTERS,
  voted,
  voting,
  wrote
} from './observations.ts'

/** Two nodes apply an entry; the second one has this content. */
function histories(content: string): readonly Observation[] {
  const one = mark(1, 1, 'x')
  const other = mark(1, 1, content)
  return [synced(A, [one]), synced(B, [other]), applied(A, one), applied(B, other)]
}

const shutOut: Observation = { type: 'shut-out', member: B, through: index(1) }

type Case = readonly [checker: string, what: string, sound: readonly Observation[], broken: readonly Observation[]]

const CASES: readonly Case[] = [
  ['election-safety', 'two leaders in a term', [leads(A, 1), leads(B, 2)], [leads(A, 1), leads(B, 1)]],
  [
    'leader-append-only',
    'a leader overwrites its log',
    [wrote(A, [mark(1, 1)]), wrote(A, [mark(2, 1)], null, true), wrote(A, [mark(2, 2)], 2)],
    [wrote(A, [mark(1, 1)]), wrote(A, [mark(1, 1)], null, true)]
  ],
  [
    'leader-append-only',
    'a leader truncates its log',
    [wrote(A, [mark(1, 1)])],
    [wrote(A, [mark(1, 1)]), wrote(A, [], 1, true)]
  ],
  [
    'log-matching',
    'an index and term have two contents',
    [wrote(A, [mark(1, 1)]), wrote(B, [mark(1, 1)])],
    [wrote(A, [mark(1, 1)]), wrote(B, [mark(1, 1, 'y')])]
  ],
  [
    'log-matching',
    'equal entries follow different ones',
    [wrote(A, [mark(1, 1), mark(2, 2)]), wrote(B, [mark(1, 1), mark(2, 2)])],
    [wrote(A, [mark(1, 1), mark(2, 3)]), wrote(B, [mark(1, 2), mark(2, 3)])]
  ],
  [
    'leader-completeness',
    'a later leader lacks a committed entry',
    [wrote(A, [mark(1, 1)]), committed(A, 1, 1), leads(A, 2)],
    [wrote(A, [mark(1, 1)]), committed(A, 1, 1), leads(B, 2)]
  ],
  [
    'leader-completeness',
    'an earlier leader commits late',
    [wrote(A, [mark(1, 1)]), leads(B, 1), committed(A, 1, 1)],
    [wrote(A, [mark(1, 1)]), leads(B, 2), committed(A, 1, 1)]
  ],
  [
    'state-machine-safety',
    'two nodes apply different entries',
    [applied(A, mark(1, 1)), applied(B, mark(1, 1))],
    [applied(A, mark(1, 1)), applied(B, mark(1, 1, 'y'))]
  ],
  [
    'state-machine-safety',
    'two nodes have different states',
    [applied(A, mark(1, 1), 's'), applied(B, mark(1, 1), 's')],
    [applied(A, mark(1, 1), 's'), applied(B, mark(1, 1), 't')]
  ],
  [
    'commit-never-regresses',
    'a commit index falls',
    [wrote(A, [mark(1, 1), mark(2, 1)]), committed(A, 2, 1), started(A, [mark(1, 1)]), committed(A, 1, 1)],
    [wrote(A, [mark(1, 1), mark(2, 1)]), committed(A, 2, 1), committed(A, 1, 1)]
  ],
  [
    'commit-never-regresses',
    'a commit index is beyond the log',
    [wrote(A, [mark(1, 1)]), committed(A, 1, 1)],
    [wrote(A, [mark(1, 1)]), committed(A, 2, 1)]
  ],
  [
    'commit-never-regresses',
    'a node skips an entry',
    [applied(A, mark(1, 1)), applied(A, mark(2, 1))],
    [applied(A, mark(1, 1)), applied(A, mark(3, 1))]
  ],
  [
    'committed-is-durable',
    'only a minority has a committed entry',
    [wrote(A, [mark(1, 1)]), synced(A, [mark(1, 1)]), synced(B, [mark(1, 1)]), committed(A, 1, 1, true)],
    [wrote(A, [mark(1, 1)]), synced(A, [mark(1, 1)]), committed(A, 1, 1, true)]
  ],
  [
    'committed-is-durable',
    'only a minority of the outgoing voters has it',
    [wrote(A, [mark(1, 1)]), synced(A, [mark(1, 1)]), synced(B, [mark(1, 1)]), joint(A, 1, [A, B, D])],
    [wrote(A, [mark(1, 1)]), synced(A, [mark(1, 1)]), synced(B, [mark(1, 1)]), joint(A, 1, [A, D, E])]
  ],
  [
    'committed-is-durable',
    'replicas of an old term are counted (Raft figure 8)',
    [wrote(A, [mark(1, 1), mark(2, 2)]), synced(A, [mark(2, 2)]), synced(B, [mark(2, 2)]), committed(A, 2, 2, true)],
    [wrote(A, [mark(1, 1)]), synced(A, [mark(1, 1)]), synced(B, [mark(1, 1)]), committed(A, 1, 2, true)]
  ],
  [
    'no-truncation-below-commit',
    'a committed entry is truncated',
    [committed(A, 1, 1), wrote(A, [], 2)],
    [committed(A, 1, 1), wrote(A, [], 1)]
  ],
  [
    'no-truncation-below-commit',
    'an applied entry is truncated after a restart',
    [committed(A, 1, 1), applied(A, mark(1, 1)), started(A), wrote(A, [], 1)],
    [applied(A, mark(1, 1)), started(A, [mark(1, 1)]), wrote(A, [], 1)]
  ],
  [
    'no-truncation-below-commit',
    'an applied entry is truncated on disk',
    [applied(A, mark(1, 1)), synced(A, [])],
    [synced(A, [mark(1, 1)]), applied(A, mark(1, 1)), { ...voted(A, 1, null), truncateFrom: index(1) } as Observation]
  ],
  [
    'persist-before-send',
    'the term falls',
    [voted(A, 1, B), voted(A, 2, null)],
    [voted(A, 2, null), voted(A, 1, null)]
  ],
  ['persist-before-send', 'a vote changes', [voted(A, 1, null), voted(A, 1, B)], [voted(A, 1, C), voted(A, 1, B)]],
  [
    'persist-before-send',
    'a vote is sent too early',
    [voted(A, 1, B), granted(A, B, 1)],
    [granted(A, B, 1), voted(A, 1, B)]
  ],
  [
    'persist-before-send',
    'a candidate asks for votes too early',
    [voted(A, 1, A), asks(A, B, 1)],
    [asks(A, B, 1), voted(A, 1, A)]
  ],
  [
    'persist-before-send',
    'an acknowledgement is sent too early',
    [synced(A, [mark(1, 1)]), holds(A, B, 1)],
    [wrote(A, [mark(1, 1)]), holds(A, B, 1)]
  ],
  [
    'exactly-once',
    'a command takes effect twice',
    [effect('c#1', 1), effect('c#1', 1), effect('c#2', 2)],
    [effect('c#1', 1), effect('c#1', 2)]
  ],
  [
    'acknowledged-commands-kept',
    'an answer names another index',
    [committed(A, 1, 1), effect('c#1', 1), { type: 'acknowledged', command: 'c#1', index: index(1) }],
    [committed(A, 2, 1), effect('c#1', 1), { type: 'acknowledged', command: 'c#1', index: index(2) }]
  ],
  [
    'acknowledged-commands-kept',
    'an answer comes before the commit',
    [],
    [{ type: 'acknowledged', command: 'c#1', index: index(1) }]
  ],
  [
    'acknowledged-commands-kept',
    'a member lacks an acknowledged command',
    [
      committed(A, 1, 1),
      synced(A, [mark(1, 1)]),
      applied(A, mark(1, 1)),
      effect('c#1', 1),
      { type: 'acknowledged', command: 'c#1', index: index(1) },
      { type: 'ended', members: [A] }
    ],
    [
      committed(A, 1, 1),
      synced(A, [mark(1, 1)]),
      applied(A, mark(1, 1)),
      effect('c#1', 1),
      { type: 'acknowledged', command: 'c#1', index: index(1) },
      { type: 'ended', members: [A, B] }
    ]
  ],
  [
    'refused-never-applied',
    'a refused command is applied',
    [effect('c#1', 1), { type: 'refused', command: 'c#2' }],
    [{ type: 'refused', command: 'c#1' }, effect('c#1', 1)]
  ],
  [
    'no-stale-reads',
    'a read is stale',
    [committed(A, 3, 1), { type: 'asked', read: 1 }, committed(A, 4, 1), { type: 'served', read: 1, index: index(3) }],
    [committed(A, 3, 1), { type: 'asked', read: 1 }, { type: 'served', read: 1, index: index(2) }]
  ],
  [
    'removed-cannot-rejoin',
    'a removed member is admitted',
    [gone, { type: 'admits', node: A, members: [C] }],
    [gone, letsIn]
  ],
  [
    'removed-cannot-rejoin',
    'a removed member joins before its tombstone is dropped',
    [gone, rose, rose, joins],
    [gone, rose, joins]
  ],
  [
    'removed-cannot-rejoin',
    'a member joins that was removed one epoch ago by an installed state',
    [stateSays(1), rose, joins],
    [stateSays(1), joins]
  ],
  [
    'removed-cannot-rejoin',
    'a removed member is admitted after a state without its return',
    [gone, stateSays(), letsIn],
    [gone, stateSays(0), letsIn]
  ],
  ['removed-cannot-rejoin', 'a removed member joins', [joins], [gone, joins]],
  [
    'configurations-overlap',
    'two of three voters are replaced at once',
    [
      wrote(A, [voting(1, 1, [A, B, C])]),
      wrote(A, [voting(2, 1, [A, D, E], [A, B, C])]),
      wrote(A, [voting(3, 1, [A, D, E])])
    ],
    [wrote(A, [voting(1, 1, [A, B, C])]), wrote(A, [voting(2, 1, [A, D, E])])]
  ],
  [
    'configurations-overlap',
    'a leader starts a second change before the first is committed',
    [
      wrote(A, [voting(1, 1, [A, B, C])]),
      leads(A, 1),
      committed(A, 1, 1),
      wrote(A, [voting(2, 1, VOTED)], null, true),
      committed(A, 2, 1),
      wrote(A, [voting(3, 1, [A, B, C])], null, true)
    ],
    [
      wrote(A, [voting(1, 1, [A, B, C])]),
      leads(A, 1),
      committed(A, 1, 1),
      wrote(A, [voting(2, 1, VOTED)], null, true),
      wrote(A, [voting(3, 1, [A, B, C])], null, true)
    ]
  ],
  [
    'configurations-overlap',
    'a new leader starts a change before it commits in its term (the bug of 2015)',
    [
      wrote(A, [voting(1, 1, VOTED)]),
      leads(A, 2),
      wrote(A, [mark(2, 2)], null, true),
      committed(A, 2, 2),
      wrote(A, [voting(3, 2, [A, B, C])], null, true)
    ],
    [
      wrote(A, [voting(1, 1, VOTED)]),
      committed(A, 1, 1),
      leads(A, 2),
      wrote(A, [mark(2, 2)], null, true),
      wrote(A, [voting(3, 2, [A, B, C])], null, true)
    ]
  ],
  [
    'configurations-overlap',
    'a leader counts voters of an old configuration',
    [wrote(A, [voting(1, 1, [A, B])]), committed(A, 1, 1), leads(A, 1)],
    [wrote(A, [voting(1, 1, [A, B])]), committed(A, 1, 1), started(B, [voting(1, 1, [C, D])]), leads(B, 1)]
  ],
  [
    'configurations-overlap',
    'a leader of a later term counts voters of an old configuration',
    [wrote(A, [voting(1, 1, [A, B])]), started(B, [voting(1, 3, [C, D])]), committed(B, 1, 3), leads(A, 2)],
    [wrote(A, [voting(1, 1, [A, B])]), started(B, [voting(1, 3, [C, D])]), committed(B, 1, 3), leads(A, 4)]
  ],
  [
    'synced-writes-survive',
    'an acknowledged entry is lost',
    [synced(A, [mark(1, 1), mark(2, 1)]), wrote(A, [], 2), started(A, [mark(1, 1)])],
    [synced(A, [mark(1, 1), mark(2, 1)]), started(A, [mark(1, 1)])]
  ],
  [
    'synced-writes-survive',
    'an acknowledged entry is replaced',
    [synced(A, [mark(1, 1)]), started(A, [mark(1, 1)])],
    [synced(A, [mark(1, 1)]), started(A, [mark(1, 1, 'y')])]
  ],
  [
    'subscriptions-complete',
    'an event is skipped',
    [committed(A, 3, 1), notified('s', mark(1, 1)), notified('s', mark(2, 1))],
    [committed(A, 3, 1), notified('s', mark(1, 1)), notified('s', mark(3, 1))]
  ],
  [
    'subscriptions-complete',
    'an event comes twice',
    [committed(A, 3, 1), notified('s', mark(1, 1))],
    [committed(A, 3, 1), notified('s', mark(1, 1)), notified('s', mark(1, 1))]
  ],
  [
    'subscriptions-complete',
    'two subscribers get different events',
    [committed(A, 3, 1), notified('s', mark(1, 1)), notified('r', mark(1, 1))],
    [committed(A, 3, 1), notified('s', mark(1, 1)), notified('r', mark(1, 1, 'y'))]
  ],
  [
    'subscriptions-complete',
    'an event is not committed yet',
    [applied(A, mark(1, 1)), notified('s', mark(1, 1))],
    [notified('s', mark(1, 1))]
  ],
  [
    'linearizable',
    'a read misses an acknowledged write',
    [invoked(1, 'x'), returned(1), invoked(2), returned(2, ['x']), ended],
    [invoked(1, 'x'), returned(1), invoked(2), returned(2, []), ended]
  ],
  [
    'linearizable',
    'a later read sees less',
    [invoked(1, 'x'), invoked(2), returned(2, []), invoked(3), returned(3, ['x']), ended],
    [invoked(1, 'x'), invoked(2), returned(2, ['x']), invoked(3), returned(3, []), ended]
  ],
  [
    'persist-before-send',
    'a leader sends a message too early',
    [voted(A, 1, A), beats(A, 1)],
    [beats(A, 1), voted(A, 1, A)]
  ],
  [
    'persist-before-send',
    'an entry counts as persisted and is not on disk',
    [synced(A, [mark(1, 1)]), counted(A, 1, 1)],
    [synced(A, [mark(1, 1)]), counted(A, 1, 2)]
  ],
  [
    'elected-by-quorum',
    'a minority elects',
    [wrote(A, [voting(1, 1, VOTERS)]), granted(B, A, 2), leads(A, 2)],
    [wrote(A, [voting(1, 1, VOTERS)]), granted(B, A, 1), leads(A, 2)]
  ],
  [
    'elected-by-quorum',
    'a minority of the outgoing voters elects',
    [wrote(A, [voting(1, 1, VOTERS, [A, D, E])]), granted(B, A, 2), granted(D, A, 2), leads(A, 2)],
    [wrote(A, [voting(1, 1, VOTERS, [A, D, E])]), granted(B, A, 2), granted(C, A, 2), leads(A, 2)]
  ],
  [
    'elected-by-quorum',
    'a term begins without pre-votes',
    [wrote(A, [voting(1, 1, VOTERS)]), foreseen(B, A, 2), stands(A, 'candidate', 2)],
    [wrote(A, [voting(1, 1, VOTERS)]), foreseen(B, A, 1), stands(A, 'candidate', 2)]
  ],
  [
    'elected-by-quorum',
    'a term begins after a TimeoutNow of another term',
    [wrote(A, [voting(1, 1, VOTERS)]), urged(B, A, 1), stands(A, 'candidate', 2)],
    [wrote(A, [voting(1, 1, VOTERS)]), urged(B, A, 2), stands(A, 'candidate', 2)]
  ],
  [
    'elected-by-quorum',
    'a node is elected that is no voter',
    [
      wrote(D, [voting(1, 1, [D]), voting(2, 1, VOTERS)]),
      committed(D, 1, 1),
      granted(A, D, 2),
      granted(B, D, 2),
      leads(D, 2)
    ],
    [
      wrote(D, [voting(1, 1, [D]), voting(2, 1, VOTERS)]),
      committed(D, 2, 1),
      granted(A, D, 2),
      granted(B, D, 2),
      leads(D, 2)
    ]
  ],
  [
    'acknowledged-entries-kept',
    'a follower drops an acknowledged entry',
    [wrote(A, [mark(1, 1), mark(2, 1)]), holds(A, B, 2), wrote(A, [mark(2, 1)], 2)],
    [wrote(A, [mark(1, 1), mark(2, 1)]), holds(A, B, 2), wrote(A, [mark(1, 1)], 1)]
  ],
  [
    'transfer-target',
    'leadership goes to a voter that is behind',
    [wrote(A, [voting(1, 1, VOTERS)]), synced(B, [voting(1, 1, VOTERS)]), leads(A, 1), urged(A, B, 1)],
    [wrote(A, [voting(1, 1, VOTERS)]), leads(A, 1), urged(A, B, 1)]
  ],
  [
    'transfer-target',
    'leadership goes to a node that is no voter',
    [wrote(A, [voting(1, 1, VOTERS)]), synced(B, [voting(1, 1, VOTERS)]), leads(A, 1), urged(A, B, 1)],
    [wrote(A, [voting(1, 1, VOTERS)]), synced(D, [voting(1, 1, VOTERS)]), leads(A, 1), urged(A, D, 1)]
  ],
  [
    'repairs-complete',
    'a repair ends without a committed entry',
    [wrote(A, [mark(1, 1)]), committed(A, 1, 1), synced(B, [mark(1, 1)]), repaired(B, 1)],
    [wrote(A, [mark(1, 1)]), committed(A, 1, 1), synced(B, [mark(1, 1, 'y')]), repaired(B, 1)]
  ],
  ['tasks-run-once', 'an attempt runs twice', [ran(A, 'T1', 1), ran(A, 'T1', 2)], [ran(A, 'T1', 1), ran(B, 'T1', 1)]],
  ['tasks-run-once', 'a task is done that was never run', [ran(A, 'T1', 1), accounted('done')], [accounted('done')]],
  ['tasks-run-once', 'an attempt never ends', [accounted('waiting')], [ran(A, 'T1', 1), accounted('begun')]],
  [
    'tasks-run-once',
    'the second task of a queue runs first',
    [ran(A, 'T1', 1), ran(A, 'T2', 1), accounted('done')],
    [ran(A, 'T2', 1), ran(A, 'T1', 1), accounted('done')]
  ],
  [
    'cron-ticks-once',
    'a scheduled time ticks twice',
    [ticked(1, 1_000, 500), ticked(1, 1_000, 500), ticked(2, 2_000, 1_000)],
    [ticked(1, 1_000, 500), ticked(2, 1_000, 500)]
  ],
  [
    'cron-ticks-once',
    'a tick follows an unknown one',
    [ticked(1, 1_000, 500), ticked(2, 2_000, 1_000)],
    [ticked(1, 1_000, 500), ticked(3, 3_000, 2_000)]
  ],
  [
    'cron-ticks-once',
    'missed times are not counted',
    [ticked(1, 3_000, 500, { missed: 2 }), ticked(2, 5_000, 3_000, { missed: 2, run: false })],
    [ticked(1, 3_000, 500)]
  ],
  [
    'cron-ticks-once',
    'a tick adds no task',
    [ticked(1, 1_000, 500), added(1, 'j.1', 'T1')],
    [ticked(1, 1_000, 500), added(1)]
  ],
  [
    'cron-ticks-once',
    'a task belongs to no tick',
    [ticked(1, 1_000, 500), added(1, 'j.1')],
    [ticked(1, 1_000, 500, { run: false, missed: 1 }), added(1, 'j.1')]
  ],
  ['single-holder', 'a role has two holders', [given(1, A, A), given(2, B, B)], [given(1, A, A), given(2, B, A, B)]],
  [
    'single-holder',
    'a former holder writes',
    [given(1, A, A), acted(2, A, 1), given(3, B, B), acted(2, A, 1), acted(4, B, 3)],
    [given(1, A, A), given(3, B, B), acted(4, A, 1)]
  ],
  [
    'single-holder',
    'the holder writes with an old fencing token',
    [given(1, A, A), given(2, B, B), given(3, A, A), acted(4, A, 3)],
    [given(1, A, A), given(2, B, B), given(3, A, A), acted(4, A, 1)]
  ],
  [
    'histories-agree',
    'two members with a leader have different entries',
    [...histories('x'), { type: 'ended', members: [A, B] }],
    [...histories('y'), { type: 'ended', members: [A, B] }]
  ],
  [
    'histories-agree',
    'a third member differs',
    [...histories('y'), { type: 'ended', members: [A] }],
    [...histories('x'), synced(C, [mark(1, 2)]), applied(C, mark(1, 2)), { type: 'ended', members: [A, B, C] }]
  ],
  [
    'shut-out-gets-nothing',
    'a member gets an entry before its approval',
    [shutOut, applied(B, mark(1, 1)), { type: 'readmitted', member: B }, applied(B, mark(2, 1))],
    [shutOut, applied(B, mark(1, 1)), applied(B, mark(2, 1))]
  ],
  [
    'shut-out-gets-nothing',
    'a member gets a snapshot',
    [shutOut],
    [shutOut, { type: 'installed', node: B, index: index(2), state: 's' }]
  ],
  [
    'forged-never-applied',
    'a forged entry is applied',
    [applied(A, mark(1, 1))],
    [applied(A, { ...mark(1, 1), content: '{"type":"forged"}' })]
  ],
  [
    'removed-cannot-rejoin',
    'a forged token is accepted',
    [{ type: 'joined', node: A, member: B, token: 't' }],
    [{ type: 'joined', node: A, member: B, token: 'forged-secret' }]
  ]
]

/** The names of the checkers that report a violation. */
function broken(seen: readonly Observation[]): string[] {
  return allCheckers().flatMap(({ name, check: see }) => (seen.some(one => see(one) !== null) ? [name] : []))
}

for (const [checker, what, sound, planted] of CASES) {
  t.test(`${checker} reports that ${what}`, async t => {
    t.notOk(broken(sound).includes(checker), 'accepts the correct history')
    t.ok(broken(planted).includes(checker))
  })
}

t.test('every checker has a planted violation', async t => {
  t.same(
    allCheckers()
      .map(({ name }) => name)
      .filter(name => !CASES.some(([checker]) => checker === name)),
    []
  )
})
