/**
 * The code of roles on this disk: each archive under its SHA-256, the part of one that is still arriving, and the
 * unpacked copies that roles run from, each with its stripped TypeScript files in a folder beside it.
 *
 * Nothing is used before its hash was checked. A file or directory gets its final name when it is complete.
 */
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync
} from 'node:fs'
import { join } from 'node:path'
import { syncFile } from '@hivemind/system'
import { fileSize, hashFile, PARTIAL_SUFFIX, PartialFile } from '@hivemind/system/transfer'

export interface StoredArchive {
  readonly sha256: string
  /** As many as have arrived. */
  readonly bytes: number
}

const ARCHIVE = new RegExp(`^([0-9a-f]{64})(?:\\.tgz|\\${PARTIAL_SUFFIX})$`)

export class ArchiveStore {
  readonly #directory: string
  readonly #unpacking = new Map<string, Promise<string | null>>()
  /** Archives whose bytes have all arrived. They take no more, and count as complete only once they are flushed. */
  readonly #completing = new Map<string, { readonly bytes: number; readonly isIntact: Promise<boolean> }>()

  constructor(directory: string) {
    this.#directory = directory
  }

  #archive(sha256: string): string {
    return join(this.#directory, `${sha256}.tgz`)
  }
  #stripped(sha256: string): string {
    return join(this.#directory, `${sha256}.stripped`)
  }
  #part(sha256: string): PartialFile {
    return new PartialFile(this.#archive(sha256), join(this.#directory, `${sha256}${PARTIAL_SUFFIX}`))
  }

  /** Where the unpacked copy is, if there is one. */
  codeOf(sha256: string): string {
    return join(this.#directory, sha256)
  }

  /** The folder with the stripped TypeScript files of the unpacked copy; undefined if there are none. */
  strippedCodeOf(sha256: string): string | undefined {
    return existsSync(this.#stripped(sha256)) ? this.#stripped(sha256) : undefined
  }

  /** Size of a complete archive; 0 without one. */
  bytesOf(sha256: string): number {
    return this.#completing.has(sha256) ? 0 : fileSize(this.#archive(sha256))
  }

  /** Whether a complete archive is here and has its hash. */
  async isIntact(sha256: string): Promise<boolean> {
    return await hashFile(this.#archive(sha256)).then(
      found => found.sha256 === sha256,
      () => false
    )
  }

  /** How much of an archive is here. */
  received(sha256: string): number {
    return this.#completing.get(sha256)?.bytes ?? (this.bytesOf(sha256) || this.#part(sha256).receivedBytes)
  }

  /** Every archive of which something is here, complete or not. */
  list(): readonly StoredArchive[] {
    let names: readonly string[] = []
    try {
      names = readdirSync(this.#directory)
    } catch {
      /* There has been none yet. */
    }
    const hashes = new Set(names.flatMap(name => ARCHIVE.exec(name)?.[1] ?? []))
    return Array.from(hashes, sha256 => ({ sha256, bytes: this.received(sha256) }))
  }

  /** Add bytes that follow those already received; others are ignored. @returns how much is here now */
  append(sha256: string, from: number, bytes: Uint8Array): number {
    const received = this.received(sha256)
    if (received !== from || this.bytesOf(sha256) > 0 || this.#completing.has(sha256)) return received
    // Accounts that run roles may enter, and cannot list the names.
    mkdirSync(this.#directory, { recursive: true, mode: 0o711 })
    const file = openSync(this.#part(sha256).path, 'a', 0o600)
    try {
      for (let written = 0; written < bytes.length;) written += writeSync(file, bytes, written)
    } finally {
      closeSync(file)
    }
    return from + bytes.length
  }

  /** All bytes have arrived: check them and flush them to the disk. @returns false if they are wrong, and deleted */
  async complete(sha256: string): Promise<boolean> {
    if (this.bytesOf(sha256) > 0) return true
    const { isIntact } = this.#completing.getOrInsertComputed(sha256, () => ({
      bytes: this.received(sha256),
      isIntact: this.#commit(sha256).finally(() => this.#completing.delete(sha256))
    }))
    return await isIntact
  }

  async #commit(sha256: string): Promise<boolean> {
    const part = this.#part(sha256)
    if (!(await part.verify(sha256)).isIntact) return false
    await syncFile(part.path)
    await part.commit({ durable: true })
    return true
  }

  read(sha256: string, from: number, length: number): Buffer {
    const file = openSync(this.#archive(sha256), 'r')
    try {
      const bytes = Buffer.alloc(length)
      return bytes.subarray(0, readSync(file, bytes, 0, length, from))
    } finally {
      closeSync(file)
    }
  }

  /** The directory with the code. An altered copy is replaced. @returns null if the archive is damaged, and deleted */
  async unpacked(sha256: string): Promise<string | null> {
    const unpacking = this.#unpacking.get(sha256) ?? this.#unpack(sha256)
    this.#unpacking.set(sha256, unpacking)
    return await unpacking.finally(() => this.#unpacking.delete(sha256))
  }

  async #unpack(sha256: string): Promise<string | null> {
    const { fingerprintOf, unpack, writeStripped } = await import('./unpack.ts')
    const archive = this.#archive(sha256)
    const path = this.codeOf(sha256)
    const record = `${path}.fingerprint`
    const stripped = this.#stripped(sha256)
    const fingerprint = async (): Promise<string> =>
      (await fingerprintOf(path)) + (existsSync(stripped) ? await fingerprintOf(stripped) : '')
    const isSame = async (): Promise<boolean> => readFileSync(record, 'utf8') === (await fingerprint())
    if (await isSame().catch(() => false)) return path
    if (!(await this.isIntact(sha256))) {
      this.remove(sha256)
      return null
    }
    const temporary = `${path}.unpacking`
    rmSync(temporary, { recursive: true, force: true })
    try {
      await unpack(archive, temporary)
      rmSync(path, { recursive: true, force: true })
      renameSync(temporary, path)
      rmSync(stripped, { recursive: true, force: true })
      if (await writeStripped(path, temporary)) renameSync(temporary, stripped)
    } finally {
      rmSync(temporary, { recursive: true, force: true })
    }
    writeFileSync(record, await fingerprint(), { mode: 0o600 })
    return path
  }

  /** Delete an archive with its unpacked copy, or what has arrived of it. */
  remove(sha256: string): void {
    const path = this.codeOf(sha256)
    const unpacked = [`${path}.fingerprint`, `${path}.unpacking`, this.#stripped(sha256), path]
    for (const one of [this.#archive(sha256), this.#part(sha256).path, ...unpacked])
      rmSync(one, { recursive: true, force: true })
  }
}
