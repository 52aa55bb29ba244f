/** Makes an image of a file or a download: finds out what it is, and converts it to what guests can use. */
import { mkdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Image } from '../../shared/image.ts'
import { checkSpace, copyToFile, readFrom } from './copy-file.ts'
import { makeDemoGuest } from './demo-guest.ts'
import { examine } from './examine.ts'
import { packKernel } from './kernel-image.ts'
import type { Found } from './recognize.ts'
import { copySource, counter, decompress, isFile } from './source.ts'
import { runTool } from './tools.ts'
import { type Digest, hashStream } from '@hivemind/system/transfer'

export type ImageFacts = Omit<Image, 'id' | 'name'>

/** The file with an image, in the work directory, and what is in it. */
export interface Imported { readonly path: string, readonly facts: ImageFacts }

export interface ImportRequest {
  /** Path or URL; empty for the demo guest. */
  readonly source: string
  /** Path of the initrd for a kernel; empty for none. */
  readonly initrd: string
  /** Kernel parameters. */
  readonly parameters: string
  /** What the source must have; empty if it does not matter. */
  readonly sha256: string
}

export interface ImportTools {
  /** An empty directory, on the disk where images are kept. */
  readonly work: string
  readonly signal: AbortSignal
  readonly say: (text: string) => void
}

/** In which systems count the space of a file, whatever its disk uses. */
const BLOCK_BYTES = 512

export async function importImage (request: ImportRequest, tools: ImportTools): Promise<Imported> {
  const { work, signal, say } = tools
  if (request.source === '') return await importDemo(tools)
  const isPlain = `${request.sha256}${request.initrd}${request.parameters}` === ''
  // The only format of disks that cannot refer to other files, also if somebody changes it meanwhile. It can be large.
  if (isPlain && isFile(request.source) && await isRawDisk(request.source))
    return await convert(request.source, 'raw', tools)
  let path = join(work, 'source')
  let copied = await copySource(request, path, signal, say)
  let found = await examine(path)
  if (found.type === 'compressed') {
    const unpacked = join(work, 'unpacked')
    copied = await copyToFile(decompress(found.by, path, signal), unpacked, counter('unpacking', null, say))
    await rm(path)
    path = unpacked
    found = await examine(path)
  }
  if (found.type !== 'kernel' && (request.initrd !== '' || request.parameters !== ''))
    throw new Error(`--initrd and --parameters are for kernels, but this is a ${found.type === 'rootfs' ? 'archive of files' : 'disk'}`)
  return await finish(path, found, copied, request, tools)
}

async function finish (
  path: string, found: Found, copied: Digest, { initrd, parameters }: ImportRequest, tools: ImportTools
): Promise<Imported> {
  const { work, signal, say } = tools
  if (found.type === 'compressed') throw new Error('it is compressed twice; decompress it first')
  if (found.type === 'rootfs') return { path, facts: { ...copied, format: 'rootfs', sizeMiB: 0, parameters: '' } }
  if (found.type === 'kernel') {
    const files = join(work, 'files')
    await mkdir(files)
    await rename(path, join(files, 'kernel'))
    if (initrd !== '') await copyToFile(readFrom(initrd, signal), join(files, 'initrd'))
    return await packed(files, parameters, tools)
  }
  if (found.type === 'qcow2') {
    say('checking it')
    // 3: clusters that are not used, which harms nobody.
    await runTool('qemu-img', ['check', '-q', '-f', 'qcow2', path], { signal, good: [0, 3] })
    return { path, facts: { ...copied, format: 'qcow2', sizeMiB: found.sizeMiB, parameters: '' } }
  }
  return await convert(path, found.format, tools)
}

async function isRawDisk (path: string): Promise<boolean> {
  // What is wrong is said when it is copied.
  const found = (await stat(path).catch(() => null))?.isFile() === true ? await examine(path).catch(() => null) : null
  return found?.type === 'disk' && found.format === 'raw'
}

async function convert (
  path: string, format: string, { work, signal, say }: ImportTools
): Promise<Imported> {
  const converted = join(work, 'converted')
  await checkSpace(converted, BLOCK_BYTES * (await stat(path)).blocks)
  const full = new AbortController()
  await runTool('qemu-img', ['convert', '-p', '-f', format, '-O', 'qcow2', path, converted], {
    signal: AbortSignal.any([signal, full.signal]),
    onText: text => {
      const percent = /\((\d+)[.\d]*\/100%\)/.exec(text)?.[1]
      if (percent !== undefined) say(`converting it, ${percent} %`)
      // Some formats are compressed, and become larger.
      checkSpace(converted).catch((error: Error) => full.abort(error))
    }
  }).catch((error: Error) => {
    full.signal.throwIfAborted()
    throw error
  })
  const made = await examine(converted)
  const hashed = await hashStream(readFrom(converted, signal), counter('computing its hash', null, say))
  return {
    path: converted,
    facts: { ...hashed, format: 'qcow2', sizeMiB: made.type === 'qcow2' ? made.sizeMiB : 0, parameters: '' }
  }
}

async function importDemo (tools: ImportTools): Promise<Imported> {
  const files = join(tools.work, 'files')
  const { parameters } = await makeDemoGuest(files)
  return await packed(files, parameters, tools)
}

async function packed (
  files: string, parameters: string, { work, signal }: ImportTools
): Promise<Imported> {
  const path = join(work, 'kernel.tar')
  await packKernel(files, path, signal)
  return { path, facts: { ...await hashStream(readFrom(path, signal)), format: 'kernel', sizeMiB: 0, parameters } }
}
