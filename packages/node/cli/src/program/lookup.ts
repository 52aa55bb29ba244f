/** Finds the command that a command line names, with aliases and global options in front of it. */
import { BUILT_IN_COMMANDS, didYouMean } from '@hivemind/base'
import { type AnyCommand, type CommandIo, globalOptions, usageError } from '@hivemind/command'
import type { Location } from '../role-commands/team-commands.ts'
import { commands } from './client-commands.ts'

/** Aliases of verbs. */
export const VERBS: Readonly<Record<string, string>> = { ls: 'list', rm: 'remove', delete: 'remove', get: 'show' }

/** `rest` holds the other words of the command line, in their order. */
export type Found = { readonly rest: readonly string[] } & (
  | { readonly type: 'command'; readonly command: AnyCommand }
  | { readonly type: 'group'; readonly name: string; readonly commands: readonly AnyCommand[] }
  | { readonly type: 'nothing' }
)

/**
 * Find the command. Only for a word that is not reserved is the agent asked, about the commands of a team's roles.
 *
 * @param location - of the agent; by default where the command line says
 * @throws {HivemindError} HIVE_CLI_USAGE when there is no such command
 */
export async function findCommand(argv: readonly string[], io: CommandIo, location?: Location): Promise<Found> {
  const [first, second] = commandWords(argv)
  if (first === undefined) return { type: 'nothing', rest: argv }
  if (!BUILT_IN_COMMANDS.includes(first.word))
    return await (await import('./role-lookup.ts')).findRoleCommand(argv, io, location)
  const noun = first.word
  const rest = argv.filter((_, at) => at !== first.at)
  const verbs = verbsOf(noun)
  const verb = second === undefined || verbs.includes(second.word) ? second?.word : VERBS[second.word]
  const loadVerb = loaderOf(`${noun} ${verb}`)
  if (loadVerb !== undefined)
    return {
      type: 'command',
      command: await loadVerb(),
      rest: argv.filter((_, at) => at !== first.at && at !== second?.at)
    }
  const loadNoun = loaderOf(noun)
  if (loadNoun !== undefined) return { type: 'command', command: await loadNoun(), rest }
  // Some reserved words are no command, such as `nodes`.
  if (verbs.length === 0) {
    const meant = didYouMean(noun, (await import('./catalogue.ts')).firstWords())
    throw usageError(`there is no command "${noun}"${meant}`, 'Show the commands: hivemind help.')
  }
  if (second === undefined)
    return { type: 'group', name: noun, commands: await (await import('./catalogue.ts')).commandsUnder(noun), rest }
  throw usageError(
    `"${noun}" has no command "${second.word}"${didYouMean(second.word, verbs)}`,
    `Commands of "${noun}": ${verbs.join(', ')}.`
  )
}

const loaderOf = (name: string) => (Object.hasOwn(commands, name) ? commands[name] : undefined)

/** The verbs of a noun, in the order of the table. */
const verbsOf = (noun: string): string[] =>
  Object.keys(commands)
    .filter(name => name.startsWith(`${noun} `))
    .map(name => name.slice(noun.length + 1))

/** The first two words that are neither options nor values of options. */
export function commandWords(argv: readonly string[]): Array<{ word: string; at: number }> {
  const found: Array<{ word: string; at: number }> = []
  for (let at = 0; at < argv.length && found.length < 2; at++) {
    const word = argv[at] ?? ''
    if (word === '--') break
    if (!word.startsWith('-') || word === '-') found.push({ word, at })
    else if (takesNext(word)) at++
    else if (found.length === 1 && !isGlobal(word)) break
  }
  return found
}

function takesNext(word: string): boolean {
  if (word.includes('=')) return false
  return Object.entries(globalOptions).some(
    ([name, row]) => row.kind !== 'flag' && (word === `--${name}` || ('short' in row && word === `-${row.short}`))
  )
}

const isGlobal = (word: string): boolean =>
  Object.entries(globalOptions).some(
    ([name, row]) =>
      word === `--${name}` || ('short' in row && word === `-${row.short}`) || word.startsWith(`--${name}=`)
  )
