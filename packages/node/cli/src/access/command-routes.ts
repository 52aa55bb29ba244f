/** Finds the route whose permission a command needs, from the words of the command. Pure. */
import type { RouteName } from '@hivemind/api'
import { PATHS } from '@hivemind/api/internal'
import { usageError } from '@hivemind/command'

/** Nouns of commands whose routes have another one. */
const NOUNS: Readonly<Record<string, string>> = {
  node: 'member',
  voter: 'control-plane',
  cp: 'control-plane',
  setting: 'config'
}
/** Verbs of commands whose routes have another one. */
const VERBS: Readonly<Record<string, readonly string[]>> = {
  run: ['add'],
  start: ['want'],
  stop: ['want'],
  restart: ['want'],
  resume: ['pause'],
  create: ['add'],
  delete: ['remove'],
  read: ['list'],
  show: ['list'],
  get: ['list'],
  export: ['read'],
  change: ['set'],
  revoke: ['remove']
}
const OF_RESOURCES: ReadonlyArray<readonly [route: RouteName, verbs: readonly string[]]> = [
  ['resource-list', ['list', 'show', 'get', 'read']],
  ['resource-create', ['create', 'add']],
  ['resource-change', ['change', 'set', 'update']],
  ['resource-remove', ['remove', 'delete', 'revoke']]
]

export const routeNamed = (verb: string, object: string): RouteName | undefined =>
  [verb, ...(VERBS[verb] ?? [])]
    .map(one => `${NOUNS[object] ?? object}-${one}`)
    .find((name): name is RouteName => Object.hasOwn(PATHS, name))

/** @throws {HivemindError} HIVE_CLI_USAGE for a verb that the object does not have */
export function routeOf(verb: string, object: string): { readonly route: RouteName; readonly kind?: string } {
  const noun = NOUNS[object] ?? object
  const route = routeNamed(verb, object)
  if (route !== undefined) return { route }
  const known = Object.keys(PATHS)
    .filter(name => name.startsWith(`${noun}-`))
    .map(name => name.slice(noun.length + 1))
  const [ofResource] = OF_RESOURCES.find(([, verbs]) => verbs.includes(verb)) ?? []
  if (ofResource !== undefined && known.length === 0) return { route: ofResource, kind: object }
  const verbs = known.length > 0 ? known : OF_RESOURCES.map(([, [first = '']]) => first)
  throw usageError(`"${verb}" is no verb of "${object}"`, `Verbs: ${verbs.join(', ')}.`)
}
