/** The rules about undeclared warnings. */
import t from 'tap'
import { warningProblems } from '../../tidy/warnings.ts'

const linesIn = (path: string, text: string): readonly number[] =>
  warningProblems({ path: `packages/${path}`, text: `\n${text}` }).map(({ line }) => line)

t.test('a source cannot label a text as a warning or note, or pass it off as declared', async t => {
  for (const text of [
    'print(`warning: it is gone`)',
    "hint('note: it is gone')",
    "print('done\\nWarning: it is gone')",
    'warn(text as Warning)',
    "relayedWarnings(['it is gone'])",
    "context.announce('ends it')"
  ])
    t.same(linesIn('roles/dns/src/new.ts', text), [2], text)
})

t.test('the losses hook of a shipped role returns only declared warnings', async t => {
  const linesOf = (hook: string): readonly number[] => linesIn('roles/dns/src/index.ts', `  ${hook}`)
  for (const hook of ['losses: lossesOf,', 'losses(change) {', 'losses: change => []']) t.same(linesOf(hook), [2], hook)
  t.same(linesOf('losses: (change, { zone }): readonly DeclaredImpact[] => []'), [])
})

t.test('declared warnings, fields and tests pass', async t => {
  t.same(linesIn('roles/dns/src/new.ts', "warn(warningOf('stops', 'it stops')); ({ note: '', warning: 1 })"), [])
  t.same(linesIn('roles/dns/test/new.ts', "t.match(out, 'warning: it stops')"), [])
})
