/**
 * Writes and reads the generated part of scripts/mutants/results.md, which lies between two marks.
 *
 * Pure.
 */

import { BUG_CLASSES } from './bug-classes.ts'
import type { Mutant } from './mutant.ts'
import { KINDS, type Kind } from './test-kinds.ts'
import { isFound, type MutantResult, type Verdict } from './test-run.ts'

export const PAGE = 'scripts/mutants/results.md'
const BEGIN = '<!-- generated from scripts/mutants -->'
const END = '<!-- end -->'
const HEAD = '| bug id | class | what the code does | text | unit | property | simulation |'
const RULE = '|---|---|---|---|---|---|---|'
const NOT_RUN = '?'

type Cells = Readonly<Record<Kind, string>>

function cell(verdict: Verdict): string {
  switch (verdict.type) {
    case 'found':
      return verdict.seeds === 0 ? 'yes' : `${verdict.by} ${verdict.seeds}`
    case 'missed':
      return verdict.seeds === 0 ? 'no' : `no (${verdict.seeds})`
    case 'none':
      return '–'
    case 'skipped':
      return NOT_RUN
  }
}

export const cellsOf = ({ verdicts }: MutantResult): Cells =>
  Object.fromEntries(KINDS.map(kind => [kind, cell(verdicts[kind])])) as Record<Kind, string>

const line = ({ id, rows, bug }: Mutant, cells: Cells | undefined): string =>
  `| \`${id}\` | ${rows.join(' ')} | ${bug} | ${KINDS.map(kind => cells?.[kind] ?? NOT_RUN).join(' | ')} |`

/** Whether any kind of test found the bug. */
const finds = (cells: Cells): boolean => KINDS.some(kind => /^(yes|\w+ \d)/.test(cells[kind]))

/** The rows of the table on the page, by mutant. */
export function readPage(page: string): ReadonlyMap<string, Cells> {
  const rows = new Map<string, Cells>()
  for (const [, id = '', cells = ''] of page.matchAll(/^\| `([a-z0-9-]+)` \| [^|]* \| [^|]* \|(.*)\|$/gm)) {
    const [text = '', unit = '', property = '', simulation = ''] = cells.split('|').map(one => one.trim())
    rows.set(id, { text, unit, property, simulation })
  }
  return rows
}

/** Mutants that are missing on a page, or that no test finds. */
export function undetected(page: string, mutants: readonly Mutant[]): string[] {
  const rows = readPage(page)
  return mutants
    .filter(({ id }) => {
      const cells = rows.get(id)
      return cells === undefined || !finds(cells)
    })
    .map(({ id }) => id)
}

/** The page with these results in its table; kinds of tests that did not run keep their cells. */
export function updatePage(page: string, mutants: readonly Mutant[], results: readonly MutantResult[]): string {
  const rows = new Map(readPage(page))
  for (const one of results) rows.set(one.mutant.id, over(rows.get(one.mutant.id), cellsOf(one)))
  const lines = mutants.map(mutant => line(mutant, rows.get(mutant.id)))
  const classes = Object.entries(BUG_CLASSES).map(([name, about]) => `| ${name} | ${about} |`)
  const part = [
    BEGIN,
    '',
    '## Results',
    '',
    summary(mutants, rows),
    '',
    HEAD,
    RULE,
    ...lines,
    '',
    '## Classes',
    '',
    '| class | what goes wrong |',
    '|---|---|',
    ...classes,
    '',
    END
  ].join('\n')
  const [before, rest = ''] = page.split(BEGIN)
  const after = rest.split(END)[1] ?? '\n'
  return `${before ?? ''}${part}${after}`
}

const over = (before: Cells | undefined, cells: Cells): Cells =>
  Object.fromEntries(
    KINDS.map(kind => [kind, cells[kind] === NOT_RUN ? (before?.[kind] ?? NOT_RUN) : cells[kind]])
  ) as Record<Kind, string>

function summary(mutants: readonly Mutant[], rows: ReadonlyMap<string, Cells>): string {
  const cells = mutants.flatMap(({ id }) => rows.get(id) ?? [])
  const by = (kind: Kind): number => cells.filter(one => /^(yes|\w+ \d)/.test(one[kind])).length
  const reached = cells.filter(({ simulation }) => /^(raft|kernel|tasks|no)/.test(simulation)).length
  const seeds = cells
    .flatMap(({ simulation }) => /^(?:raft|kernel|tasks) (\d+)/.exec(simulation)?.[1] ?? [])
    .map(Number)
    .sort((one, other) => one - other)
  const rowsPlanted = new Set(mutants.flatMap(mutant => mutant.rows)).size
  return [
    `${mutants.length} bugs are planted, from ${rowsPlanted} of ${Object.keys(BUG_CLASSES).length} classes; ` +
      `${cells.filter(finds).length} are found.`,
    `Text tests find ${by('text')}, unit tests ${by('unit')}, property tests ${by('property')}.`,
    `Simulations cover ${reached} and find ${by('simulation')} of them, ` +
      `half of these within ${seeds[Math.floor((seeds.length - 1) / 2)] ?? 0} seeds, all within ${seeds.at(-1) ?? 0}.`
  ].join('\n')
}

/** A result as a line for the terminal. */
export function resultText(one: MutantResult): string {
  const cells = cellsOf(one)
  const what = KINDS.map(kind => `${kind} ${cells[kind]}`).join(', ')
  const by = KINDS.flatMap(kind => {
    const verdict = one.verdicts[kind]
    return verdict.type === 'found' && verdict.seeds === 0 ? [verdict.by.split('/').at(-1)] : []
  })
  const found = isFound(one) ? 'found   ' : 'SURVIVED'
  return `${found} ${one.mutant.id}: ${what} (${[...by, `${(one.ms / 1_000).toFixed(0)} s`].join(', ')})`
}
