/** Makes an image of what a client has: an archive, an OCI layout, or any other file that can be imported. */
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { limitBytes } from '@hivemind/system/transfer'
import { copyToFile } from '../../os/files.ts'
import { examine } from '../formats/examine.ts'
import { checkPlatform, findImage, JSON_BYTES_MAX } from '../formats/oci.ts'
import { indexTar, normalName } from '../formats/tar-index.ts'
import { assemble, type LayerTools, tooLarge } from './assemble.ts'
import { chunksOf, MissingFileError, type ReadPart } from './client-files.ts'
import { counter, type Imported, type ImportTools, importImage } from './import.ts'

/** The names under which the client offers its files. Those of an OCI layout are below `file/`. */
const FILE = 'file'
const INITRD = 'initrd'

export interface UploadRequest {
  /** `archive` is not compressed. `any` is what `image import` takes on a node. */
  readonly content: 'archive' | 'layout' | 'any'
  readonly tag: string
  readonly hasInitrd: boolean
  /** By default that of this node. */
  readonly architecture?: string | undefined
  /** Whether an image for another processor is accepted. */
  readonly anyPlatform: boolean
  readonly parameters: string
  /** The size limit of an image for containers. */
  readonly bytesMax: number
}

type Open = (name: string) => AsyncIterable<Buffer>

export async function uploadImage(request: UploadRequest, read: ReadPart, tools: LayerTools): Promise<Imported> {
  const { content, tag, bytesMax, architecture = process.arch } = request
  if (content === 'any' && tag !== '') throw new Error('--tag is for a tar archive or an OCI layout')
  if (content === 'any') return await uploadAny(request, read, tools)
  const open: Open | null = content === 'layout' ? name => chunksOf(read, `${FILE}/${name}`) : await openArchive(read)
  const files = open === null ? null : await findImage(async name => await readJson(open, name), architecture, tag)
  if (open !== null && files !== null) {
    const layers = files.layers.map(name => () => open(name))
    const config = await readJson(open, files.config)
    if (!request.anyPlatform) checkPlatform(config, request.architecture)
    return await assemble({ config, layers }, bytesMax, tools)
  }
  if (content === 'layout')
    throw new Error('this directory is not an OCI layout; to import a root file system, pack it into a tar archive')
  const path = join(tools.work, FILE)
  const chunks = tools.meter(limitBytes(chunksOf(read, FILE), bytesMax, tooLarge))
  const copied = await copyToFile(chunks, path, counter('receiving', null, tools.say))
  if ((await examine(path)).type !== 'rootfs') throw new Error('this is not a tar archive')
  return { path, facts: { ...copied, format: 'rootfs', sizeMiB: 0, parameters: '' } }
}

async function uploadAny(
  { hasInitrd, parameters }: UploadRequest,
  read: ReadPart,
  tools: ImportTools
): Promise<Imported> {
  const receive = async (name: string): Promise<string> => {
    const path = join(tools.work, `uploaded-${name}`)
    await copyToFile(chunksOf(read, name), path, counter('receiving', null, tools.say))
    return path
  }
  const source = await receive(FILE)
  const initrd = hasInitrd ? await receive(INITRD) : ''
  return await importImage({ source, initrd, parameters, sha256: '' }, tools)
}

/** @returns null for a plain root file system */
async function openArchive(read: ReadPart): Promise<Open | null> {
  const index = await indexTar(async (start, bytes) => await read(FILE, start, bytes))
  if (index === null) return null
  return name => {
    const file = index.get(normalName(name))
    if (file === undefined) throw new MissingFileError(`the archive has no file "${name}"`)
    return chunksOf(read, FILE, file.start, file.bytes)
  }
}

/** Invalid JSON is no error, because a plain root file system may have a file of the same name. */
async function readJson(open: Open, name: string): Promise<unknown> {
  try {
    const chunks = limitBytes(open(name), JSON_BYTES_MAX, () => new SyntaxError('too large'))
    return JSON.parse((await buffer(chunks)).toString())
  } catch (error) {
    if (error instanceof MissingFileError || error instanceof SyntaxError) return null
    throw error
  }
}
