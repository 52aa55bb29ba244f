/** Reads the tar archive of a stranger, and checks the names of its entries. Writes nothing. */
import type { EntryData } from 'tar'
import { type Archive, archiveParts } from './archive-parts.ts'

/** Permissions without setuid, setgid and the sticky bit. The umask applies too. */
export const PERMISSIONS = 0o777
/** On a folder, setgid and the sticky bit give nobody more rights. */
export const FOLDER_PERMISSIONS = 0o3777
export const FILE_TYPES: readonly string[] = ['File', 'OldFile', 'ContiguousFile']
/** Why an entry does not reach the disk. */
export const LEFT_OUT = {
  special: 'it is a special file',
  gone: 'it disappeared during the copy',
  misread: 'its name is not UTF-8',
  link: (destination: string): string => `it is a link to ${destination}, which may be outside the copy`
} as const

/** Gets the content of an entry. */
export interface ContentWriter {
  readonly write: (bytes: Buffer) => void
  readonly end: () => void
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
  take: (path: string, entry: EntryData, isMisread: boolean) => ContentWriter | undefined
): Promise<void> {
  let writer: ContentWriter | undefined
  for await (const part of archiveParts(archive)) {
    if (part.type === 'end') return
    if (part.type === 'content') writer?.write(part.bytes)
    else if (part.type === 'entry-end') writer?.end()
    else {
      const { path, linkpath = '' } = part.entry
      const isMisread = `${path}${linkpath}`.includes('\uFFFD')
      const below = isMisread ? namesIn(path).slice(namesIn(root).length).join('/') : pathBelow(root, path)
      writer = take(below, part.entry, isMisread)
    }
  }
  throw new Error('the transfer ended too early')
}
