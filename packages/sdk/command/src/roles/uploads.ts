/**
 * Lets a role read files of this machine. Its streamed answer says which bytes it wants, as `{ read }`, and gets them
 * with the ask `upload-part`.
 */
import { open, realpath, stat } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { promisify } from 'node:util'
import { zstdCompress } from 'node:zlib'
import type { RoleAnswerRow, RoleReply, RoleRequest } from '@hivemind/api'
import type { Context } from '../context.ts'
import { isRow } from './answer-text.ts'

/** Paths by the names under which a role reads them. It reads in a directory with `NAME/PATH`, and nothing else. */
export type OfferedFiles = Readonly<Record<string, string>>

interface ReadRequest {
  readonly id: string
  readonly file: string
  readonly start: number
  readonly bytes: number
}

const PART_BYTES_MAX = 1_048_576
/** The deadline for one part. It is long, because several parts may share a slow connection. */
const PART_MS = 110_000

/** Ask a role, and serve its requests to read the files. @returns its answer, without those requests */
export async function askWithFiles(context: Context, request: RoleRequest, files: OfferedFiles): Promise<RoleReply> {
  const client = await context.client()
  const failed = new AbortController()
  const signal = AbortSignal.any([request.signal ?? context.io.stop, failed.signal])
  const send = async (on: string, wanted: ReadRequest): Promise<void> => {
    const bytes = await readPart(files, wanted)
    const content = bytes === null ? null : (await promisify(zstdCompress)(bytes)).toString('base64')
    const input = { id: wanted.id, content }
    await client.askRole({ role: request.role, ask: 'upload-part', input, on, signal, deadlineMs: PART_MS })
  }
  async function* serve(rows: AsyncIterable<RoleAnswerRow>): AsyncGenerator<RoleAnswerRow, void, void> {
    try {
      for await (const row of rows) {
        const wanted = wantedIn(row.value)
        if (wanted === null) yield row
        else send(row.node, wanted).catch((error: unknown) => failed.abort(error))
      }
    } finally {
      if (!context.io.stop.aborted) failed.signal.throwIfAborted()
    }
  }
  const reply = await client.askRole({ ...request, signal })
  return reply.type === 'stream' ? { ...reply, rows: serve(reply.rows) } : reply
}

function wantedIn(value: unknown): ReadRequest | null {
  if (!isRow(value) || !isRow(value['read'])) return null
  const { id, file, start, bytes } = value['read']
  return { id: String(id), file: String(file), start: Number(start), bytes: Math.min(Number(bytes), PART_BYTES_MAX) }
}

/** @returns null if there is no such file */
async function readPart(files: OfferedFiles, { file: name, start, bytes }: ReadRequest): Promise<Buffer | null> {
  const path = await findOffered(files, name)
  if (path === null) return null
  const file = await open(path)
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(bytes), 0, bytes, start)
    return buffer.subarray(0, bytesRead)
  } finally {
    await file.close()
  }
}

/**
 * Resolve a name that a role wants to read. A compromised node must not read other files of this machine, so the result
 * is null for any path or link that leads out of the offered files.
 */
export async function findOffered(files: OfferedFiles, name: string): Promise<string | null> {
  const [first = '', ...below] = name.split('/')
  const offered = Object.hasOwn(files, first) ? files[first] : undefined
  if (offered === undefined) return null
  const root = await realpath(offered)
  const path = await realpath(join(root, ...below)).catch(() => null)
  return path !== null && (path + sep).startsWith(root + sep) && (await stat(path)).isFile() ? path : null
}
