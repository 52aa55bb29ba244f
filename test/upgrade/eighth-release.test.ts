/**
 * Goal: a cluster of release 0.1.7 (data format 8) is upgraded node by node; its clients notice nothing, all its data
 * stays, and no node is reported as behind. Method: as for 0.1.3, with declared event types, a chain of two roles with
 * stores that is never idle, and service instances with IDs.
 *
 * Roles: all.
 */
import t, { type Test } from 'tap'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.7')
const { step } = await import('./cluster/upgrade-steps.ts')
const { addDataSteps, addUpgradeSteps, start } = await import('./cluster/protected-application.ts')
const { enforceTypes, passEvents, startChain, stopChain } = await import('./cluster/event-chain.ts')
const { watchFor } = await import('./cluster/problem-watch.ts')
const { deregisterInstance, findInstances, registerInstances } = await import('./cluster/service-instances.ts')

let endWatch: (t: Test) => Promise<void>

t.test('a cluster of 0.1.7 has declared event types, a chain of two roles, and instances with IDs', async t => {
  await start(t, old, async () => {
    await Promise.all([startChain(t), registerInstances(t)])
  })
  endWatch = watchFor('node-behind')
})

addUpgradeSteps('0.1.7', async t => {
  await enforceTypes(t)
  await passEvents(t)
  await findInstances(t)
})

step('no node was reported as behind during the upgrade', async t => await endWatch(t))
step('the event types that 0.1.7 has declared are still enforced', enforceTypes)

step('the chain of roles has neither lost nor repeated an event', async t => {
  await passEvents(t)
  await stopChain()
})

step('the instances that 0.1.7 has registered keep their IDs, by which one is deregistered', deregisterInstance)

addDataSteps('0.1.7')
