/** `hivemind debug`: shows the internals of an agent, switches its logging, and collects a bug report. */
import type { Args, DebugSettings } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Context, defineCommand, usageError, type Values } from '@hivemind/command'
import { ageText, fields, printable, reasonOf, resultOf, type Style, showOrWatch } from '@hivemind/command/output'
import { NEVER_INCLUDED, NODES_MAX } from './bundle-fields.ts'

export const debugState = defineCommand({
  name: 'debug state',
  about: 'Show the internal state of this agent: indexes, hashes, and leaders by term.',
  details:
    'At the same applied index, the state hash and the chain hash are the same on all nodes. If they differ, ' +
    'please report a bug.',
  examples: ['hivemind debug state -o json'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('debug-state')
      const state = reply.item
      return resultOf(reply, style =>
        fields(style, [
          ['agent', `${state.name} ${state.id}`],
          ['cluster', state.cluster ?? '-'],
          ['epoch', state.epoch],
          ['lineage', state.lineage],
          ['raft role', state.standing],
          ['term', state.term],
          ['first index', state.firstIndex],
          ['applied', `${state.appliedIndex} (term ${state.appliedTerm})`],
          ['committed', state.commitIndex],
          ['last', state.lastIndex],
          ['snapshot', state.snapshotIndex],
          ['state hash', state.stateHash],
          ['chain', state.chain === null ? '-' : `${state.chain.index} ${state.chain.hash}`],
          ['voters', state.voters.join(' ')],
          ['learners', state.learners.join(' ') || '-'],
          ['outgoing', state.outgoing.join(' ') || '-'],
          ['events', state.events],
          ['unknown', state.unknownEntries],
          ['sessions', state.sessions],
          ['leaders', state.leaders.map(({ term, leader }) => `${term}:${leader.slice(-6)}`).join(' ') || '-'],
          ['tombstones', state.tombstones.map(({ name, how, index }) => `${name} ${how} at ${index}`).join(', ') || '-']
        ])
      )
    })
  }
})

const LEVELS = ['trace', 'debug', 'info', 'warn', 'error', 'reset'] as const
const FOR_MS = { standard: 3_600_000, max: 7 * 24 * 3_600_000 } as const

const switchOptions = {
  for: {
    kind: 'duration',
    value: 'TIME',
    about: 'Revert the change after TIME: 1h by default, at most 7d. With 0s it lasts until the agent stops.'
  },
  on: { kind: 'text', value: 'NODE', about: 'Target node. The default is this one.' },
  reason: { kind: 'text', value: 'TEXT', about: 'Reason, recorded in the audit log of that node.' }
} as const

const RIGHTS = 'No quorum is needed. Changes require an admin; changing another node also requires a voter or a token.'

export const debugLogLevel = defineCommand({
  name: 'debug log-level',
  about: 'Show or change the log level of a running agent.',
  details: `The level of agent.json applies again after --for, after reset, and when the agent restarts. ${RIGHTS}`,
  examples: [
    'hivemind debug log-level debug --for 10m',
    'hivemind debug log-level reset --on b',
    'hivemind debug log-level'
  ],
  operands: [
    { name: 'LEVEL', optional: true, about: `One of ${LEVELS.join(', ')}. Omit it to show the current level.` }
  ],
  options: switchOptions,
  async run({ operands: [word], options }, context) {
    const logLevel = wordOf(word, LEVELS)
    return await showOrChange(context, options, logLevel && { logLevel }, logLevel !== 'reset')
  }
})

export const debugTrace = defineCommand({
  name: 'debug trace',
  about: 'Show, enable or disable Raft tracing on a running agent.',
  details:
    'The agent writes each Raft state transition to trace.ndjson in its data directory, or to the file of ' +
    'agent run --trace, beginning with the present state (docs/internals/checking.md). It keeps two files of 64 MiB, and ends ' +
    `the trace when the disk has less than 256 MiB free. Only voters and learners have anything to trace. ${RIGHTS}`,
  examples: ['hivemind debug trace on --for 10m', 'hivemind debug trace off --on b', 'hivemind debug trace'],
  operands: [{ name: 'STATE', optional: true, about: 'on or off. Omit it to show the current state.' }],
  options: switchOptions,
  async run({ operands: [word], options }, context) {
    const state = wordOf(word, ['on', 'off'])
    return await showOrChange(context, options, state && { trace: state === 'on' }, state === 'on')
  }
})

function wordOf<const Word extends string>(given: string | undefined, words: readonly Word[]): Word | undefined {
  const found = words.find(word => word === given?.toLowerCase())
  if (given === undefined || found !== undefined) return found
  throw usageError(`unknown argument "${printable(given)}"`, `Use one of: ${words.join(', ')}.`)
}

/** @param lasts - whether the change can end by itself */
async function showOrChange(
  context: Context,
  { for: forMs, on, reason }: Values<typeof switchOptions>,
  change: Args<'debug-set'>['body'],
  lasts: boolean
): Promise<ExitCode> {
  if (forMs !== undefined && (change === undefined || !lasts))
    throw usageError('--for needs a level, or "on"', 'For example: hivemind debug trace on --for 10m.')
  if ((forMs ?? 0) > FOR_MS.max) throw usageError('--for is longer than 7d', 'Use --for 0s for no limit.')
  const client = await context.client(on === undefined ? 'this-agent' : 'cluster')
  const node = on === undefined ? {} : { node: on }
  const reply =
    change === undefined
      ? await client.call('debug-show', { query: node })
      : await client.call('debug-set', {
          body: { ...change, ...node, forMs: Math.ceil(forMs ?? FOR_MS.standard), ...reasonOf(reason) }
        })
  context.output.show(resultOf(reply, style => settingsText(style, reply.item)))
  return EXIT.ok
}

function settingsText(style: Style, { node, log, trace }: DebugSettings): string {
  const end = (until: string | null): string =>
    until === null ? 'until the agent stops' : `${style.width === null ? 'until' : 'ends'} ${ageText(style, until)}`
  const idle = trace.inRaft ? '' : '; nothing is written while this node is neither a voter nor a learner'
  const ended = trace.problem === '' ? '' : `; it ended early: ${trace.problem}`
  const rows = [
    ['node', node],
    ['log level', log.level === log.configured ? log.level : `${log.level}, ${end(log.until)}; then ${log.configured}`],
    ['trace', trace.on ? `on, ${end(trace.until)}${idle}` : `off${ended}`],
    ['trace file', trace.file]
  ] as const
  return fields(
    style,
    rows.map(([name, text]) => [name, printable(text)])
  )
}

export const debugBundle = defineCommand({
  name: 'debug bundle',
  about: 'Create a support bundle for a bug report, without secrets.',
  details:
    'The file is a tar.gz that only you can read. Its manifest.json lists the contents, and what could not be ' +
    'collected; exit code 10 means that the bundle is incomplete. The command works without a quorum and, on a node, ' +
    'even if the agent is down or hangs. The bundle contains names and addresses of nodes, and names of roles, ' +
    `processes and jobs. It never contains: ${NEVER_INCLUDED}.`,
  examples: ['hivemind debug bundle', 'hivemind debug bundle bug.tar.gz --on a,px-09'],
  operands: [
    { name: 'FILE', optional: true, about: 'New file, or - for stdout. The default is hivemind-debug-TIME.tar.gz.' }
  ],
  options: {
    on: {
      kind: 'text',
      value: 'NODES',
      repeats: ',',
      about: `Nodes whose state and log to collect. The default is all, at most ${NODES_MAX}, voters first.`
    }
  },
  async run({ operands: [file], options: { on = '' } }, context) {
    return await (await import('./bundle.ts')).writeBundle(context, file, on)
  }
})
