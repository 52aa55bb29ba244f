/** The manual pages `hivemind(1)` and `hivemind-lite(1)`, made from the tables of the commands. Pure. */
import {
  EXIT_CODES,
  globalOptions,
  isListed,
  LITE_COMMANDS,
  liteOptions,
  loadAll,
  optionRows,
  roleNote
} from '@hivemind/cli'

type Rows = ReadonlyArray<readonly [term: string, about: string]>

/** Plain text for troff, where `\`, `-`, and `.` and `'` at the start of a line are special. */
const escaped = (text: string): string =>
  text
    .replace(/\\/g, '\\e')
    .replace(/-/g, '\\-')
    .replace(/^(?=[.'])/gm, '\\&')

const paragraph = (text: string): string => `.PP\n${escaped(text)}`
const section = (title: string, ...parts: readonly string[]): string => [`.SH ${title}`, ...parts].join('\n')
const list = (rows: Rows): string =>
  rows.map(([term, about]) => `.TP\n.B ${escaped(term.trim())}\n${escaped(about)}`).join('\n')
const code = (lines: readonly string[]): string => ['.PP', '.EX', ...lines.map(escaped), '.EE'].join('\n')

const page = (name: string, version: string, about: string, ...sections: readonly string[]): string =>
  [
    `.TH ${escaped(name.toUpperCase())} 1 "" "hivemind ${version}" "User Commands"`,
    section('NAME', `${escaped(name)} \\- ${escaped(about)}`),
    section('SYNOPSIS', `.B ${escaped(name)}\n.I command\n.RI [ options ]`),
    ...sections,
    ''
  ].join('\n')

const FILES: Rows = [
  ['/var/lib/hivemind', 'Data of this node: its identity, settings and log. Only root can read it.'],
  ['/etc/hivemind/environment', 'Environment variables of the service.'],
  ['/usr/share/doc/hivemind', 'The manual. docs/how-to/install.md is the place to start.']
]

/** All commands with their options and examples. */
export async function hivemindPage(version: string): Promise<string> {
  const commands = (await loadAll()).filter(isListed).map(command => {
    const { name, about, details, operands, options, examples } = command
    const rows: Rows = [...operands.map(({ name, about }) => [name, about] as const), ...optionRows(options)]
    const more = [...(details === undefined ? [] : [details]), ...roleNote(command)].map(paragraph)
    return [`.SS hivemind ${escaped(name)}`, escaped(about), ...more, list(rows), code(examples)]
      .filter(part => part !== '')
      .join('\n')
  })
  return page(
    'hivemind',
    version,
    'manage a cluster through the agent of this node',
    section(
      'DESCRIPTION',
      escaped(
        'Every node of the cluster answers every command. Data goes to the standard output, ' +
          'progress and errors go to the standard error.'
      )
    ),
    section('GLOBAL OPTIONS', list(optionRows(globalOptions))),
    section('COMMANDS', ...commands),
    section('EXIT STATUS', list(Object.entries(EXIT_CODES))),
    section('FILES', list(FILES)),
    section('SEE ALSO', '.BR hivemind\\-lite (1),\n.BR systemctl (1)')
  )
}

export const hivemindLitePage = (version: string): string =>
  page(
    'hivemind-lite',
    version,
    'show the state of a hivemind cluster',
    section(
      'DESCRIPTION',
      escaped('Fast, read-only access for everyone and for monitoring. It works without a quorum.')
    ),
    section('COMMANDS', list(Object.entries(LITE_COMMANDS))),
    section('OPTIONS', list(optionRows(liteOptions))),
    section('SEE ALSO', '.BR hivemind (1)')
  )
