/**
 * The log accepts the fields that a version of a role has dropped, but that version cannot check them, and a rollback
 * would use them. So only an admin gives them new values. Pure.
 */
import { canonical } from '@hivemind/base'
import { isRecord } from './unknown-fields.ts'

/** A part of a definition, and of its two schemas. */
interface Part {
  /** The schema in the log, which has the retired fields. */
  readonly enabled: unknown
  /** The schema in the role's code. */
  readonly declared: unknown
  readonly before: unknown
  readonly written: unknown
}

const fieldOf = (value: unknown, name: string): unknown =>
  isRecord(value) && Object.hasOwn(value, name) ? value[name] : undefined

/** @returns the paths of the retired fields that get a new value, such as `steps.0.user` */
export function retiredFieldsSet(part: Part): readonly string[] {
  if (Array.isArray(part.written)) return setInItems(part, part.written)
  if (!isRecord(part.written)) return []
  return Object.entries(part.written).flatMap(([name, written]) => {
    const [enabled, declared] = [part.enabled, part.declared].map(one => fieldOf(fieldOf(one, 'properties'), name))
    const before = fieldOf(part.before, name)
    if (enabled === undefined) return []
    if (declared === undefined) return before !== undefined && canonical(before) === canonical(written) ? [] : [name]
    return retiredFieldsSet({ enabled, declared, before, written }).map(path => `${name}.${path}`)
  })
}

/** An unchanged item may have moved. Any other is compared with the one that had its place. */
function setInItems(part: Part, items: readonly unknown[]): readonly string[] {
  const enabled = fieldOf(part.enabled, 'items')
  const declared = fieldOf(part.declared, 'items')
  const earlier: readonly unknown[] = Array.isArray(part.before) ? part.before : []
  const unchanged = new Set(earlier.map(item => canonical(item)))
  return items.flatMap((written, at) =>
    unchanged.has(canonical(written))
      ? []
      : retiredFieldsSet({ enabled, declared, before: earlier[at], written }).map(path => `${at}.${path}`)
  )
}
