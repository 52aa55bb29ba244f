/** Goal: no event reaches both a consumer and its successor, and a consumer that returns after one waits. */
import { index, nodeId } from '@hivemind/base'
import t from 'tap'
import {
  type ConsumerSpec,
  type Control,
  consumerAt,
  exportState,
  fenceOf,
  highWaterMark,
  importState,
  type Role
} from '../../src/index.ts'
import { apply, asking, enabling, founded } from '../fixtures/entries.ts'

const [a, b] = [nodeId('a'), nodeId('b')]
const USAGE: ConsumerSpec = { name: 'usage', events: ['load'], from: 'now', resumes: false }
const CHARGES = { ...USAGE, name: 'charges' }

const web = (control: Control): Role => control.roles.get('web') as Role
const recordOf = (control: Control, name: string, member = a) => consumerAt(control, web(control), name, member)
const isWaiting = (control: Control, name: string, member = a) =>
  recordOf(control, name, member)?.retirement?.isWaiting === true

function cluster({ holders = 1, isFinished = true } = {}): Control {
  const control = founded()
  if (isFinished) apply(control, 'upgrade-finished', { release: '0.1.8' })
  apply(control, 'join-requested', asking('J-b', 'b'))
  apply(control, 'join-approved', { request: 'J-b', by: 'operator' })
  apply(control, 'role-enabled', enabling('web', { consumes: [USAGE], holders, sdk: '0.1.7' }))
  if (holders === 1) grant(control, a, '')
  return control
}

const grant = (control: Control, member: typeof a, replaces: typeof a | '') =>
  apply(control, 'role-granted', { role: 'web', member, replaces, after: web(control).grantedIndex }).index

function begin(control: Control, ...consumes: ConsumerSpec[]): number {
  const { revision: from, holders } = web(control)
  return apply(control, 'role-update-begun', enabling('web', { from, holders, consumes, sdk: '0.1.7' })).index
}

function report(control: Control, problem = ''): number {
  const { turn, revision } = web(control).update ?? { turn: a, revision: 0 }
  return apply(control, 'role-update-reported', { role: 'web', member: nodeId(turn), revision, problem }).index
}

function update(control: Control, ...consumes: ConsumerSpec[]): number {
  const begun = begin(control, ...consumes)
  while (web(control).update !== undefined) report(control)
  return begun
}

const move = (control: Control, consumer: string, target: number | null) =>
  apply(control, 'consumer-moved', {
    role: 'web',
    consumer,
    member: '',
    target: target === null ? null : index(target)
  })

function followUp(control: Control, consumer: string, source: number) {
  const fact = { type: 'event-appended', body: { event: 'load', payload: 1 } } as const
  const once = { consumer, ordinal: [source, 1], after: [0, 0] } as const
  return apply(control, 'role-wrote', {
    role: 'web',
    member: a,
    fence: fenceOf(control, 'web', a) ?? index(0),
    fact,
    once
  })
}

t.test('a renamed consumer ends at the entry after which its successor begins', async t => {
  const control = cluster()
  const at = update(control, CHARGES)
  const retirement = { index: at, events: ['load'], successors: ['charges'], takenOverAfter: at }
  t.strictSame(recordOf(control, 'usage')?.retirement, retirement)
  t.equal(recordOf(control, 'charges')?.start, at)
  t.strictSame(exportState(importState(exportState(control)) as Control), exportState(control))
})

t.test('in a role for every node, the handover happens at the turn of each node', async t => {
  const control = cluster({ holders: 0 })
  const first = begin(control, CHARGES)
  t.equal(recordOf(control, 'usage', b)?.retirement, undefined)
  const second = report(control)
  const boundaries = [a, b].map(node => [
    recordOf(control, 'usage', node)?.retirement?.index,
    recordOf(control, 'charges', node)?.checkpoint.scanned
  ])
  t.strictSame(boundaries, [
    [first, first],
    [second, second]
  ])
})

t.test('a node that fails before its turn hands over where the update ends', async t => {
  const control = cluster({ holders: 0 })
  begin(control, CHARGES)
  const accusers = [{ id: a, missed: 3, denied: 0, silentTicks: 9, connected: false }]
  t.equal(apply(control, 'member-failed', { member: b, incarnation: 0, observers: 1, accusers }).error, null)
  const ended = report(control)
  t.strictSame(
    [recordOf(control, 'usage', b)?.retirement?.index, recordOf(control, 'charges', b)?.start],
    [ended, ended]
  )
})

t.test('a consumer also comes back on a node that gets its role only later', async t => {
  const control = cluster({ holders: 0 })
  apply(control, 'role-disabled', { role: 'web', from: 1 })
  for (const [from, members] of [[a], [a, b]].entries())
    apply(control, 'role-enabled', enabling('web', { consumes: [USAGE], holders: 0, members, from }))
  t.equal(recordOf(control, 'usage', b)?.retirement, undefined)
})

t.test('a consumer that returns after its successor waits until an admin moves it', async t => {
  const control = cluster()
  update(control, CHARGES)
  const back = update(control, USAGE)
  t.ok(isWaiting(control, 'usage'))
  t.strictSame(recordOf(control, 'charges')?.retirement?.successors, [])
  move(control, 'usage', back)
  t.equal(recordOf(control, 'usage')?.retirement, undefined)
  update(control, CHARGES)
  t.ok(isWaiting(control, 'charges'))
})

t.test('after the rollback of a merge, one half does not count as the successor of the other', async t => {
  const control = cluster()
  const halves = [USAGE, { ...USAGE, name: 'invoices' }]
  update(control, ...halves)
  update(control, CHARGES)
  move(control, 'usage', update(control, ...halves))
  t.strictSame(recordOf(control, 'invoices')?.retirement?.successors, ['charges'])
})

t.test('events count as skipped neither after a merge into a consumer that stays, nor after a replay', async t => {
  const control = cluster()
  update(control, USAGE, CHARGES)
  const merged = update(control, USAGE)
  update(control, USAGE, { ...USAGE, name: 'fees' })
  t.equal(recordOf(control, 'charges')?.retirement?.takenOverAfter, merged)
  apply(control, 'consumer-moved', { role: 'web', consumer: 'fees', member: '', target: null, replaysAfter: index(3) })
  t.equal(recordOf(control, 'charges')?.retirement?.takenOverAfter, 3)
})

t.test('what a returning consumer reads in place of a stuck one is not skipped, also beside a third', async t => {
  const control = cluster()
  const audit = { ...USAGE, name: 'audit' }
  const renamed = update(control, CHARGES, audit)
  update(control, USAGE, audit)
  move(control, 'usage', renamed)
  t.equal(recordOf(control, 'charges')?.retirement?.takenOverAfter, renamed)
})

t.test('a consumer that has only waited has replaced nobody', async t => {
  const control = cluster()
  for (const spec of [CHARGES, USAGE, CHARGES]) update(control, spec)
  t.equal(recordOf(control, 'charges')?.retirement, undefined)
})

t.test('a failed update makes a consumer wait only on the nodes that have run it', async t => {
  const control = cluster({ holders: 0 })
  begin(control, CHARGES)
  report(control, 'it did not start')
  t.strictSame([isWaiting(control, 'usage', a), isWaiting(control, 'usage', b)], [true, false])
})

t.test('a consumer also waits if its successor came with another role enable', async t => {
  const control = cluster()
  for (const spec of [CHARGES, USAGE]) {
    apply(control, 'role-disabled', { role: 'web', from: 1 })
    apply(control, 'role-enabled', enabling('web', { consumes: [spec] }))
  }
  t.ok(isWaiting(control, 'usage'))
})

t.test('a consumer goes on at once if nobody has read its types meanwhile', async t => {
  const control = cluster()
  for (const spec of [{ ...CHARGES, events: ['other'] }, USAGE]) update(control, spec)
  t.equal(recordOf(control, 'usage')?.retirement, undefined)
})

t.test('nothing is recorded before the upgrade is finished, but a later rollback still waits', async t => {
  const control = cluster({ isFinished: false })
  update(control, CHARGES)
  t.equal(recordOf(control, 'usage')?.retirement, undefined)
  t.notOk(control.releases.has('0.1.8'))
  apply(control, 'upgrade-finished', { release: '0.1.8' })
  update(control, USAGE)
  t.ok(isWaiting(control, 'usage'))
})

t.test(
  'a retired consumer finishes its follow-ups under its own version, and its successor inherits their mark',
  async t => {
    const control = cluster()
    const source = control.appliedIndex
    t.equal(followUp(control, 'usage', source - 1).error, null)
    const proposes = { events: [], resources: [], keys: [] }
    const next = enabling('web', { from: 1, consumes: [CHARGES], proposes, sdk: '0.1.7' })
    const at = apply(control, 'role-update-begun', next).index
    t.equal(highWaterMark(control, 'web', a, 'consumer:charges')?.ordinal[0], source - 1)
    t.equal(followUp(control, 'usage', source).error, null)
    t.equal(followUp(control, 'usage', at + 1).error?.code, 'HIVE_ROLE_UNDECLARED')
    t.equal(highWaterMark(control, 'web', a, 'consumer:charges')?.ordinal[0], source)
  }
)

t.test('once the upgrade is finished, a former holder can move a checkpoint forward, within its own grant', async t => {
  for (const isFinished of [true, false]) {
    const control = cluster({ isFinished })
    const fence = fenceOf(control, 'web', a) ?? index(0)
    const movedIndex = recordOf(control, 'usage')?.movedIndex ?? index(0)
    const ended = grant(control, b, a)
    const isAccepted = (scanned: number, member = a): boolean => {
      const body = { role: 'web', consumer: 'usage', member, fence, applied: null, scanned: index(scanned), movedIndex }
      return apply(control, 'consumer-checkpointed', body).error === null
    }
    const found = [isAccepted(ended), isAccepted(ended - 1, b), isAccepted(ended - 1), isAccepted(ended - 2)]
    t.strictSame(found, [false, false, isFinished, false])
  }
})
