/** Only settings with which a role was ready become its last good ones. Method: the real classes and their files. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DEFAULT_LIMITS } from '@hivemind/role/protocol'
import t, { type Test } from 'tap'
import { LastGoodSettings, RememberedLimits } from '../../../src/roles/supervision/saved-settings.ts'

const GOOD = { revision: 2, config: { port: 80 } }
const NEXT = { revision: 3, config: { port: 81 } }
const UNUSABLE = { code: 'HIVE_ROLE_CONFIG', message: 'the port is taken' } as const

async function makeSettings(t: Test) {
  const path = join(t.testdir(), 'role', 'settings.json')
  const settings = new LastGoodSettings(path)
  await settings.record(GOOD)
  return { path, settings }
}

t.test('refused settings do not replace the good ones when the role is ready with those', async t => {
  const { path, settings } = await makeSettings(t)
  settings.begin(NEXT)
  settings.refuse(UNUSABLE)
  await settings.record(NEXT)
  t.strictSame([settings.used, settings.good, new LastGoodSettings(path).good], [GOOD.config, GOOD.config, GOOD.config])
  settings.begin(NEXT)
  await settings.record(NEXT)
  t.strictSame([settings.problem, new LastGoodSettings(path).good], ['', NEXT.config], 'a later process can use them')
})

t.test('only older settings that differ are a fallback, and each refusal doubles the wait', async t => {
  const { settings } = await makeSettings(t)
  t.equal(settings.begin({ ...NEXT, revision: 1 }).lastGood, undefined)
  t.equal(settings.begin({ ...GOOD, revision: 3 }).lastGood, undefined)
  t.strictSame(settings.begin(NEXT).lastGood, { config: GOOD.config, checkAgainMs: 10_000 })
  settings.refuse(UNUSABLE)
  t.equal(settings.begin(NEXT).lastGood?.checkAgainMs, 20_000)
})

t.test('forgotten or damaged settings count as missing', async t => {
  const { path, settings } = await makeSettings(t)
  settings.forget()
  t.strictSame([settings.good, new LastGoodSettings(path).good], [null, null])
  for (const text of ['{', '{"revision":1,"config":null}', '{"config":{}}']) {
    writeFileSync(path, text)
    t.equal(new LastGoodSettings(path).good, null, text)
  }
})

t.test('new limits are saved, and restart the process only once in a row', async t => {
  const path = join(t.testdir(), 'limits.json')
  const limits = new RememberedLimits(path)
  const declare = (memoryMiB: number): boolean => limits.declare({ ...DEFAULT_LIMITS, memoryMiB })
  t.strictSame([300, 400, 300, 500].map(declare), [true, false, false, true])
  t.equal(new RememberedLimits(path).present.memoryMiB, 500)
})
