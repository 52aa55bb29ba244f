/**
 * Saves to and restores from one restic repository. Reading takes no lock, and so writes nothing to the repository.
 *
 * An image is stored as a node has it: its own file and the files of its layers, each named after its SHA-256.
 */

import { rm } from 'node:fs/promises'
import { dirname, relative } from 'node:path'
import type { Readable } from 'node:stream'
import { type BackupJob, type BackupPart, type RepositoryAccess, repositoryAccess } from '@hivemind/contracts'
import { type ResticOptions, restic, resticMessages, resticStream } from '@hivemind/system/restic'
import { type Digest, limitBytes } from '@hivemind/system/transfer'
import * as z from 'zod'
import type { ImageStore } from '../images/image-store.ts'
import { copyToFile } from '../os/files.ts'
import { type Readings, RestoreErrors } from './restore-errors.ts'

const count = z.number().min(0).default(0)
const status = z.object({ bytes_done: count, files_done: count })
const summary = z.object({
  snapshot_id: z.string().min(8),
  total_files_processed: count,
  total_bytes_processed: count,
  data_added: count
})

export interface RepositoryUse {
  readonly signal: AbortSignal
  readonly cacheDir: string
  /** Tags for the snapshots that are saved. */
  readonly tags?: readonly string[]
  /** Is called with the amount of each piece of progress, roughly in bytes. */
  readonly advance: (bytes: number) => void
  readonly onDamage?: () => void
}

/** restic finds the previous snapshot by the name and these paths, and then reads only the files that have changed. */
export interface Source extends Pick<BackupPart, 'type' | 'name'> {
  readonly directory: string
  /** These are relative to `directory`, and have the same names in the snapshot. */
  readonly paths: readonly string[]
}

function readAccess(secret: string): RepositoryAccess {
  // The errors of both parsers could quote the secret.
  try {
    return repositoryAccess.parse(JSON.parse(secret))
  } catch {
    throw new Error('its secret does not describe a repository')
  }
}

export class Repository {
  readonly use: RepositoryUse
  readonly #access: RepositoryAccess

  constructor(secret: string, use: RepositoryUse) {
    this.#access = readAccess(secret)
    this.use = use
  }

  /** @returns a part whose snapshot may be abbreviated until `confirm`. @throws also if one file cannot be read */
  async save({ type, name, directory, paths }: Source, signal = this.use.signal): Promise<BackupPart> {
    const { tags = [], advance } = this.use
    const words = ['backup', `--host=${name}`, ...[type, ...tags].map(tag => `--tag=${tag}`), '--', ...paths]
    let [last, done]: [unknown, number] = [undefined, 0]
    await resticMessages(
      this.#access,
      words,
      message => {
        if (message['message_type'] === 'summary') last = message
        const { bytes_done: bytes, files_done: files } = status.parse(message)
        advance(Math.max(0, bytes + files - done))
        done = Math.max(done, bytes + files)
      },
      { ...this.use, cwd: directory, signal }
    )
    const { data } = summary.safeParse(last)
    if (data === undefined) throw new Error('restic did not report which snapshot it saved')
    return {
      type,
      name,
      snapshot: data.snapshot_id,
      files: data.total_files_processed,
      bytes: data.total_bytes_processed,
      addedBytes: data.data_added
    }
  }

  /** @returns the parts with whole ids, of which restic 0.14 prints only eight digits */
  async confirm(parts: readonly BackupPart[]): Promise<BackupPart[]> {
    if (parts.length === 0) return []
    const ids = (await restic(this.#access, ['list', '--no-lock', 'snapshots'], this.use)).split('\n')
    return parts.map(part => {
      const [snapshot, other] = ids.filter(id => id.startsWith(part.snapshot))
      if (snapshot !== undefined && other === undefined) return { ...part, snapshot }
      throw new Error(`the repository does not have exactly one snapshot ${part.snapshot}, which was just saved`)
    })
  }

  /** Stream the content of one file of a snapshot. */
  async read<Result>(snapshot: string, path: string, take: (content: Readable) => Promise<Result>): Promise<Result> {
    return await resticStream(this.#access, ['dump', '--no-lock', snapshot, `/${path}`], take, this.use)
  }

  /** Write one entry of a snapshot into a plain file, even if the entry is a link or a directory. */
  async download(snapshot: string, path: string, target: string, bytesMax = Infinity): Promise<Digest> {
    let done = 0
    const tooLarge = (): Error => new Error(`${path} in the backup has more than ${bytesMax} bytes`)
    return await this.read(
      snapshot,
      path,
      async content =>
        await copyToFile(limitBytes(content, bytesMax, tooLarge), target, bytes => {
          this.use.advance(bytes - done)
          done = bytes
        })
    )
  }

  /** restic follows the links that it has restored, so the target must be mounted with `nosymfollow`. */
  async restore(snapshot: string, target: string, except: string, options: ResticOptions = {}): Promise<void> {
    const words = ['restore', '--no-lock', `--target=${target}`, `--exclude=/${except}`, snapshot]
    await restic(this.#access, words, { ...this.use, ...options })
  }

  /** Like `restore`, but damage to single files and folders is no error. @returns those, which may be half written */
  async salvage(snapshot: string, target: string, except: string): Promise<readonly Readings[]> {
    const errors = new RestoreErrors(target)
    try {
      await this.restore(snapshot, target, except, { onStderr: bytes => errors.write(bytes) })
      return []
    } catch (error) {
      this.use.signal.throwIfAborted()
      const { damaged, obstacle } = errors
      if (obstacle !== undefined) throw new Error(`a file that may be intact could not be restored: ${obstacle}`)
      if (damaged === undefined) throw error
      // The objects of a disk that has just been unmounted are absent too.
      await restic(this.#access, ['cat', '--no-lock', 'config'], this.use)
      return damaged
    }
  }
}

export async function saveImage(repository: Repository, sha256: string, images: ImageStore): Promise<BackupPart> {
  const { signal, advance } = repository.use
  const { path, layers = [] } = await images.get(sha256, signal, () => advance(1))
  const directory = dirname(path)
  const paths = [sha256, ...new Set(layers.map(layer => relative(directory, layer.path)))]
  return await repository.save({ type: 'image', name: sha256, directory, paths })
}

export async function restoreImage(
  repository: Repository,
  { sha256: image, snapshot }: BackupJob['restoreImages'][number],
  images: ImageStore
): Promise<void> {
  await images.restore(image, repository.use.signal, async ({ sha256, path }) => {
    try {
      const found = await repository.download(snapshot, sha256 === image ? image : `layers/${sha256}`, path)
      if (found.sha256 !== sha256) throw new Error(`the data in the backup does not match the hash ${sha256}`)
    } catch (error) {
      await rm(path, { force: true })
      throw error
    }
  })
}
