/** Writes an archive that depends on nothing but names, contents and whether a file is a program. */
import { readFileSync } from 'node:fs'
import { create, WriteEntry } from 'tar'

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
  const parts: Uint8Array[] = []
  let bytes = 0
  for await (const part of create({ gzip: true, portable: true, noMtime: true }, [sortedForTar(entries)])) {
    parts.push(part)
    bytes += part.length
    if (bytes > bytesMax) return null
  }
  return Buffer.concat(parts)
}

/** Reads each file only when its turn has come. */
function* sortedForTar(entries: readonly ArchiveEntry[]): Generator<WriteEntry> {
  for (const { path, file, isProgram, target } of entries.toSorted((one, other) => (one.path < other.path ? -1 : 1))) {
    const content = typeof file === 'string' ? readFileSync(file) : (file ?? Buffer.alloc(0))
    const kind =
      target === undefined ? ({ type: 'File' } as const) : ({ type: 'SymbolicLink', linkpath: target } as const)
    yield new WriteEntry({ path, mode: isProgram ? 0o755 : 0o644, ...kind }, content)
  }
}
