/**
 * Goal: a cluster of release 0.1.8 is upgraded node by node; its clients notice nothing, all its data stays, and no
 * node is reported as behind. Method: a busy cluster with every shipped role, a web form that has a producer token, a
 * mailer with `each` and `text()`, usage events of ssh users, and a chain of two roles with stores that is never idle.
 *
 * Roles: all.
 */
import t, { type Test } from 'tap'
import { until } from '../rig/until.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.8')
const { json, step } = await import('./cluster/upgrade-steps.ts')
const { addDataSteps, addUpgradeSteps, refuseForgottenBackups, start, type } = await import(
  './cluster/protected-application.ts'
)
const { enforceTypes, passEvents, startChain, stopChain } = await import('./cluster/event-chain.ts')
const { watchFor } = await import('./cluster/problem-watch.ts')
const { limitProducer, revokeProducer, signUp, startMailer } = await import('./cluster/sign-ups.ts')

let endWatch: (t: Test) => Promise<void>

/** The bytes of `ada` in the newest usage event. Her sessions are busy throughout the upgrade. */
async function reportedBytes(): Promise<number> {
  const { items = [] } = await json('new', 'a', 'log tail --type hivemind.ssh-usage -n 1')
  return Object(items[0]?.['payload']).totals?.findLast(({ user }: { user: string }) => user === 'ada')?.bytes ?? 0
}

async function reportUsage(t: Test): Promise<void> {
  const before = await reportedBytes()
  await t.resolves(until('a larger total', async () => (await reportedBytes()) > before, 300_000))
}

t.test('a cluster of 0.1.8 has a producer token, a consumer with each, and usage events', async t => {
  await start(t, old, async () => {
    await startMailer(t)
    await startChain(t)
    await type('old', 'role update accounts --set usageEvents=1s')
  })
  endWatch = watchFor('node-behind')
})

step('the new command line refuses a loss that the deployer of 0.1.8 only announces', refuseForgottenBackups)

addUpgradeSteps('0.1.8', async t => {
  await signUp(t)
  await limitProducer(t)
  await enforceTypes(t)
  await passEvents(t)
  await reportUsage(t)
})

step('no node was reported as behind during the upgrade', async t => await endWatch(t))
step('the event types that 0.1.8 has declared are still enforced', enforceTypes)
step('the producer continues its session, and the mailer has sent each mail once', signUp)
step('the producer token still allows only its type, and only text', limitProducer)
step('the producer token that 0.1.8 has created can be revoked', revokeProducer)

step('the chain of roles has neither lost nor repeated an event', async t => {
  await passEvents(t)
  await stopChain()
})

addDataSteps('0.1.8')
