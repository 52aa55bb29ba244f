/** Writes and reads the file that `shared/archive.ts` describes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline, Readable } from 'node:stream'
import { createGunzip, createGzip } from 'node:zlib'
import type { ArchivePart } from '@hivemind/system/copy'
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
  const parts = partsIn(archive)
  for await (const part of parts) {
    if (part.type !== 'entry') continue
    const { path: name, type, size } = part.entry
    if (type !== 'File' || !missing.delete(name) || (about === undefined && size > DESCRIPTION_BYTES_MAX))
      throw notArchive(`it has ${JSON.stringify(name.slice(0, 100))}`)
    await copyToFile(contentOfEntry(parts), join(directory, name))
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

/** Reads on to the end of the present entry. */
async function* contentOfEntry(parts: AsyncIterator<ArchivePart, void>): AsyncGenerator<Buffer, void, void> {
  let { value } = await parts.next()
  for (; value?.type === 'content'; { value } = await parts.next()) yield value.bytes
  if (value?.type !== 'entry-end') throw notArchive('it ends in the middle of a file')
}

/** This ends once gzip has verified the whole archive. */
async function* partsIn(archive: AsyncIterable<Buffer>): AsyncGenerator<ArchivePart, void, void> {
  const { archiveParts } = await import('@hivemind/system/copy')
  try {
    // The callback can be empty, because reading the last stream throws the errors of both.
    yield* archiveParts(pipeline(archive, createGunzip({ chunkSize: CHUNK_BYTES }), () => {}))
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    throw /^(Z_|TAR_)/.test(code) ? notArchive(message) : error
  }
}
