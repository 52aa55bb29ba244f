/**
 * Finds what `JSON.stringify` would change silently in the values of a program: NaN, infinity, maps and sets. Every
 * finite number is written with the value that it has.
 */

interface Flaw {
  readonly path: string
  readonly problem: string
}

/**
 * Find a value that would be stored as another one, or that is nested deeper than the limit. A key that would change a
 * prototype is found too, because the agent would refuse the whole request, with the events of other callers.
 *
 * @param name - of the whole value, for the path
 * @returns a sentence with the path of the value, or null
 */
export function valueFlaw(value: unknown, name: string, levelsMax: number): string | null {
  const flaw = findFlaw(value, levelsMax)
  return flaw === null ? null : `${name}${flaw.path.slice(0, 200)} ${flaw.problem}`
}

function findFlaw(value: unknown, levelsLeft: number): Flaw | null {
  if (typeof value === 'number' && !Number.isFinite(value))
    return { path: '', problem: `is ${value}, a number that JSON cannot represent` }
  if (typeof value === 'bigint') return { path: '', problem: `is the BigInt ${value}; send it as text` }
  if (typeof value !== 'object' || value === null) return null
  if (levelsLeft === 0) return { path: '', problem: 'is nested too deeply' }
  if (value instanceof Map || value instanceof Set)
    return { path: '', problem: 'is a Map or Set, which JSON cannot represent; send an object or an array' }
  if (typeof (value as { toJSON?: unknown }).toJSON === 'function') return null // It writes itself, such as a Date.
  const forbidden = prototypeKeyOf(value)
  if (forbidden !== null) return { path: '', problem: `has the key ${forbidden}, which the API refuses` }
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const flaw = findFlaw((value as Readonly<Record<string, unknown>>)[key], levelsLeft - 1)
    if (flaw !== null) return { ...flaw, path: `${Array.isArray(value) ? `[${key}]` : `.${key}`}${flaw.path}` }
  }
  return null
}

/** @returns the key with which a careless merge of this object would change a prototype; null if it has none */
function prototypeKeyOf(value: object): string | null {
  if (Object.hasOwn(value, '__proto__')) return '__proto__'
  const isForbidden = Object.hasOwn(value, 'constructor') && Object.hasOwn(Object(value.constructor), 'prototype')
  return isForbidden ? 'constructor.prototype' : null
}
