/** Pages and code that disagree are given to the checks, which must report each difference. */
import t from 'tap'
import { codeProblems, type ErrorTable, errorsPage, errorsProblems } from '../docs/errors.ts'
import { metricProblems } from '../docs/metrics-page.ts'
import {
  changelogProblems,
  dependencyProblems,
  linkProblems,
  pathProblems,
  readmeProblems,
  scriptProblems
} from '../docs/page-checks.ts'
import { portProblems } from '../docs/ports.ts'

const row = { about: 'It broke.', hint: 'Run a | b.', exit: 1, status: 500, changed: 'no', retry: 'yes' } as const
const tables: readonly ErrorTable[] = [
  { packageName: 'wal', errors: { HIVE_WAL_FULL: row } },
  { packageName: 'api', errors: { HIVE_API_DOWN: { ...row, exit: 3 } } }
]
const page = errorsPage(tables)

t.test('every code has a row that error messages can link to', async t => {
  t.same(errorsProblems(tables, page), [])
  t.same(errorsProblems(tables, page.replace('<a id="hive_wal_full"></a>', '')), [
    'an error message links to docs/errors.md#hive_wal_full, but docs/errors.md has no such heading'
  ])
})

t.test('the page contains every field of an error', async t => {
  const different = { about: 'x', hint: 'x', exit: 2, status: 400, changed: 'unknown', retry: 'no' }
  for (const [field, value] of Object.entries(different)) {
    const other = { packageName: 'wal', errors: { HIVE_WAL_FULL: { ...row, [field]: value } } } as ErrorTable
    t.not(errorsPage([other, ...tables.slice(1)]), page, field)
  }
})

t.test('each code belongs to one package and is used somewhere', async t => {
  const both = [...tables, { packageName: 'net', errors: { HIVE_WAL_FULL: row } }]
  t.ok(errorsProblems(both, errorsPage(both)).includes('HIVE_WAL_FULL is defined by wal and net'))
  const texts = new Map([['packages/core/wal/src/a.ts', "refuse('HIVE_WAL_FULL', x); refuse('HIVE_WAL_ROTTEN', x)"]])
  t.same(codeProblems(tables, texts), [
    'packages/core/wal/src/a.ts mentions HIVE_WAL_ROTTEN, which no errors.ts defines',
    'HIVE_API_DOWN is defined and never raised'
  ])
})

t.test('links to missing files and headings are reported', async t => {
  const pages = new Map([
    ['README.md', '[a](docs/a.md) [b](docs/b.md)\n[c](docs/a.md#two-words) [d](docs/a.md#three) [e](https://x.test/)'],
    ['docs/a.md', '# One\n\n## Two `words`!\n[up](../README.md) [out](../../x.md) [me](#one)\n\n```\n[n](l.md)\n```\n']
  ])
  t.same(
    linkProblems(pages, path => pages.has(path)),
    [
      'README.md links to docs/b.md, but docs/b.md does not exist',
      'README.md links to docs/a.md#three, but docs/a.md has no such heading',
      'docs/a.md links to ../../x.md, but ../x.md does not exist'
    ]
  )
})

t.test('unknown npm scripts are reported', async t => {
  t.same(scriptProblems(new Map([['a.md', '`npm run check`, `npm run chekc -- x`']]), ['check']), [
    'a.md names npm run chekc, but package.json has no such script'
  ])
})

t.test('the list of dependencies is complete and has no extra entries', async t => {
  t.same(dependencyProblems(['libp2p', 'zod', 'zod'], '| `libp2p` | x |\n| `left-pad` | y |\n| `libp2p` | z |\n'), [
    'docs/internals/dependencies.md lacks zod',
    'docs/internals/dependencies.md lists left-pad, but no package.json does',
    'docs/internals/dependencies.md lists libp2p twice'
  ])
})

t.test('missing paths are reported', async t => {
  const paths = [
    'packages/core/raft/src/tick.ts',
    'packages/core/raft/test/quorum.test.ts',
    'scripts/tidy.ts',
    'docs/a.md'
  ]
  const check = (text: string): string[] => pathProblems(new Map([['docs/a.md', text]]), paths)
  t.same(check('`tick.ts`, `raft/tick.ts`, packages/core/raft/src, `raft/quorum.test.ts` and `scripts/tidy.ts`'), [])
  t.same(
    check(
      '`packages/*/*/src/errors.ts`, `packages/NAME/x.ts`, packages/core/raft/dist/tick.js, /etc/docs/x, `agent.json`'
    ),
    []
  )
  t.same(check('`tock.ts`, scripts/gone.'), [
    'docs/a.md names tock.ts, which does not exist',
    'docs/a.md names scripts/gone, which does not exist'
  ])
})

t.test('a repeated heading has a numbered anchor', async t => {
  const pages = new Map([['a.md', '# Use\n## Use\n[1](#use) [2](#use-1) [3](#use-2)']])
  t.same(
    linkProblems(pages, path => pages.has(path)),
    ['a.md links to #use-2, but a.md has no such heading']
  )
})

t.test('a metric of a role that the page lacks is reported', async t => {
  const texts = new Map([['packages/roles/a/src/b.ts', "gauge('up', 'Is up.', 1), counter(\n  'hits', 'Hits.', 2)"]])
  t.same(metricProblems(texts, '| `hivemind_a_up` | gauge | | Is up. |'), [
    'docs/reference/metrics.md lacks hits of packages/roles/a/src/b.ts: add it to scripts/docs/metric-samples.ts'
  ])
})

t.test('ports on which code and page differ are reported', async t => {
  const texts = new Map([['a.ts', 'const A_PORT = 7_400\nconst PORTS = {\n  first: 9_000,\n  count: 10\n}']])
  const listen = { name: 'listen', type: 'text', about: '', required: false, default: '"10.0.0.10:7453"' }
  const roles = [{ name: 'dns', settings: [listen] }]
  const ports = '| TCP 7400 |\n| TCP 9000 to 9009 |\n| UDP 7453 | `listen` of `dns` |'
  t.same(portProblems(texts, roles, ports), [])
  t.same(portProblems(texts, roles, ports.replace('7400', '7401').replace('`dns`', '`host`')), [
    'docs/reference/ports.md lacks port 7400 of a.ts',
    'docs/reference/ports.md lacks a row with `listen` of `dns` and its default',
    'docs/reference/ports.md lists port 7401, but no code does'
  ])
})

t.test('a page may name a file that it asks its reader to save', async t => {
  const page = 'Save `mine.ts`, not `other.ts`:\n```ts title="mine.ts"\nimport \'./mine.ts\'\n```\n'
  t.same(pathProblems(new Map([['a.md', page]]), []), ['a.md names other.ts, which does not exist'])
})

t.test('the README has at most 1,000 words', async t => {
  const full = 'two  words\n'.repeat(500)
  t.same(readmeProblems(full), [])
  t.same(readmeProblems(`${full}more`), ['README.md has 1001 words, at most 1000 are allowed'])
})

t.test('a release in the changelog begins with few highlights, its demands and its security fixes', async t => {
  const check = (...sections: string[]) =>
    changelogProblems(`# Changelog\n\n## 0.2.0 (soon)\n\n${sections.map(one => `### ${one}\n\n`).join('')}## 0.1.0\n`)
  const highlights = (count: number) => `Highlights\n\n${'- Better.\n'.repeat(count)}`
  const demands = 'What the upgrade demands'
  const wrongStart = ['CHANGELOG.md: 0.2.0 must begin with "Highlights" and "What the upgrade demands"']
  t.same(check(highlights(5), demands, 'Security fixes', 'New'), [])
  t.same(check(highlights(6), demands), ['CHANGELOG.md: 0.2.0 has 6 highlights, at most 5 are allowed'])
  t.same(check('New', demands), wrongStart)
  t.same(check(highlights(1), 'Security fixes', demands), wrongStart)
  for (const security of ['Security fixes', 'Holes in 0.1.0']) {
    t.same(check(highlights(1), demands, 'New', security), [
      'CHANGELOG.md: 0.2.0 must list its security fixes before other changes'
    ])
  }
})
