/**
 * The images on the disk of this node, as files that are named after their SHA-256. Each image is fetched once, however
 * many guests wait for it. The file of an image with layers only lists them, and gets its name once they are all here.
 *
 * A disk holds only its differences from an image. Before an image is deleted, the disks themselves are searched for
 * its hash, so that no mistake elsewhere can delete the image below a disk.
 */

import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  rmSync,
  statSync,
  utimesSync
} from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { appOfImage, claimantOfAsk } from '@hivemind/contracts'
import { type Caller, coversApp, type TokenScope } from '@hivemind/role'
import { PartialFile } from '@hivemind/system/transfer'
import { coversImage, type Image, layerId, receiptOf } from '../../shared/image.ts'
import { earliestNow } from '../clock.ts'
import type { ImageFile } from '../driver.ts'
import { checkSpace, keepFile } from '../os/files.ts'
import type { ImageRequest } from '../transfer/peer-transfer.ts'
import { examine } from './formats/examine.ts'
import { unpackKernel } from './formats/kernel-image.ts'
import type { Layer, Manifest } from './formats/manifest.ts'
import { LayerStore, manifestIn } from './layer-store.ts'
import {
  type ImageInventory,
  type ImageNode,
  imagesToAnnounce,
  imagesToFetch,
  isPublic,
  unusedImages
} from './retention.ts'
import type { LayerTools } from './sources/assemble.ts'
import { type ImageFacts, type Imported, type ImportRequest, importImage } from './sources/import.ts'
import { SpaceShares, UNCOUNTED } from './space-shares.ts'

const HASH = /^[0-9a-f]{64}$/
const WORK = 'import-'
const PART = /\.new(\.part)?$/
const PART_MS = 86_400_000
const UNPACKED = '.files'
/** Few receipts are kept, because a client uses its receipt at once, and they must fit into a fact. */
const RECEIPTS_MAX = 16

/** What the store needs of the node. */
export interface ImageStoreOptions {
  readonly self: () => string
  /** Where images are kept; the directory may be missing. */
  readonly isBehindNat?: () => boolean
  readonly directory: () => string
  /** The images in the log. */
  readonly images: () => readonly Image[]
  readonly others: () => readonly ImageNode[]
  /** Directories with disks of guests. */
  readonly disks: () => readonly string[]
  readonly fetch: (request: ImageRequest) => Promise<void>
  readonly log: (level: 'info' | 'warn' | 'error', message: string) => void
  /** Is called after an image was added or deleted. */
  readonly changed: () => void
}

interface Receipt {
  readonly actor: string
  readonly text: string
}

/** When there are too many, the caller who has the most loses its oldest. */
function fitted(receipts: readonly Receipt[]): readonly Receipt[] {
  if (receipts.length <= RECEIPTS_MAX) return receipts
  const [most] = [...Map.groupBy(receipts, ({ actor }) => actor).values()].sort((a, b) => b.length - a.length)
  return receipts.filter(one => one !== most?.[0])
}

type Fetch = ImageStoreOptions['fetch']
type Progress = NonNullable<ImageRequest['progress']>
interface Fetching {
  readonly done: Promise<void>
  readonly listeners: Set<(percent: number) => void>
}

/** Detect the format of an image that is gone from the log, but that a disk still needs. That is never a kernel. */
async function formatOf(path: string): Promise<ImageFile['format']> {
  const { type } = await examine(path)
  return type === 'qcow2' || type === 'rootfs' ? type : 'raw'
}

export class ImageStore {
  readonly #node: ImageStoreOptions
  readonly #layers: LayerStore
  readonly #space = new SpaceShares(
    () => this.#directory,
    sha256 => this.fileOf(sha256)
  )
  readonly #fetching = new Map<string, Fetching>()
  readonly #lacking = new Map<string, number>()
  #hashes: readonly string[] | null = null
  #receipts: readonly Receipt[] = []
  /** Why the last copies could not be fetched; empty if they could. */
  #problem = ''

  constructor(node: ImageStoreOptions) {
    this.#node = node
    this.#layers = new LayerStore(() => join(this.#directory, 'layers'), node.fetch)
  }

  /** SHA-256 of all images that are complete. */
  get hashes(): readonly string[] {
    this.#hashes ??= readdirSync(this.#directory).filter(name => HASH.test(name))
    return this.#hashes
  }

  /** The most useful of `hashes`, for a fact that has room for only so many. */
  announced(countMax: number): readonly string[] {
    return this.hashes.length <= countMax ? this.hashes : imagesToAnnounce(this.#survey(), countMax)
  }

  get receipts(): readonly string[] {
    return this.#receipts.map(({ text }) => text)
  }

  /** The image or layer with that hash, for other nodes; null when it is not complete here. */
  fileOf(sha256: string): string | null {
    return this.hashes.includes(sha256) ? join(this.#directory, sha256) : this.#layers.fileOf(sha256)
  }

  /**
   * Find an image, and fetch it if necessary.
   *
   * @param wanted - a name, or a SHA-256, which is longer than any name. A hash also finds an image that the log has
   *   lost
   */
  async get(wanted: string, signal: AbortSignal, say: (progress: string) => void = () => {}): Promise<ImageFile> {
    const isHash = HASH.test(wanted)
    const image = this.#node.images().find(({ name, sha256 }) => (isHash ? sha256 : name) === wanted)
    if (image === undefined && !isHash) throw new Error(`there is no image "${wanted}"; hivemind image list shows all`)
    const { sha256, parameters } = image ?? { sha256: wanted, parameters: '' }
    const file = join(this.#directory, sha256)
    if (!this.hashes.includes(sha256)) {
      await this.#fetch(sha256, signal, percent => say(`fetching the image, ${percent} %`))
      say('')
    }
    utimesSync(file, new Date(), new Date())
    const manifest = await manifestIn(file)
    if (manifest !== null) {
      const layers = this.#layers.layersOf(manifest)
      return { sha256, format: 'rootfs', parameters, path: file, layers, config: manifest.config }
    }
    const format = image?.format ?? (await formatOf(file))
    const path = format === 'kernel' ? `${file}${UNPACKED}` : file
    if (format === 'kernel') await unpackKernel(file, path, signal)
    return { sha256, format, parameters, path }
  }

  /** Get an image from a backup instead of another node. @param fetch - writes one file, and checks its hash */
  async restore(sha256: string, signal: AbortSignal, fetch: Fetch): Promise<void> {
    while (this.#fetching.has(sha256)) await this.#fetching.get(sha256)?.done.catch(() => {})
    if (!this.hashes.includes(sha256)) await this.#begin(sha256, signal, fetch).done
  }

  /** Add an image from a file or a URL. */
  async import(request: ImportRequest, signal: AbortSignal, say: (progress: string) => void): Promise<ImageFacts> {
    return await this.make(async tools => await importImage(request, tools), signal, say)
  }

  /** Add the image that a function makes. @param caller - a deployer gets only the layers of its own images */
  async make(
    build: (tools: LayerTools) => Promise<Imported>,
    signal: AbortSignal,
    say: (progress: string) => void,
    caller: Caller = { author: '', isAdmin: true }
  ): Promise<ImageFacts> {
    const { scope } = caller
    const { actor, isAdmin } = claimantOfAsk(caller)
    const owned = scope === undefined ? [] : await this.#filesOf(scope)
    const findLayer = async (sha256: string): Promise<Layer | null> =>
      scope === undefined || (await this.#coversLayer(scope, sha256)) ? await this.#findLayer(sha256, signal) : null
    const work = await mkdtemp(join(this.#directory, WORK))
    const { meter, keep, end } = isAdmin ? UNCOUNTED : this.#space.claim(actor, owned)
    const addLayer = async (path: string, sha256: string): Promise<void> => {
      keep(path, sha256)
      await this.#layers.add(path, sha256)
    }
    try {
      const { path, facts } = await build({ work, signal, say, findLayer, addLayer, meter })
      keep(path, facts.sha256)
      await this.#add(path, facts.sha256, { actor, text: receiptOf(scope, facts) })
      return facts
    } finally {
      end()
      await rm(work, { recursive: true, force: true })
    }
  }

  /** Fetch the images that too few nodes have, and delete those that are no longer needed. */
  async tend(signal: AbortSignal): Promise<void> {
    const { disks } = this.#node
    const directory = this.#directory
    const here = this.#survey()
    const unused = unusedImages(here)
    const used = unused.length === 0 ? new Set() : usedImages(disks(), unused)
    for (const sha256 of unused) {
      if (used.has(sha256)) utimesSync(join(directory, sha256), new Date(), new Date())
      else this.#remove(sha256)
    }
    await this.#keepLayers()
    await this.#fetchLacking(here, signal)
  }

  /** A public node does not wait for `tend`, because a node behind another router may need the image from it now. */
  async fetchFromBehindNat(signal: AbortSignal): Promise<void> {
    if (this.#node.isBehindNat?.() === true || this.#node.others().every(isPublic)) return
    try {
      await this.#fetchLacking(this.#survey(), signal)
    } catch (error) {
      this.#warnOnce((error as Error).message)
    }
  }

  async #fetchLacking(here: ImageInventory, signal: AbortSignal): Promise<void> {
    let problem = ''
    for (const sha256 of imagesToFetch(here, this.#lacking)) {
      if (this.hashes.includes(sha256)) continue // It has arrived meanwhile.
      await this.#fetch(sha256, signal).catch((error: Error) => {
        problem = error.message
      })
    }
    this.#warnOnce(problem)
  }

  #warnOnce(problem: string): void {
    if (problem !== '' && problem !== this.#problem)
      this.#node.log('warn', `cannot keep a copy of an image: ${problem}`)
    this.#problem = problem
  }

  /**
   * Delete what interrupted work has left, except recent fetches, which are resumed. Call it before any work begins.
   */
  clean(): void {
    for (const name of readdirSync(this.#directory)) {
      const path = join(this.#directory, name)
      const isOld = (): boolean => earliestNow() - statSync(path).mtimeMs > PART_MS
      if (name.startsWith(WORK) || name.includes(`${UNPACKED}.new-`) || (PART.test(name) && isOld()))
        rmSync(path, { recursive: true, force: true })
    }
  }

  get #directory(): string {
    const path = this.#node.directory()
    mkdirSync(path, { recursive: true, mode: 0o700 })
    return path
  }

  #survey(): ImageInventory {
    const { self, others, images } = this.#node
    const directory = this.#directory
    // Somebody may have deleted a file to make room.
    const neededMs = (name: string): number => statSync(join(directory, name), { throwIfNoEntry: false })?.mtimeMs ?? 0
    return {
      self: self(),
      others: others(),
      wanted: new Set(images().map(({ sha256 }) => sha256)),
      nowMs: earliestNow(),
      isBehindNat: this.#node.isBehindNat?.(),
      present: new Map(this.hashes.map(sha256 => [sha256, neededMs(sha256)]))
    }
  }

  async #keepLayers(): Promise<void> {
    const { hashes } = this
    const manifests: Array<Manifest | null> = []
    for (const sha256 of hashes) manifests.push(await manifestIn(join(this.#directory, sha256)))
    // An image that has arrived meanwhile may use what the others do not.
    if (hashes === this.hashes) await this.#layers.keep(manifests.filter(one => one !== null))
  }

  /** Get a layer from the cluster. After null, the caller reads it from the registry or the upload. */
  async #findLayer(sha256: string, signal: AbortSignal): Promise<Layer | null> {
    const partOf = this.#imagesWith(sha256)
    if (partOf.length > 0) await this.#layers.fetch({ sha256, bytes: 0 }, { partOf, signal }).catch(() => {})
    signal.throwIfAborted()
    return this.#layers.claim(sha256)
  }

  /**
   * Whether a layer is part of an image in the token's scope. Only manifests count, because the layers in the log are
   * merely what the caller of `image-add` has claimed.
   */
  async #coversLayer(scope: TokenScope, layer: string): Promise<boolean> {
    const candidates = this.#imagesWith(layer).filter(sha256 => this.hashes.includes(sha256))
    for (const image of this.#node.images().filter(one => candidates.includes(one.sha256) && coversImage(scope, one))) {
      const manifest = await manifestIn(join(this.#directory, image.sha256))
      if (manifest?.layers.some(({ sha256 }) => sha256 === layer) === true) return true
    }
    return false
  }

  /** The images of a deployer's applications on this node, and their layers. */
  async #filesOf(scope: TokenScope): Promise<string[]> {
    const files: string[] = []
    for (const { name, sha256 } of this.#node.images()) {
      if (!coversApp(scope, appOfImage(name)) || !this.hashes.includes(sha256)) continue
      // Somebody may have deleted the file to make room.
      const manifest = await manifestIn(join(this.#directory, sha256)).catch(() => null)
      files.push(sha256, ...(manifest?.layers.map(layer => layer.sha256) ?? []))
    }
    return files
  }

  #imagesWith(layer: string): readonly string[] {
    return this.#node
      .images()
      .filter(({ layers }) => layers?.includes(layerId(layer)))
      .map(({ sha256 }) => sha256)
  }

  async #fetch(sha256: string, signal: AbortSignal, listener: (percent: number) => void = () => {}): Promise<void> {
    const fetching = this.#fetching.get(sha256) ?? this.#begin(sha256, signal)
    fetching.listeners.add(listener)
    try {
      await fetching.done
    } finally {
      fetching.listeners.delete(listener)
    }
  }

  #begin(sha256: string, signal: AbortSignal, fetch = this.#node.fetch): Fetching {
    const listeners = new Set<(percent: number) => void>()
    let last = -1
    const progress = (doneBytes: number, bytes: number): void => {
      const percent = Math.floor((100 * doneBytes) / Math.max(1, bytes))
      if (percent !== last) for (const listener of listeners) listener(percent)
      last = percent
    }
    const fetching = { listeners, done: this.#receive(sha256, signal, progress, fetch) }
    this.#fetching.set(sha256, fetching)
    const end = (): void => {
      this.#fetching.delete(sha256)
    }
    fetching.done.then(end, end)
    return fetching
  }

  async #receive(sha256: string, signal: AbortSignal, progress: Progress, fetch: Fetch): Promise<void> {
    // The file gets its final name only after it was examined.
    const path = join(this.#directory, `${sha256}.new`)
    const { bytes = 0, layers } = this.#node.images().find(one => one.sha256 === sha256) ?? {}
    const begun = new PartialFile(path).receivedBytes
    if (layers === undefined) await checkSpace(path, Math.max(0, bytes - begun))
    await fetch({ sha256, path, signal, ...(layers === undefined && { progress }) })
    let manifest: Manifest | null
    try {
      manifest = await manifestIn(path)
      if (manifest === null) await examine(path)
    } catch (error) {
      rmSync(path, { force: true })
      throw new Error(`image ${sha256} is not usable: ${(error as Error).message}`)
    }
    if (manifest !== null) await this.#receiveLayers(sha256, manifest, signal, progress, fetch)
    await this.#add(path, sha256)
  }

  async #receiveLayers(
    image: string,
    { layers }: Manifest,
    signal: AbortSignal,
    progress: Progress,
    fetch: Fetch
  ): Promise<void> {
    const total = layers.reduce((sum, { bytes }) => sum + bytes, 0)
    let done = 0
    for (const layer of layers) {
      const partOf = [image, ...this.#imagesWith(layer.sha256)]
      await this.#layers.fetch(layer, { partOf, signal, progress: bytes => progress(done + bytes, total) }, fetch)
      done += layer.bytes
    }
  }

  async #add(path: string, sha256: string, receipt?: Receipt): Promise<void> {
    await keepFile(path, join(this.#directory, sha256))
    if (receipt !== undefined) this.#receipts = fitted([...this.#receipts, receipt])
    this.#hashes = null
    this.#node.changed()
  }

  #remove(sha256: string): void {
    const path = join(this.#directory, sha256)
    rmSync(path, { force: true })
    if (existsSync(`${path}${UNPACKED}`)) rmSync(`${path}${UNPACKED}`, { recursive: true })
    this.#hashes = null
    this.#node.log('info', `deleted the image ${sha256}, which no guest here needs`)
    this.#node.changed()
  }
}

/** A disk has the path of its image in its first cluster; what drivers note besides is shorter. */
const HEAD_BYTES = 65_536
/** How deep to search for disks, their metadata and snapshots. Below that are only the containers' own files. */
const DEPTH = 3

/** Find the images that disks refer to. @throws when a file cannot be read, because it might need any of them */
function usedImages(directories: readonly string[], images: readonly string[]): ReadonlySet<string> {
  const found = new Set<string>()
  const buffer = Buffer.alloc(HEAD_BYTES)
  const look = (directory: string, depth: number): void => {
    for (const entry of readdirSync(directory, { withFileTypes: true })) {
      const path = join(directory, entry.name)
      if (entry.isDirectory() && depth < DEPTH) look(path, depth + 1)
      if (!entry.isFile()) continue
      const file = openSync(path, 'r')
      try {
        const head = buffer.subarray(0, readSync(file, buffer, 0, HEAD_BYTES, 0))
        for (const sha256 of images) if (head.includes(sha256)) found.add(sha256)
      } finally {
        closeSync(file)
      }
    }
  }
  for (const directory of directories) look(directory, 0)
  return found
}
