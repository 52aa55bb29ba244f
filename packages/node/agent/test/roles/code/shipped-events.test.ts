/** Goal: the events of a shipped role wait for `upgrade finish`, stay its own, and their consumers are told of gaps. */
import { index, nodeId } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import t from 'tap'
import type { NextRole } from '../../../src/roles/code/consumer-changes.ts'
import {
  requireOwnEvents,
  shippedEventLosses,
  shippedEventWarnings,
  withoutEarlyEvents
} from '../../../src/roles/code/shipped-events.ts'
import { applied, MANIFEST } from '../../http/fixtures/applied.ts'

const TYPE = 'hivemind.ssh-usage'
const SOURCE = { type: 'package', at: 'accounts' } as const
const EARLIER = { ...MANIFEST, role: 'accounts', members: [], source: SOURCE, performs: [], config: {} }
const OFF = {
  ...EARLIER,
  sdk: '0.1.7' as const,
  performs: ['accounts.usage-events/1'],
  proposes: { ...MANIFEST.proposes, events: [...MANIFEST.proposes.events, TYPE] },
  events: { declares: [{ type: TYPE, schema: { type: 'object' } }], imports: [] }
}
const ON = { ...OFF, config: { usageEvents: '1h' } }
const BILL: NextRole = {
  ...MANIFEST,
  role: 'bill',
  members: [],
  consumes: [{ name: 'totals', events: [TYPE], from: 'now', resumes: false }]
}

function clusterWith(enabled: readonly NextRole[], version = '0.1.8') {
  const { members } = applied(nodeId('12D3KooWa'))
  return {
    members: new Map([...members].map(([id, member]) => [id, { ...member, version }])),
    roles: new Map(enabled.map(one => [one.role, { ...one, id: one.role } as unknown as Role])),
    releases: new Map()
  }
}

t.test('the manifest stays as it was, and the setting is refused, until the upgrade is finished', async t => {
  const cases = [
    [clusterWith([EARLIER], '0.1.7'), true],
    [clusterWith([], '0.1.7'), false],
    [clusterWith([EARLIER]), false]
  ] as const
  for (const [control, isRefresh] of cases) {
    t.strictSame(withoutEarlyEvents(control, OFF, isRefresh), EARLIER)
    t.throws(() => withoutEarlyEvents(control, ON, isRefresh), { code: 'HIVE_UPGRADE_PENDING' })
  }
})

t.test('upgrade finish declares the events, and a new cluster needs no such step', async t => {
  const releases = new Map([['0.1.8', { id: '0.1.8', addition: 'finishing the upgrade', index: index(9) }]])
  t.equal(withoutEarlyEvents(clusterWith([EARLIER]), OFF, true), OFF)
  for (const control of [clusterWith([]), clusterWith([OFF]), { ...clusterWith([EARLIER]), releases }])
    t.equal(withoutEarlyEvents(control, ON, false), ON)
})

t.test('another role can neither declare nor propose the type', async t => {
  for (const next of [ON, BILL]) t.doesNotThrow(() => requireOwnEvents(next))
  for (const parts of [{ events: OFF.events }, { proposes: OFF.proposes }])
    t.throws(() => requireOwnEvents({ ...BILL, ...parts }), { code: 'HIVE_EVENT_TYPE_TAKEN' })
})

const WARNINGS: Readonly<Record<string, readonly [NextRole[], NextRole, ...RegExp[]]>> = {
  'a consumer without the role': [[], BILL, /run: hivemind role enable ssh-proxy, and then: hivemind role update/],
  'a consumer without the setting': [[OFF], BILL, /run: hivemind role update accounts --set usageEvents=1h$/],
  'a consumer after the setting': [[ON], BILL, /afterwards: hivemind role restart accounts$/],
  'the setting after a consumer': [[OFF, BILL], ON]
}

t.test('a change that leaves a consumer without totals says so once', async t => {
  for (const [name, [enabled, next, ...expected]] of Object.entries(WARNINGS)) {
    const warnings = shippedEventWarnings(clusterWith(enabled), next)
    t.equal(warnings.length, expected.length, name)
    t.match(warnings, expected, name)
    t.strictSame(shippedEventWarnings(clusterWith([...enabled, next]), next), [], name)
  }
})

t.test('turning the events off is a loss while a consumer reads them', async t => {
  t.match(shippedEventLosses(clusterWith([ON, BILL]), OFF), [
    { kind: 'skips', text: /^turns off usageEvents, so bill/ }
  ])
  t.strictSame(shippedEventLosses(clusterWith([ON]), OFF), [])
  t.strictSame(shippedEventLosses(clusterWith([OFF, BILL]), OFF), [])
})
