/** Writes an archive that depends on nothing but names, contents and whether a file is a program. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Header, Pack, ReadEntry } from 'tar'

export interface ArchiveEntry {
  /** Path in the archive. */
  readonly path: string
  /** The file with its content, the content itself, or null for a link. */
  readonly file: string | Buffer | null
  readonly isProgram: boolean
  /** Target of a link, relative to its own folder. */
  readonly target?: string
}

/** @returns null when the archive has more than `bytesMax` bytes */
export async function writeArchive(entries: readonly ArchiveEntry[], bytesMax: number): Promise<Buffer | null> {
  const parts: Buffer[] = []
  let bytes = 0
  const pack = new Pack({ gzip: true, portable: true, noMtime: true })
  pack.on('data', part => {
    parts.push(part)
    bytes += part.length
  })
  const sorted = [...entries].sort((one, other) => (one.path < other.path ? -1 : 1))
  for (const { path, file, isProgram, target } of sorted) {
    const content = typeof file === 'string' ? readFileSync(file) : (file ?? Buffer.alloc(0))
    const kind =
      target === undefined ? ({ type: 'File' } as const) : ({ type: 'SymbolicLink', linkpath: target } as const)
    const header = new Header({ path, mode: isProgram ? 0o755 : 0o644, size: content.length, ...kind })
    const entry = new ReadEntry(header)
    const added = once(entry, 'end')
    pack.add(entry)
    entry.end(content)
    await added
    if (bytes > bytesMax) return null
  }
  const ended = once(pack, 'end')
  pack.end()
  await ended
  return bytes > bytesMax ? null : Buffer.concat(parts)
}
