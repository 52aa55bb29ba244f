/** Reads what users import: files of this node and downloads, also compressed ones. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { open, stat } from 'node:fs/promises'
import { pipeline } from 'node:stream'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import { formatSize } from '@hivemind/system'
import { copyToFile, type Count, readFrom } from './copy-file.ts'
import { download } from './download.ts'
import type { Compression } from './recognize.ts'
import { missingProgram } from './tools.ts'
import { type Digest } from '@hivemind/system/transfer'

type Say = (text: string) => void

/** Options of the programs for what Node cannot decompress. A file of xz can ask for any amount of memory. */
const PROGRAMS = { xz: ['--memlimit-decompress=512MiB'], bzip2: [] } as const

/** Whether it is a path, and not a URL. */
export const isFile = (source: string): boolean => !/^https?:\/\//i.test(source)

/** @throws when it cannot be read, or has another hash than it must have */
export async function copySource (
  { source, sha256 }: { readonly source: string, readonly sha256: string }, path: string, signal: AbortSignal, say: Say
): Promise<Digest> {
  const copied = isFile(source)
    ? await copyToFile(await openSource(source, signal), path, counter('copying', (await stat(source)).size, say))
    : await download({
      url: source, isKnown: sha256 !== '', count: bytes => counter('downloading', bytes, say)
    }, path, signal)
  if (sha256 !== '' && copied.sha256 !== sha256.toLowerCase())
    throw new Error(`the file has the SHA-256 ${copied.sha256}, expected ${sha256}. Nothing was imported`)
  return copied
}

async function openSource (source: string, signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
  const found = await stat(source).catch(() => null)
  if (found === null)
    throw new Error(`there is no file ${source} on this node; run the command on the node that has it`)
  if (!found.isFile()) throw new Error(`${source} is not a file; expected an image, or a tar archive of a directory`)
  await (await open(source)).close()
  return readFrom(source, signal)
}

export async function * decompress (by: Compression, path: string, signal: AbortSignal): AsyncGenerator<Buffer> {
  try {
    if (isProgram(by)) return yield * decompressWith(by, path, signal)
    const { size } = await stat(path)
    // Programs that compress in parallel write many frames of zstd, and Node ends after each one.
    for (let start = 0; start < size;) {
      const source = readFrom(path, signal, start)
      const unzip = by === 'gzip' ? createGunzip() : createZstdDecompress()
      // Reading the result throws its errors.
      try { yield * pipeline(source, unzip, () => {}) } finally { source.destroy() }
      if (by === 'gzip') return
      if (unzip.bytesWritten === 0) throw new Error('it is damaged')
      start += unzip.bytesWritten
    }
  } catch (error) {
    signal.throwIfAborted()
    if (isProgram(by) && (error as NodeJS.ErrnoException).code === 'ENOENT') throw missingProgram(by)
    throw new Error(`cannot decompress it: ${(error as Error).message}`)
  }
}

const isProgram = (by: Compression): by is keyof typeof PROGRAMS => by in PROGRAMS

async function * decompressWith (
  program: keyof typeof PROGRAMS, path: string, signal: AbortSignal
): AsyncGenerator<Buffer> {
  const child = spawn(program, ['--decompress', '--stdout', ...PROGRAMS[program], '--', path], {
    stdio: ['ignore', 'pipe', 'pipe'], signal
  })
  const ended = once(child, 'close') as Promise<[number | null]>
  ended.catch(() => {}) // Until it is awaited.
  let said = ''
  child.stderr.on('data', (chunk: Buffer) => { said = (said + chunk.toString()).slice(-1_000) })
  yield * child.stdout
  const [code] = await ended
  if (code !== 0) throw new Error(said.trim())
}

/** Tells how far it is, as a percentage if the end is known. */
export const counter = (what: string, total: number | null, say: Say): Count => bytes => {
  say(total ? `${what}, ${Math.floor(100 * Math.min(1, bytes / total))} %` : `${what}, ${formatSize(bytes)}`)
}
