/** The secrets of a backup: readable with their recovery key, which becomes the key of the new voter. */
import { HivemindError } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import { errorOf } from '../errors.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { keyId, unseal } from './cipher.ts'
import { KEY_FILE, keyFileText } from './keyring.ts'
import { decodeRecoveryKeys } from './recovery-key.ts'

export interface RestoredSecrets {
  readonly readable: number
  readonly unreadable: readonly string[]
  /** Recovery keys that they need: more than one during a rotation. */
  readonly keys: number
}

/** @throws {HivemindError} HIVE_SECRET_RECOVERY_KEY: nothing was written */
export function restoreSecrets (
  directory: Pick<DataDirectory, 'writeFile'>, { secrets, secretKeys }: Pick<Control, 'secrets' | 'secretKeys'>,
  recoveryKey: string | undefined
): RestoredSecrets {
  const given = new Map(
    (recoveryKey === undefined ? [] : decodeRecoveryKeys(recoveryKey)).map(key => [keyId(key), key])
  )
  // Before the first secret the state names no key, and the one of `init` stays the cluster's.
  const keys = secretKeys.size === 0 ? [...given.values()] : [...secretKeys.keys()].flatMap(id => given.get(id) ?? [])
  if (given.size > 0 && keys.length === 0)
    throw new HivemindError(errorOf('HIVE_SECRET_RECOVERY_KEY', 'the recovery key belongs to none of these secrets'))
  if (keys.length > 0) directory.writeFile(KEY_FILE, keyFileText(keys))
  const unreadable = [...secrets.values()].filter(({ id: name, version, key: id, sealed }) => {
    const key = given.get(id)
    return key === undefined || unseal(key, sealed, { name, version }) === null
  }).map(({ id }) => id)
  const needed = new Set([...secrets.values()].map(({ key }) => key))
  return { readable: secrets.size - unreadable.length, unreadable, keys: needed.size }
}
