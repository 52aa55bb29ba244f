/** Splits an uncompressed tar archive of a stranger into its entries and their contents, with the package `tar`. */
import { type EntryData, Parser } from 'tar'

export const BLOCK_BYTES = 512
/** The parser limits each extended header, but not how many follow each other. */
const HEADERS_BYTES_MAX = 4 * 2 ** 20
/** The first bytes of gzip and zstd. */
const COMPRESSED = /^(1f8b|28b52ffd)/
const MAGIC_BYTES = 4

export type Archive = AsyncIterable<Buffer> | Iterable<Buffer>

export type ArchivePart =
  | { readonly type: 'entry'; readonly entry: EntryData }
  /** An entry of an unknown type has no content and no end. */
  | { readonly type: 'content'; readonly bytes: Buffer }
  | { readonly type: 'entry-end' }
  /** Comes after the last byte of the input, and only if the archive was complete. */
  | { readonly type: 'end' }

const badArchive = (message: string): Error => Object.assign(new Error(message), { code: 'TAR_BAD_ARCHIVE' })

/** @throws with a code that begins with `TAR_`, if the archive is damaged or compressed */
export async function* archiveParts(archive: Archive): AsyncGenerator<ArchivePart, void, void> {
  const parser = new Parser({ onwarn: refuseUnlessEmpty })
  const upcoming = new Upcoming()
  let hasEnded = false
  for await (const chunk of archive) {
    if (hasEnded && upcoming.length >= BLOCK_BYTES) continue
    upcoming.add(chunk)
    parser.push(chunk)
    if (parser.offset === 0 && COMPRESSED.test(upcoming.peek(MAGIC_BYTES).toString('hex')))
      throw badArchive('the archive is compressed')
    for (let event = parser.next(); event !== undefined; event = parser.next()) {
      if (event.type === 'entry') {
        upcoming.dropUntil(parser.offset + Math.ceil(event.entry.size / BLOCK_BYTES) * BLOCK_BYTES)
        yield { type: 'entry', entry: event.entry }
      } else if (event.type === 'body')
        yield { type: 'content', bytes: Buffer.from(event.data.buffer, event.data.byteOffset, event.data.length) }
      else if (event.type === 'entryEnd') yield { type: 'entry-end' }
      else {
        hasEnded = true
        upcoming.dropUntil(parser.offset)
      }
    }
    if (!hasEnded && upcoming.length > HEADERS_BYTES_MAX) throw badArchive('the headers of an entry are too long')
  }
  // The parser stops at the first empty block, which may also be a damaged header. The true end has two.
  if (hasEnded && upcoming.peek(BLOCK_BYTES).equals(Buffer.alloc(BLOCK_BYTES))) yield { type: 'end' }
}

/** The parser is never told that the input has ended, so it calls an archive bad only for having no entries. */
function refuseUnlessEmpty(code: string, message: string): void {
  if (code !== 'TAR_BAD_ARCHIVE') throw badArchive(message)
}

/** The input from some offset on. That offset may not have arrived yet. */
class Upcoming {
  /** They are joined only when they are dropped, because long headers may arrive in very small chunks. */
  #chunks: Buffer[] = []
  #offset = 0
  #received = 0

  get length(): number {
    return Math.max(0, this.#received - this.#offset)
  }

  add(chunk: Buffer): void {
    const wanted = chunk.subarray(Math.max(0, this.#offset - this.#received))
    this.#received += chunk.length
    if (wanted.length > 0) this.#chunks.push(wanted)
  }

  peek(bytes: number): Buffer {
    return Buffer.concat(this.#chunks.slice(0, bytes), Math.min(bytes, this.length))
  }

  dropUntil(offset: number): void {
    const [first, second] = this.#chunks
    const bytes = first !== undefined && second === undefined ? first : Buffer.concat(this.#chunks)
    const rest = bytes.subarray(offset - this.#offset)
    this.#chunks = rest.length > 0 ? [rest] : []
    this.#offset = offset
  }
}
