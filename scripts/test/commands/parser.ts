/** Gives a command line to the parser of the program, without running it. */
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { globalOptions, type OptionTable, readOptions } from '@hivemind/command'
import { findCommand } from '../../../packages/node/cli/src/program/lookup.ts'
import { checkOperands } from '../../../packages/node/cli/src/program/run.ts'

const io = {
  stdin: new PassThrough(),
  stdout: new PassThrough(),
  stderr: new PassThrough(),
  stop: new AbortController().signal,
  env: { HOME: '/nonexistent' }
}
/** The lookup asks an agent for the commands of a team's roles; here it finds none, whatever the line says. */
const NO_AGENT = { 'data-dir': undefined, addr: `unix://${join(import.meta.dirname, 'no.sock')}`, context: undefined }

export const isPlaceholder = (word: string): boolean => /^([A-Z][A-Z_]*|\$.*|\.\.\.|…)$/.test(word)

/** An option whose value is a placeholder takes any text. */
const loosened = (table: OptionTable, words: readonly string[]): OptionTable =>
  Object.fromEntries(
    Object.entries(table).map(([name, row]) => {
      const at = words.findIndex(word => word === `--${name}` || word === `-${row.short}`)
      const isLoose = at >= 0 && row.kind !== 'flag' && isPlaceholder(words[at + 1] ?? '')
      return [name, isLoose ? { kind: 'text', about: '', ...(row.short !== undefined && { short: row.short }) } : row]
    })
  )

/**
 * @param isWhole - false for a mention in a sentence, which may leave out arguments and the value of its last option
 * @returns why the program refuses the line, or null
 */
export async function refusalOf(argv: readonly string[], isWhole: boolean): Promise<string | null> {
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
  } catch (error) {
    return (error as Error).message
  }
}
