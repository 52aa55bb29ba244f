/** Which rows of a table are shown, and in which order. Pure. */

export type CellValue = string | number | null | undefined

/** The rows that have each word of the filter in one of their cells. */
export function filterRows<Row>(
  rows: readonly Row[],
  text: string,
  cellsOf: (row: Row) => readonly CellValue[]
): readonly Row[] {
  const words = text
    .toLowerCase()
    .split(/\s+/)
    .filter(word => word !== '')
  if (words.length === 0) return rows
  return rows.filter(row => {
    const cells = cellsOf(row)
      .filter(cell => typeof cell === 'string')
      .join('\n')
      .toLowerCase()
    return words.every(word => cells.includes(word))
  })
}

/** `px-2` comes before `px-10`. */
export const compareNames = new Intl.Collator('en', { numeric: true }).compare

/** Rows without a value come last in both directions. */
export function sortRows<Row>(rows: readonly Row[], cellOf: (row: Row) => CellValue, isDescending: boolean): Row[] {
  const sign = isDescending ? -1 : 1
  const keyed = rows.map(row => ({ row, key: cellOf(row) ?? '' }))
  return keyed
    .sort(({ key: one }, { key: other }) => {
      if (one === '' || other === '') return Number(one === '') - Number(other === '')
      const areNumbers = typeof one === 'number' && typeof other === 'number'
      return sign * (areNumbers ? one - other : compareNames(String(one), String(other)))
    })
    .map(({ row }) => row)
}

/** Rows beyond each edge, so that the Tab key finds the next one, which then scrolls into view. */
const MARGIN_ROWS = 8

/** The rows to draw. A list may have become shorter than its scroll position. */
export function visibleRange(
  count: number,
  { topPx, heightPx, rowPx }: Readonly<Record<'topPx' | 'heightPx' | 'rowPx', number>>
): { readonly from: number; readonly to: number } {
  const size = Math.ceil(heightPx / rowPx) + 2 * MARGIN_ROWS
  const from = Math.max(0, Math.min(Math.floor(topPx / rowPx) - MARGIN_ROWS, count - size))
  return { from, to: Math.min(count, from + size) }
}
