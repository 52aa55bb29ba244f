/** Roles as text. */
import type { Role, RoleHere, RoleNode } from '@hivemind/api'
import { formatSize } from '@hivemind/base'
import {
  ageText,
  fields,
  formatDuration,
  type Paint,
  paint,
  printable,
  renderTable,
  type Style
} from '@hivemind/command/output'
import type { RoleTestResult } from './tool.ts'

/** Consecutive crashes that count as a crash loop. */
const CRASH_LOOP = 3

const COLOURS: Readonly<Record<RoleHere['state'], Paint | null>> = {
  starting: 'yellow',
  working: 'yellow',
  ready: 'green',
  failing: 'red',
  waiting: 'red',
  suspended: 'yellow',
  stopping: 'yellow',
  refused: 'red'
}

const holdersText = ({ holders }: Pick<Role, 'holders'>): string =>
  holders === 0 ? 'every' : holders === 1 ? 'one' : String(holders)

/** The state of the role on the agent's node. */
function hereText(here: RoleHere | null): { readonly text: string; readonly paint: Paint | null } {
  if (here === null) return { text: '-', paint: 'dim' }
  const looping = here.crashes >= CRASH_LOOP ? `crash loop, ${here.crashes} times` : null
  return { text: looping ?? here.state, paint: looping === null ? COLOURS[here.state] : 'red' }
}

/** `2/3`: current and desired number of holders. */
const countText = ({ holdingCount, holders }: Role): string =>
  holders === 0 ? String(holdingCount) : `${holdingCount}/${holders}`

const placementText = ({ members, selector }: Role): string =>
  selector === null ? members.join(', ') || 'all nodes' : [`nodes with ${selector}`, ...members].join(', ')

/** @param on - the node that `here` is about, if it is another one */
export function roleText(style: Style, role: Role, on?: string): string {
  const { source, performs, requires, unmet, config } = role
  return fields(style, [
    ['name', `${role.name} ${role.version}`],
    ['source', printable(sourceText(source))],
    ...codeRows(role),
    ['holders', `${role.holders === 0 ? '' : `${holdersText(role)} of `}${placementText(role)}`],
    ...(role.user === null ? [] : [['runs as', role.user] as const]),
    [
      'held by',
      role.holding.map(one => `${one.name} (fence ${one.fence}${one.reachable ? '' : ', unreachable'})`).join(', ') ||
        '-'
    ],
    ['provides', performs.join(', ') || '-'],
    ['requires', requires.join(', ') || '-'],
    ['unmet', unmet.join(', ') || '-'],
    ...(role.observes.length === 0 ? [] : [['observes', role.observes.join(', ')] as const]),
    [
      'actions',
      role.actions.map(({ name, about }) => (about === '' ? name : `${name} (${printable(about)})`)).join(', ') || '-'
    ],
    ...role.templates.map(({ name, about, multiplicity, opens, managed }, at): readonly [string, string] => [
      at === 0 ? 'processes' : '',
      `${name}: ` +
        `${multiplicity}${managed ? '' : ', not managed'}${opens.length === 0 ? '' : `, opens ${opens.join(', ')}`}` +
        (about === '' ? '' : ` (${printable(about)})`)
    ]),
    ...role.kinds.map(({ name, fields: own, alike }, at): readonly [string, string] => [
      at === 0 ? 'kinds' : '',
      `${name}: ` +
        `${printable(own.join(', ')) || 'any fields'}${alike ? '' : '; the schema differs, see hivemind kind show'}`
    ]),
    ...(role.eventTypes ?? []).map(({ type, needs }, at): readonly [string, string] => [
      at === 0 ? 'declares' : '',
      printable(needs === null ? type : `${type}, needs ${needs}`)
    ]),
    ...(role.consumes ?? []).map(({ name, events }, at): readonly [string, string] => [
      at === 0 ? 'consumes' : '',
      printable(`${name}: ${events.join(', ')}`)
    ]),
    ...(role.warnings ?? []).map(warning => ['warning', `this role ${printable(warning)}`] as const),
    ['degraded', role.degraded === 'stop' ? 'stops without a quorum' : 'continues without a quorum'],
    ['settings', printable(JSON.stringify(config))],
    ['revision', `${role.revision}, ${ageText(style, role.changedAt)}, index ${role.changedIndex}`],
    ...(role.update === null ? [] : [['update', printable(updateText(role.update))] as const]),
    ...hereRows(role.here, on)
  ])
}

const sourceText = ({ type, at, packedFrom }: Role['source']): string =>
  type === 'archive' ? `archive ${at.slice(0, 12)}, packed from ${packedFrom}` : `${type} ${at}`

/** Code that is distributed, and the disk space that it needs. */
function codeRows({ code, previous }: Role): ReadonlyArray<readonly [string, string]> {
  const size = code == null ? '' : code.bytes === 0 ? 'not on this node' : formatSize(code.bytes)
  return [
    ...(code == null
      ? []
      : [['code', `${size}; this node stores ${formatSize(code.storedBytes)} of role code`] as const]),
    ...(previous == null ? [] : [['kept', `version ${previous.version}, for --rollback`] as const])
  ]
}

function updateText({ version, done, left, turn, failed }: NonNullable<Role['update']>): string {
  const where =
    failed === null
      ? turn === null
        ? 'no node is updating'
        : `updating ${turn}`
      : `stopped at ${failed.member}: ${failed.problem}`
  return `to ${version}, ${done} of ${done + left} nodes done; ${where}`
}

function hereRows(here: RoleHere | null, on = 'here'): ReadonlyArray<readonly [string, string]> {
  if (here === null) return [[on, 'not running on this node']]
  const { pid, rssBytes, fence, crashes, lastEnd, againMs, problem, report, words, reconciledIndex } = here
  const held = fence === null ? '' : `, fence ${fence}`
  const process =
    here.asleep === true
      ? `, asleep until it is needed${held}`
      : pid === null
        ? ''
        : `, pid ${pid}, ${formatSize(rssBytes)}${held}`
  return [
    [on, `${hereText(here).text}${process}`],
    ['reconciled', reconciledIndex === 0 ? '-' : `index ${reconciledIndex}`],
    ...(report === '' ? [] : [['report', printable(report)] as const]),
    ...(problem === '' ? [] : [['problem', printable(problem)] as const]),
    ...(crashes === 0 ? [] : [['crashes', `${crashes}; the last: ${printable(lastEnd)}`] as const]),
    ...(crashes > 0 || lastEnd === '' ? [] : [['last exit', printable(lastEnd)] as const]),
    ...(againMs === null ? [] : [['restart in', formatDuration(againMs)] as const]),
    ...words.map((line, at): readonly [string, string] => [at === 0 ? 'last output' : '', printable(line)])
  ]
}

/** One row for the process on each node. */
export const nodesText = (style: Style, nodes: readonly RoleNode[]): readonly string[] =>
  nodes.length === 0
    ? []
    : [
        '',
        renderTable(
          {
            columns: [
              { title: 'NODE' },
              { title: 'STATE' },
              { title: 'PID', right: true },
              { title: 'MEMORY', right: true },
              { title: 'REPORT' }
            ],
            rows: nodes.map(({ node, here, problem }) => [
              node,
              here === null ? '-' : hereText(here),
              here?.asleep === true ? 'asleep' : (here?.pid ?? '-'),
              here === null ? '-' : formatSize(here.rssBytes),
              problem ?? (here?.problem || here?.report || '-')
            ]),
            empty: ''
          },
          style
        )
      ]

export const rolesTable = (roles: readonly Role[], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'ROLE' },
        { title: 'VERSION' },
        { title: 'HOLDERS' },
        { title: 'HELD', right: true },
        { title: 'BY', cut: true },
        { title: 'UNMET' },
        { title: 'HERE' },
        { title: 'REPORT', cut: true }
      ],
      rows: roles.map(role => [
        role.name,
        role.version,
        holdersText(role),
        countText(role),
        role.holding.map(({ name }) => name).join(',') || '-',
        { text: role.unmet.join(',') || '-', paint: role.unmet.length > 0 ? 'red' : null },
        hereText(role.here),
        role.here?.problem || role.here?.report || '-'
      ]),
      empty: 'no roles; create one with: hivemind role scaffold NAME'
    },
    style
  )

/** The table of the checks, and below it each error once, with its stack. */
export function findingsText(result: RoleTestResult, style: Style): string {
  const failures = Map.groupBy(
    result.findings.filter(({ details }) => details),
    ({ details = '' }) => details
  )
  const reports = [...failures].map(([details, [first]]) =>
    [paint(style, 'red', `${printable(first?.check ?? '')}:`), ...details.split('\n').map(printable)].join('\n  ')
  )
  return [findingsTable(result, style), ...reports].join('\n\n')
}

const findingsTable = ({ findings, untested }: RoleTestResult, style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'CHECK' },
        { title: 'SAMPLE', right: true },
        { title: 'RESULT' },
        { title: 'REASON', cut: true }
      ],
      rows: [
        ...findings.map(({ check, sample, ok, reason }) => [
          check,
          sample,
          { text: ok ? 'ok' : 'failed', paint: ok ? 'green' : 'red' } as const,
          reason.replaceAll(/\s*\n\s*/g, ' ') || '-'
        ]),
        ...untested.map(name => [
          `consumer ${name}`,
          '-',
          { text: 'untested', paint: 'yellow' } as const,
          'no sample has an event for it'
        ])
      ],
      empty: 'no checks'
    },
    style
  )
