/** Fetches a large file in parts. An interrupted fetch goes on where it was, also after a power cut. */
import { type FileHandle, open } from 'node:fs/promises'
import type { DataRange } from './data-ranges.ts'
import { CONNECTIONS, type FileClient } from './file-client.ts'
import { fileMap } from './protocol.ts'
import { PartialFile } from '@hivemind/system/transfer'

const MIB = 1_048_576
const PART = 4 * MIB
/**
 * Nothing behind a multiple of it is written before everything in front is on the disk, so the size of the partial file
 * tells what is safe.
 */
const SYNC = 64 * MIB
/** Smallest piece of zeros that is not written. */
const HOLE = 65_536
const ZEROS = Buffer.alloc(HOLE)

export interface FileTarget {
  /** Where the file appears when it is complete. */
  readonly path: string
  /** What it must be, if that is known. */
  readonly sha256?: string
  readonly progress?: ((doneBytes: number, bytes: number) => void) | undefined
}

export async function fetchFile (
  client: FileClient, source: string, { path, sha256, progress }: FileTarget
): Promise<void> {
  const { size, ranges } = await client.json(`${source}?ranges`, fileMap)
  const partial = new PartialFile(path)
  const file = await open(partial.path, 'a', 0o600).then(async created => {
    await created.close()
    return await open(partial.path, 'r+')
  })
  try {
    const safe = Math.max(0, Math.ceil((await file.stat()).size / SYNC) - 1) * SYNC
    await file.truncate(safe)
    let synced = safe
    for await (const { start, bytes } of readAhead(client, source, partsOf(ranges, safe))) {
      if (start >= synced + SYNC) {
        await file.datasync()
        synced = Math.floor(start / SYNC) * SYNC
      }
      await writeSparse(file, bytes, start)
      progress?.(start + bytes.length, size)
    }
    await file.datasync()
    await file.truncate(size)
    await file.sync()
  } finally { await file.close() }
  if (sha256 !== undefined && !(await partial.verify(sha256)).isIntact)
    throw new Error(`what the other node sent is not the file ${sha256}`)
  await partial.commit({ durable: true })
  progress?.(size, size)
}

/** Cut at multiples of their length, so that none crosses a multiple of `SYNC`. */
export function * partsOf (ranges: readonly DataRange[], from: number): Generator<DataRange, void, void> {
  for (const [first, end] of ranges) {
    for (let start = Math.max(first, from); start < end;) {
      const next = Math.min((Math.floor(start / PART) + 1) * PART, end)
      yield [start, next]
      start = next
    }
  }
}

interface Part { readonly start: number, readonly bytes: Buffer }

/** Parts in their order, while the next ones are on their way. */
async function * readAhead (
  client: FileClient, source: string, parts: Iterator<DataRange, void, void>
): AsyncGenerator<Part, void, void> {
  const coming: Array<Promise<Part>> = []
  for (;;) {
    while (coming.length <= CONNECTIONS) {
      const next = parts.next()
      if (next.done === true) break
      const [start, end] = next.value
      const part = client.part(source, start, end).then(bytes => ({ start, bytes }))
      part.catch(() => {}) // Thrown when it is its turn.
      coming.push(part)
    }
    const part = coming.shift()
    if (part === undefined) return
    yield await part
  }
}

async function writeSparse (file: FileHandle, bytes: Buffer, position: number): Promise<void> {
  let from = 0
  const write = async (to: number): Promise<void> => {
    while (from < to) from += (await file.write(bytes, from, to - from, position + from)).bytesWritten
  }
  for (let at = 0; at < bytes.length; at += HOLE) {
    const end = Math.min(at + HOLE, bytes.length)
    if (bytes.compare(ZEROS, 0, end - at, at, end) !== 0) continue
    await write(at)
    from = end
  }
  await write(bytes.length)
}
