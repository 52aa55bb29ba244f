/** The report of a shadow as text, which both `shadow report` and `apply --shadow` show. Pure. */
import { warningLine } from '@hivemind/base'
import type { ShadowReport, ShadowTimes } from '@hivemind/contracts'
import { paint, printable, type Style } from '../terminal/style.ts'
import { renderTable } from '../terminal/table.ts'
import { warningOf } from '../warning-types.ts'

const COLOURS = { same: 'green', different: 'red', 'too little traffic': 'yellow' } as const
const NOISE_SHOWN = 8

const timesRow = (side: string, times: ShadowTimes | undefined): ReadonlyArray<readonly string[]> =>
  times === undefined ? [] : [[side, ...[times.medianMs, times.p90Ms, times.p99Ms].map(ms => `${ms} ms`)]]

function countLines(report: ShadowReport): readonly string[] {
  const { compared, dropped, waiting, writes, lostWrites, skippedWrites, healthChecks, unjudged, extraRequests } =
    report
  const by = report.balancers.length === 0 ? '' : ` by ${report.balancers.join(', ')}`
  const ofWrites = writes + lostWrites === 0 ? '' : `; the candidate got ${writes} writes and missed ${lostWrites}`
  return [
    `${compared} answers compared${by}, ${dropped} copies dropped${ofWrites}`,
    waiting > 0 && `${waiting} copies are waiting`,
    skippedWrites > 0 && `${skippedWrites} writes were skipped, because the target is not isolated`,
    healthChecks > 0 && `${healthChecks} health checks are not counted`,
    unjudged > 0 && `${unjudged} answers could not be evaluated`,
    extraRequests > 0 && `the old instances got ${extraRequests} extra requests`
  ].filter(line => line !== false)
}

/** The text ends with the verdict, without a newline. */
export function shadowReportText(report: ShadowReport, style: Style): string {
  const { verdict, reason, differences, noise, times, behind, problems, paths, unjudgedFields, slowerPaths } = report
  const table = (titles: readonly string[], rows: ReadonlyArray<ReadonlyArray<string | number>>): string =>
    rows.length === 0 ? '' : renderTable({ columns: titles.map(title => ({ title })), rows, empty: '' }, style)
  const notes = [
    ...countLines(report),
    ...(noise.length === 0
      ? []
      : [`noise: ${noise.slice(0, NOISE_SHOWN).join(', ')}${noise.length > NOISE_SHOWN ? ', ...' : ''}`]),
    ...(behind.length === 0 ? [] : [`not following yet: ${behind.join(', ')}`]),
    ...problems,
    ...slowerPaths.map(path =>
      warningLine(warningOf('slower-candidate', `the candidate takes more than twice as long for ${path}`))
    )
  ]
  return [
    table(
      ['PATH', 'FIELD', 'ANSWERS', 'REPEATABLE', 'NOISE', 'JUDGED'],
      differences.map(row => [row.path, row.field, row.differing, row.confirmed, row.noise, row.judgement])
    ),
    table(
      ['PATH', 'NOT JUDGED', 'ANSWERS'],
      unjudgedFields.map(row => [row.path, row.field, row.unjudged])
    ),
    table(
      ['PATH', 'REQUESTS', 'COMPARED'],
      paths.map(row => [row.path, row.requests, row.compared])
    ),
    table(['TIME', 'MEDIAN', 'P90', 'P99'], [...timesRow('old', times.old), ...timesRow('candidate', times.candidate)]),
    notes.map(printable).join('\n'),
    `verdict: ${paint(style, COLOURS[verdict], verdict)}: ${printable(reason)}`
  ]
    .filter(part => part !== '')
    .join('\n\n')
}
