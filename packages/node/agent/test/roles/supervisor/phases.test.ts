/**
 * Goal: a role works only with a fence, a lease and a quorum, and is told why it must stop.
 *
 * Own process: supervised-role.ts replaces `spawn` and the timers.
 */
import { index } from '@hivemind/base'
import t from 'tap'
import { LONG_LEASE_MS, MANIFEST, settle, supervise } from './supervised-role.ts'

const ACTION = { task: 'T1', attempt: 1, action: 'fill', input: {} }

t.test('a role that cleans up does not work before its record is on the disk', async t => {
  const { child, state, records } = supervise(t)
  let tellSaved = (): void => {}
  records.areSaved = onReady => {
    tellSaved = onReady
    return false
  }
  await child().hello({ releaseMs: 1_000 })
  t.strictSame(child().got('now'), [])
  records.areSaved = () => true
  tellSaved()
  t.strictSame([state(), child().got('now').length], ['working', 1])
})

t.test('a role starts, works and becomes ready', async t => {
  const { supervisor, child, state, begun } = supervise(t)
  t.strictSame([state(), supervisor.canAct, child().got('now')], ['starting', false, []])
  await child().hello({ releaseMs: 1_000 })
  t.strictSame([state(), supervisor.canAct, begun], ['working', true, [7]])
  t.strictSame(child().got('lease'), [{ type: 'lease', untilMs: LONG_LEASE_MS }])
  t.strictSame(
    child()
      .got('now')
      .map(({ fence }) => fence),
    [7]
  )
  await child().reconciled()
  t.equal(state(), 'ready')
})

for (const [what, lack] of [
  ['a fence', { fence: null }],
  ['a quorum', { degraded: true }]
] as const) {
  t.test(`no process starts without ${what}`, async t => {
    const { children, update, state } = supervise(t, lack, { degraded: 'stop' })
    t.strictSame([state(), children.length], ['waiting', 0])
    update({ fence: index(7), degraded: false })
    t.equal(children.length, 1)
  })
}

t.test('a process without a lease only loads its code', async t => {
  const { supervisor, child, update, state, pass } = supervise(t, { leaseMs: 0 })
  await child().hello()
  t.strictSame([state(), supervisor.canAct, child().got('now')], ['suspended', false, []])
  const asked = supervisor.ask('count', null, true, 1_000).catch(({ code }) => code)
  await pass(1_000)
  t.equal(await asked, 'HIVE_ROLE_ELSEWHERE')
  update({ leaseMs: LONG_LEASE_MS })
  t.equal(state(), 'working')
})

t.test('a renewed lease and a new fence reach the working process', async t => {
  const { ready, update } = supervise(t)
  const child = await ready()
  update({ leaseMs: LONG_LEASE_MS + 1, fence: index(9) })
  t.strictSame([child.got('lease').at(-1)?.untilMs, child.got('now').at(-1)?.fence], [LONG_LEASE_MS + 1, 9])
})

for (const [what, loss] of [
  ['its lease', { leaseMs: 1 }],
  ['the quorum', { degraded: true }]
] as const) {
  t.test(`a role that loses ${what} is suspended, and resumes in the same process`, async t => {
    const { supervisor, ready, update, state, pass } = supervise(t, {}, { degraded: 'stop' })
    const child = await ready()
    update(loss)
    t.strictSame(child.got('revoke'), [{ type: 'revoke', reason: 'degraded', after: 7 }])
    t.strictSame([state(), supervisor.canAct, supervisor.isActive], ['stopping', false, true])
    await child.say({ type: 'revoked' })
    await pass(5_000)
    t.strictSame([state(), supervisor.isActive, supervisor.releasedFor], ['suspended', false, 'degraded'])
    update({ leaseMs: LONG_LEASE_MS, degraded: false })
    t.strictSame([state(), child.got('now').length, child.isKilled], ['working', 2, false])
    t.equal(supervisor.releasedFor, null)
  })
}

t.test('a role does not resume before it has finished its cleanup', async t => {
  const { ready, update, state } = supervise(t)
  const child = await ready()
  update({ leaseMs: 0 })
  update({ leaseMs: LONG_LEASE_MS })
  t.strictSame([state(), child.got('now').length], ['stopping', 1])
})

t.test('a role that continues without a quorum is only told of the loss', async t => {
  const { ready, update, state } = supervise(t, { leaseMs: Infinity }, { degraded: 'continue' })
  const child = await ready()
  update({ degraded: true })
  t.strictSame([state(), child.got('now').at(-1)?.degraded], ['ready', true])
})

for (const reason of ['removed', 'moved', 'stopping'] as const) {
  t.test(`a stop as ${reason} ends only when the process has cleaned up and exited`, async t => {
    const { supervisor, children, ready } = supervise(t)
    const child = await ready()
    let hasStopped = false
    void supervisor.stop(reason).then(() => {
      hasStopped = true
    })
    t.strictSame([child.got('revoke'), child.isKilled], [[{ type: 'revoke', reason, after: 7 }], false])
    await child.say({ type: 'revoked' })
    t.strictSame([child.isKilled, hasStopped], [true, false])
    await child.exit()
    t.strictSame([hasStopped, supervisor.releasedFor, children.length], [true, reason, 1])
  })
}

t.test('a suspended role that is removed cleans up once more', async t => {
  const { supervisor, ready, update } = supervise(t)
  const child = await ready()
  update({ leaseMs: 0 })
  await child.say({ type: 'revoked' })
  void supervisor.stop('removed')
  t.strictSame([child.got('revoke').map(({ reason }) => reason), child.isKilled], [['degraded', 'removed'], false])
})

t.test('a process that has not worked yet is stopped without a cleanup', async t => {
  const { supervisor, child } = supervise(t)
  void supervisor.stop('moved')
  t.strictSame([child().got('revoke'), child().isKilled], [[], true])
})

t.test('a process that ignores its revocation is killed after its time to clean up', async t => {
  const { ready, update, pass } = supervise(t)
  const child = await ready({ releaseMs: 1_000 })
  update({ leaseMs: 0 })
  await pass(2_999)
  t.notOk(child.isKilled)
  await pass(1)
  t.ok(child.isKilled)
})

t.test('only a working role publishes, and only what it declares', async t => {
  const { ready, update, published } = supervise(t, {}, { publishes: ['load'], observes: ['site'] })
  const child = await ready()
  await child.say({ type: 'publish', topic: 'load', facts: { cpu: 1 } })
  update({ leaseMs: 0 })
  await child.say({ type: 'publish', topic: 'load', facts: { cpu: 2 } })
  await child.say({ type: 'observe', seen: {} })
  t.notOk(child.isKilled)
  await child.say({ type: 'publish', topic: 'other', facts: {} })
  t.strictSame([published, child.isKilled], [[{ cpu: 1 }], true])
})

t.test('an exit ends the actions and the asks of the process, with an unknown effect', async t => {
  const { supervisor, ready } = supervise(t)
  const child = await ready()
  const ended: unknown[] = []
  void supervisor.act(ACTION, new AbortController().signal).then(({ outcome }) => ended.push(outcome))
  void supervisor.ask('charge', null, false, 1_000).catch(({ details }) => ended.push(details.changed))
  await settle()
  await child.exit()
  t.strictSame(ended.sort(), ['interrupted', 'unknown'])
})

t.test('a cancelled action is told to cease', async t => {
  const { supervisor, ready } = supervise(t)
  const child = await ready()
  const cancel = new AbortController()
  void supervisor.act(ACTION, cancel.signal)
  cancel.abort()
  t.strictSame(child.got('cease'), [{ type: 'cease', id: child.got('act')[0]?.id }])
})

t.test('a consumer gets calls only while its role works, and resumes under each fence', async t => {
  await import('../../../src/roles/consumers/role-consumers.ts')
  const consumes = [{ name: 'orders', events: ['sold'], from: 'now', resumes: true }] as const
  const { supervisor, child, log, update, pass } = supervise(t, {}, { consumes })
  const calls = () =>
    child()
      .got('consume')
      .map(({ call }) => call.type)
  const resumed = () =>
    child().say({ type: 'consumed', consumer: 'orders', outcome: { type: 'resumed', position: null } })
  await child().hello({ manifest: { ...MANIFEST, consumes } as never })
  const deadlineS = process.uptime() + 60 // The supervisor imports the code of consumers, and the timers stand still.
  while (supervisor.localStatus().consumers === undefined && process.uptime() < deadlineS) await settle()
  await pass(1_000)
  t.strictSame(calls(), [], 'the role has not reconciled')
  await child().reconciled()
  await resumed()
  update({ fence: index(9) })
  await settle()
  await resumed()
  t.strictSame(calls(), ['resume', 'resume'])
  update({ leaseMs: 0 })
  log.append('sold')
  await child().reconciled()
  await child().say({ type: 'revoked' })
  await pass(1_000)
  t.strictSame(calls(), ['resume', 'resume'], 'the role has no lease')
  update({ leaseMs: LONG_LEASE_MS })
  await child().reconciled()
  await resumed()
  t.strictSame(calls(), ['resume', 'resume', 'resume', 'apply'])
  await child().exit()
  await pass(1_000)
  await child().hello({ manifest: { ...MANIFEST, consumes } as never })
  await pass(1_000)
  t.strictSame(calls(), [], 'the next process has not reconciled')
  await child().reconciled()
  t.strictSame(calls(), ['resume'])
})
