/**
 * New unique keys: their spelling in a draft, and the leader's check of them.
 *
 * Pure. Both happen before an entry is written, so that replicas of all releases apply it alike.
 */
import { type ErrorDetails, usualKey } from '@hivemind/base'
import type { Draft, EntryBodies, EntryType, KnownEnvelope } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import { claimsOf } from '../indexes/key-spelling.ts'
import type { Control, Resource, Schema } from '../state.ts'
import { conformToKind } from './kinds.ts'
import { holderText, keysOf } from './unique-keys.ts'

type Fact = { readonly [Type in EntryType]: { readonly type: Type; readonly body: EntryBodies[Type] } }[EntryType]
type NewKey = readonly [key: string, resource: string]

/** Whether another holder has one of the new keys of an entry in another spelling. */
export function checkSpelling(control: Control, entry: KnownEnvelope): ErrorDetails | null {
  for (const [key, resource] of newKeys(control, entry as Fact)) {
    const claim = claimsOf(control, key).find(one => one.id !== key && (resource === '' || one.resource !== resource))
    if (claim === undefined) continue
    const holder = holderText(control, claim)
    return errorOf('HIVE_KEY_TAKEN', `${key} is held by ${holder} as ${claim.id} since index ${claim.index}`)
  }
  return null
}

/** The keys that a draft would take from the free ones. */
export const newKeysOf = (control: KeyTables, draft: Draft): string[] =>
  newKeys(control, draft as Fact).map(([key]) => key)

/** Keys that an entry claims, except those that its resource holds already. */
function newKeys(control: KeyTables, { type, body }: Fact): readonly NewKey[] {
  switch (type) {
    case 'key-claimed':
      return [[body.key, '']]
    case 'role-wrote':
      return newKeys(control, body.fact as Fact)
    case 'resource-created':
      return keysAfter(control, body, body.kind)
    case 'resource-changed':
      return keysAfter(control, body, control.resources.get(body.id)?.kind ?? '')
    default:
      return []
  }
}

function keysAfter(
  control: KeyTables,
  body: Pick<Resource, 'id' | 'name' | 'definition' | 'keys'>,
  kind: string
): readonly NewKey[] {
  const fitting = conformToKind(control, { ...body, kind })
  const claims = 'code' in fitting ? [] : fitting.claims
  return keysOf({ ...body, kind, claims })
    .filter(key => control.keys.get(key)?.resource !== body.id)
    .map(key => [key, body.id])
}

type KeyTables = Pick<Control, 'resources' | 'kinds' | 'keys' | 'spellings'>

/** The body of a new entry with its unique keys in their usual spelling. */
export function withUsualKeys<Type extends EntryType>(
  control: KeyTables,
  type: Type,
  body: EntryBodies[Type]
): EntryBodies[Type] {
  const fact = { type, body } as Fact
  switch (fact.type) {
    case 'key-claimed':
      return { ...body, key: usualKey(fact.body.key) }
    case 'key-released':
      return { ...body, key: claimsOf(control, fact.body.key)[0]?.id ?? fact.body.key }
    case 'resource-created':
      return { ...body, ...usualFields(control, fact.body, fact.body.kind) }
    case 'resource-changed':
      return { ...body, ...usualFields(control, fact.body, control.resources.get(fact.body.id)?.kind ?? '') }
    case 'role-wrote': {
      const { fact: written } = fact.body
      return { ...body, fact: { ...written, body: withUsualKeys(control, written.type, written.body) } }
    }
    default:
      return body
  }
}

/**
 * A valid draft with its keys in their usual spelling. The leader does this too, for roles and nodes of earlier
 * releases: of two entries in flight that claim one key, the second is refused only if both spell it alike.
 */
export function withUsualSpelling(control: KeyTables, draft: Draft): Draft {
  const { type, body } = draft as KnownEnvelope
  const spelled = withUsualKeys(control, type, body)
  return spelled === body ? draft : { ...draft, body: spelled }
}

/**
 * Keys that a resource holds already keep their spelling, since another resource may hold the usual one from an earlier
 * release.
 */
function usualFields(
  { resources, kinds }: KeyTables,
  { id, keys, definition }: Pick<Resource, 'id' | 'keys' | 'definition'>,
  kind: string
): Pick<Resource, 'keys' | 'definition'> {
  const before = resources.get(id)
  const held = new Set(before === undefined ? [] : keysOf(before))
  const heldAs = new Map([...held].map(key => [usualKey(key), key]))
  const spell = (key: string): string => (held.has(key) ? key : (heldAs.get(usualKey(key)) ?? usualKey(key)))
  const schema = kinds.get(kind)?.schema
  const spelled = keys.map(spell)
  // A key that was given twice is an error; one in two spellings is not.
  const isDistinct = new Set(keys).size === keys.length
  return {
    keys: isDistinct ? [...new Set(spelled)] : spelled,
    definition: schema === undefined ? definition : (spellFields(schema, definition, spell) as Resource['definition'])
  }
}

/** Spell the values that claim keys by the schema. */
function spellFields({ key, items, properties = {} }: Schema, value: unknown, spell: (key: string) => string): unknown {
  if (typeof value === 'string') return key === undefined ? value : spell(`${key}-${value}`).slice(key.length + 1)
  if (Array.isArray(value)) return items === undefined ? value : value.map(one => spellFields(items, one, spell))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => {
      const schema = Object.hasOwn(properties, name) ? properties[name] : undefined
      return [name, schema === undefined ? one : spellFields(schema, one, spell)]
    })
  )
}
