/** Lists of names in plans and errors. They are cut short, so that a plan stays readable and its answer small. Pure. */

const NAMES_SHOWN = 8

/** Such as `a, b, c and 4 more`. */
export const someOf = (names: readonly string[]): string =>
  names.slice(0, NAMES_SHOWN).join(', ') + (names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : '')

/** One line that ends with the names, or no line if there are none. */
export const listed = (text: string, names: readonly string[]): string[] =>
  names.length === 0 ? [] : [`${text}: ${someOf(names)}`]
