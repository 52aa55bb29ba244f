/** Tasks as text. */
import type { LedgerRow, TargetState, Task } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { ageText, fields, type Paint, printable, renderTable, type Style } from '@hivemind/command/output'

const COLOURS: Readonly<Record<TargetState | Task['state'], Paint | null>> = {
  open: 'yellow', waiting: 'dim', begun: 'yellow', done: 'green', failed: 'red', gone: 'red', cancelled: 'dim'
}

/** `12/20 done, 1 failed`. */
export function countsText ({ targets }: Pick<Task, 'targets'>): string {
  const all = Object.values(targets).reduce((sum, count) => sum + count, 0)
  const others = (['begun', 'failed', 'gone', 'cancelled'] as const).filter(state => targets[state] > 0)
    .map(state => `${targets[state]} ${state}`)
  return [`${targets.done}/${all} done`, ...others].join(', ')
}

/** The exit code for the result of a task. */
export function exitOf ({ state, targets }: Pick<Task, 'state' | 'targets'>): ExitCode {
  if (state === 'done' || state === 'open') return EXIT.ok
  return targets.done > 0 ? EXIT.partial : EXIT.failure
}

export const tasksTable = (tasks: readonly Task[], style: Style, empty: string): string => renderTable({
  columns: [
    { title: 'TASK' }, { title: 'STATE' }, { title: 'ACTION' }, { title: 'QUEUE' }, { title: 'TARGETS' },
    { title: 'ADDED' }, { title: 'WAITS FOR', cut: true }
  ],
  rows: tasks.map(task => [
    task.id, { text: task.state, paint: COLOURS[task.state] }, `${task.role} ${task.action}`, task.queue || '-',
    countsText(task), ageText(style, task.addedAt), task.waitsFor || '-'
  ]),
  empty
}, style)

export const ledgerTable = (rows: readonly LedgerRow[], style: Style, first: 'task' | 'target'): string => renderTable({
  columns: [
    { title: first.toUpperCase() }, { title: 'STATE' }, { title: 'ATTEMPT', right: true }, { title: 'BY' },
    { title: 'CHANGED' }, { title: 'RESULT', cut: true }
  ],
  rows: rows.map(row => [
    row[first], { text: stateText(row), paint: COLOURS[row.state] }, row.attempt, row.by || '-', ageText(style, row.at),
    row.problem === '' ? row.result === null ? '-' : JSON.stringify(row.result) : row.problem
  ]),
  empty: 'no tasks'
}, style)

const stateText = ({ state, reachable }: LedgerRow): string =>
  (state === 'waiting' || state === 'begun') && !reachable ? `${state}, on rejoin` : state

export function taskText (style: Style, task: Task & { readonly ledger: readonly LedgerRow[] }): string {
  const head = fields(style, [
    ['task', task.id],
    ['action', `${task.role} ${task.action}`],
    ['input', printable(JSON.stringify(task.input))],
    ['state', `${task.state}: ${countsText(task)}`],
    ...task.waitsFor === '' ? [] : [['waits for', printable(task.waitsFor)] as const],
    ['queue', task.queue === '' ? '-' : `${task.queue}${task.holds ? ', blocked if this task fails' : ''}`],
    ['tries', String(task.triesMax)],
    ['added', `${ageText(style, task.addedAt)} by ${printable(task.actor)}, index ${task.addedIndex}`],
    ...task.cause === '' ? [] : [['cause', printable(task.cause)] as const],
    ...task.endedAt === null ? [] : [['completed', `${ageText(style, task.endedAt)}, index ` +
      `${task.endedIndex}`] as const]
  ])
  return `${head}\n\n${ledgerTable(task.ledger, style, 'target')}`
}
