/**
 * Lines over time. The legend has the values at the pointer, or else the latest ones.
 *
 * A chart with less history than the chosen span shows only what it has.
 */
import { HISTORY_SLOT_MS } from '@hivemind/contracts/route-history'
import type { JSX } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { useCell } from '../cell.ts'
import { clockText, durationText, minuteText } from '../model/format.ts'
import { timelineOf } from '../model/series.ts'
import { useParameter } from '../navigation.ts'
import { theme } from '../theme.ts'
import { type Line, optionsOf, type PlotSettings } from './plot.ts'
import { Empty } from './results.tsx'
import { useWidth } from './width.ts'

export interface Series<Slot> extends Line {
  readonly value: (slot: Slot) => number | null
}

interface ChartProps<Slot> extends Pick<PlotSettings, 'format'> {
  readonly slots: readonly Slot[]
  readonly series: ReadonlyArray<Series<Slot>>
  /** Five minutes by default. */
  readonly slotMs?: number
  readonly height?: number
  readonly unit?: number
  /** What happened in a slot; one that has a text is marked. */
  readonly markOf?: (slot: Slot) => string
}

export function Chart<Slot extends { readonly at: string }>(props: ChartProps<Slot>): JSX.Element {
  if (props.slots.length > 0) return <Figure {...props} />
  const step = durationText(props.slotMs ?? HISTORY_SLOT_MS)
  return <Empty title='Nothing is measured yet'>The chart gets a point every {step}.</Empty>
}

function Figure<Slot extends { readonly at: string }>(props: ChartProps<Slot>): JSX.Element {
  const { series, format, height = 220, unit, markOf, slotMs = HISTORY_SLOT_MS } = props
  const { times, slots } = useMemo(() => timelineOf(props.slots, slotMs), [props.slots])
  const [cursor, onCursor] = useState<number | null>(null)
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const marks = useRef<readonly number[]>([])
  const width = useWidth(box)
  const colours = useCell(theme)
  useLayoutEffect(() => {
    if (box.current === null || width === 0) return undefined
    const settings = { lines: series, format, width, height, unit, slotMs, marks: () => marks.current, onCursor }
    plot.current = new uPlot(optionsOf(settings), undefined, box.current)
    return () => plot.current?.destroy()
  }, [width, colours, slotMs])
  useLayoutEffect(() => {
    marks.current = times.filter((_, at) => slots[at] && markOf?.(slots[at]))
    // The last slot is drawn to its end, or until now, so that a single one is a line as well.
    const last = times.at(-1) ?? 0
    const end = last + Math.min(slotMs, Math.max(1, Date.now() - last))
    const values = series.map(({ value }) => [...slots, slots.at(-1)].map(slot => (slot ? value(slot) : null)))
    plot.current?.setData([[...times, end], ...values])
  }, [slots, width, colours])
  const shown = Math.min(cursor ?? Infinity, slots.length - 1)
  const slot = slots[shown]
  return (
    <figure class='chart'>
      <figcaption>
        {series.map(({ label, colour, look = '', value }) => (
          <span key={label} class={`key ${colour} ${look}`}>
            {label} <b>{format(slot ? value(slot) : null)}</b>
          </span>
        ))}
        <span class='muted'>at {(slotMs < 60_000 ? clockText : minuteText)(times[shown] ?? 0)}</span>
      </figcaption>
      <div ref={box} style={{ height: `${height}px` }} aria-hidden='true' />
      {markOf && <p class='mark muted'>▾ {(cursor !== null && slot && markOf(slot)) || 'Decisions of the pool'}</p>}
    </figure>
  )
}

const HOURS = [1, 6, 24]

/** How far back the page looks. */
export function useHours(usual = 24): number {
  const [chosen] = useParameter('hours')
  return HOURS.find(hours => String(hours) === chosen) ?? usual
}

export function HoursChoice({ hours }: { readonly hours: number }): JSX.Element {
  const [, choose] = useParameter('hours')
  return (
    <fieldset class='choice' aria-label='Time span'>
      {HOURS.map(one => (
        <button key={one} type='button' aria-pressed={one === hours} onClick={() => choose(String(one))}>
          {one} h
        </button>
      ))}
    </fieldset>
  )
}
