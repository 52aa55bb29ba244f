/**
 * Goal: a role sleeps only when it has nothing to do, and wakes for all work, but not without a lease.
 *
 * Own process: supervised-role.ts replaces `spawn` and the timers.
 */
import { index } from '@hivemind/base'
import { LIST_PROBLEMS, OFFER_SLEEP } from '@hivemind/role/protocol'
import t, { type Test } from 'tap'
import { LONG_LEASE_MS, QUIET_MS, type Supervised, settle, supervise } from './supervised-role.ts'

const SLEEPS = { sleep: { ignores: {} } }
const consent = () => ({ untilMs: Date.now() + 30_000, problems: ['full'], metrics: [], saved: 'a note' })

async function asleep(t: Test): Promise<Supervised> {
  const role = supervise(t)
  const child = await role.ready(SLEEPS)
  await role.pass(QUIET_MS)
  await child.answer(consent())
  await child.exit()
  return role
}

t.test('a quiet role gives up its process, and still counts as ready', async t => {
  const { supervisor, children, child, pass, state } = await asleep(t)
  await pass(5_000)
  t.strictSame(
    [
      child()
        .got('ask')
        .map(({ ask }) => ask),
      child().got('revoke')
    ],
    [[OFFER_SLEEP], []]
  )
  t.strictSame([supervisor.isAsleep, supervisor.canAct, state()], [true, false, 'ready'])
  t.strictSame(await supervisor.ask(LIST_PROBLEMS, null, true, 1_000), ['full'])
  t.equal(children.length, 1)
})

const WAKERS: Readonly<Record<string, (role: Supervised) => unknown>> = {
  'a task': ({ supervisor }) => supervisor.wake(),
  'the time that it has named': ({ pass }) => pass(25_000),
  'a change of the state': ({ log, update }) => {
    log.control.roles.set('other', { performs: ['dns'] } as never)
    update()
  }
}

for (const [what, wake] of Object.entries(WAKERS)) {
  t.test(`${what} wakes a role, which gets what it has saved`, async t => {
    const role = await asleep(t)
    await wake(role)
    t.strictSame([role.children.length, role.child().got('begin')[0]?.saved, role.state()], [2, 'a note', 'ready'])
  })
}

const RENEWALS: Readonly<Record<string, (role: Supervised) => unknown>> = {
  'a new fence': ({ update }) => update({ fence: index(9) }),
  'an update': ({ revise }) => revise()
}

for (const [what, renew] of Object.entries(RENEWALS)) {
  t.test(`after ${what}, a sleeping role starts without what it has saved`, async t => {
    const role = await asleep(t)
    renew(role)
    t.strictSame([role.children.length, role.child().got('begin')[0]?.saved, role.state()], [2, undefined, 'starting'])
  })
}

t.test('an ask waits until the woken role has a lease and has reconciled', async t => {
  const { supervisor, child, update } = await asleep(t)
  update({ leaseMs: 0 })
  const asked = supervisor.ask('charge', null, false, 600_000)
  await child().hello(SLEEPS)
  t.strictSame(child().got('now'), [])
  update({ leaseMs: LONG_LEASE_MS })
  await settle()
  t.strictSame(child().got('ask'), [])
  await child().reconciled()
  await child().answer('paid')
  t.equal(await asked, 'paid')
})

t.test('a consent does not count if work has arrived meanwhile', async t => {
  const { supervisor, ready, pass } = supervise(t)
  const child = await ready(SLEEPS)
  await pass(QUIET_MS)
  supervisor.wake()
  await child.answer(consent())
  t.strictSame([child.got('ask').length, child.isKilled], [1, false])
})

const BUSY: Readonly<Record<string, (role: Supervised) => unknown>> = {
  'runs an action': ({ supervisor }) =>
    void supervisor.act({ task: 'T1', attempt: 1, action: 'fill', input: {} }, new AbortController().signal),
  'is unhealthy': ({ child }) => child().say({ type: 'health', problem: 'no disk' }),
  'is not ready': ({ child }) => child().say({ type: 'reconciled', index: 1, ready: false })
}

for (const [what, occupy] of Object.entries(BUSY)) {
  t.test(`a role that ${what} is not asked to sleep`, async t => {
    const role = supervise(t)
    const child = await role.ready(SLEEPS)
    await occupy(role)
    await role.pass(2 * QUIET_MS)
    t.strictSame([child.got('ask'), child.isKilled], [[], false])
  })
}

t.test('a sleeping role is stopped without a process', async t => {
  const { supervisor, children } = await asleep(t)
  await supervisor.stop('moved')
  t.equal(children.length, 1)
})
