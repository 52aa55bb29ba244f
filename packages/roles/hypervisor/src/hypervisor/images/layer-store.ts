/**
 * The layers of images on the disk of this node, once for all images: tar archives with their SHA-256 as names, and
 * beside them the directories into which the driver unpacks them.
 */

import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, renameSync, statSync, utimesSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { earliestNow } from '../clock.ts'
import type { ImageLayer } from '../driver.ts'
import { checkSpace, keepFile, removeTree } from '../os/files.ts'
import type { ImageRequest } from '../transfer/peer-transfer.ts'
import { chainOf, type Layer, MANIFEST_HEAD, type Manifest, readManifest } from './formats/manifest.ts'
import { JSON_BYTES_MAX } from './formats/oci.ts'

const HASH = /^[0-9a-f]{64}$/
/** How long a layer without an image is kept. Its image may still be arriving, or its pull may be repeated. */
const UNUSED_MS = 86_400_000

/** @returns null for an image that is one file */
export async function manifestIn(path: string): Promise<Manifest | null> {
  const file = await open(path)
  try {
    const { buffer } = await file.read(Buffer.alloc(MANIFEST_HEAD.length), { position: 0 })
    if (buffer.toString() !== MANIFEST_HEAD) return null
    if ((await file.stat()).size > JSON_BYTES_MAX) throw new Error('its manifest is too large')
    return readManifest(await file.readFile('utf8'))
  } finally {
    await file.close()
  }
}

export class LayerStore {
  readonly #place: () => string
  readonly #fetchFile: (request: ImageRequest) => Promise<void>
  readonly #fetching = new Map<string, Promise<void>>()

  constructor(directory: () => string, fetch: (request: ImageRequest) => Promise<void>) {
    this.#place = directory
    this.#fetchFile = fetch
  }

  /** @returns null unless the layer is complete on this node */
  fileOf(sha256: string): string | null {
    const path = join(this.#directory, sha256)
    return HASH.test(sha256) && existsSync(path) ? path : null
  }

  /** Protect a layer from deletion while its image arrives. @returns null when the layer is not here */
  claim(sha256: string): Layer | null {
    const path = this.fileOf(sha256)
    if (path === null) return null
    utimesSync(path, new Date(), new Date())
    return { sha256, bytes: statSync(path).size }
  }

  /** Move a file into the store. @param path - must be on the same file system */
  async add(path: string, sha256: string): Promise<void> {
    await keepFile(path, join(this.#directory, sha256))
  }

  /** Get a layer from another node, unless it is here. Images that need it at the same time wait for one fetch. */
  async fetch(
    { sha256, bytes }: Layer,
    request: Omit<ImageRequest, 'sha256' | 'path'>,
    fetchFile = this.#fetchFile
  ): Promise<void> {
    // If another fetch fails, this one may still succeed: it has its own caller, and may know other nodes.
    while (this.#fetching.has(sha256)) await this.#fetching.get(sha256)?.catch(() => {})
    if (this.claim(sha256) !== null) return
    const path = join(this.#directory, `${sha256}.new`)
    const receive = async (): Promise<void> => {
      await checkSpace(path, bytes)
      await fetchFile({ ...request, sha256, path })
      await this.add(path, sha256)
    }
    const done = receive().finally(() => this.#fetching.delete(sha256))
    this.#fetching.set(sha256, done)
    await done
  }

  /** The layers in the form that drivers get. */
  layersOf({ layers }: Manifest): readonly ImageLayer[] {
    const directory = this.#directory
    const chain = chainOf(layers)
    return layers.map(({ sha256 }, index) => ({
      path: join(directory, sha256),
      unpacked: join(directory, `${chain[index]}.files`)
    }))
  }

  /** Delete what belongs to none of these images, which are all that this node has. */
  async keep(images: readonly Manifest[]): Promise<void> {
    const directory = this.#directory
    const used = new Set(images.flatMap(({ layers }) => [...layers.map(({ sha256 }) => sha256), ...chainOf(layers)]))
    // Rename before deleting: an image that arrives meanwhile must not find a part of its files.
    const unused = readdirSync(directory)
      .filter(name => !used.has(name.replace(/\..*/, '')))
      .flatMap(name => {
        const path = join(directory, name)
        const to = join(directory, `unused-${randomUUID()}`)
        const found = statSync(path, { throwIfNoEntry: false })
        if (found === undefined || (found.isFile() && earliestNow() - found.mtimeMs < UNUSED_MS)) return []
        renameSync(path, to)
        return [to]
      })
    for (const path of unused) await removeTree(path)
  }

  get #directory(): string {
    const path = this.#place()
    mkdirSync(path, { recursive: true, mode: 0o700 })
    return path
  }
}
