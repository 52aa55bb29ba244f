/**
 * Follows the variables of a project to the values that they go into. A variable that is not set leaves a *gap* in a
 * value, even if a default fills it. The deployer refuses a release that has a gap where the serving one has a value.
 *
 * In an env file, a `$` before a name without a value or default is *dangling*. That name may be the rest of a
 * password, so no release records it, and messages name the entry instead. Pure.
 */
import { type Reference, referencesIn, type Template, VARIABLE_LIMITS, type VariableNames } from '@hivemind/contracts'
import type { Dangling } from '../yaml/tree.ts'

/** The variables that are missing from a value. */
export type Gaps = ReadonlyArray<string | Dangling>

export interface UsedGap {
  readonly name: string
  /** The keys that lead to the value, such as `services, web, command`. */
  readonly path: readonly string[]
}

export interface UsedDangling extends Dangling, UsedGap {}

/** A value inherits the gaps of its variables, which could multiply without end. */
const GAPS_MAX = 32
/** The same holds for references. A line of an env file that has more passes only its text on to other values. */
const REFERENCES_MAX = 24
const { countMax, nameLengthMax } = VARIABLE_LIMITS

export const joinGaps = (some: Gaps, more: Gaps): Gaps =>
  more.length === 0 ? some : [...new Set([...some, ...more])].slice(0, GAPS_MAX)

export class VariableUses {
  readonly #filled = new Set<string>()
  readonly #blank = new Set<string>()
  readonly #dangling = new Set<string>()
  readonly #defined = new Map<string, { readonly value: string; readonly gaps: Gaps }>()
  /** By `NAME=VALUE`, because env files may give one name several values. */
  readonly #templates = new Map<string, Template>()
  readonly #used = new Map<string, UsedGap | UsedDangling>()

  /**
   * Included files have variables of their own. A name that has a value in only some files is in neither list, and nor
   * is an entry that has only a part of its value.
   */
  names(stored: ReadonlySet<string>): VariableNames {
    const cut = new Set(this.cutValues(stored).map(({ entry }) => entry))
    const only = (names: ReadonlySet<string>, others: ReadonlySet<string>): string[] =>
      [...names]
        .filter(name => !others.has(name) && !cut.has(name) && name.length <= nameLengthMax)
        .sort()
        .slice(0, countMax)
    return {
      filled: only(this.#filled, this.#blank.union(this.#dangling)),
      blank: only(this.#blank.union(this.#dangling.intersection(stored)), this.#filled)
    }
  }

  /** A dangling name has no path, so the deployer mentions it only if the serving release had such a variable. */
  usedGaps(stored: ReadonlySet<string>): readonly UsedGap[] {
    return [
      ...this.#used.values().filter(gap => !('entry' in gap)),
      ...this.cutValues(stored).flatMap(({ name, entry, path }) => [
        { name, path: [] },
        { name: entry.slice(0, nameLengthMax), path }
      ])
    ].slice(0, countMax)
  }

  /** The dangling references in the release whose values no stored variable overrides. */
  cutValues(stored: ReadonlySet<string>): readonly UsedDangling[] {
    return [...this.#used.values()].filter(gap => 'entry' in gap).filter(({ via }) => !via.some(one => stored.has(one)))
  }

  dangle(name: string): void {
    this.#dangling.add(name)
  }

  /** Record a line of an env file, whose value may be made of other variables. */
  define(name: string, value: string, gaps: Gaps, template: Template): void {
    if (gaps.length > 0) this.#defined.set(name, { value, gaps })
    const { length } = referencesIn(template)
    if (length === 0 || length > REFERENCES_MAX) this.#templates.delete(`${name}=${value}`)
    else this.#templates.set(`${name}=${value}`, template)
  }

  /** The reference to a variable that has this value here. */
  refer(name: string, value: string | undefined): Reference {
    return value === undefined ? { name } : { name, given: this.#templates.get(`${name}=${value}`) ?? [value] }
  }

  /** Record that a variable was looked up. @returns the gaps in its value */
  read(name: string, value: string | undefined): Gaps {
    const names = value ? this.#filled : this.#blank
    const defined = this.#defined.get(name)
    names.add(name)
    if (defined === undefined || defined.value !== value) return []
    return defined.gaps.map(gap =>
      typeof gap === 'string' ? gap : { ...gap, via: [...gap.via, name].slice(-GAPS_MAX) }
    )
  }

  /** Record that a value becomes part of the release, unlike one that is overridden or ignored. */
  use(path: readonly string[], gaps: Gaps): void {
    for (const gap of gaps) {
      const used = typeof gap === 'string' ? { name: gap, path } : { ...gap, path }
      if (this.#used.size < countMax && used.name.length <= nameLengthMax) this.#used.set(JSON.stringify(used), used)
    }
  }
}
