/** The entries that a rename or a rollback has named as skipped or repeated, and what that excuses. Pure. */
import { isDeepStrictEqual } from 'node:util'

export interface NamedEntries {
  readonly as: 'skipped' | 'repeated'
  readonly first: number
  readonly last: number
}

interface Row {
  readonly usage: number
}

export class Excuses {
  #named: readonly NamedEntries[] = []

  add(named: NamedEntries): void {
    this.#named = [...this.#named, named]
  }

  /** A replay writes each row from its first entry on exactly once, whatever has happened to that row before. */
  endAt(entry: number): void {
    this.#named = this.#named.map(named => ({ ...named, last: Math.min(named.last, entry - 1) }))
  }

  covers(as: NamedEntries['as'], { usage }: Row): boolean {
    return this.#named.some(named => named.as === as && named.first <= usage && usage <= named.last)
  }

  /** Leave out one exact copy of each row that was named as repeated. */
  withoutRepeated<Found extends Row>(found: readonly Found[]): Found[] {
    return found.filter((row, at) => {
      if (!this.covers('repeated', row)) return true
      return found.slice(0, at).filter(earlier => isDeepStrictEqual(earlier, row)).length !== 1
    })
  }

  /** Rows that were named as skipped may be made up for later, so put those in their places. */
  withLateInPlace<Found extends Row>(found: readonly Found[]): Found[] {
    const rows = found.filter(row => !this.covers('skipped', row))
    for (const late of found.filter(row => this.covers('skipped', row)))
      rows.splice(rows.findLastIndex(({ usage }) => usage <= late.usage) + 1, 0, late)
    return rows
  }

  /** Leave out the rows that were named as skipped, and that are indeed absent. */
  withoutSkipped<Expected extends Row>(expected: readonly Expected[], found: readonly Row[]): Expected[] {
    const present = new Set(found.map(({ usage }) => usage))
    return expected.filter(row => present.has(row.usage) || !this.covers('skipped', row))
  }
}
