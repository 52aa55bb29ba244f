/**
 * Reads segment files into one buffer, one after another, and skips the zeros at their ends.
 *
 * Uses the file that it is given. Memory of a virtual machine is slow when it is touched for the first time: reading
 * 16 MiB of zeros would take a quarter of an agent's startup.
 */
import type { DiskFile } from './disk.ts'

/** A zeroed buffer for segment files. After `used` it was never written, so it takes no memory there. */
export interface ReadBuffer {
  readonly bytes: Buffer<ArrayBuffer>
  readonly chunk: Buffer
  used: number
}

const CHUNK_BYTES = 64 * 1024
const ZEROS = Buffer.alloc(CHUNK_BYTES)

export const readBufferFor = (bytesMax: number): ReadBuffer => ({
  bytes: Buffer.alloc(bytesMax),
  chunk: Buffer.allocUnsafeSlow(CHUNK_BYTES),
  used: 0
})

/**
 * Read a file. It is searched for content from its end, and only the part before is read.
 *
 * @param size - size of the file
 * @returns the whole file, valid until the next call; after `zerosFrom` there are only zeros
 */
export async function readSegment(
  file: DiskFile,
  size: number,
  buffer: ReadBuffer
): Promise<{ readonly contents: Buffer; readonly zerosFrom: number }> {
  const { bytes, chunk } = buffer
  const contents = bytes.subarray(0, size)
  let zerosFrom = contents.length
  while (
    zerosFrom >= CHUNK_BYTES &&
    file.readSync(chunk, zerosFrom - CHUNK_BYTES) === CHUNK_BYTES &&
    chunk.equals(ZEROS)
  )
    zerosFrom -= CHUNK_BYTES
  const read = await file.read(contents.subarray(0, zerosFrom), 0)
  if (buffer.used > read) bytes.fill(0, read, buffer.used)
  buffer.used = read
  return { contents: read < zerosFrom ? contents.subarray(0, read) : contents, zerosFrom: read }
}
