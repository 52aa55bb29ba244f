/** The commands and options of `hivemind-lite`, and its help. */
import type { OptionTable } from '@hivemind/command'
import type { LiteQuery } from '@hivemind/command/clients'
import { LITE_QUERIES } from '../generated/lite-queries.ts'
import { columns, optionRows } from '../terminal/help-layout.ts'

export const LITE_COMMANDS = {
  status: 'Show a summary of the cluster. This is the default.',
  nodes: 'List the nodes, their state and their roles.',
  services: 'List the instances of services, and their health.',
  log: 'Show the latest log entries. Use -f to follow.',
  consumers: 'List the consumers of roles, with their position and lag.',
  ...Object.fromEntries(LITE_QUERIES.map(({ name, about }) => [name, about])),
  health: 'Print one line for monitoring. Exit code 0 ok, 1 warning, 2 critical, 3 unknown.',
  'who-leads': 'Print the name of the leader. Exit code 7 if there is none.',
  version: 'Show the versions of hivemind-lite and the agent.'
} as const

/** The name of a command of the core, or the query of a role. */
export type LiteCommand = keyof typeof LITE_COMMANDS | LiteQuery

export const liteOptions = {
  'data-dir': { kind: 'text', value: 'DIR', about: 'Data directory of the agent [HIVEMIND_DATA_DIR].' },
  addr: { kind: 'text', value: 'ADDR', about: 'API address of the agent [HIVEMIND_ADDR].' },
  context: {
    kind: 'text',
    value: 'NAME',
    about: 'Remote cluster, as named with "hivemind context add" [HIVEMIND_CONTEXT].'
  },
  peer: { kind: 'text', value: 'ADDR', about: 'Same as --addr.' },
  output: {
    kind: 'text',
    short: 'o',
    value: 'FORMAT',
    choices: ['table', 'json', 'ndjson'],
    about: 'Output format: table, json or ndjson [HIVEMIND_OUTPUT].'
  },
  json: { kind: 'flag', about: 'Same as -o json.' },
  watch: { kind: 'flag', short: 'w', about: 'Keep running and show changes.' },
  changes: { kind: 'flag', about: 'nodes, services: keep running, and print one line for each change.' },
  follow: { kind: 'flag', short: 'f', about: 'log: keep running and show new entries.' },
  number: { kind: 'count', short: 'n', value: 'N', default: '20', about: 'log: number of entries.' },
  timeout: { kind: 'duration', value: 'TIME', default: '3s', about: 'Timeout for each request.' },
  'no-color': { kind: 'flag', about: 'Disable colors [NO_COLOR].' },
  ascii: { kind: 'flag', about: 'Use ASCII characters only.' },
  help: { kind: 'flag', short: 'h', about: 'Show this help.' },
  version: { kind: 'flag', about: 'Show the version.' }
} as const satisfies OptionTable

export const liteHelp = (): string =>
  [
    'hivemind-lite [command] [options]\n\nShow the cluster through the agent of this node. This program cannot change ' +
      'anything, works without a quorum,\nand prints the age of its data. ' +
      'Every account can use status, nodes, services, health and who-leads.',
    `Commands:\n${columns(Object.entries(LITE_COMMANDS))}`,
    `Options:\n${columns(optionRows(liteOptions))}`,
    'Examples:\n  hivemind-lite\n  hivemind-lite nodes -w\n  hivemind-lite services --changes -o ndjson\n' +
      '  hivemind-lite log -f\n  hivemind-lite dns web.service ' +
      'SRV\n  hivemind-lite health || page-somebody\n'
  ].join('\n\n')
