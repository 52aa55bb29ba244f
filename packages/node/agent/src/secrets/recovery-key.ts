/** Reads the recovery keys that people give. */
import { parseRecoveryKey } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'

/** @throws {HivemindError} HIVE_SECRET_RECOVERY_KEY; the message never contains the key */
export function decodeRecoveryKey (text: string): Buffer {
  const key = parseRecoveryKey(text)
  if (typeof key !== 'string') return key
  throw new HivemindError(errorOf('HIVE_SECRET_RECOVERY_KEY', `invalid recovery key: ${key}`))
}

/** One key, or several on lines of their own: a backup from the middle of a rotation needs two. */
export const decodeRecoveryKeys = (text: string): readonly Buffer[] =>
  text.trim().split(/\n(?=\s*hmr_)/).map(decodeRecoveryKey)
