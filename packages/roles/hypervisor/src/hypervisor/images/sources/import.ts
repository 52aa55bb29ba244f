/**
 * Makes an image from a file of this node or from a URL: copies it, detects its format, and converts it to one that
 * guests can use.
 */
import { mkdir, open, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { formatSize } from '@hivemind/system'
import { type Digest, hashStream } from '@hivemind/system/transfer'
import type { Image } from '../../../shared/image.ts'
import type { ReportProgress } from '../../driver.ts'
import { type Count, checkSpace, copyToFile, readFrom } from '../../os/files.ts'
import { makeDemoGuest } from '../demo-guest.ts'
import { decompress, examine } from '../formats/examine.ts'
import { packKernel } from '../formats/kernel-image.ts'
import type { DetectedFormat } from '../formats/recognize.ts'
import { runTool } from '../formats/tools.ts'
import { download } from './download.ts'

export type ImageFacts = Omit<Image, 'id' | 'name'>

/** The file with an image, in the work directory, and what is in it. */
export interface Imported {
  readonly path: string
  readonly facts: ImageFacts
}

export interface ImportRequest {
  /** Path or URL; empty for the demo guest. */
  readonly source: string
  /** Path of the initrd for a kernel; empty for none. */
  readonly initrd: string
  /** Kernel parameters. */
  readonly parameters: string
  /** The hash that the source must have; empty for no check. */
  readonly sha256: string
}

export interface ImportTools {
  /** An empty directory, on the disk where images are kept. */
  readonly work: string
  readonly signal: AbortSignal
  readonly say: (text: string) => void
}

/** The unit of `blocks` in stat(2), whatever the file system uses. */
const BLOCK_BYTES = 512

export async function importImage(request: ImportRequest, tools: ImportTools): Promise<Imported> {
  const { work, signal, say } = tools
  if (request.source === '') return await importDemo(tools)
  const isPlain = `${request.sha256}${request.initrd}${request.parameters}` === ''
  // A raw disk can be large, so it is converted without a copy. That is safe only for this format, which cannot refer
  // to other files even if the source is changed meanwhile.
  if (isPlain && isFile(request.source) && (await isRawDisk(request.source)))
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
    throw new Error(
      `--initrd and --parameters are for kernels, but this is a ${found.type === 'rootfs' ? 'archive of files' : 'disk'}`
    )
  return await finish(path, found, copied, request, tools)
}

async function finish(
  path: string,
  found: DetectedFormat,
  copied: Digest,
  { initrd, parameters }: ImportRequest,
  tools: ImportTools
): Promise<Imported> {
  const { work, signal, say } = tools
  if (found.type === 'compressed') throw new Error('it is compressed twice; decompress it first')
  if (found.type === 'rootfs') return { path, facts: { ...copied, format: 'rootfs', sizeMiB: 0, parameters: '' } }
  if (found.type === 'kernel') {
    const files = join(work, 'files')
    await mkdir(files)
    await rename(path, join(files, 'kernel'))
    if (initrd !== '') await copyToFile(readFrom(initrd, signal), join(files, 'initrd'))
    return await packKernelImage(files, parameters, tools)
  }
  if (found.type === 'qcow2') {
    say('checking it')
    // Exit code 3 means leaked clusters, which are harmless.
    await runTool('qemu-img', ['check', '-q', '-f', 'qcow2', path], { signal, good: [0, 3] })
    return { path, facts: { ...copied, format: 'qcow2', sizeMiB: found.sizeMiB, parameters: '' } }
  }
  return await convert(path, found.format, tools)
}

async function isRawDisk(path: string): Promise<boolean> {
  // Errors are ignored here, because copying the file reports them.
  const found = (await stat(path).catch(() => null))?.isFile() === true ? await examine(path).catch(() => null) : null
  return found?.type === 'disk' && found.format === 'raw'
}

async function convert(path: string, format: string, { work, signal, say }: ImportTools): Promise<Imported> {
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

async function importDemo(tools: ImportTools): Promise<Imported> {
  const files = join(tools.work, 'files')
  const { parameters } = await makeDemoGuest(files)
  return await packKernelImage(files, parameters, tools)
}

async function packKernelImage(files: string, parameters: string, { work, signal }: ImportTools): Promise<Imported> {
  const path = join(work, 'kernel.tar')
  await packKernel(files, path, signal)
  return { path, facts: { ...(await hashStream(readFrom(path, signal))), format: 'kernel', sizeMiB: 0, parameters } }
}

/** Whether the source is a path, and not a URL. */
export const isFile = (source: string): boolean => !/^https?:\/\//i.test(source)

/** @throws when the source cannot be read, or has the wrong hash */
export async function copySource(
  { source, sha256 }: { readonly source: string; readonly sha256: string },
  path: string,
  signal: AbortSignal,
  say: ReportProgress
): Promise<Digest> {
  const copied = isFile(source)
    ? await copyToFile(await openSource(source, signal), path, counter('copying', (await stat(source)).size, say))
    : await download(
        {
          url: source,
          isKnown: sha256 !== '',
          count: bytes => counter('downloading', bytes, say)
        },
        path,
        signal
      )
  if (sha256 !== '' && copied.sha256 !== sha256.toLowerCase())
    throw new Error(`the file has the SHA-256 ${copied.sha256}, expected ${sha256}. Nothing was imported`)
  return copied
}

async function openSource(source: string, signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
  const found = await stat(source).catch(() => null)
  if (found === null)
    throw new Error(`there is no file ${source} on this node; run the command on the node that has it`)
  if (!found.isFile()) throw new Error(`${source} is not a file; expected an image, or a tar archive of a directory`)
  await (await open(source)).close()
  return readFrom(source, signal)
}

/** Reports progress as a percentage if the total is known, and otherwise as a size. */
export const counter =
  (what: string, total: number | null, say: ReportProgress): Count =>
  bytes => {
    say(total ? `${what}, ${Math.floor(100 * Math.min(1, bytes / total))} %` : `${what}, ${formatSize(bytes)}`)
  }
