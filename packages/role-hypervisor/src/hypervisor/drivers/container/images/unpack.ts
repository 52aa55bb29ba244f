/**
 * Unpacks images for containers: archives of files, and those of `docker save` and `skopeo`. GNU tar does it, because
 * libraries for Node lose owners, links and special files that a system needs. It strips absolute names, refuses `..`,
 * and makes links that lead outside only after all files.
 */

import { randomUUID } from 'node:crypto'
import {
  chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, statfsSync, writeFileSync
} from 'node:fs'
import { basename, join } from 'node:path'
import { run } from '@hivemind/system'
import type { ImageFile } from '../../driver.ts'
import { findInside, readInside } from '../paths.ts'
import { findImage, type ImageConfig, NO_CONFIG, readImageConfig } from './image-config.ts'
import { addLayer, remove } from './layers.ts'

const FILES = 'files'
const CONFIG = 'config.json'
/** An archive can contain far more than its own size. */
const FREE_MIN_BYTES = 512 * 1_048_576

/** An image whose files are on this node. They must not be changed. */
export interface UnpackedImage { readonly files: string, readonly config: ImageConfig }

export class UnpackedImages {
  readonly #directory: string
  static readonly #pending = new Map<string, Promise<void>>()

  constructor (directory: string) { this.#directory = directory }

  /** Null if the image was not unpacked on this node. */
  find (sha256: string): UnpackedImage | null {
    const path = join(this.#directory, sha256)
    if (!existsSync(path)) return null
    return { files: join(path, FILES), config: JSON.parse(readFileSync(join(path, CONFIG), 'utf8')) as ImageConfig }
  }

  /** Guests that begin at the same time wait for each other. */
  async get (image: ImageFile, signal: AbortSignal): Promise<UnpackedImage> {
    const path = join(this.#directory, image.sha256)
    const pending = UnpackedImages.#pending
    while (this.find(image.sha256) === null) {
      if (!pending.has(path)) pending.set(path, unpack(image.path, path, signal).finally(() => pending.delete(path)))
      await pending.get(path)
    }
    return this.find(image.sha256) ?? { files: join(path, FILES), config: NO_CONFIG }
  }

  /** Delete those that no guest uses. */
  async keep (used: ReadonlySet<string>): Promise<void> {
    if (!existsSync(this.#directory)) return
    const unused = readdirSync(this.#directory).map(name => join(this.#directory, name))
      .filter(path => !used.has(basename(path)) && !UnpackedImages.#pending.has(path.replace(/\.new$/, '')))
    // Somebody may need them while they are deleted, and must not find a part of them.
    const renamed = unused.map(path => {
      const to = join(this.#directory, `unused-${randomUUID()}`)
      renameSync(path, to)
      return to
    })
    for (const path of renamed) await remove(path)
  }
}

/** The directory appears when it is complete, and on the disk. */
async function unpack (archive: string, to: string, signal: AbortSignal): Promise<void> {
  const begun = `${to}.new`
  await remove(begun)
  try {
    await unpackInto(archive, begun, signal)
    renameSync(begun, to)
  } catch (error) {
    await remove(begun) // It may have filled the disk.
    throw error
  }
}

async function unpackInto (archive: string, begun: string, signal: AbortSignal): Promise<void> {
  const [content, files] = [join(begun, 'archive'), join(begun, FILES)]
  mkdirSync(begun, { recursive: true, mode: 0o700 })
  await extract(archive, content, signal)
  const read = (name: string): unknown => readJson(content, name)
  const image = findImage(read, process.arch)
  if (image === null) renameSync(content, files)
  else {
    mkdirSync(files)
    for (const name of image.layers) {
      const [path, layer] = [findInside(content, name), join(begun, 'layer')]
      if (path === null) throw new Error(`the image has no layer "${name}"`)
      await extract(path, layer, signal)
      await addLayer(layer, files)
      await remove(layer)
    }
  }
  const config = image === null ? NO_CONFIG : readImageConfig(read(image.config))
  writeFileSync(join(begun, CONFIG), JSON.stringify(config))
  await remove(content)
  await run('sync', ['--file-system', begun])
}

/** @throws when it would fill the disk */
async function extract (archive: string, to: string, signal: AbortSignal): Promise<void> {
  mkdirSync(to)
  chmodSync(to, 0o755) // Whatever the umask of the agent is: it can become the root directory of a container.
  const full = new AbortController()
  const watch = setInterval(() => {
    const { bavail, bsize } = statfsSync(to)
    if (bavail * bsize < FREE_MIN_BYTES) full.abort()
  }, 200)
  try {
    await run('tar', [
      '--extract', `--file=${archive}`, '--force-local', `--directory=${to}`, '--numeric-owner', '--same-owner',
      '--preserve-permissions', '--xattrs', '--xattrs-include=*', '--delay-directory-restore'
    ], { signal: AbortSignal.any([signal, full.signal]) })
  } catch (error) {
    if (full.signal.aborted) throw new Error(`the files of the image do not fit on the disk of ${to}`)
    throw error
  } finally { clearInterval(watch) }
}

function readJson (directory: string, name: string): unknown {
  try { return JSON.parse(readInside(directory, name) ?? '') } catch { return null }
}
