/**
 * Unique keys: addresses, ports, names and anything else that only one holder may have at a time.
 *
 * Pure. A claim is decided when its entry is applied, so of many concurrent claims the first in the log wins, and the
 * others get an error that names the holder. There are no leases and no clocks. A resource holds its keys until it is
 * changed or removed; other holders release theirs with an entry.
 */
import { type ErrorDetails, type Index, LIMITS, type WallMs } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import type { Control, KeyClaim, Resource } from '../state.ts'
import { drop, put } from '../state-hash.ts'

type KeyTables = Pick<Control, 'keys' | 'resources'>

/** The key by which a resource's name is unique among those of its kind. */
export const nameKey = (kind: string, name: string): string => `name-${kind}/${name}`

/** Find a resource without a scan. Another one can hold the key of an unused name as an explicit key. */
export function resourceNamed({ resources, keys }: KeyTables, kind: string, name: string): Resource | undefined {
  const holder = resources.get(keys.get(nameKey(kind, name))?.resource ?? '')
  return holder?.kind === kind && holder.name === name ? holder : undefined
}

/** The resources of all kinds that have a name. */
export const resourcesNamed = (control: KeyTables & Pick<Control, 'idsByKind'>, name: string): readonly Resource[] =>
  [...control.idsByKind.keys()].flatMap(kind => resourceNamed(control, kind, name) ?? [])

/** All keys of a resource: its name, the explicit ones, and those that its definition claims. */
export const keysOf = ({
  kind,
  name,
  keys,
  claims = []
}: Pick<Resource, 'kind' | 'name' | 'keys' | 'claims'>): readonly string[] => [nameKey(kind, name), ...keys, ...claims]

/** The holder of a key, for messages. */
export function holderText({ resources }: Pick<Control, 'resources'>, { resource, holder }: KeyClaim): string {
  if (resource === '') return `"${holder}"`
  const found = resources.get(resource)
  return found === undefined ? resource : `${found.kind}/${found.name} (${resource})`
}

/** Whether a resource can hold these keys; it may hold some of them already. */
export function checkKeys(control: KeyTables, keys: readonly string[], resource: string): ErrorDetails | null {
  if (new Set(keys).size < keys.length) {
    return errorOf('HIVE_KEY_TWICE', `keys are ${keys.join(', ').slice(0, 300)}, each expected once`)
  }
  let extra = 0
  for (const key of keys) {
    const claim = control.keys.get(key)
    if (claim === undefined) extra++
    else if (resource === '' || claim.resource !== resource) return keyTaken(control, claim)
  }
  return control.keys.size + extra <= LIMITS.keysMax ? null : keysFull(control)
}

const keyTaken = (control: KeyTables, claim: KeyClaim): ErrorDetails =>
  errorOf('HIVE_KEY_TAKEN', `${claim.id} is held by ${holderText(control, claim)} since index ${claim.index}`)

const keysFull = ({ keys }: KeyTables): ErrorDetails =>
  errorOf('HIVE_KEY_LIMIT', `the cluster has ${keys.size} unique keys, at most ${LIMITS.keysMax}`)

/** Release the keys that a resource no longer has, and claim the new ones. */
export function updateKeys(
  control: Control,
  resource: string,
  before: readonly string[],
  after: readonly string[],
  index: Index,
  at: WallMs
): void {
  for (const key of before) if (!after.includes(key)) drop(control, 'keys', key)
  for (const key of after) {
    if (!before.includes(key)) put(control, 'keys', key, { id: key, resource, holder: '', index, at })
  }
}

export const checkKeyClaimed = (control: Control, { key }: EntryBodies['key-claimed']): ErrorDetails | null =>
  checkKeys(control, [key], '')

export function applyKeyClaimed(
  control: Control,
  { body, at }: EnvelopeOf<'key-claimed'>,
  index: Index
): readonly Change[] {
  const { key, holder } = body
  put(control, 'keys', key, { id: key, resource: '', holder, index, at })
  return []
}

/** Only the holder can release a key, so a late release does not take it from the next holder. */
export function checkKeyReleased(control: Control, { key, holder }: EntryBodies['key-released']): ErrorDetails | null {
  const claim = control.keys.get(key)
  if (claim === undefined) return errorOf('HIVE_KEY_UNKNOWN', `${key} has no holder`)
  if (claim.resource !== '') {
    return errorOf('HIVE_KEY_OF_RESOURCE', `${key} belongs to ${holderText(control, claim)}, and is released with it`)
  }
  if (claim.holder === holder) return null
  return errorOf('HIVE_KEY_HOLDER', `${key} is held by "${claim.holder}", not by "${holder}"`)
}

export function applyKeyReleased(control: Control, { body }: EnvelopeOf<'key-released'>): readonly Change[] {
  drop(control, 'keys', body.key)
  return []
}
