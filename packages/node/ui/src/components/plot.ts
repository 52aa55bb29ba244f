/** The settings of uPlot for all charts. */
import uPlot from 'uplot'
import { minuteText } from '../model/format.ts'

/** Each colour is a class in displays.css, and a variable in base.css. */
export type Colour = 'honey' | 'blue' | 'red' | 'grey'

export interface Line {
  readonly label: string
  readonly colour: Colour
  /** `blocks` is an area with steps, in which a sudden change does not look like a ramp. */
  readonly look?: 'area' | 'dashed' | 'steps' | 'blocks'
}

export interface PlotSettings {
  readonly lines: readonly Line[]
  readonly format: (value: number | null) => string
  readonly width: number
  readonly height: number
  readonly slotMs: number
  /** The axis goes up to this at least, and has no fractions of it. */
  readonly unit: number | undefined
  /** Times to mark, as they are when the chart is drawn. */
  readonly marks: () => readonly number[]
  readonly onCursor: (slot: number | null) => void
}

const TICKS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map(minutes => minutes * 60_000)
const STEPS = Array.from({ length: 8 }, (_, power) => [1, 2, 5].map(step => step * 10 ** power)).flat()

/** Looks up the value of a CSS variable, because a canvas cannot use variables. */
function resolve(colour: Colour | 'muted' | 'border'): string {
  const probe = document.body.appendChild(document.createElement('span'))
  probe.style.color = `var(--${colour})`
  const { color } = getComputedStyle(probe)
  probe.remove()
  return color
}

function seriesOf({ label, colour, look }: Line): uPlot.Series {
  const stroke = resolve(colour)
  const fill = stroke.replace(')', colour === 'red' ? ', 0.5)' : ', 0.14)')
  const steps = uPlot.paths.stepped?.({ align: 1 })
  return {
    label,
    stroke,
    width: look === 'dashed' ? 1.5 : 2,
    points: { size: 5, space: 40, fill: stroke },
    ...(look === 'area' && { fill }),
    ...(look === 'blocks' && { fill, points: { show: false } }),
    ...(look === 'dashed' && { dash: [5, 5] }),
    ...((look === 'steps' || look === 'blocks') && steps !== undefined && { paths: steps })
  }
}

function drawMarks(plot: uPlot, times: readonly number[], colour: string): void {
  const {
    ctx,
    bbox: { top, height }
  } = plot
  const size = 4 * devicePixelRatio
  ctx.save()
  ctx.fillStyle = colour
  for (const x of times.map(time => Math.round(plot.valToPos(time, 'x', true)))) {
    ctx.globalAlpha = 0.25
    ctx.fillRect(x, top, 1, height)
    ctx.globalAlpha = 1
    ctx.fill(new Path2D(`M${x - size} ${top - size}h${2 * size}l${-size} ${1.5 * size}z`))
  }
  ctx.restore()
}

export function optionsOf(settings: PlotSettings): uPlot.Options {
  const { lines, format, width, height, unit, slotMs, marks, onCursor } = settings
  const muted = resolve('muted')
  const border = resolve('border')
  const axis = { stroke: muted, font: `12px ${getComputedStyle(document.body).fontFamily}`, ticks: { show: false } }
  return {
    width,
    height,
    ms: 1,
    padding: [12, 20, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, sync: { key: 'page' } },
    series: [{}, ...lines.map(seriesOf)],
    scales: {
      x: { range: ({ data: [times] }) => spanOf(times[0] ?? 0, times[times.length - 1] ?? 0, slotMs) },
      y: { range: (_plot, _least, most) => [0, Math.max(most * 1.1, unit ?? 0) || 1] }
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 80,
        incrs: TICKS_MS,
        grid: { show: false },
        values: (_plot, times) => times.map(minuteText)
      },
      {
        ...axis,
        size: 72,
        space: 36,
        grid: { stroke: border, width: 1 },
        values: (_plot, values) => values.map(format),
        ...(unit !== undefined && { incrs: STEPS.map(step => step * unit) })
      }
    ],
    hooks: {
      draw: [plot => drawMarks(plot, marks(), muted)],
      setCursor: [({ cursor }) => onCursor(cursor.idx ?? null)]
    }
  }
}

/** At least six slots, and five minutes. */
const spanOf = (first: number, last: number, slotMs: number): [number, number] => [
  Math.min(first, last - Math.max(6 * slotMs, 300_000)),
  last
]
