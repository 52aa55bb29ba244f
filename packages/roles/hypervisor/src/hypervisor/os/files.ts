/** Writes, measures and removes large files, such as images and archives, without filling the disk of the node. */
import { createHash } from 'node:crypto'
import { createReadStream, existsSync, type ReadStream } from 'node:fs'
import { chmod, open, rename, statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type ProgramError, run, syncFile } from '@hivemind/system'
import type { Digest } from '@hivemind/system/transfer'

export const MIB = 1_048_576
const ZEROS = Buffer.alloc(MIB)
/** Guests need space too: an image, or what a small compressed file becomes, must not fill the disk. */
export const FREE_MIN_BYTES = 1_024 * MIB
const CHECK_BYTES = 64 * MIB

export type Count = (bytes: number) => void

/** @throws when writing this many bytes to the path would leave too little space on its disk */
export async function checkSpace(path: string, bytes = 0): Promise<void> {
  const { bavail, bsize } = await statfs(dirname(path))
  if (bavail * bsize - bytes < FREE_MIN_BYTES)
    throw new Error(
      `the disk with ${dirname(path)} would have less than 1 GiB free; free up space, or change the ` +
        '"directory" setting'
    )
}

/** Write and hash a stream, with holes in place of zeros. The file is on the disk when this resolves. */
export async function copyToFile(
  chunks: AsyncIterable<Buffer>,
  path: string,
  count: Count = () => {}
): Promise<Digest> {
  const hash = createHash('sha256')
  const file = await open(path, 'w', 0o600)
  let bytes = 0
  let nextCheck = 0
  try {
    for await (const chunk of chunks) {
      if (bytes >= nextCheck) {
        await checkSpace(path)
        nextCheck = bytes + CHECK_BYTES
      }
      hash.update(chunk)
      for (let from = 0; from < chunk.length; from += MIB) {
        const part = chunk.subarray(from, from + MIB)
        if (!part.equals(ZEROS.subarray(0, part.length))) await writeAll(file, part, bytes + from)
      }
      bytes += chunk.length
      count(bytes)
    }
    await file.truncate(bytes)
    await file.sync()
  } finally {
    await file.close()
  }
  return { sha256: hash.digest('hex'), bytes }
}

/**
 * Make a file read-only, and give it its final name. It is synced first, because that name says that it is complete.
 */
export async function keepFile(path: string, to: string): Promise<void> {
  await chmod(path, 0o400)
  await syncFile(path)
  await rename(path, to)
  await syncFile(dirname(to))
}

/** Remove a tree, if it exists. This uses rm(1), because an image can have paths that are too long for Node. */
export async function removeTree(path: string): Promise<void> {
  if (existsSync(path)) await run('rm', ['--recursive', '--force', '--one-file-system', '--', path])
}

async function writeAll(file: Awaited<ReturnType<typeof open>>, part: Buffer, position: number): Promise<void> {
  let done = 0
  while (done < part.length) done += (await file.write(part, done, part.length - done, position + done)).bytesWritten
}

export const readFrom = (path: string, signal: AbortSignal, start = 0): ReadStream =>
  createReadStream(path, { highWaterMark: MIB, signal, start })

/** After this time, the size of a directory counts as unknown. */
const MEASURE_MS = 30_000

const duArguments = (directory: string): string[] => ['-s', '-x', '-k', '--', directory]

/** What files take on the disk; 0 if that is unknown. Some may vanish meanwhile, which `du` complains about. */
export async function usedBytes(directory: string): Promise<number> {
  const { stdout = '' } = await run('du', duArguments(directory), { timeoutMs: MEASURE_MS }).catch(
    (error: ProgramError) => error
  )
  return (Number.parseInt(stdout, 10) || 0) * 1_024
}

/** The size of files that do not change, however long it takes to find. @throws if it is unknown */
export async function exactBytes(directory: string, signal: AbortSignal): Promise<number> {
  const { stdout } = await run('du', duArguments(directory), { signal })
  return Number.parseInt(stdout, 10) * 1_024
}

const NO_WRITES: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT', 'EROFS'])

/**
 * Ignore a full or read-only disk, for a write whose loss is harmless. A guest must be stoppable on such a disk,
 * because it may be the one that has filled it.
 */
export function unlessFull(write: () => void): void {
  try {
    write()
  } catch (error) {
    if (!NO_WRITES.has((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
}
