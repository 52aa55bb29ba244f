/**
 * Finds a command whose first word is not reserved. It may belong to a role that the user's team has written, to a
 * shipped role, or to the client.
 *
 * A new release must not take a word away from a team, so the team's command wins. `hive:WORD` always means the shipped
 * command. Only the agent knows the team's commands; while a role of the team does not answer, it is in doubt which
 * command the user means.
 */
import { BUILT_IN_COMMANDS, didYouMean, HivemindError, nearest, parseDuration } from '@hivemind/base'
import { enableCommandOf, OWNED_WORDS } from '@hivemind/catalogue'
import {
  type AnyCommand,
  type CommandIo,
  type Context,
  type Environment,
  errorOf,
  findAgent,
  readContexts,
  usageError
} from '@hivemind/command'
import { explainUnreachable } from '../agent/unreachable.ts'
import { ROLE_CLIENTS } from '../generated/role-clients.ts'
import { withConsumerCheck } from '../role-commands/stuck-consumers.ts'
import {
  allTeamCommands,
  type Enabled,
  type Location,
  listTeamCommands,
  NO_COMMANDS,
  type TeamCommands,
  withEnabledRoles
} from '../role-commands/team-commands.ts'
import { commandsUnder, firstCommandOf, firstWords } from './catalogue.ts'
import { commandWords, type Found, VERBS } from './lookup.ts'

const SHIPPED_PREFIX = 'hive:'
/** Commands of one word that are not reserved. A role of that name keeps the word, which lists its commands. */
const YIELDING_WORDS = ['consumers']

/** @throws {HivemindError} HIVE_CLI_USAGE when there is no such command; HIVE_CLI_ROLE when that is unknown */
export async function findRoleCommand(
  argv: readonly string[],
  io: CommandIo,
  location: Location = locationIn(argv, io.env)
): Promise<Found> {
  const [first = { word: '', at: 0 }, second] = commandWords(argv)
  const hasPrefix = first.word.startsWith(SHIPPED_PREFIX)
  const word = hasPrefix ? first.word.slice(SHIPPED_PREFIX.length) : first.word
  const candidate = word.includes(' ') ? undefined : await firstCommandOf(namesFor(word, second?.word))
  const shippedBeside = ({ team }: Enabled): AnyCommand | undefined =>
    !hasPrefix && YIELDING_WORDS.includes(word) && team.includes(word) ? undefined : candidate
  const known = await withEnabledRoles(location, io, async (enabled, client) => {
    const shipped = shippedBeside(enabled)
    const isExact = shipped?.name === `${word} ${second?.word}` // Our `rm` may be a command of the team.
    // The team's roles need not be asked if they cannot have this command. For example, their commands always have two
    // words.
    const isSettled =
      hasPrefix ||
      (shipped !== undefined && second === undefined) ||
      (OWNED_WORDS.has(word) && isExact && enabled.shipped.includes(shipped.role ?? '') && !enabled.team.includes(word))
    const isEnough = ({ commands, silent }: TeamCommands): boolean =>
      second === undefined ||
      matchIn(commands, word, second.word) !== undefined ||
      !silent.some(({ role }) => role === word)
    return { enabled, team: await listTeamCommands(client, isSettled ? [] : enabled.team, isEnough) }
  })
  const shipped = known instanceof HivemindError ? candidate : shippedBeside(known.enabled)
  const team = known instanceof HivemindError ? NO_COMMANDS : known.team
  const ofTeam = team.commands.filter(({ name }) => name.startsWith(`${word} `))
  const own = matchIn(ofTeam, word, second?.word)
  const doubt = hasPrefix || own !== undefined ? undefined : doubtAbout(word, second?.word, shipped, known)
  if (doubt !== undefined && shipped === undefined) throw doubt
  const enabled = known instanceof HivemindError ? null : known.enabled
  const command = own
    ? withConsumerCheck(own, enabled?.teamRoles ?? [])
    : shipped && withRoleChecks(shipped, enabled, doubt)
  const rest = argv.filter((_, at) => at !== first.at && (at !== second?.at || command?.name === word))
  if (command !== undefined) return { type: 'command', command, rest }
  const isTaken = ({ name }: AnyCommand): boolean => ofTeam.some(one => one.name === name)
  const ours = await commandsUnder(word)
  const commands = [...ofTeam, ...ours.map(one => (isTaken(one) ? { ...one, name: SHIPPED_PREFIX + one.name } : one))]
  if (commands.length > 0 && second === undefined) return { type: 'group', name: word, commands, rest }
  if (commands.length === 0 && !hasPrefix && known instanceof HivemindError) {
    const isAbsent = known.code === 'HIVE_AGENT_UNREACHABLE'
    const cause = isAbsent ? await explainUnreachable(known, findAgent(location, io.env), io.env) : known
    throw unknownWithoutAgent(word, second !== undefined, cause as HivemindError)
  }
  throw unknownCommand(first.word, second?.word ?? '', commands)
}

/** The commands of the team that begin with a word, and then the shipped ones. */
export async function allCommandsUnder(word: string, { globals, io }: Context): Promise<readonly AnyCommand[]> {
  const team = BUILT_IN_COMMANDS.includes(word) ? [] : await allTeamCommands(globals, io)
  return [...team.filter(({ name }) => name.startsWith(`${word} `)), ...(await commandsUnder(word))]
}

/** The command of a role has two words. A single word is more likely a mistyped command of ours. */
function unknownWithoutAgent(word: string, hasVerb: boolean, { message, hint }: HivemindError): HivemindError {
  if (!hasVerb)
    return usageError(
      `there is no command "${word}"${didYouMean(word, firstWords())}`,
      `Show the commands: hivemind help. The commands of your own roles could not be loaded: ${message}. ${hint}`
    )
  const meant = nearest(word, firstWords())
  return usageError(
    `"${word}" may be a command of one of your roles, but the agent could not be asked: ${message}`,
    meant === null ? hint : `${hint.replace(/\.$/, '')}. If you meant "${meant}", correct the spelling.`
  )
}

function unknownCommand(word: string, verb: string, under: readonly AnyCommand[]): HivemindError {
  const verbs = [...new Set(under.map(({ name }) => name.split(' ')[1] ?? ''))]
  return verbs.length === 0
    ? usageError(`there is no command "${word}"${didYouMean(word, firstWords())}`, 'Show the commands: hivemind help.')
    : usageError(
        `there is no command "${word} ${verb}"${didYouMean(verb, verbs)}`,
        `Its commands: ${verbs.join(', ')}.`
      )
}

/** The commands that two words may mean, the best first. */
const namesFor = (word: string, verb = ''): string[] => [`${word} ${verb}`, `${word} ${VERBS[verb]}`, word]

const matchIn = (commands: readonly AnyCommand[], word: string, verb = ''): AnyCommand | undefined =>
  namesFor(word, verb).flatMap(wanted => commands.filter(({ name }) => name === wanted))[0]

/** The error that makes it unknown whether the team has a command of this name; undefined if there is no doubt. */
function doubtAbout(
  word: string,
  verb: string | undefined,
  shipped: AnyCommand | undefined,
  known: { readonly team: TeamCommands } | HivemindError
): HivemindError | undefined {
  const isNew = shipped !== undefined && !(OWNED_WORDS.has(word) && shipped.name === `${word} ${verb}`)
  if (known instanceof HivemindError) return isNew ? known : undefined
  const { commands, silent } = known.team
  const isPossible = isNew || (shipped === undefined && commands.some(({ name }) => name.startsWith(`${word} `)))
  const silentRole = silent.find(({ role }) => role === word) ?? (isPossible ? silent[0] : undefined)
  if (silentRole === undefined || (verb === undefined && shipped === undefined)) return undefined
  return new HivemindError(
    errorOf(
      'HIVE_CLI_ROLE',
      `"${word} ${verb}" may be a command of the role ${silentRole.role}, which does not answer: ${silentRole.problem}`,
      shipped === undefined
        ? {}
        : { hint: `To run the shipped command, use: hivemind ${SHIPPED_PREFIX}${shipped.name}` }
    )
  )
}

/**
 * Wrap a shipped command with two checks. If its role is not enabled, the error says how to enable it. If the user may
 * mean a command of the team, the shipped one runs only if it changes nothing.
 */
function withRoleChecks(command: AnyCommand, enabled: Enabled | null, doubt: HivemindError | undefined): AnyCommand {
  const { name, role = '', watches: onlyReads = false } = command
  if (command.needsNoAgent === true && enabled === null) return command
  const run: AnyCommand['run'] = async (given, context) => {
    if (doubt !== undefined && (!onlyReads || enabled === null)) throw doubt
    if (doubt !== undefined) context.progress.hint(`(${doubt.message})`)
    if (enabled?.team.includes(role) === true)
      throw usageError(`"hivemind ${name}" needs the shipped role ${role}, but one of your roles uses that name`)
    const operands = await ROLE_CLIENTS.operandsFor(command, given.operands)
    // The role may have been enabled a moment ago on another node, so the agent is asked in any case.
    return await command.run({ ...given, operands }, context).catch((error: unknown) => {
      const isOff = role !== '' && enabled?.shipped.includes(role) === false
      if (!isOff || !(error instanceof HivemindError) || error.code !== 'HIVE_ROLE_ELSEWHERE') throw error
      throw usageError(
        `"hivemind ${name.split(' ')[0]}" needs the role ${role}, which is not enabled`,
        `Enable it with: ${enableCommandOf(role, new Set(enabled?.shipped))}`
      )
    })
  }
  return { ...command, run }
}

/** Pick out the options that locate the agent. The parser cannot be used yet, because the command is unknown. */
function locationIn(words: readonly string[], env: Environment): Location {
  const argv = words.includes('--') ? words.slice(0, words.indexOf('--')) : words // The rest may be another program's.
  const valueAfter = (name: keyof Location): string | undefined => {
    const at = argv.findLastIndex(word => word === `--${name}` || word.startsWith(`--${name}=`))
    const word = argv[at] ?? ''
    return at < 0 ? undefined : word.includes('=') ? word.slice(word.indexOf('=') + 1) : argv[at + 1]
  }
  const [dataDir, addr, context = ''] = [valueAfter('data-dir'), valueAfter('addr'), valueAfter('context')]
  // The role may have an option --context of its own.
  const isName = dataDir === undefined && addr === undefined && Object.hasOwn(readContexts(env).contexts, context)
  return { 'data-dir': dataDir, addr, context: isName ? context : undefined, timeout: timeoutIn(valueAfter('timeout')) }
}

/** The parser of the command explains a wrong value later. */
function timeoutIn(text = ''): number | undefined {
  try {
    return parseDuration(text)
  } catch {
    return undefined
  }
}
