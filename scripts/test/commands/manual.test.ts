/** Gives every `hivemind` command line of the manual to the parser of the program. No command is run. */
import { join } from 'node:path'
import t from 'tap'
import { callsIn, codeByPage } from '../../../test/upgrade/manual.ts'
import { isPlaceholder, refusalOf } from './parser.ts'

/** Only a running cluster knows the commands of these example roles. test/manual/one-machine.test.ts runs them. */
const ROLE_COMMANDS = ['till total', 'poll results']

t.test('wrong command lines are refused', async t => {
  const wrong = [
    'nod list',
    'node lst',
    'node list --nope',
    'node list a',
    'route list -o xml',
    'status --timeout soon'
  ]
  for (const line of wrong) t.type(await refusalOf(line.split(' '), false), 'string', line)
  t.match(await refusalOf(['node', 'show'], true), 'is missing')
})

t.test('the program accepts every command line of the manual', async t => {
  const calls = codeByPage(join(import.meta.dirname, '../../..'))
    .filter(({ code, fence }) => fence !== 'text' && !code.endsWith(' [options]')) // Output, and syntax.
    .flatMap(({ page, code, fence }) => callsIn(code).map(argv => ({ page, argv, isWhole: fence !== null })))
    .filter(({ argv: [first = ''] }) => !isPlaceholder(first))
    .filter(({ argv }) => !ROLE_COMMANDS.includes(argv.join(' ')))
  const refused: string[] = []
  for (const { page, argv, isWhole } of calls) {
    const refusal = await refusalOf(
      argv.filter(word => word !== '$@'),
      isWhole
    )
    if (refusal !== null) refused.push(`${page}: hivemind ${argv.join(' ')}: ${refusal}`)
  }
  t.ok(calls.length > 500, 'the lines are found')
  t.strictSame(refused, [])
})
