/** How a later file overrides an earlier one, as in "Merge and override" of the Compose specification. Pure. */
import { isNull, type Mapping, mappingAt, type Tree } from '../yaml/tree.ts'

/** The keys of a service whose values a later file replaces instead of merging them, even with an empty value. */
const REPLACED = /^(command|entrypoint|healthcheck\.test|(environment|build\.args)\..*)$/s

/**
 * Merge two trees that are in their long forms. Lists are concatenated, and the compiler later lets the last entry for
 * a path or port count.
 *
 * @param path - below the service; null outside of services
 */
export function merge(earlier: Tree | undefined, later: Tree, path: string | null): Tree {
  if (earlier === undefined || later.tag !== undefined || earlier.tag === '!reset') return later
  if (path !== null && REPLACED.test(path)) return later
  if (isNull(later)) return earlier
  if (earlier.kind === 'list' && later.kind === 'list') return { ...earlier, items: [...earlier.items, ...later.items] }
  if (earlier.kind !== 'mapping' || later.kind !== 'mapping') return later
  return mergeEntries(earlier, later, (old, value, key) => merge(old, value, path === null ? null : below(path, key)))
}

const below = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`)

function mergeEntries(
  earlier: Mapping,
  later: Mapping,
  join: (old: Tree | undefined, value: Tree, key: string) => Tree
): Mapping {
  const entries = new Map(earlier.entries)
  for (const [key, value] of later.entries) entries.set(key, join(entries.get(key), value, key))
  return { ...earlier, entries }
}

export const mergeFiles = (earlier: Mapping, later: Mapping): Mapping =>
  mergeEntries(earlier, later, (old, value, key) =>
    key === 'services' && old?.kind === 'mapping' && value.kind === 'mapping' && value.tag === undefined
      ? mergeEntries(old, value, (service, override) => merge(service, override, ''))
      : merge(old, value, null)
  )

/** Drop the values that are marked `!reset`. They have done their work by replacing the earlier values. */
export function withoutResets<Of extends Tree>(tree: Of): Of
export function withoutResets(tree: Tree): Tree {
  const stays = ({ tag }: Tree): boolean => tag !== '!reset'
  if (tree.kind === 'scalar') return tree
  if (tree.kind === 'list') return { ...tree, items: tree.items.filter(stays).map(withoutResets) }
  return mappingAt(
    tree,
    [...tree.entries].flatMap(([key, child]) => (stays(child) ? [[key, withoutResets(child)]] : []))
  )
}
