/**
 * Finds a command whose first word is not reserved: one of a team's role, of a shipped role, or one that runs in the
 * client. A team's command comes first, so that a new release takes no word away; `hive:WORD` always means ours.
 */
import { didYouMean, HivemindError } from '@hivemind/base'
import { enableCommandOf, OLD_WORDS } from '@hivemind/catalogue'
import { readContexts } from '../../agent/contexts.ts'
import type { Environment } from '../../agent/discovery.ts'
import { errorOf } from '../../errors.ts'
import { commandsUnder, firstWords } from '../catalogue.ts'
import type { AnyCommand } from '../command.ts'
import { commandWords, type Found, VERBS } from '../command-lookup.ts'
import type { CommandIo } from '../context.ts'
import { usageError } from '../options.ts'
import {
  type Enabled,
  type Location,
  listTeamCommands,
  NO_COMMANDS,
  type TeamCommands,
  withEnabledRoles
} from './team-commands.ts'

const OURS = 'hive:'

/** @throws {HivemindError} HIVE_CLI_USAGE when there is no such command; HIVE_CLI_ROLE when that is unknown */
export async function findRoleCommand (
  argv: readonly string[], io: CommandIo, location: Location = locationIn(argv, io.env)
): Promise<Found> {
  const [first = { word: '', at: 0 }, second] = commandWords(argv)
  const isOurs = first.word.startsWith(OURS)
  const word = isOurs ? first.word.slice(OURS.length) : first.word
  const ours = await commandsUnder(word)
  const shipped = matchIn(ours, word, second?.word)
  const { enabled = null, team = NO_COMMANDS } = await withEnabledRoles(location, io, async (enabled, client) => {
    const isSettled = isOurs ||
      (OLD_WORDS.has(word) && enabled.shipped.includes(shipped?.role ?? '') && !enabled.team.includes(word))
    const isEnough = ({ commands, silent }: TeamCommands): boolean => second === undefined ||
      matchIn(commands, word, second.word) !== undefined || !silent.some(({ role }) => role === word)
    return { enabled, team: await listTeamCommands(client, isSettled ? [] : enabled.team, isEnough) }
  }) ?? {}
  const theirs = team.commands.filter(({ name }) => name.startsWith(`${word} `))
  const own = matchIn(theirs, word, second?.word)
  if (own === undefined && second !== undefined) refuseIfUnknown(`${word} ${second.word}`, shipped, team, theirs)
  const command = own ?? (shipped === undefined ? undefined : explainingRole(shipped, enabled))
  const rest = argv.filter((_, at) => at !== first.at && (at !== second?.at || command?.name === word))
  if (command !== undefined) return { type: 'command', command, rest }
  const commands = [
    ...theirs,
    ...ours.map(one => (theirs.some(({ name }) => name === one.name) ? spelledOurs(one) : one))
  ]
  if (commands.length === 0)
    throw usageError(
      `there is no command "${first.word}"${didYouMean(word, firstWords())}`,
      'Show all commands: hivemind help.'
    )
  if (second === undefined) return { type: 'group', name: word, commands, rest }
  const verbs = [...new Set(commands.map(({ name }) => name.split(' ')[1] ?? ''))]
  throw usageError(`there is no command "${word} ${second.word}"${didYouMean(second.word, verbs)}`,
    `Its commands: ${verbs.join(', ')}.`)
}

const matchIn = (commands: readonly AnyCommand[], word: string, verb = ''): AnyCommand | undefined =>
  [`${word} ${verb}`, `${word} ${VERBS[verb]}`, word]
    .flatMap(wanted => commands.filter(({ name }) => name === wanted))[0]

const spelledOurs = (command: AnyCommand): AnyCommand => ({ ...command, name: OURS + command.name })

/** A role that does not answer may have this command; ours must not run in its place. */
function refuseIfUnknown (
  name: string, shipped: AnyCommand | undefined, { silent }: TeamCommands, theirs: readonly AnyCommand[]
): void {
  const [word = ''] = name.split(' ')
  const isPossible = shipped === undefined ? theirs.length > 0 : !OLD_WORDS.has(word)
  const unheard = silent.find(({ role }) => role === word) ?? (isPossible ? silent[0] : undefined)
  if (unheard === undefined) return
  throw new HivemindError(errorOf('HIVE_CLI_ROLE',
    `"${name}" may be a command of the role ${unheard.role}, which does not answer: ${unheard.problem}`,
    shipped === undefined ? {} : { hint: `For the command that hivemind ships, type: hivemind ${OURS}${name}` }))
}

/** The role may have been enabled a moment ago on another node, so the agent is asked in any case. */
function explainingRole (command: AnyCommand, enabled: Enabled | null): AnyCommand {
  const { name, role } = command
  if (role === undefined || enabled === null || enabled.shipped.includes(role)) return command
  const off = usageError(`"hivemind ${name.split(' ')[0]}" needs the role ${role}, which is not enabled`,
    `Enable it with: ${enableCommandOf(role)}`)
  return {
    ...command,
    async run (given, context) {
      if (enabled.team.includes(role))
        throw usageError(`"hivemind ${name}" needs the shipped role ${role}; a role of your own has that name`)
      return await command.run(given, context).catch((error: unknown) => {
        throw error instanceof HivemindError && error.code === 'HIVE_ROLE_ELSEWHERE' ? off : error
      })
    }
  }
}

/** The options that say where the agent is, among those of a command that is not known yet. */
function locationIn (argv: readonly string[], env: Environment): Location {
  const valueAfter = (name: keyof Location): string | undefined => {
    const at = argv.findLastIndex(word => word === `--${name}` || word.startsWith(`--${name}=`))
    const word = argv[at] ?? ''
    return at < 0 ? undefined : word.includes('=') ? word.slice(word.indexOf('=') + 1) : argv[at + 1]
  }
  const [dataDir, addr, context = ''] = [valueAfter('data-dir'), valueAfter('addr'), valueAfter('context')]
  // The role may have an option --context of its own.
  const isName = dataDir === undefined && addr === undefined && Object.hasOwn(readContexts(env).contexts, context)
  return { 'data-dir': dataDir, addr, context: isName ? context : undefined }
}
