/** What `process` and `node` share: they change the desired state of a process, wait for it, and show processes. */
import type { Process, ProcessState, ProcessWritten, Written } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause } from '@hivemind/command'
import { parsePairs } from '@hivemind/command/input'
import {
  ageText,
  dryRunOption,
  type Envelope,
  emptyText,
  fields,
  formatDuration,
  logPositionText,
  type Paint,
  paint,
  printable,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  type Style
} from '@hivemind/command/output'

export const waitOptions = {
  wait: { kind: 'duration', value: 'TIME', default: '30s', about: 'Maximum time to wait.' },
  detach: { kind: 'flag', about: 'Return without waiting.' }
} as const

/** Options of `process start`, `stop` and `restart`. */
export const stateOptions = { 'dry-run': dryRunOption, ...waitOptions, reason: reasonOption } as const

export interface StateOptions {
  readonly 'dry-run': boolean
  readonly wait: number
  readonly detach: boolean
  readonly reason: string | undefined
}

export const processOperand = { name: 'NAME', about: 'Name or ID of a process.' } as const

const POLL_MS = 150

export const settingsOf = (given: readonly string[] = []): Record<string, string> =>
  parsePairs(
    '--set',
    given.map(text => text.trimStart()).filter(text => text !== '')
  )

/** `index 812  term 3 ...`, or a note about the dry run. */
export const processPositionText = (style: Style, location: Written | null): string =>
  location === null ? '(dry run: nothing was changed)' : logPositionText(style, location)

/** Show the result of a change to a process. */
export function showProcessWritten(
  { output }: Context,
  reply: Envelope & { readonly item: ProcessWritten },
  sentence: string
): void {
  output.show(resultOf(reply, style => `${sentence}\n${processPositionText(style, reply.item.place)}`))
}

/**
 * Change the desired state of a process and, unless `--detach` is set, wait for it.
 *
 * @param verb - for the output, such as `starting`
 */
export async function changeProcessState(
  context: Context,
  name: string,
  wanted: 'online' | 'offline' | 'restarted',
  verb: string,
  options: StateOptions
): Promise<ExitCode> {
  const { wait, detach, reason, 'dry-run': dryRun } = options
  const client = await context.client()
  const reply = await client.call('process-want', { params: { name }, body: { wanted, dryRun, ...reasonOf(reason) } })
  const {
    process: { id, name: called }
  } = reply.item
  showProcessWritten(context, reply, `${verb} ${called}`)
  return detach || dryRun ? EXIT.ok : await waitForProcesses(context, [id], wait)
}

/**
 * Wait until processes reach their desired state or fail.
 *
 * @returns 1 when one failed, else 0
 * @throws {HivemindError} HIVE_CLI_WAIT_OVER, HIVE_CLI_INTERRUPTED
 */
export async function waitForProcesses(context: Context, ids: readonly string[], waitMs: number): Promise<ExitCode> {
  const {
    progress,
    io: { stop }
  } = context
  const client = await context.client()
  const end = performance.now() + waitMs
  let failed = 0
  for (const id of ids) {
    for (;;) {
      const { item } = await client.call('process-show', { params: { name: id } })
      if (hasSettled(item)) {
        if (item.state === 'FAILED') failed++
        const problem = item.problem === '' ? '' : `: ${item.problem}`
        const done = `${item.name} is ${item.state}${problem}`
        if (item.state === 'FAILED') progress.failed(done)
        else progress.done(done)
        break
      }
      progress.step(`${item.name} is ${item.state}${item.problem === '' ? '' : ` (${item.problem})`}`)
      await pause(POLL_MS, stop)
      throwIfOver(stop, item, end)
    }
  }
  return failed === 0 ? EXIT.ok : EXIT.failure
}

/** Whether it has its desired state, or has failed. */
export const hasSettled = ({ settled, state, managed, wanted }: Process): boolean => {
  if (!settled) return false
  if (!managed) return state !== 'UNKNOWN'
  return state === 'FAILED' || state === (wanted === 'online' ? 'ONLINE' : 'OFFLINE')
}

function throwIfOver(stop: AbortSignal, { name, state }: Process, end: number): void {
  const hint = `Check it with: hivemind process show ${name}`
  if (stop.aborted) throw new HivemindError(errorOf('HIVE_CLI_INTERRUPTED', `stopped waiting for ${name}`, { hint }))
  if (performance.now() >= end)
    throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', `${name} is still ${state}`, { hint }))
}

const COLOURS: Readonly<Record<ProcessState, Paint | null>> = {
  STARTING: 'yellow',
  ONLINE: 'green',
  STOPPING: 'yellow',
  OFFLINE: 'dim',
  FAILED: 'red',
  UNKNOWN: 'dim'
}

/** The state; while it is UNKNOWN, with the last known one. */
export function stateCell({ state, last }: Pick<Process, 'state' | 'last'>): { text: string; paint: Paint | null } {
  const text = state === 'UNKNOWN' && last !== 'UNKNOWN' ? `UNKNOWN, was ${last}` : state
  return { text, paint: COLOURS[state] }
}

const portsText = ({ endpoints }: Process): string =>
  endpoints.map(({ name, port }) => `${name}:${port}`).join(',') || '-'

const templateNote = ({ templateState = 'current' }: Process): string =>
  templateState === 'current' ? '' : `template ${templateState}`

export const processTable = (
  processes: readonly Process[],
  style: Style,
  filters: Readonly<Record<string, unknown>> = {}
): string =>
  renderTable(
    {
      columns: [
        { title: 'NAME' },
        { title: 'NODE' },
        { title: 'ROLE' },
        { title: 'MANAGED' },
        { title: 'DESIRED' },
        { title: 'STATE' },
        { title: 'SINCE' },
        { title: 'PID', right: true },
        { title: 'PORTS' },
        { title: 'RESTARTS', right: true },
        { title: 'PROBLEM', cut: true }
      ],
      rows: processes.map(process => [
        process.name,
        process.node || '-',
        process.role,
        process.managed ? 'yes' : 'no',
        process.wanted,
        stateCell(process),
        ageText(style, process.since),
        process.pid ?? '-',
        portsText(process),
        process.restarts ?? '-',
        [process.problem, templateNote(process)].filter(text => text !== '').join('; ') || '-'
      ]),
      empty: emptyText('no processes', filters, 'add some with: hivemind process add ROLE')
    },
    style
  )

const templateAdvice = ({ name, role, templateState = 'current' }: Process): string =>
  ({
    current: '',
    outdated: `outdated; run: hivemind process update ${name}`,
    removed: `removed: role ${role} is disabled, or no longer defines this process`
  })[templateState]

export function processText(style: Style, process: Process): string {
  const { name, id, node, role, template, instance, managed, wanted, ends, problem, command } = process
  const state = stateCell(process)
  const advice = templateAdvice(process)
  const since = process.since === null ? '' : ` since ${ageText(style, process.since)}`
  const {
    stop: { signal, ms, kills },
    user,
    version
  } = process
  return fields(style, [
    ['name', name],
    ['id', id || '-'],
    ['node', node || '- (removed)'],
    ['created from', `role ${role}, template ${template}, instance ${instance}`],
    ...(advice === '' ? [] : [['template', advice] as const]),
    ['desired', managed ? wanted : 'not managed: hivemind only monitors it'],
    ['state', paint(style, state.paint, state.text) + since + (process.settled ? '' : ', changing')],
    ['pid', process.pid ?? '-'],
    ...(problem === '' ? [] : [['problem', printable(problem)] as const]),
    ...(ends === 0 ? [] : [['exits', `${ends} in a row`] as const]),
    ...(process.restarts ? [['restarts', process.restarts] as const] : []),
    ['ports', portsText(process)],
    ...(managed
      ? [
          ['command', printable(command.join(' '))] as const,
          ...(user === null ? [] : [['runs as', user] as const]),
          ['stop signal', `${signal}, ${kills ? 'SIGKILL' : 'FAILED'} after ${formatDuration(ms)}`] as const
        ]
      : []),
    ['keys', process.keys.join(', ') || '-'],
    ['version', `${version}, ${ageText(style, process.changedAt)}, index ${process.changedIndex}`]
  ])
}
