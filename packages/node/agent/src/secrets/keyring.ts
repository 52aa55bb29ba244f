/**
 * The keys of secrets that this node keeps, in `secrets.key` of its data directory, readable by its owner only.
 *
 * They are in the order in which they were made. One that is newer than the present key of the cluster may be about to
 * replace it, so only older ones are dropped.
 */
import { existsSync, readFileSync, rmSync, statSync } from 'node:fs'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { KEY_BYTES, keyId } from './cipher.ts'

export const KEY_FILE = 'secrets.key'

export type KeyDirectory = Pick<DataDirectory, 'file' | 'writeFile'>

export class Keyring {
  readonly #directory: KeyDirectory
  #keys: ReadonlyMap<string, Buffer>

  /** @throws {HivemindError} HIVE_AGENT_KEY_OPEN when group or others can read the file, or it is damaged */
  constructor (directory: KeyDirectory) {
    this.#directory = directory
    this.#keys = readKeys(directory.file(KEY_FILE))
  }

  get ids (): readonly string[] { return [...this.#keys.keys()] }
  get oldest (): string { return this.ids[0] ?? '' }
  get newest (): string { return this.ids.at(-1) ?? '' }
  get (id: string): Buffer | undefined { return this.#keys.get(id) }

  /** Keep keys, durably. @throws {HivemindError} HIVE_AGENT_DISK: nothing changed */
  add (keys: readonly Buffer[]): void {
    const fresh = keys.map(key => [keyId(key), key] as const).filter(([id]) => !this.#keys.has(id))
    if (fresh.length > 0) this.#save(new Map([...this.#keys, ...fresh]))
  }

  /** Drop keys that are older than the present one and encrypt nothing any more. */
  dropUnused (needed: ReadonlyMap<string, unknown>, present: string): void {
    const place = this.ids.indexOf(present)
    const kept = [...this.#keys].filter(([id], at) => needed.has(id) || at > place)
    if (place >= 0 && kept.length < this.#keys.size) this.#save(new Map(kept))
  }

  clear (): void {
    if (this.#keys.size === 0) return
    rmSync(this.#directory.file(KEY_FILE), { force: true })
    this.#keys = new Map()
  }

  #save (keys: ReadonlyMap<string, Buffer>): void {
    this.#directory.writeFile(KEY_FILE, keyFileText([...keys.values()]))
    this.#keys = keys
  }
}

export const keyFileText = (keys: readonly Uint8Array[]): string =>
  `${JSON.stringify({ keys: keys.map(key => Buffer.from(key).toString('base64')) })}\n`

function readKeys (path: string): ReadonlyMap<string, Buffer> {
  if (!existsSync(path)) return new Map()
  const mode = statSync(path).mode & 0o777
  if ((mode & 0o077) !== 0)
    throw new HivemindError(errorOf('HIVE_AGENT_KEY_OPEN', `${path} has mode 0${mode.toString(8)}, expected 0600`))
  const keys = parseKeys(readFileSync(path, 'utf8'))
  if (keys !== null) return new Map(keys.map(key => [keyId(key), key]))
  const problem = `${path} is damaged: move it away; other voters send the keys, or use the recovery key: hivemind secret unlock`
  throw new HivemindError(errorOf('HIVE_AGENT_SETTINGS', problem))
}

function parseKeys (text: string): readonly Buffer[] | null {
  try {
    const { keys } = Object(JSON.parse(text)) as { readonly keys?: unknown }
    return Array.isArray(keys) ? keysFrom(keys) : null
  } catch {
    return null
  }
}

/** Keys in base64, from a file or another voter. @returns null when one is invalid */
export function keysFrom (texts: readonly unknown[]): readonly Buffer[] | null {
  const keys = texts.map(text => Buffer.from(typeof text === 'string' ? text : '', 'base64'))
  return keys.every(({ length }) => length === KEY_BYTES) ? keys : null
}
