/**
 * The keys of secrets on this node, in `secrets.key` of its data directory, which only its owner can read. A restore
 * creates that file from the recovery keys that an admin gives.
 *
 * The keys are in the order in which they were made. A key that is newer than the present key of the cluster may be
 * about to replace it, so only older ones are dropped.
 */

import { existsSync, readFileSync, statSync } from 'node:fs'
import { parseRecoveryKey } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import { removeDurably } from '@hivemind/system'
import { errorOf } from '../errors.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { KEY_BYTES, keyId, unseal } from './cipher.ts'

export const KEY_FILE = 'secrets.key'

export type KeyDirectory = Pick<DataDirectory, 'file' | 'writeFile'>

export class Keyring {
  readonly #directory: KeyDirectory
  #keys: ReadonlyMap<string, Buffer>

  /** @throws {HivemindError} HIVE_AGENT_KEY_OPEN when group or others can read the file, or it is damaged */
  constructor(directory: KeyDirectory) {
    this.#directory = directory
    this.#keys = readKeys(directory.file(KEY_FILE))
  }

  get ids(): readonly string[] {
    return [...this.#keys.keys()]
  }
  get oldest(): string {
    return this.ids[0] ?? ''
  }
  get newest(): string {
    return this.ids.at(-1) ?? ''
  }
  get(id: string): Buffer | undefined {
    return this.#keys.get(id)
  }

  /** Keep keys, durably. @throws {HivemindError} HIVE_AGENT_DISK: nothing changed */
  add(keys: readonly Buffer[]): void {
    const fresh = keys.map(key => [keyId(key), key] as const).filter(([id]) => !this.#keys.has(id))
    if (fresh.length > 0) this.#save(new Map([...this.#keys, ...fresh]))
  }

  /** Drop keys that are older than the present one and encrypt nothing any more. */
  dropUnused(needed: ReadonlyMap<string, unknown>, present: string): void {
    const place = this.ids.indexOf(present)
    const kept = [...this.#keys].filter(([id], at) => needed.has(id) || at > place)
    if (place >= 0 && kept.length < this.#keys.size) this.#save(new Map(kept))
  }

  clear(): void {
    if (this.#keys.size === 0) return
    removeDurably(this.#directory.file(KEY_FILE))
    this.#keys = new Map()
  }

  #save(keys: ReadonlyMap<string, Buffer>): void {
    this.#directory.writeFile(KEY_FILE, keyFileText([...keys.values()]))
    this.#keys = keys
  }
}

const keyFileText = (keys: readonly Uint8Array[]): string =>
  `${JSON.stringify({ keys: keys.map(key => Buffer.from(key).toString('base64')) })}\n`

function readKeys(path: string): ReadonlyMap<string, Buffer> {
  if (!existsSync(path)) return new Map()
  const mode = statSync(path).mode & 0o777
  if ((mode & 0o077) !== 0)
    throw new HivemindError(errorOf('HIVE_AGENT_KEY_OPEN', `${path} has mode 0${mode.toString(8)}, expected 0600`))
  const keys = parseKeys(readFileSync(path, 'utf8'))
  if (keys !== null) return new Map(keys.map(key => [keyId(key), key]))
  const problem =
    `${path} is damaged: move it away, then let other voters resend the keys, or use the recovery key: hivemind ` +
    'secret unlock'
  throw new HivemindError(errorOf('HIVE_AGENT_SETTINGS', problem))
}

function parseKeys(text: string): readonly Buffer[] | null {
  try {
    const { keys } = Object(JSON.parse(text)) as { readonly keys?: unknown }
    return Array.isArray(keys) ? keysFrom(keys) : null
  } catch {
    return null
  }
}

/** Keys in base64, from a file or another voter. @returns null when one is invalid */
export function keysFrom(texts: readonly unknown[]): readonly Buffer[] | null {
  const keys = texts.map(text => Buffer.from(typeof text === 'string' ? text : '', 'base64'))
  return keys.every(({ length }) => length === KEY_BYTES) ? keys : null
}

/** @throws {HivemindError} HIVE_SECRET_RECOVERY_KEY; the message never contains the key */
export function decodeRecoveryKey(text: string): Buffer {
  const key = parseRecoveryKey(text)
  if (typeof key !== 'string') return key
  throw new HivemindError(errorOf('HIVE_SECRET_RECOVERY_KEY', `invalid recovery key: ${key}`))
}

/** One key, or several on lines of their own: a backup from the middle of a rotation needs two. */
const decodeRecoveryKeys = (text: string): readonly Buffer[] =>
  text
    .trim()
    .split(/\n(?=\s*hmr_)/)
    .map(decodeRecoveryKey)

/** Which secrets of a backup the given recovery keys can decrypt. */
export interface RestoredSecrets {
  readonly readable: number
  readonly unreadable: readonly string[]
  /** Recovery keys that they need: more than one during a rotation. */
  readonly keys: number
}

/** @throws {HivemindError} HIVE_SECRET_RECOVERY_KEY: nothing was written */
export function restoreSecrets(
  directory: Pick<DataDirectory, 'writeFile'>,
  { secrets, secretKeys }: Pick<Control, 'secrets' | 'secretKeys'>,
  recoveryKey: string | undefined
): RestoredSecrets {
  const given = new Map(
    (recoveryKey === undefined ? [] : decodeRecoveryKeys(recoveryKey)).map(key => [keyId(key), key])
  )
  // Before the first secret the state names no key, and the one of `init` stays the cluster's.
  const keys = secretKeys.size === 0 ? [...given.values()] : [...secretKeys.keys()].flatMap(id => given.get(id) ?? [])
  if (given.size > 0 && keys.length === 0)
    throw new HivemindError(errorOf('HIVE_SECRET_RECOVERY_KEY', 'the recovery key does not match any of these secrets'))
  if (keys.length > 0) directory.writeFile(KEY_FILE, keyFileText(keys))
  const unreadable = [...secrets.values()]
    .filter(({ id: name, version, key: id, sealed }) => {
      const key = given.get(id)
      return key === undefined || unseal(key, sealed, { name, version }) === null
    })
    .map(({ id }) => id)
  const needed = new Set([...secrets.values()].map(({ key }) => key))
  return { readable: secrets.size - unreadable.length, unreadable, keys: needed.size }
}
