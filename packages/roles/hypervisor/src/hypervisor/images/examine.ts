/** Finds out what a file on this node is. */
import { open } from 'node:fs/promises'
import {
  type Compression, compressionIn, type Found, HEAD_BYTES, MAGIC_BYTES, recognize, TAIL_BYTES
} from './recognize.ts'

/** @throws when it is no image, or refers to other files */
export async function examine (path: string): Promise<Found> {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    const read = async (position: number, length: number): Promise<Buffer> => {
      const buffer = Buffer.alloc(Math.min(length, size))
      const { bytesRead } = await file.read(buffer, 0, buffer.length, Math.max(0, position))
      return buffer.subarray(0, bytesRead)
    }
    return recognize({ head: await read(0, HEAD_BYTES), tail: await read(size - TAIL_BYTES, TAIL_BYTES) })
  } finally { await file.close() }
}

export async function compressionOf (path: string): Promise<Compression | null> {
  const file = await open(path)
  try { return compressionIn((await file.read(Buffer.alloc(MAGIC_BYTES))).buffer) } finally { await file.close() }
}
