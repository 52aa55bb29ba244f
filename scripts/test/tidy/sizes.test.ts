/** The limits of CONTRIBUTING.md for files, functions and lines. */
import t from 'tap'
import { largeFolders, sizeProblems } from '../../tidy/sizes.ts'
import { type Source, source } from '../../tidy/source.ts'

const path = 'packages/core/raft/src/a.ts'
const file = (lines: number, at = path): Source => source(at, 'const a = 1\n'.repeat(lines))
const body = (lines: number): Source => source(path, `function long () {\n${'  a()\n'.repeat(lines - 2)}}\n`)
const reasons = (one: Source): string[] => sizeProblems(one).map(({ line, reason }) => `${line}: ${reason}`)

t.test('a file may have 500 lines', async t => {
  t.same(reasons(file(500)), [])
})

t.test('a longer file is reported', async t => {
  t.same(reasons(file(501)), ['0: 501 lines; the maximum is 500'])
})

t.test('a test file has the same limit', async t => {
  t.same(reasons(file(501, 'packages/core/raft/test/a.test.ts')), ['0: 501 lines; the maximum is 500'])
})

t.test('a page has no limit', async t => {
  t.same(reasons(file(501, 'docs/a.md')), [])
})

t.test('a function may have 70 lines', async t => {
  t.same(reasons(body(70)), [])
})

t.test('a longer function is reported at its first line', async t => {
  t.same(reasons(body(71)), ['1: long has 71 lines; the maximum is 70'])
})

t.test('functions of all kinds are measured', async t => {
  const filler = `\n${'  a()\n'.repeat(70)}`
  const text = [
    `const arrow = () => {${filler}}`, `class A { method () {${filler}} constructor () {${filler}} }`,
    `const table = { field: () => {${filler}} }`
  ].join('\n')
  t.same(reasons(source(path, text)).map(reason => reason.split(' ')[1]), ['arrow', 'method', 'constructor', 'field'])
})

t.test('test functions have no limit of their own', async t => {
  t.same(reasons(source('packages/core/raft/test/a.test.ts', body(200).text)), [])
})

t.test('a wide line counts unless it is mostly one string', async t => {
  const wide = `const a = ${'b + '.repeat(40)}c\n`
  const text = `  '${'words '.repeat(30)}',\n`
  t.same(reasons(source(path, text + wide)), ['2: 171 columns; the maximum is 120'])
})

t.test('a source folder has at most 15 files', async t => {
  const files = Array.from({ length: 16 }, (_, index) => source(`packages/core/raft/src/f${index}.ts`, ''))
  t.same(largeFolders(files.slice(1)), [])
  t.same(largeFolders(files).map(({ reason }) => reason), ['more than 15 files: make subfolders'])
})
