/** Checks small packages with and without import cycles. */
import t from 'tap'
import { folderCycles, importCycles } from '../../tidy/imports/import-cycles.ts'
import { source } from '../../tidy/source.ts'

const cycles = (files: Readonly<Record<string, string>>): string[] =>
  importCycles(Object.entries(files).map(([name, text]) => source(`packages/core/raft/src/${name}.ts`, text))).map(
    ({ path, line, reason }) => `${path.split('/').at(-1)}:${line}: ${reason}`
  )

t.test('a cycle is reported once, with its shortest route', async t => {
  t.same(cycles({ a: "import { b } from './b.ts'", b: "\nimport { a } from './a.ts'" }), [
    'a.ts:1: import cycle: a.ts → b.ts → a.ts'
  ])
  t.same(
    cycles({
      a: "import { b } from './b.ts'",
      b: "import { c } from './c.ts'",
      c: "export { a } from './a.ts'\nimport './b.ts'"
    }),
    ['b.ts:1: import cycle: b.ts → c.ts → b.ts (3 files import one another)']
  )
  t.same(cycles({ a: "import { a } from './a.ts'" }), ['a.ts:1: import cycle: a.ts → a.ts'])
})

t.test('two separate cycles are two problems', async t => {
  t.equal(
    cycles({
      a: "import './b.ts'",
      b: "import './a.ts'",
      c: "import './d.ts'\nimport './a.ts'",
      d: "import './c.ts'"
    }).length,
    2
  )
})

t.test('type-only and dynamic imports make no cycle', async t => {
  t.same(
    cycles({
      a: "import { b } from './b.ts'",
      b: "import type { A } from './a.ts'\nexport type { A } from './a.ts'\nconst later = () => import('./a.ts')"
    }),
    []
  )
  t.same(cycles({ a: "import './b.ts'\nimport './c.ts'", b: "import './c.ts'", c: '' }), [])
})

t.test('an import with only inline types still runs the module', async t => {
  t.equal(cycles({ a: "import './b.ts'", b: "import { type A } from './a.ts'" }).length, 1)
})

const ofFolders = (files: Readonly<Record<string, string>>): string[] =>
  folderCycles(Object.entries(files).map(([name, text]) => source(`packages/core/raft/src/${name}.ts`, text))).map(
    ({ path, reason }) => `${path.split('/').at(-1)}: ${reason}`
  )

t.test('two folders must not import each other, even through types, subfolders or a file beside them', async t => {
  const found = ['a: import cycle with the folders b']
  const forward = { 'a/one': "import '../b/one.ts'" }
  t.same(ofFolders({ ...forward, 'b/deep/two': "import type { A } from '../../a/two.ts'" }), found)
  t.same(ofFolders({ ...forward, 'b/two': "import '../state.ts'", state: "import './a/two.ts'" }), found)
  t.same(ofFolders({ ...forward, 'b/two': "import '../state.ts'", index: "import './a/two.ts'" }), [])
})
