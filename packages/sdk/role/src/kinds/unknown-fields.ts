/**
 * Keeps the fields of a definition that one version of a role does not know, when that version writes it. They belong
 * to an earlier or a later version, to which the role may yet be rolled back or updated. Pure.
 */
import { canonical, HivemindError } from '@hivemind/base'
import { errorFrom } from '../errors.ts'

type Definition = Readonly<Record<string, unknown>>

export const isRecord = (value: unknown): value is Definition =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/**
 * @param stored - the definition in the log
 * @param read - the same, as the role has seen it
 * @returns what the role has written, with all that it has not seen, and without fields that are undefined
 * @throws {HivemindError} HIVE_RESOURCE_DEFINITION if it is unclear which items of a list those fields belong to
 */
export function keepUnknown(stored: Definition, read: Definition, written: Definition): Definition {
  const unseen = Object.entries(stored).filter(([name]) => !Object.hasOwn(read, name))
  const given = Object.entries(written)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => [name, keepInside(name, stored[name], read[name], value)])
  return Object.fromEntries([...unseen, ...given])
}

function keepInside(field: string, stored: unknown, read: unknown, written: unknown): unknown {
  if (isRecord(written)) return keepUnknown(isRecord(stored) ? stored : {}, isRecord(read) ? read : {}, written)
  if (!Array.isArray(written)) return written
  return keepInItems(field, Array.isArray(stored) ? stored : [], Array.isArray(read) ? read : [], written)
}

type Items = readonly unknown[]

/**
 * Items have no names. An unchanged one is recognised wherever it has moved. The others count as edits of the missing
 * ones, in order, if there are as many of both. Otherwise it is unknown which is which, so they count as new, and the
 * write is refused if an edited item could lose a value by that.
 */
function keepInItems(field: string, stored: Items, read: Items, written: Items): unknown[] {
  const places = Map.groupBy([...read.keys()].reverse(), at => canonical(read[at]))
  const unchanged = written.map(item => places.get(canonical(item))?.pop())
  const missing = [...places.values()].flat().sort((one, other) => other - one)
  const others = unchanged.filter(at => at === undefined).length
  const areEdits = missing.length === others
  const hasUnknown = (at: number): boolean =>
    canonical(keepInside(field, stored[at], read[at], read[at])) !== canonical(read[at])
  if (!areEdits && others > 0 && missing.some(hasUnknown))
    throw new HivemindError(
      errorFrom(
        'HIVE_RESOURCE_DEFINITION',
        `the items of ${field} have fields from another version of the role, and it is unclear which items should ` +
          'keep them; add or remove items in a separate write'
      )
    )
  return written.map((item, index) => {
    const at = unchanged[index] ?? (areEdits ? missing.pop() : undefined)
    return at === undefined ? keepInside(field, null, null, item) : keepInside(field, stored[at], read[at], item)
  })
}
