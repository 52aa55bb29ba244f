/** `hivemind debug log-level` and `debug trace`. */
import type { Args, DebugSettings } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Context, defineCommand, usageError, type Values } from '@hivemind/command'
import { ageText, fields, printable, reasonOf, resultOf, type Style } from '@hivemind/command/output'

const LEVELS = ['trace', 'debug', 'info', 'warn', 'error', 'reset'] as const
const FOR_MS = { standard: 3_600_000, max: 7 * 24 * 3_600_000 } as const

const options = {
  for: {
    kind: 'duration', value: 'TIME',
    about: 'End the change after TIME: 1h by default, at most 7d. With 0s it lasts until the agent stops.'
  },
  on: { kind: 'text', value: 'NODE', about: 'The node whose agent is meant. The default is this one.' },
  reason: { kind: 'text', value: 'TEXT', about: 'Reason, recorded in the audit log of that node.' }
} as const

const RIGHTS = 'It needs no quorum. A change needs an admin; for another node, also a voter or a token.'

export const debugLogLevel = defineCommand({
  name: 'debug log-level',
  about: 'Show or change the log level of a running agent.',
  details: `The level of agent.json applies again after --for, after reset, and when the agent restarts. ${RIGHTS}`,
  examples: [
    'hivemind debug log-level debug --for 10m', 'hivemind debug log-level reset --on b', 'hivemind debug log-level'
  ],
  operands: [{ name: 'LEVEL', optional: true, about: `One of ${LEVELS.join(', ')}. Without it, show the level.` }],
  options,
  async run ({ operands: [word], options }, context) {
    const logLevel = wordOf(word, LEVELS)
    return await showOrChange(context, options, logLevel && { logLevel }, logLevel !== 'reset')
  }
})

export const debugTrace = defineCommand({
  name: 'debug trace',
  about: 'Show or switch the Raft trace of a running agent.',
  details: 'The agent writes each Raft state transition to trace.ndjson in its data directory, or to the file of ' +
    'agent run --trace, beginning with the present state (docs/internals/checking.md). It keeps two files of 64 MiB, and ends ' +
    `the trace when the disk has less than 256 MiB free. Only voters and learners have anything to trace. ${RIGHTS}`,
  examples: ['hivemind debug trace on --for 10m', 'hivemind debug trace off --on b', 'hivemind debug trace'],
  operands: [{ name: 'STATE', optional: true, about: 'on or off. Without it, show the state.' }],
  options,
  async run ({ operands: [word], options }, context) {
    const state = wordOf(word, ['on', 'off'])
    return await showOrChange(context, options, state && { trace: state === 'on' }, state === 'on')
  }
})

function wordOf <const Word extends string> (given: string | undefined, words: readonly Word[]): Word | undefined {
  const found = words.find(word => word === given?.toLowerCase())
  if (given === undefined || found !== undefined) return found
  throw usageError(`unknown argument "${printable(given)}"`, `Use one of: ${words.join(', ')}.`)
}

/** @param lasts - whether the change can end by itself */
async function showOrChange (
  context: Context,
  { for: forMs, on, reason }: Values<typeof options>,
  change: Args<'debug-set'>['body'],
  lasts: boolean
): Promise<ExitCode> {
  if (forMs !== undefined && (change === undefined || !lasts))
    throw usageError('--for needs a level, or "on"', 'For example: hivemind debug trace on --for 10m.')
  if ((forMs ?? 0) > FOR_MS.max) throw usageError('--for is longer than 7d', 'Use --for 0s for no limit.')
  const client = await context.client()
  const node = on === undefined ? {} : { node: on }
  const reply = change === undefined
    ? await client.call('debug-show', { query: node })
    : await client.call('debug-set', {
      body: { ...change, ...node, forMs: Math.ceil(forMs ?? FOR_MS.standard), ...reasonOf(reason) }
    })
  context.output.show(resultOf(reply, style => settingsText(style, reply.item)))
  return EXIT.ok
}

function settingsText (style: Style, { node, log, trace }: DebugSettings): string {
  const end = (until: string | null): string => until === null
    ? 'until the agent stops'
    : `${style.width === null ? 'until' : 'ends'} ${ageText(style, until)}`
  const idle = trace.inRaft ? '' : '; nothing is written while this node is no voter or learner'
  const ended = trace.problem === '' ? '' : `; it ended early: ${trace.problem}`
  const rows = [
    ['node', node],
    ['log level', log.level === log.configured ? log.level : `${log.level}, ${end(log.until)}; then ${log.configured}`],
    ['trace', trace.on ? `on, ${end(trace.until)}${idle}` : `off${ended}`],
    ['trace file', trace.file]
  ] as const
  return fields(style, rows.map(([name, text]) => [name, printable(text)]))
}
