/**
 * Goal: a segment file is read completely, although its zeros are skipped, and nothing of the previous file remains.
 * Method: files with different ends, read one after another into the same buffer.
 */
import t from 'tap'
import { readBufferFor, readSegment } from '../src/read-buffer.ts'
import { MemoryDisk } from './fixtures/memory-disk.ts'

const KIB = 1024
/** Bytes of content, and of zeros after them. */
const FILES = [
  [300 * KIB, 0],
  [10, 500 * KIB],
  [0, 512 * KIB],
  [64 * KIB, 64 * KIB],
  [64 * KIB + 1, 200 * KIB - 1],
  [200 * KIB, 312 * KIB],
  [5, 0],
  [0, 0]
] as const

t.test('files are read one after another into one buffer', async t => {
  const image = new Map(
    FILES.map(([content, zeros], nth) => [
      `${nth}`,
      Buffer.concat([Buffer.alloc(content, nth + 1), Buffer.alloc(zeros)])
    ])
  )
  const disk = MemoryDisk.of(image)
  const buffer = readBufferFor(512 * KIB)
  for (const [name, bytes] of image) {
    const { contents, zerosFrom } = await readSegment(await disk.open(name), bytes.length, buffer)
    t.ok(contents.equals(bytes), `file ${name} is complete`)
    t.ok(
      bytes.subarray(zerosFrom).every(byte => byte === 0),
      'only zeros follow'
    )
  }
})

t.test('a file that is shorter than expected is read up to its end', async t => {
  const disk = MemoryDisk.of(new Map([['short', Buffer.alloc(100, 7)]]))
  const { contents } = await readSegment(await disk.open('short'), 200 * KIB, readBufferFor(200 * KIB))
  t.same(contents, Buffer.alloc(100, 7))
})
