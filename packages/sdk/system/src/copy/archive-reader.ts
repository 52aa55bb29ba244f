/** Reads the tar archive of a stranger with the package `tar`, and checks the names of its entries. Writes nothing. */
import { Parser, type ReadEntry } from 'tar'

export const BLOCK_BYTES = 512
/** Permissions without setuid, setgid and the sticky bit. The umask applies too. */
export const PERMISSIONS = 0o777
/** On a folder, setgid and the sticky bit give nobody more rights. */
export const FOLDER_PERMISSIONS = 0o3777
export const FILE_TYPES: readonly string[] = ['File', 'OldFile', 'ContiguousFile']
/** Why an entry does not reach the disk. */
export const LEFT_OUT = {
  special: 'it is a special file',
  gone: 'it disappeared during the copy',
  misread: 'its name has a line break, or is not UTF-8',
  link: (destination: string): string => `it is a link to ${destination}, which may be outside the copy`
} as const

/** The first bytes of gzip and zstd. The parser would inflate each chunk in memory, to whatever size it has. */
const COMPRESSED = /^(1f8b|28b52ffd)/
const MAGIC_BYTES = 4

export type Archive = AsyncIterable<Buffer> | Iterable<Buffer>

/** Passes an archive on to the parser of `tar`, which has no option that turns gzip off. @throws if it is compressed */
export async function* refuseCompressed(archive: Archive): AsyncGenerator<Buffer, void, void> {
  let magic = ''
  for await (const chunk of archive) {
    if (magic.length < 2 * MAGIC_BYTES) magic += chunk.toString('hex', 0, MAGIC_BYTES)
    if (COMPRESSED.test(magic)) throw Object.assign(new Error('the archive is compressed'), { code: 'TAR_BAD_ARCHIVE' })
    yield chunk
  }
}

const namesIn = (path: string): string[] => path.split('/').filter(name => name !== '' && name !== '.')

/** A link may go up only at its start, since a later `..` could follow another link, and so lead anywhere. */
export function staysInside(path: string, destination: string): boolean {
  const names = namesIn(destination)
  const upward = names.slice(0, names.lastIndexOf('..') + 1)
  return !destination.startsWith('/') && upward.every(name => name === '..') && upward.length < namesIn(path).length
}

/** @throws unless the name of an entry is the root, or below it */
export function pathBelow(root: string, name: string): string {
  const names = namesIn(name)
  const above = namesIn(root)
  if (name.startsWith('/') || names.includes('..') || above.some((one, at) => names[at] !== one))
    throw new Error(`the archive contains ${JSON.stringify(name)}, which was not requested`)
  return names.slice(above.length).join('/')
}

/**
 * @param take - gets each entry with its path below the root. A misread path is unchecked, and only fit for a message.
 * @throws if the archive is damaged or incomplete
 */
export async function readArchive(
  archive: Archive,
  root: string,
  take: (path: string, entry: ReadEntry, isMisread: boolean) => void
): Promise<void> {
  let extendedHeader = ''
  let isComplete = false
  const check = (entry: ReadEntry): void => {
    // `tar` drops a name that it cannot decode, and uses the shortened one of the plain header instead.
    const isMisread = (['path', 'linkpath'] as const).some(
      field =>
        entry[field]?.includes('\uFFFD') === true ||
        (new RegExp(`^\\d+ ${field}=`, 'm').test(extendedHeader) && entry.extended?.[field] === undefined)
    )
    // The extended header still shows where the undecodable bytes are.
    const [, fullName = entry.path] = /^\d+ path=(.*\uFFFD.*)$/m.exec(extendedHeader) ?? []
    extendedHeader = ''
    const path = isMisread ? namesIn(fullName).slice(namesIn(root).length).join('/') : pathBelow(root, entry.path)
    take(path, entry, isMisread)
    entry.resume()
  }
  // Without a listener for errors, the parser throws them from `write`.
  const parser = new Parser({ strict: true })
    .on('meta', (header: string) => {
      extendedHeader = header
    })
    .on('entry', check)
    .on('ignoredEntry', check)
    .on('eof', () => {
      isComplete = true
    })
  for await (const chunk of refuseCompressed(archive)) if (!isComplete) parser.write(chunk)
  if (!isComplete) throw new Error('the transfer ended too early')
}
