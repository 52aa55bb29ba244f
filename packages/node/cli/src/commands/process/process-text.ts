/** Processes as text. */
import type { Process, ProcessState } from '@hivemind/api'
import {
  ageText, emptyText, fields, formatDuration, type Paint, paint, printable, renderTable, type Style
} from '@hivemind/command/output'

const COLOURS: Readonly<Record<ProcessState, Paint | null>> = {
  STARTING: 'yellow', ONLINE: 'green', STOPPING: 'yellow', OFFLINE: 'dim', FAILED: 'red', UNKNOWN: 'dim'
}

/** The state; while it is UNKNOWN, with the last known one. */
export function stateCell ({ state, last }: Pick<Process, 'state' | 'last'>): { text: string, paint: Paint | null } {
  const text = state === 'UNKNOWN' && last !== 'UNKNOWN' ? `UNKNOWN, was ${last}` : state
  return { text, paint: COLOURS[state] }
}

const portsText = ({ endpoints }: Process): string =>
  endpoints.map(({ name, port }) => `${name}:${port}`).join(',') || '-'

export const processTable = (
  processes: readonly Process[], style: Style, filters: Readonly<Record<string, unknown>> = {}
): string => renderTable({
  columns: [
    { title: 'NAME' }, { title: 'NODE' }, { title: 'ROLE' }, { title: 'MANAGED' }, { title: 'DESIRED' },
    { title: 'STATE' }, { title: 'SINCE' }, { title: 'PID', right: true }, { title: 'PORTS' },
    { title: 'PROBLEM', cut: true }
  ],
  rows: processes.map(process => [
    process.name, process.node || '-', process.role, process.managed ? 'yes' : 'no', process.wanted,
    stateCell(process), ageText(style, process.since), process.pid ?? '-', portsText(process), process.problem || '-'
  ]),
  empty: emptyText('no processes', filters, 'add some with: hivemind process add ROLE')
}, style)

export function processText (style: Style, process: Process): string {
  const { name, id, node, role, template, instance, managed, wanted, ends, problem, command } = process
  const state = stateCell(process)
  const since = process.since === null ? '' : ` since ${ageText(style, process.since)}`
  const { stop: { signal, ms, kills }, user, version } = process
  return fields(style, [
    ['name', name],
    ['id', id || '-'],
    ['node', node || '- (removed)'],
    ['created from', `role ${role}, template ${template}, instance ${instance}`],
    ['desired', managed ? wanted : 'not managed: hivemind only watches it'],
    ['state', paint(style, state.paint, state.text) + since + (process.settled ? '' : ', changing')],
    ['pid', process.pid ?? '-'],
    ...problem === '' ? [] : [['problem', printable(problem)] as const],
    ...ends === 0 ? [] : [['exits', `${ends} in a row`] as const],
    ['ports', portsText(process)],
    ...managed
      ? [
          ['command', printable(command.join(' '))] as const,
          ...user === null ? [] : [['runs as', user] as const],
          ['stop signal', `${signal}, ${kills ? 'SIGKILL' : 'FAILED'} after ${formatDuration(ms)}`] as const
        ]
      : [],
    ['keys', process.keys.join(', ') || '-'],
    ['version', `${version}, ${ageText(style, process.changedAt)}, index ${process.changedIndex}`]
  ])
}
