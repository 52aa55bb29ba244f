/**
 * The limit on the nesting of JSON from other nodes and from roles. `JSON.parse` reads any depth, but `JSON.stringify`
 * and our own recursive code overflow the stack at a few thousand levels. Pure.
 */

/** The API accepts values of 1,000 levels, and messages add a few around them. */
const LEVELS_MAX = 1_024

export function isNestedTooDeeply(value: unknown, levelsLeft = LEVELS_MAX): boolean {
  if (typeof value !== 'object' || value === null) return false
  return levelsLeft === 0 || Object.values(value).some(inner => isNestedTooDeeply(inner, levelsLeft - 1))
}

/** @throws {SyntaxError} as `JSON.parse`, or if the value is nested too deeply */
export function parseBoundedJson(text: string): unknown {
  const value: unknown = JSON.parse(text)
  if (text.length > 2 * LEVELS_MAX && isNestedTooDeeply(value))
    throw new SyntaxError(`nested deeper than ${LEVELS_MAX} levels`)
  return value
}
