/** Checks sources with old names and with current ones. */
import t from 'tap'
import { GLOSSARY } from '../../tidy/glossary.ts'
import { oldNameProblems } from '../../tidy/old-names.ts'
import { source } from '../../tidy/source.ts'

const glossary = {
  raft: { patience: 'electionTimeout', 'taking-over': 'replacement' },
  'sim, test': { 'scribe, scribes': 'recording role' }
}
const reasons = (path: string, ...rows: string[]): string[] =>
  oldNameProblems(source(path, rows.join('\n')), glossary).map(({ line, reason }) => `${line}: ${reason}`)

t.test('an old name is reported with its replacement', async t => {
  t.same(reasons('packages/core/raft/src/a.ts', 'interface Raft {', '  patience: number', '}'), [
    '2: `patience` in packages/core/raft: use electionTimeout'
  ])
  t.same(reasons('packages/core/raft/src/patience.ts'), ['0: `patience` in packages/core/raft: use electionTimeout'])
  t.same(reasons('test/scribes.ts'), ['0: `scribes` in test: use recording role'])
})

t.test('an old name is found inside a longer one, as whole words', async t => {
  t.same(reasons('packages/core/raft/src/a.ts', 'const patienceTicks = 1', 'function isTakingOver () {}'), [
    '1: `patience` (in `patienceTicks`) in packages/core/raft: use electionTimeout',
    '2: `taking-over` (in `isTakingOver`) in packages/core/raft: use replacement'
  ])
  t.same(reasons('packages/core/raft/src/a.ts', 'const impatience = 1', 'const taking = 2', 'const over = 3'), [])
})

t.test('other packages, strings and references are ignored', async t => {
  t.same(reasons('packages/core/wal/src/writing/group-commit-delay.ts', 'const patience = 1'), [])
  t.same(
    reasons(
      'packages/core/raft/src/a.ts',
      "const text = 'patience'",
      'go(times.patience)',
      'const { patience } = times'
    ),
    []
  )
})

t.test('no replacement in the glossary is itself an old name', async t => {
  for (const [places, entries] of Object.entries(GLOSSARY)) {
    for (const place of places.split(', ')) {
      const path = `packages/core/${place}/src/a.ts`
      const text = Object.values(entries)
        .filter(name => /^\w+$/.test(name))
        .map(name => `let ${name}`)
        .join('\n')
      t.same(oldNameProblems(source(path, text)), [], places)
    }
  }
})
