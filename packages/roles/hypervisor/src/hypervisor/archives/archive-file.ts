/** Writes and reads the file that `shared/archive.ts` describes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline, Readable } from 'node:stream'
import { createGunzip, createGzip } from 'node:zlib'
import type { ReadEntry } from 'tar'
import * as z from 'zod'
import { ARCHIVE_FILES, type Description, description, entriesOf } from '../../shared/archive.ts'
import { copyToFile } from '../os/files.ts'
import { packFiles } from '../os/tar.ts'

const DESCRIPTION_BYTES_MAX = 262_144
/** A chunk of this size still fits into one value of an answer when it is encoded as base64. */
const CHUNK_BYTES = 196_608

/** @param directory - has the files that the description names */
export async function* packArchive(
  about: Description,
  directory: string,
  signal: AbortSignal
): AsyncGenerator<Buffer, void, void> {
  writeFileSync(join(directory, ARCHIVE_FILES.description), JSON.stringify(about, null, 2))
  const files = packFiles(directory, [ARCHIVE_FILES.description, ...entriesOf(about)], signal)
  // The callback can be empty, because reading `packed` throws the errors of both streams.
  const packed = pipeline(Readable.from(files), createGzip({ level: 1, chunkSize: CHUNK_BYTES }), () => {})
  let pending = Buffer.alloc(0)
  for await (const chunk of packed as AsyncIterable<Buffer>) {
    pending = Buffer.concat([pending, chunk])
    for (; pending.length >= CHUNK_BYTES; pending = pending.subarray(CHUNK_BYTES))
      yield pending.subarray(0, CHUNK_BYTES)
  }
  yield pending
}

/**
 * The archive is untrusted input. So only the content of plain files is taken, under names that are known.
 *
 * @param check - gets the description before the large files are read, and may throw
 * @throws unless the archive is complete and intact
 */
export async function unpackArchive(
  archive: AsyncIterable<Buffer>,
  directory: string,
  check: (about: Description) => void
): Promise<Description> {
  let about: Description | undefined
  const missing = new Set<string>([ARCHIVE_FILES.description])
  for await (const entry of entriesIn(archive)) {
    const { path: name, type, size } = entry
    if (type !== 'File' || !missing.delete(name) || (about === undefined && size > DESCRIPTION_BYTES_MAX))
      throw notArchive(`it has ${JSON.stringify(name.slice(0, 100))}`)
    await copyToFile(entry, join(directory, name))
    if (about !== undefined) continue
    about = readDescription(readFileSync(join(directory, name), 'utf8'))
    check(about)
    for (const expected of entriesOf(about)) missing.add(expected)
  }
  if (about === undefined || missing.size > 0) throw notArchive(`it lacks ${[...missing].join(', ')}`)
  return about
}

export const notArchive = (why: string): Error =>
  new Error(`this is not an intact archive from hivemind vm export: ${why}. Nothing was imported`)

function readDescription(text: string): Description {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch {
    throw notArchive(`${ARCHIVE_FILES.description} is no JSON`)
  }
  const { data, error } = description.safeParse(json)
  if (data === undefined) throw notArchive(z.prettifyError(error).replaceAll('\n', ' ').slice(0, 200))
  return data
}

/**
 * Yield the entries, each of which the caller must read to its end. This ends once gzip has verified the whole archive.
 */
async function* entriesIn(archive: AsyncIterable<Buffer>): AsyncGenerator<ReadEntry, void, void> {
  const [{ Parser }, { refuseCompressed }] = await Promise.all([import('tar'), import('@hivemind/system/copy')])
  const entries = new Readable({ objectMode: true, read: () => {} })
  let last: ReadEntry | undefined
  const fail = (error: Error): void => {
    const known = /^(Z_|TAR_)/.test((error as NodeJS.ErrnoException).code ?? '') ? notArchive(error.message) : error
    entries.destroy(known)
    if (last?.emittedEnd === false) last.destroy(known)
  }
  const parser = new Parser({ strict: true, brotli: false, zstd: false })
  parser.on('error', fail).on('entry', (entry: ReadEntry) => {
    last = entry.on('error', () => {}) // The entry may have no reader yet. `entries` reports the same error.
    entries.push(entry)
  })
  const parsed = new Promise(resolve => parser.on('end', resolve))
  const unpacked = pipeline(archive, createGunzip({ chunkSize: CHUNK_BYTES }), error => {
    if (error && error.name !== 'AbortError') fail(error) // A reader that stops has a better reason.
  })
  // The pipeline ends with its input, before gzip has verified the checksum. So wait for gzip itself.
  Readable.from(refuseCompressed(unpacked))
    .on('error', fail)
    .on('end', () => {
      void parsed.then(() => entries.push(null))
    })
    .pipe(parser as unknown as NodeJS.WritableStream)
  try {
    yield* entries
  } finally {
    unpacked.destroy()
  }
}
