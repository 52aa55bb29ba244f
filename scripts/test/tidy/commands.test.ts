/** Checks which imports a noun of the command line may have. */
import t from 'tap'
import { commandImportProblems } from '../../tidy/imports/command-imports.ts'
import { source } from '../../tidy/source.ts'

const refusedLines = (file: string, ...rows: string[]): number[] =>
  commandImportProblems(source(`packages/node/cli/src/commands/${file}`, rows.join('\n'))).map(({ line }) => line)

t.test('a noun imports neither another noun nor the table of commands, not even lazily or for a type', async t => {
  t.same(
    refusedLines(
      'one/a.ts',
      "import { b } from './b.ts'",
      "import type { C } from '../two/c/text.ts'",
      "await import('../two/a.ts')",
      "import { COMMANDS } from '../table.ts'"
    ),
    [1, 2, 3, 4]
  )
})

t.test('a noun imports packages, shared modules and the files of its own folder', async t => {
  t.same(
    refusedLines(
      'two/c/commands.ts',
      "import { defineCommand } from '@hivemind/command'",
      "import { startAgent } from '../../../agent/start.ts'",
      "import { text } from './text.ts'"
    ),
    []
  )
})

t.test('the table of commands imports every noun', async t => {
  t.same(refusedLines('table.ts', "await import('./one/a.ts')"), [])
})
