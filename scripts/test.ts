/**
 * `npm test [-- PATH...]`: runs the tests; the last line is `N passed, N failed`.
 *
 * --fast skips tests with real agents, and the checks that `npm run check` runs anyway.
 * --rewrite lets text tests write their expected output anew; read the diff. Starts the files; reads the file tree.
 */
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { installLine, missingPackages } from './setup/debian.js'
import { buildPackages } from './testing/build.ts'
import { missingPaths, REPOSITORY_TEST, type Selection, selectTests } from './testing/files.ts'
import { runFiles } from './testing/run-files.ts'
import type { Failure, TapEvent, Totals } from './testing/tap-stream.ts'

const root = join(import.meta.dirname, '..')
/** Files with real agents that run at the same time. They mostly wait, for disks and for each other. */
const WORLD_JOBS = 3

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { fast: { type: 'boolean', default: false }, rewrite: { type: 'boolean', default: false } }
})

function chosen (): Selection {
  const { fast, slow: world } = selectTests(root, positionals)
  if (values.rewrite) return { fast: fast.filter(path => path !== REPOSITORY_TEST), slow: [] }
  if (!values.fast) return { fast, slow: world }
  return { fast: fast.filter(path => path !== REPOSITORY_TEST), slow: [] }
}

/**
 * Quick tests keep a core busy while tests with real agents wait. A worker that has finished its own helps the others.
 */
async function run ({ fast, slow }: Selection): Promise<void> {
  if (slow.length > 0) buildPackages(root)
  const [quick, world] = [[...fast], [...slow]]
  const workers = Array.from({ length: Math.max(availableParallelism(), slow.length > 0 ? WORLD_JOBS : 1) }, (_, at) =>
    at === 0 ? [quick, world] : at < WORLD_JOBS ? [world, quick] : [quick])
  await runFiles({ root, workers, env: values.rewrite ? { REWRITE: '1' } : {}, tell })
}

const totals: Totals = { passed: 0, failed: 0, skipped: 0 }
const failures: Failure[] = []
/** Files with skipped tests, by the reason. */
const skips = new Map<string, Set<string>>()

function tellSkips (): void {
  console.log('\nskipped:')
  for (const [reason, files] of skips) console.log(`  ${reason || 'no reason given'}: ${[...files].join(', ')}`)
  const missing = missingPackages()
  if (missing.length > 0) console.log(`to install the missing packages:\n  ${installLine(missing)}`)
}

function tell (event: TapEvent): void {
  if (event.type === 'skip') {
    skips.set(event.reason, (skips.get(event.reason) ?? new Set<string>()).add(event.file))
    return
  }
  if (event.type === 'failure') {
    failures.push(event.failure)
    const { path, detail } = event.failure
    console.log(['', `FAIL ${path.join('\n   > ')}`, ...detail.map(row => `     ${row}`), ''].join('\n'))
    return
  }
  const { name, ok, ms, totals: { passed, failed, skipped } } = event
  totals.passed += passed
  totals.failed += failed
  totals.skipped += skipped
  const tests = `${passed + failed} tests${skipped > 0 ? `, ${skipped} skipped` : ''}`
  console.log(`${ok ? 'ok  ' : 'FAIL'} ${name}  ${tests}  ${Math.round(ms)} ms`)
}

const absent = missingPaths(root, positionals)
const selection = absent.length > 0 ? { fast: [], slow: [] } : chosen()
if (absent.length > 0) {
  console.error(`no such file or folder: ${absent.join(', ')}`)
  process.exitCode = 2
} else if (selection.fast.length + selection.slow.length === 0) {
  console.error(`no test file (*.test.ts) in ${positionals.join(', ') || 'the repository'}`)
  process.exitCode = 2
} else {
  const startedMs = performance.now()
  await run(selection)
  if (skips.size > 0) tellSkips()
  if (failures.length > 0) console.log(`\nfailed:\n${failures.map(({ path }) => `  ${path.join(' > ')}`).join('\n')}`)
  console.log(`\n${totals.skipped} skipped, ${Math.round((performance.now() - startedMs) / 1000)} s`)
  console.log(`${totals.passed} passed, ${totals.failed} failed`)
  process.exitCode = totals.failed > 0 ? 1 : 0
}
