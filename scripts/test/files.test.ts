/** Finds test files in a small repository, and divides those of this one into suites. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { findTests, missingPaths, usesAgents } from '../testing/files.ts'
import { ABOUT_TIMING, ALWAYS_IN_GATE, isLong, LONG_IN_PACKAGES, QUICK_SCENARIOS } from '../testing/suites.ts'

const paths = [
  'packages/core/raft/test/a.test.ts',
  'packages/core/raft/test/deep/b.test.ts',
  'packages/core/raft/test/fixtures/harness.ts',
  'packages/core/net/test/c.test.ts',
  'packages/core/net/src/d.test.ts',
  'packages/core/net/test/dist/e.test.ts',
  'scripts/test/f.test.ts',
  'scripts/test/g.world.test.ts',
  'test/h.test.ts',
  'test/fleet.ts'
]

t.test('all test files are found', async t => {
  t.same(findTests(repository(t.testdir()), []), [
    'packages/core/net/test/c.test.ts',
    'packages/core/raft/test/a.test.ts',
    'packages/core/raft/test/deep/b.test.ts',
    'scripts/test/f.test.ts',
    'scripts/test/g.world.test.ts',
    'test/h.test.ts'
  ])
})

t.test('tests with real agents are told apart', async t => {
  t.same(findTests(repository(t.testdir()), []).filter(usesAgents), ['scripts/test/g.world.test.ts', 'test/h.test.ts'])
})

t.test('a path selects the test files below it once, however it is typed', async t => {
  const root = repository(t.testdir())
  t.same(findTests(root, ['packages/core/raft/', 'packages/core/raft/test/a.test.ts']), [
    'packages/core/raft/test/a.test.ts',
    'packages/core/raft/test/deep/b.test.ts'
  ])
  t.same(findTests(root, ['test/h.test.ts', './test', join(root, 'test')]), ['test/h.test.ts'])
})

const all = findTests(join(import.meta.dirname, '..', '..'), [])

t.test('every file that a suite names exists', async t => {
  const named = [...QUICK_SCENARIOS, ...LONG_IN_PACKAGES, ...ABOUT_TIMING, ...ALWAYS_IN_GATE]
  t.same(
    named.filter(path => !all.some(file => file.startsWith(path))),
    []
  )
})

t.test('a new scenario is long, and a new test of a package is quick', async t => {
  t.same(['test/dns/new.test.ts', 'packages/core/raft/test/new.test.ts'].map(isLong), [true, false])
})

t.test('paths that do not exist are reported', async t => {
  t.same(missingPaths(repository(t.testdir()), ['packages/raftt', 'packages/core/raft']), ['packages/raftt'])
})

function repository(root: string): string {
  for (const path of paths) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), '')
  }
  return root
}
