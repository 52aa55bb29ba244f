/** Checks sources with forbidden and with allowed imports; problems must name the line. */
import t from 'tap'
import { importProblems, manifestProblems } from '../../tidy/imports/package-imports.ts'
import { testImportProblems } from '../../tidy/imports/test-imports.ts'
import { purityProblems } from '../../tidy/pure-packages.ts'
import { manifest } from '../../tidy/repository.ts'
import { type Problem, source } from '../../tidy/source.ts'

const manifests = [
  manifest('package.json', { devDependencies: { tap: '1', typescript: '1' } }),
  manifest('packages/core/raft/package.json', { dependencies: { '@hivemind/base': '1' } }),
  manifest('packages/core/net/package.json', { dependencies: { '@hivemind/base': '1', '@libp2p/tcp': '1' } })
]
const shown = (problems: readonly Problem[]): string[] => problems.map(({ line, reason }) => `${line}: ${reason}`)
const fence = (path: string, ...rows: string[]): string[] =>
  shown(importProblems(source(path, rows.join('\n')), manifests))
const ban = (path: string, ...rows: string[]): string[] => shown(purityProblems(source(path, rows.join('\n'))))

t.test('a package imports only what the package graph allows', async t => {
  t.same(
    fence('packages/core/raft/src/a.ts', "import { x } from '@hivemind/base'", "import { y } from '@hivemind/swim'"),
    ['2: raft may not import swim (scripts/tidy/package-graph.ts)']
  )
  t.same(fence('packages/node/cli/src/a.ts', "import type { A } from '@hivemind/api'"), [])
  t.match(fence('packages/node/cli/src/a.ts', "import { run } from '@hivemind/agent'")[0], /cli may not import agent/)
  t.match(fence('packages/core/base/src/a.ts', "export * from '@hivemind/raft'")[0], /base may not import raft/)
  t.match(fence('packages/roles/dns/src/a.ts', "import '@hivemind/base'")[0], /role-dns may not import base/)
  t.same(fence('packages/roles/dns/src/a.ts', "import { role } from '@hivemind/role'"), [])
})

t.test('every kind of import is found, and comments are ignored', async t => {
  t.match(
    fence('packages/core/raft/src/a.ts', "const a = () => import('@hivemind/net')")[0],
    /^1: raft may not import net/
  )
  t.match(
    fence('packages/core/raft/src/a.ts', "type Net = import('@hivemind/net').Net")[0],
    /^1: raft may not import net/
  )
  t.match(
    fence('packages/core/raft/src/a.ts', 'import {', ' a', "} from '@hivemind/net'")[0],
    /^1: raft may not import net/
  )
  t.same(fence('packages/core/raft/src/a.ts', "// import '@hivemind/net'", "const text = `import '@hivemind/net'`"), [])
})

t.test('tests follow the package graph as well', async t => {
  t.match(fence('packages/core/raft/test/a.test.ts', "import { x } from '@hivemind/net'")[0], /raft may not import net/)
})

t.test('a package that is missing in the graph may import no other', async t => {
  t.match(fence('packages/other/attic/src/a.ts', "import { x } from '@hivemind/base'")[0], /attic is not in/)
})

t.test('only the client of a role imports the command framework, and no role imports another', async t => {
  t.same(fence('packages/roles/dns/src/client/a.ts', "import '@hivemind/command'"), [])
  t.match(fence('packages/roles/dns/src/a.ts', "import '@hivemind/command'")[0], /may not import command/)
  t.match(fence('packages/roles/dns/src/client/a.ts', "import '@hivemind/role-nginx'")[0], /may not import role-nginx/)
})

t.test('no file imports the files of another package', async t => {
  t.match(fence('packages/core/raft/src/a.ts', "import { x } from '../../base/src/ids.ts'")[0], /is in another package/)
  t.same(fence('packages/core/raft/test/a.test.ts', "import { x } from '../src/step.ts'"), [])
})

t.test('third-party packages must be declared where they are imported', async t => {
  t.same(fence('packages/core/net/src/a.ts', "import { tcp } from '@libp2p/tcp'", "import 'node:net'"), [])
  t.same(fence('packages/core/net/src/a.ts', "import { x } from '@libp2p/noise/deep'"), [
    '1: @libp2p/noise is not declared in packages/core/net/package.json'
  ])
  t.same(fence('packages/core/net/src/a.ts', "import t from 'tap'"), [
    '1: tap is not declared in packages/core/net/package.json'
  ])
  t.same(fence('packages/core/net/test/a.test.ts', "import t from 'tap'"), [])
})

t.test('a package.json lists only allowed and used dependencies', async t => {
  const used = [source('packages/core/net/src/a.ts', "import { tcp } from '@libp2p/tcp'")]
  const json = { dependencies: { '@libp2p/tcp': '1', '@libp2p/noise': '1', '@hivemind/kernel': '1' } }
  t.same(shown(manifestProblems(manifest('packages/core/net/package.json', json), used)), [
    '0: @libp2p/noise is listed but not used',
    '0: net may not depend on kernel (scripts/tidy/package-graph.ts)'
  ])
})

t.test('pure packages use no timers, randomness, promises or I/O', async t => {
  const bad = [
    "import { now } from 'node:os'",
    'const a = Date.now()',
    'const b = Math.random()',
    'setTimeout(go, 1)',
    'async function c () { await a }',
    'const d = performance.now()',
    'function e (): Promise<void> {}',
    'console.log(process.pid)',
    'class F {}',
    "const g = import('./g.ts')"
  ]
  const lines = new Set(ban('packages/core/swim/src/a.ts', ...bad).map(row => Number(row.split(':')[0])))
  t.same(
    [...lines].sort((one, other) => one - other),
    bad.map((_, at) => at + 1)
  )
})

t.test('names that only look like globals are allowed', async t => {
  t.same(
    ban(
      'packages/core/swim/src/a.ts',
      'interface A { readonly process: number, Date: string }',
      'const b = a.process + a.performance.now',
      '// Date.now() would be wrong here',
      "const c = 'await Promise'",
      'const d = { console: 1 }',
      'const e = a.random()'
    ),
    []
  )
})

t.test('I/O adapters and tests may use them', async t => {
  t.same(ban('packages/core/net/src/a.ts', 'const now = Date.now()', 'class Net {}'), [])
  t.same(ban('packages/core/raft/test/a.test.ts', 'const now = Date.now()'), [])
})

t.test(
  'a subject imports the rig and torture runs, but no other subject, and only the rig imports scripts',
  async t => {
    const reasons = (path: string, target: string): string[] =>
      shown(testImportProblems(source(path, `import { x } from '${target}'`)))
    for (const target of ['./zone.ts', '../rig/index.ts', '../torture/run.ts', '../../packages/core/raft/src/step.ts'])
      t.same(reasons('test/dns/a.test.ts', target), [], target)
    t.same(reasons('test/rig/repository.ts', '../../scripts/testing/build.ts'), [])
    t.same(reasons('test/dns/a.test.ts', '../ssh/users.ts'), [
      '1: test/dns may not import test/ssh; move what both need to test/rig'
    ])
    t.match(reasons('test/torture/mixed/run.ts', '../../ssh/users.ts')[0], /test\/torture may not import test\/ssh/)
    t.match(reasons('test/rig/site.ts', '../torture/run.ts')[0], /test\/rig may not import test\/torture/)
    t.match(reasons('test/torture/main.ts', '../../scripts/testing/build.ts')[0], /only the rig imports scripts/)
  }
)
