/** Goal: a test waits for a server that starts late, and not for a bug. Method: each try moves the clock by 250 ms. */
import t, { type Test } from 'tap'
import * as z from 'zod'
import { harness } from '../../src/harness.ts'
import { type Context, defineRole } from '../../src/index.ts'
import { conform } from '../../src/suite.ts'

const roleWith = (reconcile: (view: null, context: Context<unknown>) => void) =>
  defineRole({ name: 'late', version: '1.0.0', holders: 'every', config: z.object({}), select: () => null, reconcile })
const coded = (code: string, error = new Error(code)): Error => Object.assign(error, { code })
const refused = (): Error => new TypeError('fetch failed', { cause: new AggregateError([coded('ECONNREFUSED')]) })

/** @returns how long after the first failure `settled` has thrown */
async function patienceMs(t: Test, errorAt: (nowMs: number) => Error): Promise<number> {
  let nowMs = -250
  const clock = t.capture(performance, 'now', () => nowMs)
  const cluster = harness(
    roleWith(() => {
      nowMs += 250
      throw errorAt(nowMs)
    })
  ).grant()
  await cluster.settled().catch(() => {})
  const waitedMs = nowMs
  clock.restore()
  await cluster.stop()
  return waitedMs
}

t.test('settled gives up after a second on an error that waiting cannot cure', async t => {
  t.equal(await patienceMs(t, nowMs => new TypeError(`no field ${nowMs}`)), 1_000)
  t.equal(await patienceMs(t, () => coded('ERR_INVALID_ARG_TYPE', new TypeError('no text'))), 1_000)
  t.equal(await patienceMs(t, () => new Error('planted', { cause: new Error('its cause') })), 1_000)
})

t.test('settled gives other errors ten seconds', async t => {
  t.equal(await patienceMs(t, refused), 10_000)
  t.equal(await patienceMs(t, () => coded('ENOENT')), 10_000)
  t.equal(await patienceMs(t, nowMs => new Error(`${nowMs} rows are loaded`)), 10_000)
})

t.test('role test has the cause of an error that outlasts its time', async t => {
  const findings = await conform(
    roleWith(() => {
      throw refused()
    }),
    50
  )
  t.match(
    findings.find(({ check }) => check === 'reconcile succeeds'),
    { ok: false, details: /ECONNREFUSED/ }
  )
})

t.test('the harness has what a role has logged as it was given', async t => {
  const fields = { error: coded('ENOENT'), at: new Date(0), id: 1n }
  const cluster = harness(roleWith((_, { log }) => log('warn', 'x', fields))).grant()
  await cluster.settled()
  await cluster.stop()
  const logged = cluster.said.filter(({ type }) => type === 'log')
  t.strictSame(logged, [{ type: 'log', level: 'warn', message: 'x', fields }])
})
