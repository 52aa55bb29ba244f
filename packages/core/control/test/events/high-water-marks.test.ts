/** Goal: numbered events take effect once and in order, however their entries are lost, delayed or repeated. */
import { BEFORE_FIRST, type Numbering, type Ordinal } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import { type Control, exportState, importState, precheck } from '../../src/index.ts'
import { apply, draftOf, enabling } from '../fixtures/entries.ts'
import { a, b, declare, eventCluster, loadBy } from '../fixtures/event-cluster.ts'

function withRole(control = eventCluster()): Control {
  declare(control, 'web', [], { consumes: [{ name: 'orders', events: ['sold'], from: 'now', resumes: false }] })
  return control
}

function append(control: Control, once: Numbering, member = a): string {
  const { error, repeats } = apply(control, 'role-wrote', loadBy(control, 'web', member, once))
  return error?.code ?? (repeats === null ? 'appended' : 'repeated')
}

const ORDINALS: readonly Ordinal[] = [
  [1, 1],
  [1, 2],
  [3, 1],
  [4, 1],
  [4, 2]
]
const FOLLOW_UPS = ORDINALS.map((ordinal, at) => ({
  consumer: 'orders',
  ordinal,
  after: ORDINALS[at - 1] ?? BEFORE_FIRST
}))
const REPORTS = [1, 2, 3, 4].map(sequence => ({ sequence }))

t.test('any earlier attempts, followed by a whole one, append each event once', async t => {
  for (const series of [FOLLOW_UPS, REPORTS]) {
    await t.resolves(
      fc.assert(
        fc.property(fc.array(fc.constantFrom<Numbering>(...series)), attempts => {
          const control = withRole()
          const appended = [...attempts, ...series].filter(once => append(control, once) === 'appended')
          return JSON.stringify(appended) === JSON.stringify(series) && control.eventCount === series.length
        }),
        { seed: 1 }
      )
    )
  }
})

t.test('each node has its own mark, which outlives the role and a snapshot, but not the node', async t => {
  const before = withRole()
  t.strictSame(
    [a, b].map(member => append(before, { sequence: 1 }, member)),
    ['appended', 'appended']
  )
  apply(before, 'role-disabled', { role: 'web', from: 1 })
  const control = withRole(importState(exportState(before)) as Control)
  t.strictSame(
    [1, 3, 2].map(sequence => append(control, { sequence }, b)),
    ['repeated', 'HIVE_EVENT_GAP', 'appended']
  )
  apply(control, 'member-removed', { member: b })
  t.strictSame([...control.marks.keys()], ['web/a/load'])
})

t.test('a holder can neither invent series nor put a mark into the future', async t => {
  const control = withRole()
  t.equal(append(control, { consumer: 'other', ordinal: [1, 1], after: BEFORE_FIRST }), 'HIVE_CONSUMER_UNKNOWN')
  t.equal(append(control, { consumer: 'orders', ordinal: [99, 1], after: BEFORE_FIRST }), 'HIVE_CONSUMER_POSITION')
  declare(control, 'web', [], { proposes: { events: ['*'], resources: [], keys: [] } })
  t.equal(append(control, { sequence: 1 }), 'HIVE_ROLE_UNDECLARED')
})

t.test('a number that a leader of 0.1.6 has let through is ignored, as that release does', async t => {
  const control = eventCluster()
  apply(control, 'role-enabled', enabling('web', { holders: 0 }))
  for (const once of [{ sequence: 1 }, { sequence: 1 }, 5 as never]) t.equal(append(control, once), 'appended')
  t.strictSame([control.marks.size, control.releases.size], [0, 0])
  t.equal(
    precheck(control, draftOf('role-wrote', loadBy(control, 'web', a, { sequence: 1 })))?.code,
    'HIVE_ROLE_UNDECLARED'
  )
  t.equal(append(withRole(), 5 as never), 'HIVE_FACT_MALFORMED')
})

t.test('a number of several elected holders is refused, but counts if a leader of 0.1.7 has written it', async t => {
  const control = eventCluster()
  declare(control, 'web', [], { holders: 2 })
  apply(control, 'role-granted', { role: 'web', member: a, replaces: '', after: control.appliedIndex })
  const draft = draftOf('role-wrote', loadBy(control, 'web', a, { sequence: 1 }))
  t.equal(precheck(control, draft)?.code, 'HIVE_EVENT_HOLDERS')
  t.strictSame([append(control, { sequence: 1 }), append(control, { sequence: 1 })], ['appended', 'repeated'])
})
