/**
 * Finds tokens that the old instances never repeat and the candidate never changes, such as a CSRF token that has
 * become a constant. Each answer alone looks like noise of the right shape.
 */
import type { Differences } from './differences.ts'

const TOKEN = /^\S{16,}$/
/** A field is judged after this many requests. A value that only names the old instance would have repeated by then. */
const ANSWERS_MIN = 20
const FIELDS_MAX = 500

interface Series {
  readonly candidate: string
  readonly old: Set<string>
}

export class Constants {
  /** By field; null once an old value has come again. */
  readonly #series = new Map<string, Series | null>()

  /** @param between - the two old answers to a request @param fromBefore - the first of them and the candidate */
  observe(between: Differences, fromBefore: Differences): void {
    for (const [field, { bare: old = [] }] of between) {
      const [known, [, candidate = ''] = []] = [this.#series.get(field), fromBefore.get(field)?.bare]
      if (known === null || ![...old, candidate].every(value => TOKEN.test(value))) continue
      if (known === undefined && this.#series.size >= FIELDS_MAX) continue
      const series = known?.candidate === candidate ? known : { candidate, old: new Set<string>() }
      const hasRepeated = old.some(value => series.old.has(value))
      if (series.old.size < 2 * ANSWERS_MIN) for (const value of old) series.old.add(value)
      this.#series.set(field, hasRepeated ? null : series)
    }
  }

  /** The differences in which the candidate has answered with its constant. */
  among(found: Differences): Differences {
    return new Map(
      [...found].flatMap(([field, values]) => {
        const series = this.#series.get(field)
        const isConstant = series != null && series.old.size >= 2 * ANSWERS_MIN && series.candidate === values.bare?.[1]
        return isConstant ? [[`${field} (constant)`, values]] : []
      })
    )
  }
}
