/** `--changes`: compares each list with the one before, so that a script gets a line only when something happens. */
import { type Form, printable } from '@hivemind/command/output'

/** A row of a list. Its `item` has no ages or other fields that change by themselves. */
export interface WatchedRow {
  readonly key: string
  readonly item: object
  readonly text: string
  /** The row that takes its place when a later list lacks it; null if it is certainly gone. */
  readonly whenMissing?: (later: WatchedList) => WatchedRow | null
}

export interface WatchedList {
  readonly rows: readonly WatchedRow[]
  /** Whether rows of that node may be missing. */
  readonly mayLack: (node: string) => boolean
}

export class Changes {
  readonly #known = new Map<string, WatchedRow>()
  readonly #form: Form

  constructor(form: Form) {
    this.#form = form
  }

  /** All rows of the first list count as added. */
  *linesFor(list: WatchedList): Generator<string> {
    const missing = new Map(this.#known)
    for (const { key } of list.rows) missing.delete(key)
    const uncertain = [...missing.values()].flatMap(row => row.whenMissing?.(list) ?? [])
    for (const row of [...list.rows, ...uncertain]) {
      const before = this.#known.get(row.key)
      this.#known.set(row.key, row)
      missing.delete(row.key)
      if (before === undefined) yield this.#line('added', row)
      else if (JSON.stringify(before.item) !== JSON.stringify(row.item)) yield this.#line('changed', row)
    }
    for (const [key, row] of missing) {
      this.#known.delete(key)
      yield this.#line('removed', row)
    }
  }

  #line(change: 'added' | 'changed' | 'removed', { item, text }: WatchedRow): string {
    const at = new Date().toISOString()
    return `${this.#form === 'table' ? `${at} ${change} ${printable(text)}` : JSON.stringify({ at, change, item })}\n`
  }
}
