/**
 * The addresses and MACs of guests as unique keys. Pure.
 *
 * `placement` claims them, and not the schema of the kind: a schema with keys cannot be given to a kind that has
 * resources already, and people have described their machines as `vm` before this role existed.
 */
import type { ResourceRow } from '@hivemind/role'
import type { Card } from './addresses.ts'

const keysOf = ({ networks = [] }: { readonly networks?: readonly Partial<Card>[] }): readonly string[] =>
  networks.flatMap(({ address = '', mac = '' }) => [
    ...address === '' ? [] : [`ip-${address}`], ...mac === '' ? [] : [`mac-${mac}`]
  ])

/** The keys of a guest with a new definition. Those that an operator gave it stay. */
export const vmKeys = ({ keys, definition }: Pick<ResourceRow, 'keys' | 'definition'>, next: object): string[] => {
  const before = keysOf(definition)
  return [...new Set([...keys.filter(key => !before.includes(key)), ...keysOf(next)])]
}
