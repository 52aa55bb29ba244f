/** A role that declares `sleep` has no process while it has nothing to do, and misses nothing. Real processes. */
import { wallMs } from '@hivemind/base'
import { LIST_METRICS, LIST_PROBLEMS } from '@hivemind/role/protocol'
import t from 'tap'
import type { Rows } from '../../../src/roles/process/state-updates.ts'
import { RoleSleep } from '../../../src/roles/supervision/role-sleep.ts'
import { makeNode, role, SELF, until, writeRole } from '../../fixtures/role-node.ts'

const code = writeRole(
  'sleeper',
  `
let naps = 0
export const role = defineRole({
  name: 'sleeper', version: '1.2.0', holders: 'one', config: z.object({}), watches: { members: true },
  select: ({ members }) => members.map(({ name }) => name).join(),
  reconcile: (names, { log }) => log('info', 'sees ' + names + ' after ' + naps + ' naps'),
  problems: () => [{ type: 'tired', object: 'role/sleeper', severity: 'warning', cause: 'late', remedy: 'Wait.' }],
  sleep: { until: () => Infinity, save: () => naps + 1, restore: saved => { naps = saved } },
  asks: { naps: { about: 'Counts its naps.', permission: 'viewer', input: z.object({}), answer: () => naps } }
})`
)
// Without a lease, an overloaded machine cannot end its process.
const sleeper = role('sleeper', code, { degraded: 'continue', watches: { members: true, resources: [] } })

t.test('a role sleeps, and wakes for a request, a change, a lost quorum and an update', async t => {
  const { roles, grant, enable, lines, control, conditions } = makeNode({ quietMs: 50 })
  t.teardown(async () => await roles.stop())
  const asleep = async (): Promise<unknown> => await until('its sleep', () => roles.localStatus('sleeper')?.asleep)
  const logged = async (line: string): Promise<unknown> => await until(line, () => lines.includes(line))
  const ask = async (name: string): Promise<unknown> => await roles.ask('sleeper', name, {}, false, 60_000)
  enable(sleeper)
  grant('sleeper', 7)
  await asleep()
  t.match(await ask(LIST_PROBLEMS), [{ type: 'tired' }])
  t.ok(await ask(LIST_METRICS))
  t.has(roles.localStatus('sleeper'), { state: 'ready', asleep: true, pid: null, rssBytes: 0, fence: 7, crashes: 0 })

  const answers = Promise.all([ask('naps'), ask('naps')])
  t.equal(roles.localStatus('sleeper')?.state, 'ready', 'it does not show as starting')
  t.same(await answers, [1, 1])

  await asleep()
  control.members.set(SELF, { ...control.members.get(SELF)!, name: 'b' })
  await logged('sees b after 2 naps')

  await asleep()
  conditions.degraded = true
  await logged('sees b after 3 naps')

  await asleep()
  enable({ ...sleeper, revision: 2 })
  await logged('sees b after 0 naps')

  await asleep()
  t.notOk(lines.some(line => line.includes('exited')))
  grant('sleeper', null)
  await t.rejects(ask('naps'), { code: 'HIVE_ROLE_ELSEWHERE' })
})

t.test('a sleeping role that needs a quorum answers nothing without one', async t => {
  const { roles, grant, enable, conditions } = makeNode({ quietMs: 50 })
  t.teardown(async () => await roles.stop())
  enable({ ...sleeper, degraded: 'stop', holders: 0 })
  grant('sleeper', 7)
  await until('its sleep', () => roles.localStatus('sleeper')?.asleep)
  conditions.degraded = true
  roles.reconcile()
  await t.rejects(roles.ask('sleeper', 'naps', {}, false, 60_000), { code: 'HIVE_ROLE_ELSEWHERE' })
  t.has(roles.localStatus('sleeper'), { state: 'suspended', pid: null })
  conditions.degraded = false
  roles.reconcile()
  t.equal(await roles.ask('sleeper', 'naps', {}, false, 60_000), 1)
})

const consent = (ms: number) => async () => ({ untilMs: Date.now() + ms, problems: [], metrics: null })

function declared(): RoleSleep {
  const sleep = new RoleSleep(0)
  sleep.declare({ ignores: { traffic: ['requests'] } })
  return sleep
}

t.test('a role stays awake if it is disturbed while it consents, has work soon, or has an open request', async t => {
  const sleep = declared()
  const offered = sleep.offer(consent(600_000), () => t.fail('it was disturbed'))
  sleep.disturb()
  await offered
  await sleep.offer(consent(1_000), () => t.fail('it has work soon'))
  await sleep.offer(
    async () => null,
    () => t.fail('it has refused')
  )
  await sleep.during(async () => t.notOk(sleep.isQuiet))
  t.ok(sleep.isQuiet)
  t.notOk(new RoleSleep(0).isQuiet, 'a role that does not declare it never sleeps')
})

t.test('a role wakes before the time that it has named, and after an hour at the latest', async t => {
  let now = 0
  t.capture(Date, 'now', () => now)
  for (const [namedMs, wakesMs] of [
    [600_000, 595_000],
    [86_400_000, 3_595_000]
  ] as const) {
    const sleep = declared()
    await sleep.offer(consent(namedMs), () => {})
    now += wakesMs - 1
    t.notOk(sleep.mustWake)
    now++
    t.ok(sleep.mustWake)
  }
})

t.test('a write to a role that does not wake times out, and the role is stuck after a minute', async t => {
  const sleep = declared()
  await sleep.offer(consent(600_000), () => {})
  const alive = setInterval(() => {}, 1_000) // The time limit alone keeps no process running.
  await t.rejects(sleep.awake(1, false), { code: 'HIVE_TIMEOUT', details: { changed: 'no' } })
  clearInterval(alive)
  let now = 600_000
  t.capture(performance, 'now', () => now)
  t.notOk(sleep.isStuck)
  sleep.beginWaking()
  now += 60_001
  t.ok(sleep.isStuck)
})

t.test('a change to a fact wakes the role, unless it ignores that field of that topic', async t => {
  const none = { put: [], drop: [] }
  const rows = (topic: string, web: object): Rows => ({
    type: 'rows',
    members: none,
    resources: none,
    feeds: { put: [{ topic, origin: SELF, boot: 1, seq: 1, at: 0, facts: { web } }], drop: [] }
  })
  const wakes = async (topic: string, fact: object): Promise<boolean> => {
    const sleep = declared()
    sleep.notice(rows(topic, { requests: 1, state: 'up' }))
    await sleep.offer(consent(600_000), () => {})
    sleep.notice(rows(topic, fact))
    return sleep.mustWake
  }
  t.notOk(await wakes('traffic', { requests: 2, state: 'up' }))
  t.ok(await wakes('traffic', { requests: 2, state: 'down' }))
  t.ok(await wakes('other', { requests: 2, state: 'up' }))
})

t.test("a role wakes when the system clock is set back, and when the agent's clock follows a step", async t => {
  const trueNow = Date.now
  const offsetsMs = { system: 0, agent: 0 }
  t.intercept(Date, 'now', { value: () => trueNow() + offsetsMs.system })
  const { roles, grant, enable, lines } = makeNode({ quietMs: 50, now: () => wallMs(trueNow() + offsetsMs.agent) })
  t.teardown(async () => await roles.stop())
  enable(sleeper)
  grant('sleeper', 7)
  for (const [clock, naps] of [
    ['system', 1],
    ['agent', 2]
  ] as const) {
    await until('its sleep', () => roles.localStatus('sleeper')?.asleep)
    offsetsMs[clock] = -3_600_000
    await t.resolves(until(`a start after the ${clock}'s step`, () => lines.includes(`sees a after ${naps} naps`)))
  }
})

t.test('a role that is awake and waits for a date reconciles after a step', async t => {
  const waiter = writeRole(
    'waiter',
    `
let calls = 0
export const role = defineRole({
  name: 'waiter', version: '1.2.0', holders: 'one', config: z.object({}), select: () => 0,
  reconcile (_, { again, log }) { again(Date.now() + 86_400_000); log('info', 'call ' + ++calls) }
})`
  )
  let offsetMs = 0
  const { roles, grant, enable, lines } = makeNode({ now: () => wallMs(Date.now() + offsetMs) })
  t.teardown(async () => await roles.stop())
  enable(role('waiter', waiter, { degraded: 'continue' }))
  grant('waiter', 7)
  await until('its first call', () => lines.includes('call 1'))
  offsetMs = 86_400_000
  await t.resolves(until('its second call', () => lines.includes('call 2')))
})
