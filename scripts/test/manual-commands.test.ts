/** Gives every `hivemind` command line of the manual to the parser of the program. No command is run. */
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { globalOptions, type OptionTable, readOptions } from '@hivemind/command'
import t from 'tap'
import { findCommand } from '../../packages/node/cli/src/program/lookup.ts'
import { checkOperands } from '../../packages/node/cli/src/program/run.ts'
import { callsIn, codeByPage } from '../../test/upgrade/manual.ts'

const io = {
  stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough(), stop: new AbortController().signal,
  env: { HOME: '/nonexistent' }
}
/** The lookup asks an agent for the commands of a team's roles; here it finds none, whatever the line says. */
const NO_AGENT = { 'data-dir': undefined, addr: `unix://${join(import.meta.dirname, 'no.sock')}`, context: undefined }

const isPlaceholder = (word: string): boolean => /^([A-Z][A-Z_]*|\$.*|\.\.\.|…)$/.test(word)

/** An option whose value is a placeholder takes any text. */
const loosened = (table: OptionTable, words: readonly string[]): OptionTable =>
  Object.fromEntries(Object.entries(table).map(([name, row]) => {
    const at = words.findIndex(word => word === `--${name}` || word === `-${row.short}`)
    const isLoose = at >= 0 && row.kind !== 'flag' && isPlaceholder(words[at + 1] ?? '')
    return [name, isLoose ? { kind: 'text', about: '', ...row.short !== undefined && { short: row.short } } : row]
  }))

/**
 * @param isWhole - false for a mention in a sentence, which may leave out arguments and the value of its last option
 * @returns why the program refuses the line, or null
 */
async function refusalOf (argv: readonly string[], isWhole: boolean): Promise<string | null> {
  try {
    const found = await findCommand(argv, io, NO_AGENT)
    const command = found.type === 'command' ? found.command : undefined
    const table: OptionTable = { ...globalOptions, ...command?.options }
    const last = table[/^--(.+)/.exec(found.rest.at(-1) ?? '')?.[1] ?? '']
    const words = !isWhole && last !== undefined && last.kind !== 'flag' ? [...found.rest, 'VALUE'] : found.rest
    const { options, operands } = readOptions(loosened(table, words), words, command?.unlisted)
    if (command === undefined || options['help'] === true) return null
    if (options['watch'] === true && command.watches !== true) return 'it does not support --watch'
    if (isWhole || operands.length > command.operands.length) checkOperands(command, operands)
    return null
  } catch (error) { return (error as Error).message }
}

t.test('wrong command lines are refused', async t => {
  const wrong =
    ['nod list', 'node lst', 'node list --nope', 'node list a', 'route list -o xml', 'status --timeout soon']
  for (const line of wrong) t.type(await refusalOf(line.split(' '), false), 'string', line)
  t.match(await refusalOf(['node', 'show'], true), 'is missing')
})

t.test('the program accepts every command line of the manual', async t => {
  const calls = codeByPage(join(import.meta.dirname, '../..'))
    .filter(({ code, fence }) => fence !== 'text' && !code.endsWith(' [options]')) // Output, and syntax.
    .flatMap(({ page, code, fence }) => callsIn(code).map(argv => ({ page, argv, isWhole: fence !== null })))
    .filter(({ argv: [first = ''] }) => !isPlaceholder(first))
  const refused: string[] = []
  for (const { page, argv, isWhole } of calls) {
    const refusal = await refusalOf(argv.filter(word => word !== '$@'), isWhole)
    if (refusal !== null) refused.push(`${page}: hivemind ${argv.join(' ')}: ${refusal}`)
  }
  t.ok(calls.length > 500, 'the lines are found')
  t.strictSame(refused, [])
})
