/** Merges the settings of a role. Objects are merged field by field, and any other value is replaced whole. Pure. */
import { canonical } from '@hivemind/base'

export type Settings = Readonly<Record<string, unknown>>

const isObject = (value: unknown): value is Settings =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const fieldOf = (value: unknown, name: string): unknown =>
  isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined

export const isSameValue = (one: unknown, other: unknown): boolean =>
  one === undefined || other === undefined ? one === other : canonical(one) === canonical(other)

export const mergeSettings = (kept: Settings, given: Settings): Settings => ({
  ...kept,
  ...Object.fromEntries(
    Object.entries(given).map(([name, value]) => {
      const before = fieldOf(kept, name)
      return [name, isObject(before) && isObject(value) ? mergeSettings(before, value) : value]
    })
  )
})

/**
 * A three-way merge that undoes what a release did to the settings, and keeps what was changed afterwards.
 *
 * @param released - the settings with which the release replaced `previous`
 */
export function revertRelease(previous: Settings, released: Settings, present: Settings): Settings {
  const names = new Set([...Object.keys(previous), ...Object.keys(present)])
  return Object.fromEntries(
    [...names].flatMap(name => {
      const value = revertValue(fieldOf(previous, name), fieldOf(released, name), fieldOf(present, name))
      return value === undefined ? [] : [[name, value]]
    })
  )
}

function revertValue(previous: unknown, released: unknown, present: unknown): unknown {
  if (isSameValue(released, present)) return previous
  return isObject(previous) && isObject(released) && isObject(present)
    ? revertRelease(previous, released, present)
    : present
}

/** The names that lead to a setting, or to a field of one. */
export type Path = readonly string[]

export const valueAt = (settings: unknown, path: Path): unknown => path.reduce(fieldOf, settings)

export function changedPaths(before: unknown, after: unknown, path: Path = []): Path[] {
  if (!isObject(before) || !isObject(after)) return isSameValue(before, after) ? [] : [path]
  const names = new Set([...Object.keys(before), ...Object.keys(after)])
  return [...names].flatMap(name => changedPaths(fieldOf(before, name), fieldOf(after, name), [...path, name]))
}

/** The settings with the value that `source` has at this path, or without one if it has none. */
export function copyValue(settings: Settings, source: unknown, [name = '', ...rest]: Path): Settings {
  const { [name]: present, ...others } = settings
  const given = fieldOf(source, name)
  const value = rest.length === 0 ? given : copyValue(isObject(present) ? present : {}, given, rest)
  return value === undefined ? others : { ...settings, [name]: value }
}
