/** Makes docs/reference/cli.md from the tables of the commands. Run as a program, it prints the page. */

import { type AnyCommand, globalOptions, type OptionTable, usageOf } from '@hivemind/command'
import { LITE_COMMANDS, liteOptions } from '../lite/commands.ts'
import { aboutOption } from '../terminal/help-layout.ts'
import { aboutWord, commandNames, firstWords, isListed, loadAll } from './catalogue.ts'
import { anchorOf, commonItems, type Item, without, withReferences } from './docs-items.ts'
import { EXIT_CODES, roleNote } from './help.ts'

/** The whole page: an index by noun, then a section for each noun. */
export async function cliPage(): Promise<string> {
  const commands = (await loadAll()).filter(isListed)
  const sections = Map.groupBy(commands, ({ name }) => nounOf(name))
  const shared = commonItems(
    commands.flatMap(({ options }) => optionItems(options)),
    SHARED_OPTION_USES_MIN
  )
  const optionLists = withReferences(
    new Map([...sections.values()].flat().map(({ name, options }) => [name, without(optionItems(options), shared)]))
  )
  return `${[
    '# Command line (CLI)',
    '<!-- Made by `npm run docs -- --fix` from packages/node/cli/src/commands and the roles; edit there. -->',
    INTRODUCTION,
    `## Commands\n\n${table(
      'noun | commands | purpose',
      [...sections].map(([noun, members]) => [
        `[${noun}](#${noun})`,
        members.map(({ name }) => linkTo(name, noun)).join(', '),
        aboutOf(noun, members)
      ])
    )}`,
    inputSection(),
    `## Global options\n\n${list(optionItems(globalOptions))}`,
    '## Shared options',
    'Many commands have these options. The section of such a command only names them, after its syntax.',
    list(shared),
    `## Exit codes\n\n${table('code | meaning', Object.entries(EXIT_CODES))}`,
    ...[...sections].flatMap(([noun, members]) => nounSection(noun, members, { shared, optionLists })),
    liteSection()
  ].join('\n\n')}\n`
}

const inputSection = (): string =>
  `## Input\n\n${table('value | accepted | refused', INPUT_ROWS)}\n\n` +
  'To check a whole file without changing anything, add `--dry-run` to `hivemind log append -`, `state import`, ' +
  '`backup restore`, `kind define`, `resource create`, `resource change` or `role enable`.'

const INTRODUCTION = `\`hivemind\` manages a cluster through the agent of one node. It looks for the agent in this
order:

1. \`--addr\` or \`--data-dir\`
2. \`HIVEMIND_ADDR\` or \`HIVEMIND_DATA_DIR\`
3. the default data directory: \`/var/lib/hivemind\` for root, \`~/.hivemind/agent\` for other users
4. a running lab (\`hivemind lab up\`)

Data goes to stdout; progress, hints and errors go to stderr. Terminals get colors and relative times, pipes do not. IDs
are never truncated.

For scripts, \`-o json\` prints an envelope with \`apiVersion\`, \`kind\`, \`item\` or \`items\`, and \`meta\`;
\`-o ndjson\` prints one item per line. An error says what happened, whether anything changed, and what to do next;
with \`-o json\` it is JSON on stderr. Every write prints its transaction ID and log index.

Commands of roles work like the others. They need their role, except for \`--help\`; lists of what is in the log also
work while the role is down. Their removals ask on a terminal only. If a role of your own has a command with the name
of one of ours, yours runs, and ours is \`hivemind hive:pool list\`.

\`NO_COLOR\`, \`HIVEMIND_NO_COLOR\` and \`TERM=dumb\` disable colors; \`FORCE_COLOR\` and \`CLICOLOR_FORCE\` enable
them.`

const INPUT_ROWS: ReadonlyArray<readonly [string, string, string]> = [
  [
    'text in files, stdin and requests',
    'UTF-8, and UTF-16 with a byte order mark; any line ends',
    'other encodings, and text with a NUL'
  ],
  [
    'size of a file or stdin',
    'text up to 64 MiB, unless the command has a lower limit; any number of lines for `log append -` and `route replay`',
    'more, also from a pipe or a device (the error gives the limit)'
  ],
  [
    'JSON, or `@FILE` where a command says so',
    'values that JSON represents exactly',
    'duplicate keys; numbers that would lose precision, such as `1234567890123456789`: send them as text'
  ],
  [
    'duration',
    '`30s`, `5 min`, `1h 30m`, `1 day`, `2w`; `--ttl 300` in seconds',
    '`5M`, which may be minutes or months; other numbers without a unit'
  ],
  ['size', '`512 KiB`, `10GB`', '`5M`, which may be MB or MiB'],
  ['list', '`--on a,b`, or `--on a --on b`', ''],
  ['`KEY=VALUE`', 'one for each option; its value may contain commas', 'two values for one key'],
  ['number', '`10000`, `10 000`', '`10,000`, which may be a fraction']
]

/** Commands without a noun are about this node's membership in the cluster, or about the program itself. */
const SINGLE: Readonly<Record<string, string>> = {
  completion: 'general',
  version: 'general',
  help: 'general',
  broadcast: 'broadcast'
}
const nounOf = (name: string): string => (name.includes(' ') ? (name.split(' ')[0] ?? '') : (SINGLE[name] ?? 'cluster'))

const ABOUT: Readonly<Record<string, string>> = {
  cluster: 'Create, join or leave a cluster, and check its health.',
  problems: 'Silence the alerts for a problem temporarily, or unmute it.',
  broadcast: 'Send hints to all nodes, and watch them.',
  general: 'Help, version and shell completion.'
}
const aboutOf = (noun: string, members: readonly AnyCommand[]): string => ABOUT[noun] ?? aboutWord(noun, members)

/** Help texts are plain text. In the page, mark commands and options as code. */
const NAMES = [...commandNames(), ...firstWords()].sort((one, other) => other.length - one.length)
const CODE = new RegExp(
  `hivemind (${NAMES.join('|')})( [A-Z]{3,})?( -o json)?|(?<![\\w-])(-o (json|wide|env|systemd)|--?[a-z][\\w-]*)`,
  'g'
)
const markCode = (text: string): string => text.replace(CODE, code => `\`${code}\``)

const cell = (text: string): string => text.replace(/\|/g, '\\|')

/** A Markdown table. @param titles - separated by bars */
const table = (titles: string, rows: ReadonlyArray<readonly string[]>): string =>
  [
    `| ${titles} |`,
    `|${'---|'.repeat(titles.split('|').length)}`,
    ...rows.map(row => `| ${row.map(cell).join(' | ')} |`)
  ].join('\n')

const verbOf = (name: string, noun: string): string =>
  name.startsWith(`${noun} `) ? name.slice(noun.length + 1) : name

/** `[list](#hivemind-node-list)` for `node list`. */
const linkTo = (name: string, noun: string): string => `[${verbOf(name, noun)}](${anchorOf(name)})`

type Option = readonly [name: string, row: OptionTable[string]]

function optionItem([name, row]: Option): Item {
  const short = row.short === undefined ? '' : `\`-${row.short}\` `
  const value = row.kind === 'flag' ? '' : ` ${row.value ?? 'VALUE'}`
  const byDefault = row.default === undefined ? '' : ` (default \`${row.default}\`)`
  return { name: `--${name}`, text: `${short}\`--${name}${value}\`${byDefault}: ${markCode(aboutOption(row))}` }
}

const optionItems = (options: OptionTable): Item[] => Object.entries(options).map(optionItem)

const operandItems = ({ operands }: AnyCommand): Item[] =>
  operands.map(({ name, about }) => ({ name, text: `\`${name}\`: ${markCode(about)}` }))

const list = (items: readonly Item[]): string => items.map(({ text }) => `- ${text}`).join('\n')

const SHARED_OPTION_USES_MIN = 5
const SHARED_OPERAND_USES_MIN = 3

/** A table of the roles and permissions that the commands of a noun need, if they need any. */
function requirements(noun: string, members: readonly AnyCommand[]): string[] {
  const notes = [...new Set(members.flatMap(roleNote))].sort()
  const rows = notes.map(note => {
    const verbs = members.filter(command => roleNote(command).includes(note)).map(({ name }) => verbOf(name, noun))
    const subject = verbs.length === members.length ? 'each' : verbs.map(verb => `\`${verb}\``).join(', ')
    return [subject, note.replace(/hivemind .*/, '`$&`.')]
  })
  return rows.length === 0 ? [] : [table('command | requirement', rows)]
}

interface PageOptions {
  /** The options of the section "Shared options". */
  readonly shared: readonly Item[]
  /** The other options, by command. */
  readonly optionLists: ReadonlyMap<string, readonly Item[]>
}

function nounSection(noun: string, members: readonly AnyCommand[], { shared, optionLists }: PageOptions): string[] {
  const operands = commonItems(members.flatMap(operandItems), SHARED_OPERAND_USES_MIN)
  return [
    `## ${noun}`,
    aboutOf(noun, members),
    ...requirements(noun, members),
    ...(operands.length === 0 ? [] : ['Arguments, unless a command says otherwise:', list(operands)]),
    ...members.map(command =>
      commandSection(command, shared, [
        ...without(operandItems(command), operands),
        ...(optionLists.get(command.name) ?? [])
      ])
    )
  ]
}

function commandSection(command: AnyCommand, shared: readonly Item[], items: readonly Item[]): string {
  const sharedNames = optionItems(command.options)
    .filter(item => shared.some(({ text }) => text === item.text))
    .map(({ name }) => `\`${name}\``)
    .join(', ')
  return [
    `### hivemind ${command.name}`,
    command.about,
    `\`${usageOf(command)}\`${sharedNames === '' ? '' : ` ([shared](#shared-options): ${sharedNames})`}`,
    ...(command.details === undefined ? [] : [markCode(command.details)]),
    ...(items.length === 0 ? [] : [list(items)]),
    `\`\`\`sh\n${command.examples.join('\n')}\n\`\`\``
  ].join('\n\n')
}

const liteSection = (): string =>
  [
    '## hivemind-lite',
    'Fast, read-only access for everyone and for monitoring. It cannot change anything, works without a quorum, and ' +
      'prints the age of its data.',
    table('command | purpose', Object.entries(LITE_COMMANDS)),
    list(optionItems(liteOptions)),
    '`health` exits like a monitoring plugin: 0 ok, 1 warning, 2 critical, 3 unknown. The other commands use the exit ' +
      'codes above.'
  ].join('\n\n')

if (import.meta.main) process.stdout.write(await cliPage())
