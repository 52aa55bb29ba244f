/**
 * Secrets: encrypted values, who may read them, and which keys the voters need.
 *
 * Pure. The state has IDs of keys only; the voters keep the keys outside the log (docs/how-to/secrets.md).
 *
 * Invariants: (1) the last key in the table is the present one, and new values are encrypted with it; (2) every other
 * key in the table still encrypts a secret.
 */
import { type ErrorDetails, type Index, LIMITS } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import type { Control } from '../state.ts'
import { drop, put } from '../state-hash.ts'

type Tables = Pick<Control, 'secrets' | 'secretKeys'>

/** The key that new values are encrypted with; empty before the first secret. */
export const presentSecretKey = ({ secretKeys }: Pick<Control, 'secretKeys'>): string =>
  [...secretKeys.keys()].at(-1) ?? ''

/** The claim of a unique key that says: finish the rotation to this key. Only voters and admins write one. */
export const rotationClaim = (keyId: string): EntryBodies['key-claimed'] => ({
  key: `rotation-${keyId}`,
  holder: 'secrets'
})

/** The claim that says: the admin may not have this key. Only voters and admins write one. */
export const unseenKeyClaim = (keyId: string): EntryBodies['key-claimed'] => ({
  key: `unseen-${keyId}`,
  holder: 'secrets'
})

export const isClaimAboutSecrets = (key: string): boolean => /^(rotation|unseen)-[0-9a-f]{32}$/.test(key)

const changed = (name: string, version: number, from: number): ErrorDetails =>
  errorOf('HIVE_SECRET_CHANGED', `secret ${name} is at version ${version}, and the command is based on ${from}`)

function checkKey(control: Tables, key: string): ErrorDetails | null {
  const present = presentSecretKey(control)
  return key === present
    ? null
    : errorOf(
        'HIVE_SECRET_CHANGED',
        `the value is encrypted with key ${key}, and the cluster uses ${present || 'none'}`
      )
}

export function checkSecretKeyChanged(
  control: Tables,
  { key, from }: EntryBodies['secret-key-changed']
): ErrorDetails | null {
  const present = presentSecretKey(control)
  if (present === from && !control.secretKeys.has(key)) return null
  return errorOf(
    'HIVE_SECRET_CHANGED',
    `the cluster uses key ${present || 'none'}, and the command is based on ${from || 'none'}`
  )
}

export function applySecretKeyChanged(
  control: Control,
  { body: { key }, at }: EnvelopeOf<'secret-key-changed'>,
  index: Index
): readonly Change[] {
  put(control, 'secretKeys', key, { id: key, index, at })
  return forgetUnusedKeys(control)
}

export function checkSecretSet(
  control: Tables,
  { name, from, key, sealed }: EntryBodies['secret-set']
): ErrorDetails | null {
  const before = control.secrets.get(name)
  if ((before?.version ?? 0) !== from) return changed(name, before?.version ?? 0, from)
  if (before === undefined && control.secrets.size >= LIMITS.secretsMax)
    return errorOf('HIVE_SECRET_LIMIT', `the cluster has ${control.secrets.size} secrets, the maximum`)
  const others = [...control.secrets.values()].reduce(
    (sum, one) => (one.id === name ? sum : sum + one.sealed.length),
    0
  )
  if (others + sealed.length > LIMITS.secretBytesSumMax)
    return errorOf('HIVE_SECRET_LIMIT', `all secrets together would need more than ${LIMITS.secretBytesSumMax} bytes`)
  return checkKey(control, key)
}

export function applySecretSet(
  control: Control,
  { body: { name, from, roles, key, sealed }, at }: EnvelopeOf<'secret-set'>,
  index: Index
): readonly Change[] {
  const version = from + 1
  put(control, 'secrets', name, {
    id: name,
    version,
    roles: [...roles],
    key,
    sealed,
    changedIndex: index,
    changedAt: at
  })
  return forgetUnusedKeys(control)
}

export function checkSecretResealed(
  control: Tables,
  { name, version, key }: EntryBodies['secret-resealed']
): ErrorDetails | null {
  const found = control.secrets.get(name)?.version ?? 0
  return found === version ? checkKey(control, key) : changed(name, found, version)
}

export function applySecretResealed(
  control: Control,
  { body: { name, key, sealed } }: EnvelopeOf<'secret-resealed'>
): readonly Change[] {
  const secret = control.secrets.get(name)
  if (secret !== undefined) put(control, 'secrets', name, { ...secret, key, sealed })
  return forgetUnusedKeys(control)
}

export function checkSecretRemoved(
  { secrets }: Tables,
  { name, from }: EntryBodies['secret-removed']
): ErrorDetails | null {
  const found = secrets.get(name)
  if (found === undefined) return errorOf('HIVE_SECRET_UNKNOWN', `there is no secret "${name}"`)
  return found.version === from ? null : changed(name, found.version, from)
}

export function applySecretRemoved(
  control: Control,
  { body: { name } }: EnvelopeOf<'secret-removed'>
): readonly Change[] {
  drop(control, 'secrets', name)
  return forgetUnusedKeys(control)
}

function forgetUnusedKeys(control: Control): readonly Change[] {
  const needed = new Set([...control.secrets.values()].map(({ key }) => key)).add(presentSecretKey(control))
  for (const id of [...control.secretKeys.keys()]) if (!needed.has(id)) drop(control, 'secretKeys', id)
  return []
}
