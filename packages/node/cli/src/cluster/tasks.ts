/** What `task` and `cron` share: the options that describe a task, a long poll for its end, and tasks as text. */
import type { CallArguments, LedgerRow, TargetState, Task, TaskShown } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError, hivemind, shellLine } from '@hivemind/base'
import { type Context, errorOf, pause, type Values } from '@hivemind/command'
import { parseJsonObject, selectorOption } from '@hivemind/command/input'
import {
  ageText,
  type Envelope,
  fields,
  type Paint,
  printable,
  renderTable,
  resultOf,
  type Style
} from '@hivemind/command/output'

export const taskOptions = {
  selector: { ...selectorOption, about: 'Run it only on nodes with these tags.' },
  input: { kind: 'text', short: 'i', value: 'JSON', about: 'Input of the action: a JSON object, or @FILE.' },
  on: {
    kind: 'text',
    value: 'NAMES',
    repeats: ',',
    about: 'Nodes to run on, separated by commas. The default is every node that holds the role.'
  },
  any: { kind: 'flag', about: 'Run it on one node: the holder of the role that runs the fewest tasks.' },
  queue: { kind: 'text', short: 'q', value: 'NAME', about: 'Add the task to this queue.' },
  hold: { kind: 'flag', about: 'If it fails, block its queue until it is retried or cancelled.' },
  tries: {
    kind: 'count',
    value: 'COUNT',
    default: '1',
    minimum: 1,
    about: 'Number of attempts on each target. The pause after a failure doubles from 5 to at most 60 seconds.'
  }
} as const

type TaskRequest = CallArguments<'cron-add'>[0]['body']['task']

export function taskOf(role: string, action: string, options: Values<typeof taskOptions>): TaskRequest {
  const { input, on = '', selector = '', any, queue = '', hold: holds, tries } = options
  const members = on
    .split(',')
    .map(name => name.trim())
    .filter(name => name !== '')
  const given = input === undefined ? {} : { input: parseJsonObject(input) }
  return { role, action, members, selector, any, queue, holds, tries, ...given }
}

/** Timeout of one long poll. */
const LONG_POLL_MS = 20_000
const POLL_MS = 500

/**
 * Wait until a task completes, and show it.
 *
 * @param waitMs - no limit when undefined
 * @throws {HivemindError} HIVE_CLI_WAIT_OVER, HIVE_CLI_INTERRUPTED
 */
export async function waitForTask(context: Context, id: string, waitMs: number | undefined): Promise<ExitCode> {
  const end = performance.now() + (waitMs ?? Number.POSITIVE_INFINITY)
  let open: number | undefined
  for (;;) {
    const reply = await pollTask(context, id, open, end)
    if (reply !== null) {
      const { item } = reply
      if (item.state !== 'open') return showCompleted(context, reply, item)
      open = item.open
      context.progress.step(`${id}: ${countsText(item)}${item.waitsFor === '' ? '' : `; waiting for ${item.waitsFor}`}`)
    }
    throwIfOver(context, id, end)
  }
}

async function pollTask(context: Context, id: string, open: number | undefined, end: number) {
  const {
    globals: { timeout },
    io: { stop }
  } = context
  const left = Math.max(1_100, Math.min(Math.max(timeout, LONG_POLL_MS), end - performance.now() + 1_000))
  try {
    const client = await context.client()
    return await client.call('task-show', { params: { id }, query: { open } }, { deadlineMs: left, signal: stop })
  } catch (error) {
    if (stop.aborted) return null
    if (!(error instanceof HivemindError) || error.details.retry === 'no') throw error
    context.progress.step(`${id}: ${error.message}; retrying`)
    await pause(POLL_MS, stop)
    return null
  }
}

function throwIfOver({ io: { stop } }: Context, id: string, end: number): void {
  const hint =
    `Wait again with: ${shellLine(hivemind`task wait ${id}`)}; ` +
    `or cancel it with: ${shellLine(hivemind`task cancel ${id}`)}`
  if (stop.aborted) throw new HivemindError(errorOf('HIVE_CLI_INTERRUPTED', `stopped waiting for ${id}`, { hint }))
  if (performance.now() >= end)
    throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', `${id} has not completed yet`, { hint }))
}

function showCompleted(context: Context, reply: Envelope, task: TaskShown): ExitCode {
  const { progress, output } = context
  if (task.state === 'done') progress.done(`${task.id}: ${countsText(task)}`)
  else progress.failed(`${task.id} ${task.state}: ${countsText(task)}`)
  output.show(resultOf(reply, style => taskText(style, task)))
  return exitOf(task)
}

const COLOURS: Readonly<Record<TargetState | Task['state'], Paint | null>> = {
  open: 'yellow',
  waiting: 'dim',
  begun: 'yellow',
  done: 'green',
  failed: 'red',
  gone: 'red',
  cancelled: 'dim'
}

/** `12/20 done, 1 failed`. */
function countsText({ targets }: Pick<Task, 'targets'>): string {
  const all = Object.values(targets).reduce((sum, count) => sum + count, 0)
  const others = (['begun', 'failed', 'gone', 'cancelled'] as const)
    .filter(state => targets[state] > 0)
    .map(state => `${targets[state]} ${state}`)
  return [`${targets.done}/${all} done`, ...others].join(', ')
}

/** The exit code for the result of a task. */
function exitOf({ state, targets }: Pick<Task, 'state' | 'targets'>): ExitCode {
  if (state === 'done' || state === 'open') return EXIT.ok
  return targets.done > 0 ? EXIT.partial : EXIT.failure
}

export const taskStateCell = ({ state }: Pick<Task, 'state'>) => ({ text: state, paint: COLOURS[state] })

export const tasksTable = (tasks: readonly Task[], style: Style, empty: string): string =>
  renderTable(
    {
      columns: [
        { title: 'TASK' },
        { title: 'STATE' },
        { title: 'ACTION' },
        { title: 'QUEUE' },
        { title: 'TARGETS' },
        { title: 'ADDED' },
        { title: 'WAITS FOR', cut: true }
      ],
      rows: tasks.map(task => [
        task.id,
        taskStateCell(task),
        `${task.role} ${task.action}`,
        task.queue || '-',
        countsText(task),
        ageText(style, task.addedAt),
        task.waitsFor || '-'
      ]),
      empty
    },
    style
  )

export const ledgerTable = (rows: readonly LedgerRow[], style: Style, first: 'task' | 'target'): string =>
  renderTable(
    {
      columns: [
        { title: first.toUpperCase() },
        { title: 'STATE' },
        { title: 'ATTEMPT', right: true },
        { title: 'BY' },
        { title: 'CHANGED' },
        { title: 'RESULT', cut: true }
      ],
      rows: rows.map(row => [
        row[first],
        { text: stateText(row), paint: COLOURS[row.state] },
        row.attempt,
        row.by || '-',
        ageText(style, row.at),
        row.problem === '' ? (row.result === null ? '-' : JSON.stringify(row.result)) : row.problem
      ]),
      empty: 'no tasks'
    },
    style
  )

const stateText = ({ state, reachable }: LedgerRow): string =>
  (state === 'waiting' || state === 'begun') && !reachable ? `${state}, on rejoin` : state

export function taskText(style: Style, task: Task & { readonly ledger: readonly LedgerRow[] }): string {
  const head = fields(style, [
    ['task', task.id],
    ['action', `${task.role} ${task.action}`],
    ['input', printable(JSON.stringify(task.input))],
    ['state', `${task.state}: ${countsText(task)}`],
    ...(task.waitsFor === '' ? [] : [['waits for', printable(task.waitsFor)] as const]),
    ['queue', task.queue === '' ? '-' : `${task.queue}${task.holds ? ', blocked if this task fails' : ''}`],
    ['tries', String(task.triesMax)],
    ['added', `${ageText(style, task.addedAt)} by ${printable(task.actor)}, index ${task.addedIndex}`],
    ...(task.cause === '' ? [] : [['cause', printable(task.cause)] as const]),
    ...(task.endedAt === null
      ? []
      : [['completed', `${ageText(style, task.endedAt)}, index ` + `${task.endedIndex}`] as const])
  ])
  return `${head}\n\n${ledgerTable(task.ledger, style, 'target')}`
}
