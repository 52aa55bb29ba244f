/** Runs small test files as a suite: which get a second run, which run alone, and which may be skipped. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t, { type Test } from 'tap'
import { Report } from '../../testing/report.ts'
import { runSuite } from '../../testing/run-suite.ts'
import { ABOUT_TIMING } from '../../testing/suites.ts'

const FAILS_ONCE = "t.ok(fs.existsSync('ran'), 'it ran'); fs.writeFileSync('ran', '')"

/** @param bodies - of the one test in each file. @returns the summary from the flaky files on, without times */
async function summaryOf(t: Test, bodies: Record<string, string>): Promise<string[]> {
  const root = t.testdir()
  symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(root, 'node_modules'))
  for (const [file, body] of Object.entries(bodies)) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(
      join(root, file),
      `import fs from 'node:fs'\nimport t from 'tap'\nt.test('one', async t => { ${body} })`
    )
  }
  const texts: string[] = []
  const report = new Report(
    1,
    text => texts.push(text),
    reason => reason === 'expected'
  )
  await runSuite(Object.keys(bodies), report, { root, graceMs: 0, repeatsFailures: true })
  report.end([])
  return texts.filter(text => /^\n(flaky|failed):|^\d+ passed/.test(text)).map(text => text.trim().replace(/\s+/g, ' '))
}

t.test('a file that passes its second run counts once, and is listed as flaky', async t => {
  t.strictSame(await summaryOf(t, { 'a.ts': FAILS_ONCE }), ['flaky: a.ts > one > it ran', '1 passed, 0 failed'])
})

t.test('a file that fails twice is a failure', async t => {
  t.strictSame(await summaryOf(t, { 'a.ts': "t.fail('no')" }), ['failed: a.ts > one > no', '0 passed, 1 failed'])
})

t.test('a file about permissions gets no second run', async t => {
  t.strictSame(await summaryOf(t, { 'test/security/a.ts': FAILS_ONCE }), [
    'failed: test/security/a.ts > one > it ran',
    '0 passed, 1 failed'
  ])
})

t.test('a skip without an expected reason is a failure', async t => {
  t.strictSame(await summaryOf(t, { 'a.ts': "for (const skip of ['expected', 'no history']) t.pass('x', { skip })" }), [
    'failed: a.ts > must not be skipped in CI: no history',
    '0 passed, 1 failed'
  ])
})

t.test('a file about timing begins when the others have ended', async t => {
  const noting = (name: string): string => `fs.appendFileSync('order', '${name}')`
  await summaryOf(t, {
    [ABOUT_TIMING[0] ?? '']: noting('timing'),
    'a.ts': `process.on('exit', () => ${noting('other ')})`
  })
  t.equal(readFileSync(join(t.testdirName, 'order'), 'utf8'), 'other timing')
})
