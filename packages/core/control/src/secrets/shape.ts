/** Validation of secrets. Pure. */
import { LIMITS, NAMES } from '@hivemind/base'
import { check, listOf, named, type Shape, shaped, text, whole } from '../entries/shape.ts'
import { name as role } from '../roles/shape.ts'

const name = named(NAMES.secret)
const key = text(/^[0-9a-f]{32}$/, 'the ID of a key: 32 hexadecimal digits')
const roles = listOf(role, LIMITS.roleWordsMax)

/** A nonce of 12 bytes and a tag of 16 are around the value. */
const SEALED_MAX = Math.ceil((LIMITS.secretBytesMax + 28) / 3) * 4
const sealed = check(
  `an encrypted value of at most ${LIMITS.secretBytesMax} bytes`,
  value => typeof value === 'string' && value.length <= SEALED_MAX && /^[A-Za-z0-9+/]{38,}={0,2}$/.test(value)
)

export const keyChanged: Shape = { key, from: text(/^([0-9a-f]{32})?$/, 'the ID of a key, or empty') }
export const set: Shape = { name, from: whole(0), roles, key, sealed }
export const resealed: Shape = { name, version: whole(1), key, sealed }
export const removed: Shape = { name, from: whole(1) }

export const storedKey = shaped({ id: key, index: whole(1), at: whole(0) }, 'a key of secrets')
export const stored = shaped(
  {
    id: name,
    version: whole(1),
    roles,
    key,
    sealed,
    changedIndex: whole(1),
    changedAt: whole(0)
  },
  'a secret'
)
