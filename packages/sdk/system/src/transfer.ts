/**
 * The receiving side of a file transfer between nodes. The agent uses it for the code of roles, `package-server` for
 * packages, and `hypervisor` for images and disks. Each of them supplies only its protocol.
 *
 * 1. `fetchFromAny` tries one source after the other.
 * 2. The protocol adds bytes to a `PartialFile`. That file survives a failure, so the next attempt resumes it.
 * 3. The file gets its final name only when it is complete, so a reader never finds a part of it.
 */
import { createHash } from 'node:crypto'
import { createReadStream, rmSync, statSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncFile } from './files.ts'

/** Ends the name of a file that is not complete. */
export const PARTIAL_SUFFIX = '.part'

export interface Fetcher<Source> {
  readonly fetchFrom: (source: Source) => Promise<void>
  /** Describe why a source has failed. Throw instead to try no further source, for example after an abort. */
  readonly describeFailure: (source: Source, error: Error) => string
  /** Make the error for the case that no source is left. `failures` is empty if there were no sources. */
  readonly giveUp: (failures: readonly string[]) => Error
}

/** Try the sources in their order, until one of them has delivered the file. */
export async function fetchFromAny<Source>(sources: Iterable<Source>, fetcher: Fetcher<Source>): Promise<void> {
  const failures: string[] = []
  for (const source of sources) {
    try {
      return await fetcher.fetchFrom(source)
    } catch (error) {
      failures.push(fetcher.describeFailure(source, error as Error))
    }
  }
  throw fetcher.giveUp(failures)
}

/** A file that is still arriving, under a temporary name. */
export class PartialFile {
  /** Where the protocol writes the bytes. */
  readonly path: string
  readonly #target: string

  /** @param target - the final name, in the same directory */
  constructor(target: string, path = `${target}${PARTIAL_SUFFIX}`) {
    this.#target = target
    this.path = path
  }

  get receivedBytes(): number {
    return fileSize(this.path)
  }

  /** Check the hash. A file with wrong content is deleted, because every attempt to resume it would fail as well. */
  async verify(expected: string): Promise<{ readonly isIntact: boolean; readonly sha256: string }> {
    const { sha256 } = await hashFile(this.path)
    if (sha256 !== expected) rmSync(this.path, { force: true })
    return { isIntact: sha256 === expected, sha256 }
  }

  /** Give the file its final name. `durable` also syncs that name; the writer must have synced the content. */
  async commit({ durable }: { readonly durable: boolean }): Promise<void> {
    await rename(this.path, this.#target)
    if (durable) await syncFile(dirname(this.#target))
  }
}

/** @returns 0 for a missing file */
export const fileSize = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0

export interface Digest {
  readonly sha256: string
  readonly bytes: number
}

/** @param progress - gets the number of bytes that have been read so far */
export async function hashStream(chunks: AsyncIterable<Buffer>, progress?: (bytes: number) => void): Promise<Digest> {
  const hash = createHash('sha256')
  let bytes = 0
  for await (const chunk of chunks) {
    hash.update(chunk)
    bytes += chunk.length
    progress?.(bytes)
  }
  return { sha256: hash.digest('hex'), bytes }
}

export const hashFile = async (path: string): Promise<Digest> => await hashStream(createReadStream(path))

/** Pass chunks on, and throw the error of `tooLong` in place of the chunk that exceeds the limit. */
export async function* limitBytes<Chunk extends Uint8Array>(
  chunks: AsyncIterable<Chunk>,
  bytesMax: number,
  tooLong: () => Error
): AsyncGenerator<Chunk, void, void> {
  let bytes = 0
  for await (const chunk of chunks) {
    bytes += chunk.length
    if (bytes > bytesMax) throw tooLong()
    yield chunk
  }
}
