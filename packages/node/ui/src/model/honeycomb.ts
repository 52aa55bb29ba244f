/** Lays out hexagons in rows, every other one shifted by half a cell. Pure. */

const RADIUS = 13
const WIDTH = 25
const ROW_HEIGHT = 22

/** The outline of a cell around the origin. */
export const HEXAGON = Array.from({ length: 6 }, (_, corner) => (corner * Math.PI) / 3)
  .map(angle => `${(RADIUS * Math.sin(angle)).toFixed(1)},${(RADIUS * Math.cos(angle)).toFixed(1)}`)
  .join(' ')

export interface Honeycomb {
  readonly heightPx: number
  readonly centreOf: (cell: number) => readonly [number, number]
}

export function honeycombOf(cells: number, widthPx: number): Honeycomb {
  const columns = Math.max(1, Math.floor(widthPx / WIDTH - 0.5))
  return {
    heightPx: (Math.ceil(cells / columns) - 1) * ROW_HEIGHT + 2 * RADIUS,
    centreOf: cell => {
      const row = Math.floor(cell / columns)
      return [((cell % columns) + ((row % 2) + 1) / 2) * WIDTH, row * ROW_HEIGHT + RADIUS]
    }
  }
}
