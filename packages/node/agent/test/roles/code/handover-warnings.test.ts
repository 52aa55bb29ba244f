/** Goal: a role that follows a disabled one is told what it skips or repeats, and an unrelated later role is not. */
import type { ConsumerSpec, Control } from '@hivemind/control'
import t from 'tap'
import type { NextRole } from '../../../src/roles/code/consumer-changes.ts'
import { predecessorsOf, predecessorWarning } from '../../../src/roles/code/handover-warnings.ts'
import { MANIFEST } from '../../http/fixtures/applied.ts'
import { apply, newCluster } from './shop-cluster.ts'

const OWNER = { events: { declares: [{ type: 'sold', schema: { type: 'object' } }], imports: [] } }
const unreadFrom = (first: number) => ({ count: 10 - first, first, last: 9 })

const role = (name: string, spec: Partial<ConsumerSpec> = {}, more: Partial<NextRole> = {}): NextRole => ({
  ...MANIFEST,
  role: name,
  members: [],
  holders: 0,
  consumes: [{ name: 'sales', events: ['sold'], from: 'now', resumes: false, ...spec }],
  ...more
})

/** @param steps - a version is enabled, and a name is disabled */
function clusterAfter(steps: ReadonlyArray<NextRole | string>): Control {
  const control = newCluster()
  apply(control, 'upgrade-finished', { release: '0.1.8' })
  for (const step of steps) {
    const isApplied =
      typeof step === 'string'
        ? apply(control, 'role-disabled', { role: step, from: 1 })
        : apply(control, 'role-enabled', { ...step, source: { type: 'path', at: '/1' }, from: 0 })
    if (!isApplied) throw new Error(`entry ${control.appliedIndex} was refused`)
  }
  return control
}

type Backlogs = Parameters<typeof predecessorWarning>[3]
const warningsOf = (control: Control, next: NextRole, backlogs: Backlogs = [{ node: 'a', unread: unreadFrom(8) }]) =>
  predecessorsOf(control, next).flatMap(former => predecessorWarning(control, next, former, backlogs))

const GONE = [role('team', {}, OWNER), 'team']
const MAIL = role('mail', { name: 'mails' })
const SKIPS = /2 events \(entries 8 to 9\) that the consumer sales of the disabled role team .* seek shop \w+ --to 8$/

const CASES: Readonly<Record<string, readonly [ReadonlyArray<NextRole | string>, NextRole, RegExp?]>> = {
  'the same consumer': [GONE, role('shop'), SKIPS],
  'another name': [GONE, role('shop', { name: 'orders' }), SKIPS],
  'another type': [GONE, role('shop', { events: ['paid'] })],
  'an enabled role': [[role('team')], role('shop')],
  'the oldest event': [
    GONE,
    role('shop', { from: 'oldest' }),
    /repeats the work of the consumer sales of the disabled/
  ],
  'its own store': [GONE, role('shop', { resumes: true }), /unless its store supplies a position/],
  'an update': [[...GONE, role('shop')], role('shop')],
  'a second namesake': [[...GONE, role('till')], role('shop')],
  'a second stranger': [[...GONE, MAIL], role('shop', { name: 'orders' })],
  'a namesake after a stranger': [[...GONE, MAIL], role('shop'), SKIPS],
  'a takeover after a stranger': [[...GONE, MAIL], role('shop', { name: 'orders' }, OWNER), SKIPS],
  'a return': [[...GONE, role('shop'), 'shop'], role('team'), /^may double work: .* role shop has done its work/],
  'a return that waits': [[...GONE, role('shop', {}, OWNER), 'shop'], role('team', {}, OWNER)]
}

t.test('a consumer that follows one of a disabled role gets one warning', async t => {
  for (const [name, [steps, next, expected]] of Object.entries(CASES)) {
    const warnings = warningsOf(clusterAfter(steps), next)
    t.equal(warnings.length, expected === undefined ? 0 : 1, name)
    if (expected !== undefined) t.match(warnings[0], expected, name)
  }
})

t.test('only nodes with unread events get a command, each from its own entry', async t => {
  const caughtUp = { node: 'a', unread: null }
  t.strictSame(warningsOf(clusterAfter(GONE), role('shop'), [caughtUp]), [])
  const backlogs = [caughtUp, { node: 'b', unread: unreadFrom(8) }, { node: 'c', unread: unreadFrom(5) }]
  t.match(
    warningsOf(clusterAfter(GONE), role('shop'), backlogs)[0],
    /: hivemind role seek shop sales --to 8 --node b && hivemind role seek shop sales --to 5 --node c$/
  )
})

t.test('entries that the log has dropped are named only to a consumer of the same name', async t => {
  const backlogs = [{ node: 'a', unread: { count: 0, first: 3, last: 9 } }]
  t.strictSame(warningsOf(clusterAfter(GONE), MAIL, backlogs), [])
  t.match(warningsOf(clusterAfter(GONE), role('shop'), backlogs)[0], 'after any events in entries 3 to 9')
})
