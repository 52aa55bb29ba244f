/** Finds out the format of a file on this node, and decompresses it. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { open, stat } from 'node:fs/promises'
import { pipeline } from 'node:stream'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import { lastLines, quoteOutput } from '@hivemind/system'
import { readFrom } from '../../os/files.ts'
import {
  type Compression,
  compressionIn,
  type DetectedFormat,
  HEAD_BYTES,
  MAGIC_BYTES,
  recognize,
  TAIL_BYTES
} from './recognize.ts'
import { missingProgram } from './tools.ts'

/** @throws when the file is no image, or refers to other files */
export async function examine(path: string): Promise<DetectedFormat> {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    const read = async (position: number, length: number): Promise<Buffer> => {
      const buffer = Buffer.alloc(Math.min(length, size))
      const { bytesRead } = await file.read(buffer, 0, buffer.length, Math.max(0, position))
      return buffer.subarray(0, bytesRead)
    }
    return recognize({ head: await read(0, HEAD_BYTES), tail: await read(size - TAIL_BYTES, TAIL_BYTES) })
  } finally {
    await file.close()
  }
}

export async function compressionOf(path: string): Promise<Compression | null> {
  const file = await open(path)
  try {
    return compressionIn((await file.read(Buffer.alloc(MAGIC_BYTES))).buffer)
  } finally {
    await file.close()
  }
}

/** Options of the programs for what Node cannot decompress. A file of xz can ask for any amount of memory. */
const PROGRAMS = { xz: ['--memlimit-decompress=512MiB'], bzip2: [] } as const

export async function* decompress(by: Compression, path: string, signal: AbortSignal): AsyncGenerator<Buffer> {
  try {
    if (isProgram(by)) return yield* decompressWith(by, path, signal)
    const { size } = await stat(path)
    // Programs that compress in parallel write many frames of zstd, and Node ends after each one.
    for (let start = 0; start < size;) {
      const source = readFrom(path, signal, start)
      const unzip = by === 'gzip' ? createGunzip() : createZstdDecompress()
      // Reading the result throws its errors.
      try {
        yield* pipeline(source, unzip, () => {})
      } finally {
        source.destroy()
      }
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

export const isProgram = (by: Compression): by is keyof typeof PROGRAMS => by in PROGRAMS

async function* decompressWith(
  program: keyof typeof PROGRAMS,
  path: string,
  signal: AbortSignal
): AsyncGenerator<Buffer> {
  const child = spawn(program, ['--decompress', '--stdout', ...PROGRAMS[program], '--', path], {
    stdio: ['ignore', 'pipe', 'pipe'],
    signal
  })
  const ended = once(child, 'close') as Promise<[number | null]>
  ended.catch(() => {}) // An early failure must not count as unhandled. It is awaited below.
  let stderr = ''
  child.stderr.on('data', (chunk: Buffer) => {
    stderr = lastLines(stderr + chunk.toString())
  })
  yield* child.stdout
  const [code] = await ended
  if (code !== 0) throw new Error(quoteOutput(stderr))
}
