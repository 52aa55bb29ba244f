/** The file format of a Debian package, deb(5): an ar archive with a version and two compressed tar archives. */
import { dirname } from 'node:path'
import { gzipSync } from 'node:zlib'
import { Header } from 'tar'

/** A directory has no content. */
export interface Entry {
  readonly mode: number
  readonly content?: Buffer
}

/** Entries by their relative paths. All belong to root, and their parent directories need not be listed. */
export type Tree = ReadonlyMap<string, Entry>

const TAR_BLOCK_BYTES = 512

export const debianArchive = (control: Tree, installed: Tree, time: Date): Buffer =>
  Buffer.concat([
    Buffer.from('!<arch>\n'),
    ...arMember('debian-binary', Buffer.from('2.0\n'), time),
    ...arMember('control.tar.gz', gzipSync(tarArchive(control, time)), time),
    ...arMember('data.tar.gz', gzipSync(tarArchive(installed, time)), time)
  ])

/** The header has the name, time, owner, group, mode and size. Each member begins at an even offset. */
function arMember(name: string, content: Buffer, time: Date): Buffer[] {
  const seconds = Math.floor(time.getTime() / 1_000)
  const fields = [
    [name, 16],
    [seconds, 12],
    [0, 6],
    [0, 6],
    ['100644', 8],
    [content.length, 10]
  ] as const
  const header = fields.map(([value, width]) => String(value).padEnd(width)).join('')
  return [Buffer.from(`${header}\`\n`), content, Buffer.alloc(content.length % 2, '\n')]
}

/** `create` of the library would take the owners from the disk, and write pax headers, which dpkg rejects. */
function tarArchive(tree: Tree, mtime: Date): Buffer {
  const paths = new Set(tree.keys())
  for (const path of paths) paths.add(dirname(path))
  const blocks = [...paths].sort().flatMap(path => {
    const entry = tree.get(path) ?? { mode: 0o755 }
    const { content = Buffer.alloc(0) } = entry
    const padding = (TAR_BLOCK_BYTES - (content.length % TAR_BLOCK_BYTES)) % TAR_BLOCK_BYTES
    return [tarHeader(path, entry, mtime), content, Buffer.alloc(padding)]
  })
  return Buffer.concat([...blocks, Buffer.alloc(2 * TAR_BLOCK_BYTES)])
}

function tarHeader(path: string, { mode, content }: Entry, mtime: Date): Buffer {
  const block = Buffer.alloc(TAR_BLOCK_BYTES)
  const fields =
    content === undefined
      ? ({ type: 'Directory', path: path === '.' ? './' : `./${path}/`, size: 0 } as const)
      : ({ type: 'File', path: `./${path}`, size: content.length } as const)
  const needsPax = new Header({ ...fields, mode, mtime, uid: 0, gid: 0, uname: 'root', gname: 'root' }).encode(block)
  if (needsPax) throw new Error(`the path ${path} is too long for a Debian package, or is not ASCII`)
  return block
}
