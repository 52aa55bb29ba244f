/** Selects resources: by a pattern for their names, or by their kind. Pure. */
import type { ResourceRow } from '@hivemind/role'

/** Whether a name matches a pattern, in which * stands for any characters. */
export function matcherOf(pattern: string): (name: string) => boolean {
  if (!pattern.includes('*')) return name => name === pattern
  const parts = pattern.split('*')
  const [first = '', last = ''] = [parts[0], parts.at(-1)]
  return name => {
    if (name.length < first.length + last.length || !name.startsWith(first) || !name.endsWith(last)) return false
    let at = first.length
    for (const part of parts.slice(1, -1)) {
      const found = name.indexOf(part, at)
      if (found < 0 || found + part.length > name.length - last.length) return false
      at = found + part.length
    }
    return true
  }
}

/**
 * The resources of a kind, without those that cannot be used.
 *
 * @param read - returns what is wrong with such a resource
 */
export const validRows = <One extends object>(
  rows: readonly ResourceRow[],
  kind: string,
  read: (row: ResourceRow) => One | string
): readonly One[] =>
  rows
    .filter(row => row.kind === kind)
    .map(read)
    .filter(one => typeof one !== 'string')
