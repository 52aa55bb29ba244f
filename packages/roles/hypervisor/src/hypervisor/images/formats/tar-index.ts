/**
 * Finds the files in the tar archive of an image by its headers alone, so that the layers which a node has need not
 * cross the network.
 */
import { posix } from 'node:path'
import { type ReadRange, tarHeaders } from '@hivemind/system'

export interface TarFile {
  readonly start: number
  readonly bytes: number
}

const HEADERS_MAX = 5_000
/** Paths that mark a plain root file system, whose thousands of headers are not worth reading. */
const SYSTEM = /^(bin|boot|dev|etc|home|lib|opt|sbin|srv|usr|var)(\/|$)/

export const normalName = (name: string): string => posix.join('/', name).slice(1)

/** @returns the files by `normalName`, including links to them; null for a plain root file system */
export async function indexTar(read: ReadRange): Promise<ReadonlyMap<string, TarFile> | null> {
  const files = new Map<string, TarFile>()
  const links = new Map<string, string>()
  let count = 0
  for await (const { type, name: given, link, start, bytes } of tarHeaders(read)) {
    const name = normalName(given)
    if (count++ === HEADERS_MAX || SYSTEM.test(name)) return null
    if (type === '0' || type === '') files.set(name, { start, bytes })
    // Docker and Podman link a layer that an image has twice.
    if (type === '1') links.set(name, normalName(link))
    if (type === '2') links.set(name, normalName(posix.join(posix.dirname(name), link)))
  }
  for (const [name, target] of links) {
    const file = files.get(target)
    if (file !== undefined) files.set(name, file)
  }
  return files
}
