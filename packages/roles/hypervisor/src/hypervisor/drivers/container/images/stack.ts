/**
 * Unpacks each layer once, as a lower directory of an overlay, so that a new version of an image only needs its new
 * layers. See "whiteouts" in https://docs.kernel.org/filesystems/overlayfs.html
 */
import { chmodSync, existsSync, linkSync, lstatSync, mkdirSync, readdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as pause } from 'node:timers/promises'
import { runSync } from '@hivemind/system'
import type { ImageLayer } from '../../../driver.ts'
import { removeTree } from '../../../os/files.ts'
import { NAME_ENCODING, namesIn, type Path, pathIn } from '../../../os/untrusted-paths.ts'
import { extractLayer, type Listed } from './extract.ts'
import { FILES, finishUnpacking, isIntact } from './integrity.ts'
import { copyAttributes, OPAQUE, remove, WHITEOUT } from './layers.ts'

const LINKS_MAX = 30_000

/** This disk cannot have the lower directories of an overlay. */
export class NoWhiteoutsError extends Error {}

/** Layers that are unpacked now, by directory. Drivers are plain objects, and all guests of a node share these. */
const pending = new Map<string, Promise<void>>()

/**
 * Unpack the missing and damaged layers, each only once however many guests need it.
 *
 * @returns the directories, the highest first
 */
export async function stackLayers(layers: readonly ImageLayer[], signal: AbortSignal): Promise<readonly string[]> {
  const stack: string[] = []
  for (const layer of layers) {
    const { unpacked } = layer
    while (pending.has(unpacked)) await pending.get(unpacked)?.catch(() => {})
    if (!isIntact(unpacked)) {
      pending.set(
        unpacked,
        unpackLayer(layer, stack, signal).finally(() => pending.delete(unpacked))
      )
      await pending.get(unpacked)
    }
    stack.unshift(join(unpacked, FILES))
  }
  return stack
}

/** The directory gets its name only when it is complete and synced. */
async function unpackLayer(
  { path, unpacked }: ImageLayer,
  below: readonly string[],
  signal: AbortSignal
): Promise<void> {
  const partial = `${unpacked}.new`
  await removeTree(partial)
  try {
    mkdirSync(partial, { mode: 0o700 })
    const root = join(partial, FILES)
    const listed = await extractLayer(path, root, signal)
    await adaptToOverlay({ root, listed, whiteout: join(partial, 'whiteout') }, '/', below, false)
    await finishUnpacking(partial, unpacked)
  } catch (error) {
    await removeTree(partial) // The partial layer may have filled the disk.
    throw error
  }
}

interface Extracted {
  readonly root: string
  readonly listed: Listed
  readonly whiteout: string
}

/**
 * Turn the whiteouts of OCI in a directory into those of an overlay. Only names that were read from the disk are
 * followed, and no links.
 *
 * @param below - the same directory in the lower layers that show through, the highest one first
 * @param isHiding - whether a directory above hides all that lower layers have
 */
async function adaptToOverlay(
  layer: Extracted,
  path: string,
  below: readonly Path[],
  isHiding: boolean
): Promise<void> {
  await pause() // A layer can have 100,000 directories, and the agent ends a role that is silent for long.
  const directory = pathIn(layer.root, path)
  const isListed = layer.listed.has(path)
  if (!isListed) chmodSync(directory, 0o755)
  const attributes = lstatSync(isListed || isHiding ? directory : (below[0] ?? directory))
  const entries = readdirSync(directory, { withFileTypes: true, encoding: NAME_ENCODING })
  const names = new Set(entries.map(({ name }) => name))
  const isHidden = (name: string): boolean => isHiding || names.has(OPAQUE) || names.has(WHITEOUT + name)
  for (const entry of entries) {
    const { name } = entry
    // A container may open no devices of its image, and an overlay takes one of them for a whiteout.
    if (name.startsWith(WHITEOUT) || entry.isBlockDevice() || entry.isCharacterDevice())
      await remove(pathIn(directory, name))
    else if (entry.isDirectory())
      await adaptToOverlay(layer, join(path, name), directoriesIn(below, name), isHidden(name))
  }
  if (isHiding || entries.some(({ name }) => name.startsWith(WHITEOUT))) {
    const lower = new Set(below.flatMap(namesIn))
    for (const name of lower) if (isHidden(name)) addWhiteout(pathIn(directory, name), layer.whiteout)
  }
  copyAttributes(attributes, directory)
}

/** An overlay merges directories of the same name, down to the first layer that has something else there. */
function directoriesIn(layers: readonly Path[], name: string): readonly Path[] {
  const found: Path[] = []
  for (const path of layers.map(layer => pathIn(layer, name))) {
    const isDirectory = lstatSync(path, { throwIfNoEntry: false })?.isDirectory()
    if (isDirectory === false) break
    if (isDirectory === true) found.push(path)
  }
  return found
}

/** Node cannot make devices, so whiteouts are hard links to one device. A new one is made at the limit of links. */
function addWhiteout(path: Path, whiteout: string): void {
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) return
  try {
    if (!existsSync(whiteout)) runSync('mknod', [whiteout, 'c', '0', '0'])
    if (lstatSync(whiteout).nlink < LINKS_MAX) linkSync(whiteout, path)
    else renameSync(whiteout, path)
  } catch (error) {
    throw new NoWhiteoutsError((error as Error).message)
  }
}
