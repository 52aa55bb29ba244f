/**
 * Packs files and folders into an image with one layer. It depends only on names, contents and whether a file is a
 * program, so every checkout of a commit gives the same image. Reads and writes files.
 */
import { createHash } from 'node:crypto'
import {
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  writeFileSync
} from 'node:fs'
import { join, posix } from 'node:path'
import { formatSize, HivemindError } from '@hivemind/base'
import { errorOf } from '@hivemind/command'
import type { PackedPath } from '@hivemind/compose'
import { Header, Pax } from 'tar'

const ENTRIES_MAX = 200_000
const BYTES_MAX = 1_073_741_824
const BLOCK_BYTES = 512
const OCI = 'application/vnd.oci.image'

interface Entry {
  readonly path: string
  readonly type: 'File' | 'Directory' | 'SymbolicLink'
  readonly mode: number
  /** SHA-256 of a file, or target of a link. */
  readonly content: string
  /** For a regular file: its path on this machine. */
  readonly from?: string
}

export interface PackedFiles {
  readonly entries: readonly Entry[]
  readonly sha256: string
  /** Paths below a mounted folder that are not packed: `.git`, files with secrets, and special files. */
  readonly leftOut: readonly string[]
}

const hashOf = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex')
const folder = (path: string): Entry => ({ path, type: 'Directory', mode: 0o755, content: '' })

const packError = (message: string): HivemindError => new HivemindError(errorOf('HIVE_CLI_FILES', message))

class Listing {
  readonly entries = new Map<string, Entry>()
  readonly leftOut: string[] = []
  readonly #secret: ReadonlySet<string>
  #bytes = 0

  constructor(secret: readonly string[]) {
    // The folders have their real paths, and a secret file may be named through a link. On the disk of a Mac it may
    // also be named in another case, which only the system's own function corrects.
    this.#secret = new Set(secret.filter(path => existsSync(path)).map(path => realpathSync.native(path)))
  }

  add(from: string, path: string): void {
    const found = lstatSync(from)
    this.#bytes += found.size
    if (this.entries.size >= ENTRIES_MAX || this.#bytes > BYTES_MAX)
      throw packError(`with ${from}, a service mounts more than ${ENTRIES_MAX} files or ${formatSize(BYTES_MAX)}`)
    if (found.isSymbolicLink())
      this.entries.set(path, { path, type: 'SymbolicLink', mode: 0o777, content: readlinkSync(from) })
    else if (found.isFile()) {
      const mode = (found.mode & 0o100) === 0 ? 0o644 : 0o755
      this.entries.set(path, { path, type: 'File', mode, content: hashOf(readFileSync(from)), from })
    } else if (found.isDirectory()) this.#addFolder(from, path)
    else this.leftOut.push(from)
  }

  #addFolder(from: string, path: string): void {
    this.entries.set(path, folder(path))
    for (const name of readdirSync(from)) {
      if (name === '.git' || this.#secret.has(join(from, name))) this.leftOut.push(join(from, name))
      else this.add(join(from, name), `${path}/${name}`)
    }
  }
}

/**
 * @param secret - files that are packed only if `paths` names them, since an image is copied to other nodes
 * @throws {HivemindError} HIVE_CLI_FILES
 */
export function listFiles(paths: readonly PackedPath[], secret: readonly string[] = []): PackedFiles {
  const listing = new Listing(secret)
  for (const { from, source } of paths) {
    for (let above = posix.dirname(source); above !== '.'; above = posix.dirname(above))
      listing.entries.set(above, folder(above))
    try {
      listing.add(from, source)
    } catch (error) {
      throw error instanceof HivemindError ? error : packError((error as Error).message)
    }
  }
  const entries = [...listing.entries.values()].sort((one, other) => (one.path < other.path ? -1 : 1))
  const sha256 = hashOf(JSON.stringify(entries.map(({ path, mode, type, content }) => [path, mode, type, content])))
  return { entries, sha256, leftOut: listing.leftOut }
}

/** Write the image as an OCI layout into an empty directory. */
export function writeLayout({ entries }: PackedFiles, directory: string): void {
  const blobs = join(directory, 'blobs', 'sha256')
  mkdirSync(blobs, { recursive: true })
  const { sha256, size } = writeLayer(entries, join(blobs, 'layer'))
  renameSync(join(blobs, 'layer'), join(blobs, sha256))
  const store = (kind: string, value: object): object => {
    const text = JSON.stringify(value)
    writeFileSync(join(blobs, hashOf(text)), text)
    return { mediaType: `${OCI}.${kind}.v1+json`, digest: `sha256:${hashOf(text)}`, size: text.length }
  }
  const layer = { mediaType: `${OCI}.layer.v1.tar`, digest: `sha256:${sha256}`, size }
  const config = store('config', { config: {}, rootfs: { type: 'layers', diff_ids: [layer.digest] } })
  const manifest = store('manifest', { schemaVersion: 2, config, layers: [layer] })
  writeFileSync(join(directory, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests: [manifest] }))
  writeFileSync(join(directory, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }))
}

function writeLayer(entries: readonly Entry[], path: string): { readonly sha256: string; readonly size: number } {
  const hash = createHash('sha256')
  const file = openSync(path, 'w')
  let size = 0
  const write = (bytes: Uint8Array): void => {
    writeFileSync(file, bytes)
    hash.update(bytes)
    size += bytes.length
  }
  try {
    for (const entry of entries) blocksOf(entry).forEach(write)
    write(Buffer.alloc(2 * BLOCK_BYTES))
  } finally {
    closeSync(file)
  }
  return { sha256: hash.digest('hex'), size }
}

function blocksOf({ path, type, mode, content, from }: Entry): readonly Uint8Array[] {
  const bytes = from === undefined ? Buffer.alloc(0) : readFileSync(from)
  if (from !== undefined && hashOf(bytes) !== content) throw packError(`${from} changed while it was being packed`)
  // Web servers make an ETag of time and size, so the time is derived from the content. It always lies before 2005.
  const mtime = new Date((Number.parseInt(hashOf(content).slice(0, 7), 16) + 800_000_000) * 1_000)
  const names = { path, ...(type === 'SymbolicLink' && { linkpath: content }) }
  const header = Buffer.alloc(BLOCK_BYTES)
  const isLong = new Header({ ...names, type, mode, mtime, uid: 0, gid: 0, size: bytes.length }).encode(header)
  const padding = Buffer.alloc(-bytes.length & (BLOCK_BYTES - 1))
  return [...(isLong ? [new Pax({ ...names, mtime }).encode()] : []), header, bytes, padding]
}
