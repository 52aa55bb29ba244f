/** Checks sources against the rules for vague names, leaks and unreachable files. */
import t from 'tap'
import { unreachableFiles } from '../../tidy/imports/unreachable-files.ts'
import { leakProblems } from '../../tidy/leaks.ts'
import { manifest } from '../../tidy/repository.ts'
import { sharedCodeProblems } from '../../tidy/shared-code.ts'
import { type Problem, type Source, source } from '../../tidy/source.ts'
import { nameProblems } from '../../tidy/vague-names.ts'

const path = 'packages/core/net/src/a.ts'
const lines = (problems: readonly Problem[]): number[] => problems.map(({ line }) => line)
const code = (...rows: string[]): Source => source(path, `${rows.join('\n')}\n`)

t.test('vague names of files and declarations are rejected', async t => {
  for (const bad of ['src/util.ts', 'src/peer-manager.ts', 'src/data.ts', 'src/helpers/x.ts', 'test/common.ts']) {
    t.equal(nameProblems(source(`packages/core/net/${bad}`, '')).length, 1, bad)
  }
  t.same(
    lines(
      nameProblems(
        code(
          'const data = 1',
          'function f (info: string) {}',
          'class PeerManager {}',
          'type Utils = 1',
          'const { a: data } = b'
        )
      )
    ),
    [1, 2, 3, 4, 5]
  )
})

t.test('specific names, and fields that others define, are allowed', async t => {
  t.same(nameProblems(source('packages/core/net/src/data-directory.ts', '')), [])
  t.same(
    nameProblems(
      code(
        'const dataDir = 1',
        'function handleSignal () {}',
        'const commonPrefix = 1',
        'log.info(x.data)',
        'interface Log { info (text: string): void }',
        'const { data } = message'
      )
    ),
    []
  )
})

t.test('paths of one machine and registry hosts are rejected', async t => {
  const slash = '/'
  t.same(
    lines(
      leakProblems(
        code(
          `const a = '${slash}work/main/x'`,
          `const b = '${slash}tmp/agent'`,
          `// see ${slash}home/me`,
          `// ..${slash}shared/X.md`,
          `const c = 'https://${'registry'}.example.org/'`
        )
      )
    ),
    [1, 2, 3, 4, 5]
  )
  const allowed = code("const a = '/hivemind/join/1'", "const b = join(tmpdir(), 'work')", "const c = '/var/lib/x'")
  t.same(leakProblems(allowed), [])
})

t.test('a TODO comment needs an issue number', async t => {
  const later = 'TO' + 'DO'
  const broken = 'FIX' + 'ME'
  t.same(
    lines(
      leakProblems(
        code(
          `// ${later} tidy up`,
          '/* a',
          ` * ${broken} */`,
          `// ${later} #12: tidy up`,
          `const a = '// ${later}'`,
          `const b = \`\${c} // ${later}\``
        )
      )
    ),
    [1, 3]
  )
})

t.test('copies of shared code are rejected', async t => {
  const found = (...rows: string[]): number[] => lines(sharedCodeProblems(code(...rows)))
  t.same(
    found(
      "import { execFile } from 'node:child_process'",
      'writeFileSync(next, text)',
      'renameSync(next, path)',
      'read(`/proc/$' + '{pid}/stat`)',
      'Math.min(FIRST_MS * 2 ** (failures - 1), MAX_MS)'
    ),
    [1, 2, 4, 5]
  )
  t.same(found("import type { ChildProcess } from 'node:child_process'", 'renameSync(log, old)'), [])
})

t.test('unreachable source files are reported', async t => {
  const manifests = [
    manifest('packages/core/net/package.json', {
      exports: { '.': { 'hivemind-src': './src/index.ts', default: './dist/index.js' } },
      bin: { net: './bin/net.js' }
    })
  ]
  const sources = [
    source('packages/core/net/src/index.ts', "export * from './used.ts'"),
    source('packages/core/net/src/used.ts', "new Worker(new URL('./worker.ts', import.meta.url))"),
    source('packages/core/net/src/worker.ts', ''),
    source('packages/core/net/src/lost.ts', "import './index.ts'"),
    source('packages/core/net/bin/net.js', "start('main')"),
    source('packages/core/net/src/main.ts', ''),
    source('packages/core/net/src/only-tested.ts', ''),
    source('packages/core/net/test/a.test.ts', "import './world.ts'\nimport '../src/only-tested.ts'"),
    source('packages/core/net/test/world.ts', ''),
    source('packages/core/net/test/forgotten.ts', ''),
    source('bench/append.ts', '')
  ]
  t.same(
    unreachableFiles(sources, manifests, ['bench/append.ts']).map(problem => problem.path),
    ['packages/core/net/src/lost.ts', 'packages/core/net/src/only-tested.ts', 'packages/core/net/test/forgotten.ts']
  )
})
