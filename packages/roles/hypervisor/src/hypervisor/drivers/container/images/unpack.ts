/**
 * Unpacks a whole image into one directory: an archive of files or of `docker save`, or layers that no overlay takes.
 */

import { randomUUID } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { replaceFileSync } from '@hivemind/system'
import type { ImageFile } from '../../../driver.ts'
import { type ImageConfig, NO_CONFIG, readImageConfig } from '../../../images/formats/image-config.ts'
import { findImage } from '../../../images/formats/oci.ts'
import { removeTree } from '../../../os/files.ts'
import { findInside, readInside } from '../paths.ts'
import { extractArchive, extractLayer } from './extract.ts'
import { FILES, finishUnpacking, isIntact } from './integrity.ts'
import { addLayer } from './layers.ts'

const CONFIG = 'config.json'

/** An image whose files are on this node. They must not be changed. */
export interface UnpackedImage {
  readonly files: string
  readonly config: ImageConfig
}

export class UnpackedImages {
  readonly #directory: string
  static readonly #pending = new Map<string, Promise<void>>()

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Null if the image was not unpacked on this node, or was damaged since. */
  find(sha256: string): UnpackedImage | null {
    const path = join(this.#directory, sha256)
    if (!isIntact(path) || !statSync(join(path, CONFIG), { throwIfNoEntry: false })?.size) return null
    // Release 0.1.1 wrote fewer fields.
    const config = JSON.parse(readFileSync(join(path, CONFIG), 'utf8')) as Partial<ImageConfig>
    return { files: join(path, FILES), config: { ...NO_CONFIG, ...config } }
  }

  /** Unpack the image if necessary, and only once however many guests need it. */
  async get(image: ImageFile, signal: AbortSignal): Promise<UnpackedImage> {
    const path = join(this.#directory, image.sha256)
    const pending = UnpackedImages.#pending
    while (this.find(image.sha256) === null) {
      if (!pending.has(path))
        pending.set(
          path,
          unpack(image, path, signal).finally(() => pending.delete(path))
        )
      await pending.get(path)
    }
    return this.find(image.sha256) ?? { files: join(path, FILES), config: NO_CONFIG }
  }

  /** Delete the unpacked images that no guest uses. */
  async keep(used: ReadonlySet<string>): Promise<void> {
    if (!existsSync(this.#directory)) return
    const unused = readdirSync(this.#directory)
      .map(name => join(this.#directory, name))
      .filter(path => !used.has(basename(path)) && !UnpackedImages.#pending.has(path.replace(/\.new$/, '')))
    // Rename them first: a guest may need one during the deletion, and must not find half of its files.
    const renamed = unused.map(path => {
      const to = join(this.#directory, `unused-${randomUUID()}`)
      renameSync(path, to)
      return to
    })
    for (const path of renamed) await removeTree(path)
  }
}

/** The directory gets its name only when it is complete and synced. */
async function unpack(image: ImageFile, to: string, signal: AbortSignal): Promise<void> {
  const partial = `${to}.new`
  await removeTree(partial)
  try {
    mkdirSync(partial, { recursive: true, mode: 0o700 })
    if (image.layers !== undefined)
      await flatten(
        image.layers.map(({ path }) => path),
        partial,
        signal
      )
    const json = image.layers === undefined ? await unpackArchive(image.path, partial, signal) : image.config
    replaceFileSync(join(partial, CONFIG), JSON.stringify(readImageConfig(json)))
    await finishUnpacking(partial, to)
  } catch (error) {
    await removeTree(partial) // The partial image may have filled the disk.
    throw error
  }
}

/** @returns the JSON of its configuration */
async function unpackArchive(archive: string, partial: string, signal: AbortSignal): Promise<unknown> {
  const content = join(partial, 'archive')
  await extractArchive(archive, content, signal)
  const image = await findImage(async name => readJson(content, name), process.arch)
  if (image === null) {
    renameSync(content, join(partial, FILES))
    return {}
  }
  await flatten(
    image.layers.map(name => {
      const path = findInside(content, name)
      if (path === null || !statSync(path).isFile()) throw new Error(`the image has no layer "${name}"`)
      return path
    }),
    partial,
    signal
  )
  const config = readJson(content, image.config)
  await removeTree(content)
  return config
}

async function flatten(layers: readonly string[], partial: string, signal: AbortSignal): Promise<void> {
  const files = join(partial, FILES)
  const layer = join(partial, 'layer')
  mkdirSync(files)
  chmodSync(files, 0o755)
  for (const path of layers) {
    await addLayer(layer, files, await extractLayer(path, layer, signal))
    await removeTree(layer)
  }
}

function readJson(directory: string, name: string): unknown {
  try {
    return JSON.parse(readInside(directory, name) ?? '')
  } catch {
    return null
  }
}
