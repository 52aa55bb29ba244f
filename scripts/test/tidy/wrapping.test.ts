/** Wraps wide lines: no other line changes, and the program stays the same. */
import t from 'tap'
import { layoutProblems } from '../../tidy/layout.ts'
import { wrapLines } from '../../tidy/line-wrapping.ts'
import { isWide } from '../../tidy/sizes.ts'
import { source } from '../../tidy/source.ts'

const wrap = (...rows: string[]): string[] =>
  wrapLines(source('packages/core/net/src/a.ts', `${rows.join('\n')}\n`)).split('\n')

t.test('a wide declaration is wrapped in our layout', async t => {
  const first = 'first: { readonly a: number, readonly b: string }'
  const rows = wrap(`function carry (${first}, second: readonly string[], third: Map<string, number>): void {`, '  go(first)', '}')
  t.same(rows, [
    'function carry (', '  first: { readonly a: number, readonly b: string },', '  second: readonly string[],',
    '  third: Map<string, number>', '): void {', '  go(first)', '}', ''
  ])
  t.same(layoutProblems(source('packages/core/net/src/a.ts', rows.join('\n'))), [])
})

t.test('other lines stay unchanged', async t => {
  const narrow = ['const table = {', '  a: 1, b: 2,', '  c: 3', '}', 'if (a) { go() }', 'go()']
  const rows = wrap(...narrow, `const all = [${'somewhat.long.name, '.repeat(7)}last]`)
  t.same(rows.slice(0, narrow.length), narrow)
  t.notOk(rows.some(isWide))
})

t.test('a wide comment is wrapped between words', async t => {
  const sentence = `${'some words of a comment '.repeat(6)}end`
  for (const comment of [`/** ${sentence} */`, `// ${sentence}`]) {
    const rows = wrap(comment, 'go()')
    t.notOk(rows.some(isWide))
    t.equal(rows.join(' ').replace(/[^a-z ]/g, '').replace(/ +/g, ' ').trim(), `${sentence} go`)
  }
})

t.test('the rest of a wide comment line begins the next line of its paragraph', async t => {
  const wide = ` * ${'some words of a comment '.repeat(5)}that goes on`
  t.same(wrap('/**', wide, ' * below.', ' *', ' * Another paragraph.', ' */', 'go()').slice(2), [
    ' * comment that goes on below.', ' *', ' * Another paragraph.', ' */', 'go()', ''
  ])
  t.same(wrap('/**', wide, ' * - a list', ' */', 'go()').slice(2), [
    ' * comment that goes on', ' * - a list', ' */', 'go()', ''
  ])
})

t.test('strings are not wrapped and keep their content', async t => {
  const text = `throw new Error('${'a text that somebody reads '.repeat(5)}')`
  t.same(wrap(text), [text, ''])
  const quoted = `call('the agent\\'s own', ${'somewhat.long.name, '.repeat(6)}last)`
  t.ok(wrap(quoted).some(row => /"the agent's own"|'the agent\\'s own'/.test(row)))
  t.notOk(wrap(quoted).some(isWide))
})

t.test('a file with syntax errors stays unchanged', async t => {
  const broken = `const a = (${'somewhat.long.name, '.repeat(7)}`
  t.same(wrap(broken), [broken, ''])
})
