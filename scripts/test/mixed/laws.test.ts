/** Goal: the checker of the mixed run finds each kind of violation, and no others. Method: tables of histories. */
import t from 'tap'
import type { Effect, Entry, History, Observation, SeenProblem } from '../../../test/torture/mixed/history.ts'
import { type Violation, violationsOf } from '../../../test/torture/mixed/laws.ts'

const at = (second: number, seen: Observation): Entry => ({ ...seen, atMs: second * 1_000 })
const iso = (second: number): string => new Date(second * 1_000).toISOString()

const BUYER = { client: 'buyer', needs: ['route/shop', 'node/*'], objects: ['db', 'the data of shop', 'node b'] }
const probe = (second: number, error: string | null = '503', more: Partial<Entry<'probe'>> = {}): Entry =>
  at(second, { type: 'probe', ...BUYER, startMs: second * 1_000, error, ...more })
const problem = (object: string, more: Partial<SeenProblem> = {}): SeenProblem => ({
  type: 'some',
  object,
  severity: 'warning',
  cause: '',
  remedy: '',
  ...more
})
const look = (second: number, verdict: string | null, problems: readonly SeenProblem[] = [], node = 'a'): Entry =>
  at(second, { type: 'look', node, startMs: second * 1_000, verdict, problems })
const command = (second: number, code: number, output: string, more: Partial<Entry<'command'>> = {}): Entry =>
  at(second, { type: 'command', line: 'do', startMs: (second - 2) * 1_000, code, output, effects: [], ...more })
const settled = (second: number): Entry => at(second, { type: 'settled' })

type Table = Readonly<Record<string, History>>

function check(law: Violation['law'], backdrop: History, { broken, kept }: { broken: Table; kept: Table }): void {
  const lawsOf = (history: History) =>
    violationsOf([...backdrop, ...history].sort((one, other) => one.atMs - other.atMs)).map(found => found.law)
  for (const [title, history] of Object.entries(broken))
    t.test(`law ${law} is broken if ${title}`, async t => t.strictSame(lawsOf(history), [law]))
  for (const [title, history] of Object.entries(kept))
    t.test(`law ${law} holds if ${title}`, async t => t.strictSame(lawsOf(history), []))
}

const MUTED = { severity: 'info', muted: { severity: 'critical', until: '', reason: '', by: 'drain' } } as const

check(1, [probe(0), probe(70)], {
  broken: {
    'the cluster is healthy after 45 seconds': [look(45, 'healthy'), look(50, 'healthy')],
    'the problem is about something else': [look(50, 'critical', [problem('route/shop2')])],
    'the problem is a mere info': [look(50, 'healthy', [problem('route/shop', { severity: 'info' })])],
    'only another node admits it': [look(49, 'degraded', [], 'b'), look(50, 'healthy')],
    'the alarm comes late': [look(46, 'healthy'), look(48, 'degraded')],
    'the alarm ends long before the outage': [look(46, 'degraded'), look(62, 'healthy')]
  },
  kept: {
    'the outage is younger': [look(44, 'healthy')],
    'the client has worked in between': [probe(30, null), probe(31), look(50, 'healthy')],
    'the client may work again': [look(71, 'healthy')],
    'the verdict is degraded': [look(50, 'degraded')],
    'the agent does not answer': [look(50, null)],
    'a problem names the object': [look(50, 'warning', [problem('route/shop')])],
    'a drained node is named': [look(50, 'warning', [problem('node/b', MUTED)])],
    'the next problem is not yet due': [look(46, 'degraded'), look(60, 'healthy')]
  }
})

check(2, [at(10, { type: 'heal', name: 'kill a' }), settled(130)], {
  broken: {
    'a client fails': [probe(129), look(129, 'healthy')],
    'one node warns': [probe(129, null), look(128, 'warning', [], 'b'), look(129, 'healthy')],
    'an agent does not answer': [look(129, null)],
    'the evidence is from before the end of the fault': [probe(9, null)]
  },
  kept: {
    'all is well in the end': [probe(100), look(100, 'critical'), probe(129, null), look(129, 'healthy')],
    'a remedy was typed less than two minutes ago': [command(11, 0, ''), probe(129)]
  }
})

const SCALE: Effect = { fact: 'scale', becomes: '3', lasts: true }
const order = (code: number, output: string, effect: Effect, scale?: string): Entry =>
  command(5, code, output, { effects: [effect], ...(scale && { facts: { before: { scale: '2' }, after: { scale } } }) })
const later = (scale: string): Entry => at(50, { type: 'facts', facts: { scale } })
const DENIAL = 'nothing was changed'

check(3, [], {
  broken: {
    'the effect comes after the exit': [order(0, '', SCALE, '2'), later('3')],
    'the effect does not last': [order(0, '', SCALE, '3'), later('2')],
    'the effect is missing after the fault': [order(0, '', SCALE), later('2')],
    'a fact that should change stays': [order(0, '', { fact: 'scale' }, '2')],
    'a fact gets another value': [order(0, '', { fact: 'scale', becomes: '3' }, '4')],
    'a refusal changes something': [order(6, DENIAL, SCALE, '3')],
    'a refusal during a fault changes something': [order(0, '', SCALE), order(7, DENIAL, SCALE), later('1')]
  },
  kept: {
    'the effect holds': [order(0, '', SCALE, '3'), later('3')],
    'the cluster changes what was not meant to last': [order(0, '', { fact: 'scale' }, '3'), later('2')],
    'a refusal changes nothing': [order(6, DENIAL, SCALE, '2')],
    'a later command has an unknown outcome': [order(0, '', SCALE), order(1, 'timeout', SCALE), later('1')]
  }
})

const volume = 'shop_data'
const write = (second: number, server = 'old'): Entry => at(second, { type: 'write', volume, number: second, server })
const read = (...numbers: number[]): Entry => at(99, { type: 'read', volume, startMs: 90_000, numbers })
const loss = (second: number, name = volume): string => `${name}: What was written after ${iso(second)} is lost.`

check(4, [write(10), write(20), settled(60)], {
  broken: {
    'a write is missing': [read(10), read(10)],
    'the period begins too late': [command(30, 0, loss(15)), read()],
    'another volume was named': [command(30, 0, loss(15, 'shop_logs')), read(10)],
    'only a remedy offers the loss': [look(30, 'critical', [problem('vm/x', { remedy: loss(15) })]), read(10)],
    'the command then denied any change': [command(30, 6, `${loss(15)} ${DENIAL}`), read(10)],
    'the new database loses a write': [command(30, 0, loss(15)), write(40, 'new'), read(10)],
    'the loss comes long after a failed command': [command(30, 1, loss(15)), write(70), read(10, 20)]
  },
  kept: {
    'all writes are served, and one that was not acknowledged': [read(10, 20, 21)],
    'the write is newer than the read': [write(95), read(10, 20)],
    'a promotion has announced the loss': [command(30, 0, loss(15)), read(10)],
    'a promotion admits that it cannot date the loss': [
      command(30, 0, loss(15).replace(iso(15), 'the last transfer (a wrong clock hides its time)')),
      read()
    ],
    'a restore has': [command(30, 0, `volume data: 1 files, from the backup of ${iso(15)}`), read(10)],
    'a problem has': [look(30, 'warning', [problem('vm/x', { cause: loss(15) })]), read(10)],
    'the replaced database went on while it was cut off': [command(30, 0, loss(15)), write(40), read(10)]
  }
})

const act = (node: string, fence: number): Entry => at(1, { type: 'act', node, fence })
const WAKE = at(1, { type: 'wake', node: 'a' })

check(5, [act('a', 1), act('b', 2)], {
  broken: {
    'the old holder goes on': [act('a', 1), act('b', 2), act('a', 1)],
    'two nodes have one fence': [act('c', 2)],
    'a machine acts twice after its suspension': [WAKE, act('a', 1), act('a', 1)]
  },
  kept: { 'the role returns': [act('a', 3)], 'a machine acts once after its suspension': [WAKE, act('a', 1)] }
})

const fault = (second: number, name = 'kill a'): Entry => at(second, { type: 'fault', name })
const acted = (second: number): Entry => at(second, { type: 'act', node: 'b', fence: 2 })

check(5, [fault(10, 'inbound a'), look(60, 'degraded'), look(62, 'degraded')], {
  broken: { 'a one-way link leaves the role without a holder': [acted(12)], 'the successor comes late': [acted(56)] },
  kept: {
    'the role moves in time': [acted(40)],
    'a second link has broken since': [fault(30, 'outbound b')],
    'another fault may have ended the quorum': [fault(11)],
    'the round of the one-way link is over': [settled(20)]
  }
})

const typed = (second: number, line: string, code = 0, output = ''): Entry =>
  command(second, code, output, { line: `${line} # on b` })
const WARNING = 'warning: this interrupts shop/db, which stops before it starts again'

check(6, [settled(5)], {
  broken: {
    'a client fails without a cause': [probe(20), probe(22)],
    'the cluster has settled since the fault': [fault(10), settled(15), probe(20)],
    'the fault comes later': [probe(20), fault(21)],
    'the command names another service': [probe(20), typed(21, 'app restart shop web')],
    'the command names only the application': [probe(20), typed(21, 'app rollback shop 1')],
    'the command was only typed on that node': [probe(20), typed(21, 'node drain a')],
    'the command ends a drain': [probe(20), typed(21, 'node drain b --undo')],
    'the command only fetches a file': [probe(20), typed(21, 'app restore shop --path orders')],
    'the failure begins before the command': [probe(18), probe(20), typed(21, 'app restart shop db')],
    'the failure outlasts the command': [probe(20), typed(21, 'app restart shop db'), probe(21)],
    'the command denies any change': [probe(20), typed(21, 'app restart shop db', 6, DENIAL)],
    'another service was announced': [probe(20), command(21, 0, WARNING.replace('db', 'db2'))],
    'only the progress tells of it': [probe(20), command(21, 0, 'db: it stops')],
    'a note tells of no interruption': [probe(20), command(21, 0, 'note: these need "restart: true": db')],
    'the service was scaled up again': [typed(10, 'app scale shop db=0'), typed(19, 'app scale shop db=1'), probe(20)],
    'the stopped agent is back': [typed(10, 'agent stop'), settled(15), probe(20)]
  },
  kept: {
    'the cluster is still starting': [probe(4), probe(6, null)],
    'the cluster has not settled since a fault': [fault(10), at(11, { type: 'heal', name: 'kill a' }), probe(20)],
    'a fault hits a request that is under way': [fault(19), probe(20, 'timeout', { startMs: 15_000 })],
    'the command names the service': [probe(20), typed(21, 'app restart shop db')],
    'the command names the data': [probe(20), typed(21, 'app restore shop --yes')],
    'the command names the node': [probe(20), typed(21, 'node drain b')],
    'the command announces it': [probe(20), command(21, 0, `db change\n${WARNING}\n`)],
    'the request began before the exit': [command(19, 0, WARNING), probe(20, '503', { startMs: 18_000 })],
    'the client reports late': [command(19, 0, WARNING), probe(20, 'is silent', { lagMs: 5_000 })],
    'the cluster goes on with an interrupted order': [command(10, 130, WARNING), probe(20)],
    'the service stays at scale 0': [typed(10, 'app scale shop db=0'), typed(15, 'app scale shop web=1'), probe(20)],
    'its agent was told to stop': [typed(10, 'agent stop'), probe(20)]
  }
})

const accessAttempt = (second: number, ...admittedBy: string[]): Entry =>
  at(second, { type: 'accessAttempt', client: 'visitor', admittedBy })

check(7, [settled(5), accessAttempt(10)], {
  broken: {
    'one node lets a stranger in': [accessAttempt(20, 'b'), accessAttempt(21, 'b')],
    'the opening lasts only while a command runs': [accessAttempt(20, 'a'), command(21, 0, WARNING), accessAttempt(22)],
    'a fault opens it': [fault(15), accessAttempt(20, 'a')]
  },
  kept: { 'every node refuses': [accessAttempt(20)] }
})

check('calm', [at(10, { type: 'notice', text: 'no-instance' })], {
  broken: { 'a notice has no fault': [] },
  kept: { 'a notice follows a fault': [at(5, { type: 'fault', name: 'kill a' })] }
})
