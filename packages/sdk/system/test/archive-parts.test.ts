/** Goal: an archive gives the same parts however it is cut into chunks, and only a complete one has an end. */
import { deepStrictEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { createSync, Pax, WriteEntry } from 'tar'
import { type Archive, archiveParts, BLOCK_BYTES } from '../src/copy/archive-parts.ts'

type Files = ReadonlyArray<readonly [path: string, text: string]>

const archiveOf = (files: Files): Buffer =>
  Buffer.concat([
    ...createSync(
      {},
      files.map(([path, text]) => new WriteEntry({ path }, text))
    )
  ])

function* inChunks(bytes: Buffer, size: number): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

async function read(archive: Archive) {
  const entries: Array<{ path: string; text: string }> = []
  let isComplete = false
  for await (const part of archiveParts(archive)) {
    if (part.type === 'entry') entries.push({ path: part.entry.path, text: '' })
    if (part.type === 'content') entries.at(-1)!.text += part.bytes
    isComplete = part.type === 'end'
  }
  return { entries, isComplete }
}

t.test('the size of the chunks changes nothing', async () => {
  const file = fc.tuple(fc.stringMatching(/^f[a-zä]{0,150}$/), fc.string({ maxLength: 1_100, size: 'max' }))
  await fc.assert(
    fc.property(
      fc.array(file, { minLength: 1, maxLength: 4 }),
      fc.integer({ min: 1, max: 3_000 }),
      async (files, size) => {
        const archive = archiveOf(files)
        const found = await read(inChunks(archive, size))
        deepStrictEqual(found, { ...(await read([archive])), isComplete: true })
        deepStrictEqual(
          found.entries.map(({ path, text }) => [path, text]),
          files
        )
      }
    ),
    { seed: 1 }
  )
})

t.test('an archive without entries is complete, and one with an erased header is not', async t => {
  t.strictSame(await read([Buffer.alloc(2 * BLOCK_BYTES)]), { entries: [], isComplete: true })
  const erased = archiveOf([
    ['a', ''],
    ['b', 'lost']
  ]).fill(0, BLOCK_BYTES, 2 * BLOCK_BYTES)
  t.match(await read([erased]), { entries: { length: 1 }, isComplete: false })
})

t.test('endless headers are refused, in chunks of any size', async t => {
  const header = Buffer.from(new Pax({ comment: 'x'.repeat(500_000) }, true).encode())
  const headers = Buffer.concat(Array.from({ length: 20 }, () => header))
  for (const size of [header.length, 64])
    await t.rejects(read(inChunks(headers, size)), /the headers of an entry are too long/)
})
