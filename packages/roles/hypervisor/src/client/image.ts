/**
 * The client's part of `hivemind image pull` and `image import`. An import offers a file of this machine to a
 * hypervisor, which reads only the layers that the cluster lacks.
 */
import { createHash } from 'node:crypto'
import { createReadStream, createWriteStream, existsSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pipeline as connect } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import type { RoleReply } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, temporaryDirectory, usageError } from '@hivemind/command'
import { type SendOptions, sendCommand } from '@hivemind/command/roles'
import { needsWholeArchive } from './stored.ts'

interface LocalImage {
  readonly name: string
  /** Path of a file, or of a directory with an OCI layout. */
  readonly file: string
  /** Chooses one of several images in the file. */
  readonly tag?: string
  readonly initrd?: string
  readonly parameters?: string
  /** The expected hash of the file. */
  readonly sha256?: string
}

type Content = 'archive' | 'layout' | 'any'

const UPLOAD = {
  name: 'image import',
  ask: 'image-upload',
  reads: false,
  fields: [],
  next: { role: 'placement', ask: 'image-add', reads: false }
} as const
const TAR_HEADER_BYTES = 512

/** This machine has no room for the decompressed archive, or the archive is damaged. */
class DecompressionError extends HivemindError {}

const isOnNode = ({ location }: Context): boolean => location.addr.startsWith('unix:')

export const sendPull: typeof sendCommand = async (context, role, command, input, options) =>
  await sendCommand(context, role, command, input, { ...options, crossCheck: true })

export const sendImport: typeof sendCommand = async (context, role, command, input, options) =>
  (await importByUpload(context, input, options)) ?? (await sendCommand(context, role, command, input, options))

/** Upload an image, and give it its name in the cluster. @returns the answer of `placement`, as `image show` has it */
async function uploadImage(context: Context, image: LocalImage, options: SendOptions): Promise<RoleReply> {
  const { file, initrd = '', sha256 = '', ...rest } = image
  const content = await contentOf(image)
  // The node may read every file of an offered directory, so a wrong path must not be offered.
  if (content === 'layout' && !existsSync(join(file, 'oci-layout')))
    throw usageError('this directory is not an OCI layout', 'To import a root file system, pack it into a tar archive.')
  if (initrd !== '' && statSync(initrd, { throwIfNoEntry: false })?.isFile() !== true)
    throw usageError(`there is no file ${initrd}`)
  if (sha256 !== '') await checkHash(file, sha256)
  const plain = content === 'archive' ? await decompressed(context, file) : file
  const files = { file: plain, ...(initrd !== '' && { initrd }) }
  // Laptops often build for another processor by mistake. A node takes every archive.
  const input = { ...rest, content, hasInitrd: initrd !== '', anyPlatform: isOnNode(context) }
  return await sendCommand(context, 'hypervisor', UPLOAD, input, { ...options, files, crossCheck: true })
}

/**
 * Import an image by uploading it, where that is needed or saves layers.
 *
 * @returns null if the hypervisor should read the source itself: a URL, the demo, a disk or kernel on its own node, or
 * an archive on its own node that cannot be split into layers
 */
export async function importByUpload(
  context: Context,
  input: unknown,
  options: SendOptions
): Promise<RoleReply | null> {
  const { demo, ...image } = input as LocalImage & { readonly demo?: boolean }
  const { file = '' } = image
  const isOwnNode = isOnNode(context) && options.on === undefined
  if (demo === true || file === '' || /^https?:\/\//i.test(file)) return null
  const found = await contentOf(image).catch((error: Error) => error)
  // The hypervisor runs as root, and may be able to read a file that this user cannot.
  if (found instanceof Error && isOnNode(context)) return null
  if (found instanceof Error) throw usageError(`cannot read ${file}: ${found.message}`)
  if (isOwnNode && found === 'any') return null
  const canBeWhole = isOnNode(context) && found !== 'layout' && image.tag === undefined
  try {
    return await uploadImage(context, image, options)
  } catch (error) {
    if (!(error instanceof HivemindError) || !canBeWhole) throw error
    if (error instanceof DecompressionError || (await needsWholeArchive(context, image.name, error))) return null
    throw error
  }
}

async function contentOf({ file, initrd = '', parameters = '' }: LocalImage): Promise<Content> {
  const found = statSync(file)
  if (found.isDirectory()) return 'layout'
  if (!found.isFile()) throw new Error('it is neither a file nor a directory')
  const head = await headOf((await compressionOf(file)) === null ? createReadStream(file) : decompress(file))
  return head.toString('latin1', 257, 262) === 'ustar' && initrd + parameters === '' ? 'archive' : 'any'
}

async function headOf(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  let head = Buffer.alloc(0)
  for await (const chunk of chunks) {
    head = Buffer.concat([head, chunk])
    if (head.length >= TAR_HEADER_BYTES) break
  }
  return head
}

async function compressionOf(file: string): Promise<'gzip' | 'zstd' | null> {
  const magic = (await headOf(createReadStream(file))).toString('hex', 0, 4)
  return magic.startsWith('1f8b') ? 'gzip' : magic === '28b52ffd' ? 'zstd' : null
}

async function* decompress(file: string): AsyncGenerator<Buffer, void, void> {
  // The callbacks ignore errors, because iterating over the stream throws them.
  if ((await compressionOf(file)) === 'gzip') return yield* connect(createReadStream(file), createGunzip(), () => {})
  // Programs that compress in parallel write many frames of zstd, and Node ends after each one.
  for (let [start, { size }] = [0, statSync(file)]; start < size;) {
    const unzip = createZstdDecompress()
    yield* connect(createReadStream(file, { start }), unzip, () => {})
    start += unzip.bytesWritten || size
  }
}

/** A node can only pick layers out of an archive that is not compressed. */
async function decompressed({ closing, progress, io }: Context, file: string): Promise<string> {
  if ((await compressionOf(file)) === null) return file
  const directory = temporaryDirectory('image', dirname(file))
  closing.push(() => rmSync(directory, { recursive: true, force: true }))
  progress.step('decompressing it')
  const plain = join(directory, 'image.tar')
  await pipeline(decompress(file), createWriteStream(plain), { signal: io.stop }).catch((error: Error) => {
    rmSync(plain, { force: true }) // It may have filled the disk.
    const problem = usageError(`cannot decompress ${file} into ${directory}: ${error.message}`)
    throw io.stop.aborted ? problem : new DecompressionError(problem.details)
  })
  return plain
}

async function checkHash(file: string, expected: string): Promise<void> {
  if (statSync(file).isDirectory()) throw usageError('--sha256 is for files, but this is a directory')
  const hash = createHash('sha256')
  await pipeline(createReadStream(file), hash)
  const found = hash.digest('hex')
  if (found !== expected.toLowerCase())
    throw usageError(`the file has the SHA-256 ${found}, expected ${expected}. Nothing was imported`)
}
