/** A table that can be sorted and filtered. Of a long one, only the rows in view are drawn. */
import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { countText, numberText } from '../model/format.ts'
import { type CellValue, filterRows, sortRows, visibleRange } from '../model/rows.ts'
import { useParameter } from '../navigation.ts'
import { Icon } from './icon.tsx'

export interface Column<Row> {
  readonly title: string
  /** The value by which the column is sorted and filtered. */
  readonly value: (row: Row) => CellValue
  /** What a cell shows; by default its value. */
  readonly cell?: (row: Row) => ComponentChildren
  /** The column's share of the table's width; 2 by default. */
  readonly weight?: number
  readonly isNumber?: boolean
  /** Left out on a phone. */
  readonly isMinor?: boolean
}

interface TableProps<Row> {
  /** What a row is, in the singular. */
  readonly noun: string
  /** The value of the first column identifies a row, unless `keyOf` is given. */
  readonly columns: ReadonlyArray<Column<Row>>
  readonly rows: readonly Row[]
  readonly keyOf?: (row: Row) => string
  /** Keep the order of `rows` until somebody chooses one. */
  readonly isOrdered?: boolean
  /** What the rows were chosen by. When it changes, the table shows its top again. */
  readonly filter?: string
}

interface Order {
  readonly title: string
  readonly isDescending: boolean
}

/** Up to so many rows are all drawn, and may have several lines. */
const WHOLE_MAX = 60
/** As in displays.css. */
const ROW_PX = 44

const classOf = ({ isNumber, isMinor }: Pick<Column<never>, 'isNumber' | 'isMinor'>): string =>
  `${isNumber ? 'number' : ''} ${isMinor ? 'minor' : ''}`

export function Table<Row>({ noun, columns, rows, keyOf, isOrdered, filter }: TableProps<Row>): JSX.Element {
  const [first] = columns
  const [order, setOrder] = useState<Order>({ title: isOrdered ? '' : (first?.title ?? ''), isDescending: false })
  const [topPx, setTopPx] = useState(0)
  const box = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    if (topPx > 0) box.current?.scrollTo(0, 0)
  }, [filter, order])
  const by = columns.find(({ title }) => title === order.title)
  const sorted = useMemo(() => (by ? sortRows(rows, by.value, order.isDescending) : rows), [rows, order])
  const isLong = rows.length > WHOLE_MAX
  const { from, to } = isLong
    ? visibleRange(rows.length, { topPx, heightPx: innerHeight, rowPx: ROW_PX })
    : { from: 0, to: rows.length }
  return (
    <div ref={box} class={isLong ? 'long' : ''} onScroll={event => setTopPx(event.currentTarget.scrollTop)}>
      <table aria-label={countText(rows.length, noun)} aria-rowcount={rows.length + 1}>
        <Head columns={columns} order={order} onOrder={setOrder} />
        <Gap rows={from} />
        <tbody>
          {sorted.slice(from, to).map((row, at) => (
            <tr key={(keyOf ?? first?.value)?.(row)} aria-rowindex={from + at + 2}>
              {columns.map(column => (
                <Field key={column.title} column={column} row={row} />
              ))}
            </tr>
          ))}
        </tbody>
        <Gap rows={rows.length - to} />
      </table>
    </div>
  )
}

const Gap = ({ rows }: { readonly rows: number }): JSX.Element | null =>
  rows === 0 ? null : (
    <tbody aria-hidden='true'>
      <tr style={{ height: `${rows * ROW_PX}px` }} />
    </tbody>
  )

function Field<Row>({ column, row }: { readonly column: Column<Row>; readonly row: Row }): JSX.Element {
  const value = column.value(row)
  const isText = typeof value === 'string'
  return (
    <td class={classOf(column)} title={isText && value.length > 24 ? value : undefined}>
      {column.cell ? column.cell(row) : isText ? value : numberText(value)}
    </td>
  )
}

interface HeadProps<Row> extends Pick<TableProps<Row>, 'columns'> {
  readonly order: Order
  readonly onOrder: (order: Order) => void
}

function Head<Row>({ columns, order, onOrder }: HeadProps<Row>): JSX.Element {
  const total = columns.reduce((sum, { weight = 2 }) => sum + weight, 0)
  return (
    <thead>
      <tr aria-rowindex={1}>
        {columns.map(column => {
          const { title, weight = 2, isNumber = false } = column
          const direction = title !== order.title ? undefined : order.isDescending ? 'descending' : 'ascending'
          const choose = (): void => onOrder({ title, isDescending: direction ? !order.isDescending : isNumber })
          const style = { width: `${(100 * weight) / total}%` }
          return (
            <th key={title} scope='col' class={classOf(column)} aria-sort={direction} style={style}>
              <button type='button' onClick={choose}>
                {title}
              </button>
            </th>
          )
        })}
      </tr>
    </thead>
  )
}

/** The main list of a page. Its filter is part of the address. */
export function FilteredTable<Row>(props: TableProps<Row>): JSX.Element {
  const { noun, columns, rows } = props
  const [text, setText] = useParameter('filter')
  const found = useMemo(() => filterRows(rows, text, row => columns.map(({ value }) => value(row))), [rows, text])
  return (
    <>
      <div class='toolbar'>
        <label class='search'>
          <Icon name='search' />
          <input
            type='search'
            aria-label={`Filter ${noun}s`}
            aria-keyshortcuts='/'
            placeholder={`Filter ${noun}s`}
            value={text}
            onInput={event => setText(event.currentTarget.value)}
          />
          <kbd>/</kbd>
        </label>
        <span class='muted'>
          {found !== rows && `${numberText(found.length)} of `}
          {countText(rows.length, noun)}
        </span>
      </div>
      <Table {...props} rows={found} filter={text} />
    </>
  )
}
