/**
 * Streams one file or folder from the snapshot of a volume as a tar archive. A hypervisor has written the snapshot, so
 * none of its files touches the disk of this node. Reading takes no lock, and so writes nothing to the repository.
 */
import { PassThrough } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { type FilesMessage, type LeftOutFile, type RepositoryAccess, VOLUME_BACKUP } from '@hivemind/contracts'
import { notFound } from '@hivemind/role'
import { type ReadRange, tarHeaders } from '@hivemind/system'
import { type ResticOptions, resticMessages, resticStream } from '@hivemind/system/restic'
import * as z from 'zod'

export interface SnapshotSource {
  readonly access: RepositoryAccess
  readonly snapshot: string
  readonly options: ResticOptions
}

const BLOCK_BYTES = 512
/** As Base64, this fits into one value of a stream. */
const PART_BYTES = 196_608
const LEFT_OUT_MAX = 10_000
const IN_REST =
  'it is a sparse file or an unusual link, which can be recovered only by restoring the volume, for example with --as'

const listedNode = z.object({
  path: z.string(),
  type: z.string(),
  size: z.int().min(0).default(0),
  mode: z.int().default(0),
  mtime: z.coerce.date().catch(new Date(0))
})
type ListedNode = z.output<typeof listedNode>

/** @param names - the path from the top of the volume */
export async function* archiveOf(source: SnapshotSource, names: readonly string[]): AsyncGenerator<FilesMessage> {
  const inRoot = [VOLUME_BACKUP.content, ...names].join('/')
  const path = `${VOLUME_BACKUP.root}/${inRoot}`
  const shown = JSON.stringify(names.join('/'))
  const { top, entries, special } = await list(source, path)
  const isFile = top?.type === 'file'
  if (top !== undefined && !isFile && top.type !== 'dir')
    throw new Error(`${shown} is ${top.type === 'symlink' ? 'a link' : 'a special file'}; expected a file or a folder`)
  for (const file of special) yield { type: 'left-out', ...file }
  for await (const name of isFile ? [] : namesInRest(source)) {
    if (name === inRoot) throw new Error(`${shown} cannot be fetched: ${IN_REST}`)
    if (name.startsWith(`${inRoot}/`)) yield { type: 'left-out', path: name.slice(inRoot.length + 1), why: IN_REST }
  }
  if (top === undefined)
    throw notFound(`the backup has no ${shown}; give a path relative to the volume root, or another --at`)
  // restic prints the bare content of a file, and for a folder an archive that lacks the folder itself.
  const root = isFile ? 'file' : path
  yield { type: 'archive', root, entries }
  yield* inParts(await headerOf(root, top))
  let bytes = 0
  for await (const chunk of dump(source, path)) {
    bytes += chunk.length
    yield* inParts(chunk)
  }
  if (isFile && bytes !== top.size) throw new Error(`${shown} has ${bytes} bytes, but the backup lists ${top.size}`)
  if (isFile) yield* inParts(Buffer.alloc((-bytes & (BLOCK_BYTES - 1)) + 2 * BLOCK_BYTES))
  yield { type: 'end' }
}

/**
 * `restic dump` reports success even if it could not read a subfolder, and may turn a special file into an empty one.
 * So the client compares the archive with this listing. Neither command takes a path for a pattern.
 */
async function list({ access, snapshot, options }: SnapshotSource, path: string) {
  const found: { top?: ListedNode; entries: number; special: LeftOutFile[] } = { entries: 0, special: [] }
  await resticMessages(
    access,
    ['ls', '--no-lock', '--recursive', snapshot, `/${path}`],
    message => {
      const node = listedNode.safeParse(message).data
      if (node === undefined || !`${node.path}/`.startsWith(`/${path}/`)) return
      if (node.path === `/${path}`) found.top = node
      if (['file', 'dir', 'symlink'].includes(node.type)) found.entries++
      else found.special.push({ path: node.path.slice(`/${path}/`.length), why: 'it is a special file' })
      if (found.special.length > LEFT_OUT_MAX)
        throw new Error(`the folder has more than ${LEFT_OUT_MAX} special files; choose a subfolder or file`)
    },
    options
  )
  return found
}

async function* namesInRest(source: SnapshotSource): AsyncGenerator<string> {
  await using chunks = dump(source, VOLUME_BACKUP.rest)
  for await (const { name, isExtension } of tarHeaders(rangesOf(chunks))) if (!isExtension) yield name
}

/** Reads ranges of a stream, and drops the bytes between them. @throws if the stream ends before a range does */
function rangesOf(chunks: AsyncIterator<Buffer>): ReadRange {
  let held: Buffer = Buffer.alloc(0)
  let end = 0
  return async (start, bytes) => {
    const fromStart = (): Buffer => held.subarray(Math.max(0, start - (end - held.length)))
    while (end < start + bytes) {
      const { done, value } = await chunks.next()
      if (done === true) throw new Error(`${VOLUME_BACKUP.rest} is damaged: the archive is compressed or incomplete`)
      held = end <= start ? value : Buffer.concat([fromStart(), value])
      end += value.length
    }
    return fromStart().subarray(0, bytes)
  }
}

/** restic runs only as fast as its output is taken, and ends when the caller stops. */
async function* dump({ access, snapshot, options }: SnapshotSource, path: string): AsyncGenerator<Buffer> {
  const content = new PassThrough()
  const ended = resticStream(
    access,
    ['dump', '--no-lock', snapshot, `/${path}`],
    async output => await pipeline(output, content),
    options
  )
  ended.catch(() => content.destroy())
  try {
    yield* content
  } catch (error) {
    await ended // The failure of restic says more than that of its pipe.
    throw error
  }
  await ended
}

async function headerOf(path: string, { type, size, mode, mtime }: ListedNode): Promise<Buffer> {
  const { Header, Pax } = await import('tar')
  const header = Buffer.alloc(BLOCK_BYTES)
  const fields = { path, size, mtime, mode: mode & 0o777 }
  const needsMore = new Header({ ...fields, type: type === 'file' ? 'File' : 'Directory' }).encode(header)
  return needsMore ? Buffer.concat([new Pax(fields).encode(), header]) : header
}

function* inParts(bytes: Buffer): Generator<FilesMessage> {
  for (let at = 0; at < bytes.length; at += PART_BYTES)
    yield { type: 'data', base64: bytes.toString('base64', at, at + PART_BYTES) }
}
