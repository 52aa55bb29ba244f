/**
 * Lists a tar archive by its headers alone. Formats: ustar and pax of POSIX, GNU tar.
 *
 * The package `tar` cannot do that. It needs every byte of an archive, and it refuses what GNU tar writes for a sparse
 * file with over 8 GiB of data.
 */

/** @returns fewer bytes at the end of the archive. Each range begins after the one before it. */
export type ReadRange = (start: number, bytes: number) => Promise<Buffer>

export interface TarHeader {
  readonly isExtension: boolean
  /** Its type flag. A sparse file has `S` in every format. */
  readonly type: string
  readonly name: string
  readonly link: string
  /** Where its content is in the archive. */
  readonly start: number
  readonly bytes: number
}

type Fields = Omit<TarHeader, 'isExtension' | 'start'>

const BLOCK = 512
/** These headers describe the next entry. GNU tar writes the names and the size before any extended attributes. */
const EXTENSIONS: readonly string[] = ['x', 'g', 'L', 'K']
const EXTENSION_BYTES_MAX = 65_536
/** In the old GNU format, these bytes say that a further block of a sparse file's map follows. */
const CONTINUES = { header: 482, map: 504 } as const

/** Also yields the headers that extend the next one, so that a caller can limit them. @throws if it is damaged */
export async function* tarHeaders(read: ReadRange): AsyncGenerator<TarHeader, void, void> {
  let extension: Partial<Fields> = {}
  for (let offset = 0; ;) {
    const block = await read(offset, BLOCK)
    if (block.length < BLOCK || block.every(byte => byte === 0)) return
    const own = readFields(block)
    const isExtension = EXTENSIONS.includes(own.type)
    const fields = isExtension ? own : { ...own, ...extension }
    let start = offset + BLOCK
    for (let continues = own.type === 'S' && block[CONTINUES.header]; continues; start += BLOCK)
      continues = (await read(start, BLOCK))[CONTINUES.map]
    if (!Number.isSafeInteger(start + fields.bytes) || fields.bytes < 0)
      throw new Error(`the archive is damaged at byte ${offset}`)
    if (isExtension) {
      const content = await read(start, Math.min(own.bytes, EXTENSION_BYTES_MAX))
      extension = { ...extension, ...readExtension(own.type, content) }
    } else extension = {}
    yield { ...fields, isExtension, start }
    offset = start + Math.ceil(fields.bytes / BLOCK) * BLOCK
  }
}

const textOf = (field: Buffer): string => field.toString().replace(/\0.*$/s, '')

function readFields(block: Buffer): Fields {
  const text = (start: number, length: number): string => textOf(block.subarray(start, start + length))
  // GNU tar has other fields in the place of the prefix, and writes a size of 8 GiB and more in binary.
  const prefix = text(257, 6) === 'ustar' ? text(345, 155) : ''
  const bytes = block[124] === 0x80 ? block.readUIntBE(130, 6) : Number.parseInt(text(124, 12).trim() || '0', 8)
  return { type: text(156, 1), name: `${prefix && `${prefix}/`}${text(0, 100)}`, link: text(157, 100), bytes }
}

function readExtension(type: string, content: Buffer): Partial<Fields> {
  if (type === 'L') return { name: textOf(content) }
  if (type === 'K') return { link: textOf(content) }
  if (type === 'g') return {}
  // GNU tar gives the entry of a sparse file a made-up path, and keeps the true one in a field of its own.
  const { path, linkpath, size, 'GNU.sparse.name': sparseName } = Object.fromEntries(paxRecords(content))
  return {
    ...(path !== undefined && { name: path }),
    ...(sparseName !== undefined && { name: sparseName, type: 'S' }),
    ...(linkpath !== undefined && { link: linkpath }),
    ...(size !== undefined && { bytes: Number(size) })
  }
}

/** Each record is `LENGTH KEY=VALUE` and a line end. Its value may contain line ends too. */
function* paxRecords(records: Buffer): Generator<readonly [string, string]> {
  for (let rest = records; ;) {
    const length = Number.parseInt(rest.toString('latin1', 0, 10), 10)
    const [, key, value = ''] = /^\d+ ([^=]+)=(.*)\n$/s.exec(rest.toString('utf8', 0, length || 0)) ?? []
    if (key === undefined) return
    yield [key, value]
    rest = rest.subarray(length)
  }
}
