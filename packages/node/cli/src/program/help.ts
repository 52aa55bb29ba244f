/** `hivemind help` and `--help`. All help texts are made from the definitions of the commands. */
import { EXIT } from '@hivemind/base'
import { enableCommandOf, permissionText } from '@hivemind/catalogue'
import {
  type AnyCommand,
  type CommandIo,
  defineCommand,
  globalOptions,
  type OptionTable,
  usageError,
  usageOf
} from '@hivemind/command'
import { SUMMARIES } from '../generated/summaries.ts'
import { allTeamCommands, type Location } from '../role-commands/team-commands.ts'
import { columns, optionRows, WIDTH, wrap } from '../terminal/help-layout.ts'
import { aboutWord, firstWordOf, isListed, loadAll, successorOf } from './catalogue.ts'
import { type Found, findCommand } from './lookup.ts'
import { SECTIONS, SUPERSEDED } from './menu.ts'

export const help = defineCommand({
  name: 'help',
  about: 'Show an overview of the commands, or the help of one command.',
  details: 'With -o json, the output contains all commands and options as data.',
  examples: ['hivemind help', 'hivemind help --all', 'hivemind help log append', 'hivemind help --json'],
  operands: [{ name: 'COMMAND', about: 'Name of a command.', optional: true, many: true }],
  options: { all: { kind: 'flag', about: 'List every command, the global options and the exit codes.' } },
  async run({ operands, options }, context) {
    const { output, io, globals } = context
    if (output.form !== 'table') {
      output.show({ kind: 'CommandList', items: await reference(), text: () => '' })
      return EXIT.ok
    }
    const found = await findCommand(operands, io, globals)
    if (found.type === 'command' && found.rest.length > 0)
      throw usageError(`"${found.command.name}" has no command "${found.rest[0]}"`)
    output.write(await (options.all && found.type === 'nothing' ? fullHelp(io, globals) : helpFor(found, io, globals)))
    return EXIT.ok
  }
})

/** What each exit code means. */
export const EXIT_CODES: Readonly<Record<number, string>> = {
  [EXIT.ok]: 'Success.',
  [EXIT.failure]: 'Unexpected failure.',
  [EXIT.usage]: 'Invalid command line.',
  [EXIT.unreachable]: 'No agent or peer answers.',
  [EXIT.permission]: 'Permission denied.',
  [EXIT.notFound]: 'Not found.',
  [EXIT.conflict]: 'Conflict: something must change first.',
  [EXIT.degraded]: 'Degraded: no quorum.',
  [EXIT.timeout]: 'Timeout; the operation continues.',
  [EXIT.policy]: 'Rejected by policy, such as a denied join.',
  [EXIT.partial]: 'Partial success.',
  [EXIT.configuration]: 'Agent: invalid configuration. Do not restart it.',
  [EXIT.fenced]: 'Agent: fenced, because it was removed or belongs to an old epoch. Do not restart it.',
  [EXIT.interrupted]: 'Interrupted by Ctrl-C.'
}

/** Help of one command. */
function commandHelp(command: AnyCommand): string {
  const parts = [
    `${usageOf(command)}\n\n${wrap(command.about, WIDTH).join('\n')}`,
    ...(command.details === undefined ? [] : [wrap(command.details, WIDTH).join('\n')]),
    ...(isListed(command) ? [] : [`The manual uses "hivemind ${successorOf(command)}" for this.`]),
    ...roleNote(command),
    ...section(
      'Arguments',
      command.operands.map(({ name, about }) => [name, about])
    ),
    ...section('Options', optionRows(command.options)),
    `Examples:\n${command.examples.map(example => `  ${example}`).join('\n')}`,
    `Global options:\n${columns(optionRows(globalOptionsOf(command)))}`
  ]
  return `${parts.join('\n\n')}\n`
}

/** Which role a command needs, if that is a shipped one. */
export function roleNote({ role = '', permission }: AnyCommand): string[] {
  const enable = enableCommandOf(role)
  return [
    ...(enable === undefined ? [] : [`It needs the role ${role}: ${enable}`]),
    ...(permission === undefined ? [] : [`Permission: ${permissionText(permission)}.`])
  ]
}

const section = (title: string, rows: ReadonlyArray<readonly [string, string]>): string[] =>
  rows.length === 0 ? [] : [`${title}:\n${columns(rows)}`]

function globalOptionsOf(command: AnyCommand): OptionTable {
  const { watch, version: _version, ...others } = globalOptions
  const all: OptionTable = command.watches === true ? { ...others, watch } : others
  return Object.fromEntries(Object.entries(all).filter(([name]) => !(name in command.options)))
}

/** Help of a noun without a verb. */
function groupHelp(word: string, commands: readonly AnyCommand[]): string {
  // A shipped command is listed as `hive:NOUN VERB` if a command of the team has taken its name.
  const rows = commands.map(
    ({ name, about }) => [name.startsWith(`${word} `) ? name.slice(word.length + 1) : name, about] as const
  )
  return [
    `hivemind ${word} <command> [options]`,
    wrap(aboutWord(word, commands), WIDTH).join('\n'),
    `Commands:\n${columns(rows)}`,
    `Help for a command: hivemind ${commands[0]?.name} --help\n`
  ].join('\n\n')
}

/** @param location - of the agent that knows the commands of a team's roles */
export async function helpFor(found: Found, io: CommandIo, location: Location | null): Promise<string> {
  if (found.type === 'command') return commandHelp(found.command)
  if (found.type === 'group') return groupHelp(found.name, found.commands.filter(isListed))
  return overview(location === null ? [] : await allTeamCommands(location, io))
}

const USAGE = 'hivemind <command> [options]'
const TEAM_TITLE = 'Commands of your own roles'
/** The first column of the overview, so that all its sections line up. */
const WORD_WIDTH = 8

/** Help of the program, on one screen. */
function overview(ofTeam: readonly AnyCommand[]): string {
  const row = (word: string, text: string): readonly [string, string] => [word.padEnd(WORD_WIDTH), text]
  const sections = SECTIONS.flatMap(({ title, main, more }) =>
    section(title, [...main.map(word => row(word, SUMMARIES[word] ?? '')), row('', `Also: ${more.join(', ')}`)])
  )
  const teamWords = [...new Set(ofTeam.map(({ name }) => firstWordOf(name)))]
  return [
    USAGE,
    '',
    ...sections,
    ...(teamWords.length === 0 ? [] : wrap(`${TEAM_TITLE}: ${teamWords.join(', ')}`, WIDTH)),
    '',
    '"hivemind app" lists the commands in a group, and "hivemind app logs --help" explains one.',
    '"hivemind help --all" lists every command, the global options and the exit codes.',
    '"hivemind-lite" quickly shows the status, the nodes and the health, and changes nothing.\n'
  ].join('\n')
}

/** Every command, with the global options and the exit codes. */
async function fullHelp(io: CommandIo, location: Location): Promise<string> {
  const rowsOf = (commands: readonly AnyCommand[]): Array<readonly [string, string]> =>
    commands.map(({ name, about }) => [name, about])
  const listed = (await loadAll()).filter(isListed)
  return [
    USAGE,
    ...SECTIONS.flatMap(({ title, main, more }) =>
      section(title, rowsOf(listed.filter(({ name }) => [...main, ...more].includes(firstWordOf(name)))))
    ),
    ...section(TEAM_TITLE, rowsOf(await allTeamCommands(location, io))),
    ...section(
      'Older commands that still work',
      Object.entries(SUPERSEDED).map(([name, now]) => [name, `See ${now}.`])
    ),
    ...section('Global options', optionRows(globalOptions)),
    ...section('Exit codes', Object.entries(EXIT_CODES)),
    'Help for a command: hivemind join --help. Fast, read-only access: hivemind-lite --help.\n'
  ].join('\n\n')
}

/** All commands as data for `help --json`, which calls an option's `default` `standard` and its `minimum` `least`. */
export async function reference(): Promise<unknown[]> {
  return (await loadAll()).map(({ run: _run, unlisted: _unlisted, options, ...command }) => ({
    ...command,
    usage: usageOf(command),
    options: Object.fromEntries(
      Object.entries(options).map(([name, { default: standard, minimum: least, isDefaultRemote: _remote, ...row }]) => [
        name,
        { ...row, ...(standard === undefined ? {} : { standard }), ...(least === undefined ? {} : { least }) }
      ])
    )
  }))
}
