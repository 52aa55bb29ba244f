/**
 * Finds the files in the tar archive of an image by its headers alone, so that the layers which a node has need not
 * cross the network. Libraries read an archive from its beginning to its end. Formats: ustar and pax of POSIX, GNU tar.
 */
import { posix } from 'node:path'

export interface TarFile {
  readonly start: number
  readonly bytes: number
}

/** @returns fewer bytes at the end of the archive */
export type ReadRange = (start: number, bytes: number) => Promise<Buffer>

const BLOCK = 512
const HEADERS_MAX = 5_000
const EXTENSION_BYTES_MAX = 65_536
/** Paths that mark a plain root file system, whose thousands of headers are not worth reading. */
const SYSTEM = /^(bin|boot|dev|etc|home|lib|opt|sbin|srv|usr|var)(\/|$)/

interface Header {
  readonly type: string
  readonly name: string
  readonly link: string
  readonly bytes: number
}

export const normalName = (name: string): string => posix.join('/', name).slice(1)

/** @returns the files by `normalName`, including links to them; null for a plain root file system */
export async function indexTar(read: ReadRange): Promise<ReadonlyMap<string, TarFile> | null> {
  const files = new Map<string, TarFile>()
  const links = new Map<string, string>()
  let extension: Partial<Header> = {}
  for (let [count, offset] = [0, 0]; ; count++) {
    const block = await read(offset, BLOCK)
    if (block.length < BLOCK || block.every(byte => byte === 0)) break
    const header = { ...readHeader(block), ...extension }
    const { type, link, bytes } = header
    const name = normalName(header.name)
    const start = offset + BLOCK
    if (!Number.isSafeInteger(start + bytes) || bytes < 0) throw new Error(`the archive is damaged at byte ${offset}`)
    if (count === HEADERS_MAX || SYSTEM.test(name)) return null
    extension = type === 'x' ? readPax(await read(start, Math.min(bytes, EXTENSION_BYTES_MAX))) : {}
    if (type === 'L') extension = { name: textOf(await read(start, Math.min(bytes, EXTENSION_BYTES_MAX))) }
    if (type === '0' || type === '') files.set(name, { start, bytes })
    // Docker and Podman link a layer that an image has twice.
    if (type === '1') links.set(name, normalName(link))
    if (type === '2') links.set(name, normalName(posix.join(posix.dirname(name), link)))
    offset = start + Math.ceil(bytes / BLOCK) * BLOCK
  }
  for (const [name, target] of links) {
    const file = files.get(target)
    if (file !== undefined) files.set(name, file)
  }
  return files
}

const textOf = (field: Buffer): string => field.toString().replace(/\0.*$/s, '')

function readHeader(block: Buffer): Header {
  const text = (start: number, length: number): string => textOf(block.subarray(start, start + length))
  // GNU tar has other fields in the place of the prefix, and writes a size of 8 GiB and more in binary.
  const prefix = text(257, 6) === 'ustar' ? text(345, 155) : ''
  const bytes = block[124] === 0x80 ? block.readUIntBE(130, 6) : Number.parseInt(text(124, 12).trim() || '0', 8)
  return { type: text(156, 1), name: `${prefix}/${text(0, 100)}`, link: text(157, 100), bytes }
}

function readPax(records: Buffer): Partial<Header> {
  const field = (key: string): string | undefined => new RegExp(`^\\d+ ${key}=(.*)$`, 'm').exec(records.toString())?.[1]
  const name = field('path')
  const link = field('linkpath')
  const size = field('size')
  return {
    ...(name !== undefined && { name }),
    ...(link !== undefined && { link }),
    ...(size !== undefined && { bytes: Number(size) })
  }
}
