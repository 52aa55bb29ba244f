/** The tables of the benches that run hivemind beside Docker Swarm. */
import type { Footprint } from '../../measure/profiling/footprint.ts'

export const SIDES = ['swarm', 'hivemind'] as const
export type Side = (typeof SIDES)[number]
export type Row = Partial<Record<Side, number>> & { readonly work: string; readonly ratioMax: number | undefined }

/** The ratio of two figures of hivemind, at a large and a small size. */
export interface Growth {
  readonly work: string
  readonly ratio: number
  readonly ratioMax: number
}

/** What was not measured is NaN, which exceeds no limit. */
const ratioOf = ({ hivemind = NaN, swarm = NaN }: Row): number => hivemind / swarm
const cell = (value = NaN, digits = value < 100 ? 1 : 0): string => (Number.isNaN(value) ? '-' : value.toFixed(digits))
const verdict = (ratio: number, limit?: number): string =>
  limit === undefined || Number.isNaN(ratio) ? '-' : `${limit}: ${ratio > limit ? 'not met' : 'met'}`

export const missesLimit = (rows: readonly Row[], growth: Growth): boolean =>
  growth.ratio > growth.ratioMax || rows.some(row => ratioOf(row) > (row.ratioMax ?? Infinity))

export const comparisonTable = (rows: readonly Row[], growth: Growth): string =>
  [
    '| work | Swarm | hivemind | ratio | limit |',
    '|---|---|---|---|---|',
    ...rows.map(
      row =>
        `| ${row.work} | ${cell(row.swarm)} | ${cell(row.hivemind)} | ${cell(ratioOf(row), 2)} | ` +
        `${verdict(ratioOf(row), row.ratioMax)} |`
    ),
    `| ${growth.work} | - | - | ${cell(growth.ratio, 2)} | ${verdict(growth.ratio, growth.ratioMax)} |`
  ].join('\n')

/** @param programs - what the processes of each name have started in so many seconds */
export function processTable(
  title: string,
  footprints: readonly Footprint[],
  programs: ReadonlyMap<string, string[]>,
  seconds: number
): string {
  const lines = footprints.map(({ name, count, mb, cpuPercent, childrenPercent, wakeUpsAMinute }) => {
    const started = [...Map.groupBy(programs.get(name) ?? [], program => program)]
      .map(([program, { length }]) => `${Math.round((length * 60) / seconds)} ${program}`)
      .join(', ')
    const figures = [mb.toFixed(1), cpuPercent.toFixed(2), childrenPercent.toFixed(2), wakeUpsAMinute.toFixed(0)]
    return `| ${[name, count, ...figures, started].join(' | ')} |`
  })
  const head = `| ${title} | processes | MB | CPU % | of that, children | wake-ups a minute | programs a minute |`
  return [head, '|---|---|---|---|---|---|---|', ...lines, ''].join('\n')
}
