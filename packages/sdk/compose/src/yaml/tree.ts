/** The values of a YAML file, each with its place. Pure. */
import type { SecretVariable, Template } from '@hivemind/contracts'
import type { Place } from '../remarks.ts'

interface Located extends Place {
  /** The tags of Compose that change how files are merged. */
  readonly tag?: '!reset' | '!override'
}

/** A `$` in an entry of an env file, before a name that has no value or default. */
export interface Dangling {
  readonly name: string
  readonly entry: string
  readonly place: Place
  /** The variables that have passed the value of the entry on. */
  readonly via: readonly string[]
}

export interface Scalar extends Located {
  readonly kind: 'scalar'
  readonly value: string | number | boolean | null
  /** As it was written, without quotes: `1.10` for the number 1.1. */
  readonly text: string
  /** Its variables that are named like secrets. */
  readonly secrets?: readonly SecretVariable[]
  /** The variables that are missing from it, because they are not set. */
  readonly gaps?: ReadonlyArray<string | Dangling>
  /** How the text is made of variables. */
  readonly template?: Template
}
export interface List extends Located {
  readonly kind: 'list'
  readonly items: readonly Tree[]
}
/** The place of an entry is that of its key. */
export interface Mapping extends Located {
  readonly kind: 'mapping'
  readonly entries: ReadonlyMap<string, Tree>
}
export type Tree = Scalar | List | Mapping

/** A scalar that is made from another one has the same gaps and secrets. */
export const scalarAt = (
  { file, line, gaps, secrets }: Place & Pick<Scalar, 'gaps' | 'secrets'>,
  value: Scalar['value']
): Scalar => ({
  kind: 'scalar',
  file,
  line,
  value,
  text: String(value ?? ''),
  ...(gaps && { gaps }),
  ...(secrets && { secrets })
})
export const listAt = ({ file, line }: Place, items: readonly Tree[]): List => ({ kind: 'list', file, line, items })
export const mappingAt = ({ file, line }: Place, entries: Iterable<readonly [string, Tree]>): Mapping => ({
  kind: 'mapping',
  file,
  line,
  entries: new Map(entries)
})

export const isNull = (tree: Tree): boolean => tree.kind === 'scalar' && tree.value === null

export function childOf(tree: Tree | undefined, key: PropertyKey): Tree | undefined {
  if (tree?.kind === 'mapping') return tree.entries.get(String(key))
  return tree?.kind === 'list' ? tree.items[Number(key)] : undefined
}

/** What is at a path, or else the nearest value above it. */
export function nearestTo(tree: Tree, [key, ...rest]: readonly PropertyKey[]): Tree {
  const child = key === undefined ? undefined : childOf(tree, key)
  return child === undefined ? tree : nearestTo(child, rest)
}

export function plainOf(tree: Tree): unknown {
  if (tree.kind === 'scalar') return tree.value
  return tree.kind === 'list'
    ? tree.items.map(plainOf)
    : Object.fromEntries([...tree.entries].map(([key, child]) => [key, plainOf(child)]))
}
