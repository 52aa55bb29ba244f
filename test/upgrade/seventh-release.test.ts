/**
 * Goal: a cluster of release 0.1.6 (data format 7) is upgraded node by node; its clients notice nothing, and all its
 * data stays. Method: as for 0.1.3, with a consumer that has `resume`, a typed kind with a retired field, and a replica
 * whose memory is measured.
 *
 * Roles: all.
 */
import t, { type Test } from 'tap'
import { Ledger, order } from '../rig/fixtures/roles/ledger.ts'
import { until } from '../rig/until.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.6')
const { site, hivemind, step } = await import('./cluster/upgrade-steps.ts')
const { addDataSteps, addUpgradeSteps, applyText, start, type } = await import('./cluster/protected-application.ts')
const { findPresentUse, MEASURED, measureReplica } = await import('./cluster/measured-replica.ts')
const { retireField, useRetiredField } = await import('./cluster/retired-field.ts')

const ledger = new Ledger(site.directory, 'ledger')
const ordered: number[] = []

/** Append an event through each voter, whichever release it runs. */
async function consumeEvents(t: Test): Promise<void> {
  for (const node of ['a', 'b', 'c']) await order(site, node, ordered.push(ordered.length + 1))
  t.strictSame(await ledger.through(ordered.length), ordered, 'the store has each event once, in order')
  // Without `resume`, an event may arrive again.
  t.strictSame([...new Set(await ledger.through(ordered.length, 'copies'))], ordered)
}

async function addConsumer(t: Test): Promise<void> {
  await hivemind('old', 'a', ['role', 'enable', ledger.source, '--on', 'a,b,c'])
  await consumeEvents(t)
}

t.test('a cluster of 0.1.6 has a consumer, a retired field and a measured replica', async t => {
  await start(t, old, async () => {
    await Promise.all([addConsumer(t), retireField(), measureReplica(t)])
  })
})

addUpgradeSteps('0.1.6', consumeEvents)

step('the consumer continues at the position that it has stored under 0.1.6', consumeEvents)
step('the field that was retired under 0.1.6 keeps its value', useRetiredField)
step('the peak that 0.1.6 has measured no longer counts', findPresentUse)

step('the unchanged file keeps the measured replica, until its application is removed', async t => {
  t.hasStrict(await applyText('new', 'cache', MEASURED), { changed: false, release: 1 })
  await type('new', 'hive:app remove cache --yes')
  await t.resolves(until('its end', async () => !/cache\./.test(await type('new', 'vm list'))))
})

addDataSteps('0.1.6')
