/**
 * Keeps the fields of a definition that one version of a role does not know, when that version writes it. They belong
 * to an earlier or a later version, to which the role may yet be rolled back or updated. Pure.
 */
import { canonical } from '@hivemind/base'

type Definition = Readonly<Record<string, unknown>>

export const isRecord = (value: unknown): value is Definition =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/**
 * @param stored - the definition in the log
 * @param read - the same, as the role has seen it
 * @returns what the role has written, with all that it has not seen, and without fields that are undefined
 */
export function keepUnknown (stored: Definition, read: Definition, written: Definition): Definition {
  const unseen = Object.entries(stored).filter(([name]) => !Object.hasOwn(read, name))
  const given = Object.entries(written).filter(([, value]) => value !== undefined)
    .map(([name, value]) => [name, keepInside(stored[name], read[name], value)])
  return Object.fromEntries([...unseen, ...given])
}

function keepInside (stored: unknown, read: unknown, written: unknown): unknown {
  if (isRecord(written)) return keepUnknown(isRecord(stored) ? stored : {}, isRecord(read) ? read : {}, written)
  if (!Array.isArray(written)) return written
  return keepInItems(Array.isArray(stored) ? stored : [], Array.isArray(read) ? read : [], written)
}

/**
 * Items have no names. An unchanged one is recognised wherever it has moved. The others count as edits of the missing
 * ones, in order, if there are as many of both; otherwise it is unknown which is which, and they count as new.
 */
function keepInItems (stored: readonly unknown[], read: readonly unknown[], written: readonly unknown[]): unknown[] {
  const places = Map.groupBy([...read.keys()].reverse(), at => canonical(read[at]))
  const unchanged = written.map(item => places.get(canonical(item))?.pop())
  const missing = [...places.values()].flat().sort((one, other) => other - one)
  const areEdits = missing.length === unchanged.filter(at => at === undefined).length
  return written.map((item, index) => {
    const at = unchanged[index] ?? (areEdits ? missing.pop() : undefined)
    return at === undefined ? keepInside(null, null, item) : keepInside(stored[at], read[at], item)
  })
}
