/** Serves images, the disks of guests that move, and the changes of volumes with standbys to other hypervisors. */

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { AnonymousConnections } from '@hivemind/system'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { dataRanges } from '../os/data-ranges.ts'
import { packTree } from '../os/tar.ts'
import { sizeMiBOf } from '../volumes/file-system.ts'
import { isProtected } from '../volumes/formats/recognize.ts'
import { sendFileSystem } from './disks.ts'
import { type DiskCopy, type DiskList, HASH_TRAILER, IDLE_MS, readPath, serverOptions } from './protocol.ts'
import { readRequest, STALL_MS, STANDBY_PATH, type StandbyRequest } from './standby-protocol.ts'

export interface OfferedDisks {
  readonly directory: string
  /** The guest's directory on this node, in which mount points are made. */
  readonly guestDirectory: string
  /** The disks of a running guest change, so only the directories beside them can be read. */
  readonly isRunning: boolean
  /** The name of the disk with a file system, whose files can be fetched as a tree. */
  readonly fileSystem?: string | undefined
}

/** Sends the answer to a request. The signal closes the connection, however slowly the other node reads. */
export type SendStream = (content: AsyncIterable<Buffer>, signal: AbortSignal) => Promise<void>

/** Connections that have not proved the key yet. */
const ANONYMOUS_LIMITS = { connections: 128, ms: IDLE_MS } as const
const CONNECTIONS_MAX = 256 + ANONYMOUS_LIMITS.connections
const OFFER_MS = 1_000

/** Finds what this node offers to others. */
export interface ServedFiles {
  /** The file with this hash, complete; null when the node does not have it. */
  readonly imageFile: (sha256: string) => string | null
  /** Null when the guest does not move to that node now. */
  readonly disksOf: (copy: DiskCopy) => OfferedDisks | null
  /** @throws unless the request comes from the node of those standbys */
  readonly answerStandby?: (request: StandbyRequest, send: SendStream, signal: AbortSignal) => Promise<void>
  readonly log: (level: 'info' | 'warn' | 'error', message: string) => void
}

class NotHere extends Error {}

export function makeFileServer(files: ServedFiles, key: () => Buffer | null): Server {
  const provenKeys = new WeakMap<object, Buffer | null>()
  const anonymous = new AnonymousConnections(ANONYMOUS_LIMITS)
  const options = serverOptions(socket => {
    provenKeys.set(socket, key())
    return key()
  })
  const server = createServer(options, (request, response) => {
    // A connection may outlive its key, and a resumed TLS session has proved none.
    const proven = provenKeys.get(request.socket)
    if (!proven || key()?.equals(proven) !== true) return void response.destroy()
    anonymous.recognise(request.socket)
    answer(request, response, files).catch((error: Error) => {
      if (response.headersSent || response.destroyed) return void response.destroy()
      const isMissing = error instanceof NotHere || (error as NodeJS.ErrnoException).code === 'ENOENT'
      response.writeHead(isMissing ? 404 : 500, { 'content-type': 'text/plain' }).end(error.message)
    })
  })
  server.on('connection', socket => anonymous.add(socket as Socket))
  server.maxConnections = CONNECTIONS_MAX
  server.headersTimeout = IDLE_MS
  server.timeout = IDLE_MS // A client that reads nothing for so long has stopped.
  server.keepAliveTimeout = IDLE_MS
  return server
}

/**
 * `?ranges` tells where a file has data, and `?tree` is the archive of a directory or a file system. All else is read
 * in parts.
 */
async function answer(
  { url = '', headers }: IncomingMessage,
  response: ServerResponse,
  files: ServedFiles
): Promise<void> {
  const { pathname, search } = new URL(url, 'https://node')
  const end = new AbortController()
  // A complete answer is closed too, and that comes before `pipeline` has seen its end.
  response.once('close', () => {
    if (!response.writableFinished) end.abort()
  })
  if (pathname === STANDBY_PATH) return await answerStandby(search, response, end.signal, files)
  const path = find(pathname, search === '?tree', files)
  if (typeof path !== 'string') return sendJson(response, await listDisks(path))
  if (search === '?ranges') return sendJson(response, { size: (await stat(path)).size, ranges: await dataRanges(path) })
  if (search === '?tree') {
    if ((await stat(path)).isDirectory()) return await sendHashed(response, Readable.from(packTree(path, end.signal)))
    return await sendFilesIn(path, pathname, response, end.signal, files)
  }
  const range = /^bytes=(\d{1,15})-(\d{1,15})$/.exec(headers.range ?? '')
  if (range === null) throw new NotHere('expected a range of bytes')
  await sendHashed(response, createReadStream(path, { start: Number(range[1]), end: Number(range[2]) }))
}

async function answerStandby(
  search: string,
  response: ServerResponse,
  closed: AbortSignal,
  files: ServedFiles
): Promise<void> {
  if (files.answerStandby === undefined) throw new NotHere('this node serves no standbys')
  response.setTimeout(STALL_MS)
  const send: SendStream = async (content, signal) => await sendHashed(response, Readable.from(content), signal)
  await files.answerStandby(readRequest(search), send, closed)
  if (!response.headersSent) await sendHashed(response, Readable.from([]))
}

/**
 * Send the files of a file system. Its container cannot start meanwhile, so this is aborted when the move is called
 * off, however slowly the other node reads.
 */
async function sendFilesIn(
  file: string,
  pathname: string,
  response: ServerResponse,
  signal: AbortSignal,
  files: ServedFiles
): Promise<void> {
  const { copy = null, name } = readPath(pathname) ?? {}
  const isOffered = (): boolean => {
    try {
      return copy !== null && files.disksOf(copy)?.fileSystem === name
    } catch {
      return false
    }
  }
  const directory = copy === null ? undefined : files.disksOf(copy)?.guestDirectory
  if (directory === undefined || !isOffered()) throw new NotHere(`${pathname} is no file system`)
  const watch = setInterval(() => {
    if (!isOffered()) response.destroy()
  }, OFFER_MS)
  try {
    await sendFileSystem(
      { file, directory },
      signal,
      async archive => await sendHashed(response, Readable.from(archive))
    )
  } catch (error) {
    // Log the reason here, because the other node sees only a broken connection.
    files.log('warn', `the files of ${file} were not sent: ${(error as Error).message}`)
    throw error
  } finally {
    clearInterval(watch)
  }
}

/** @returns a file or a directory, or all disks of a guest */
function find(pathname: string, isTree: boolean, files: ServedFiles): string | OfferedDisks {
  const { image = null, copy = null, name = '' } = readPath(pathname) ?? {}
  const file = image === null ? null : files.imageFile(image)
  if (file !== null) return file
  if (copy === null) throw new NotHere(`there is no image ${image ?? pathname}`)
  const disks = files.disksOf(copy)
  if (disks === null) throw new NotHere(`guest ${copy.vm} is not moving to ${copy.node}`)
  if (name === '') return disks
  if (disks.isRunning && !isTree) throw new NotHere(`guest ${copy.vm} still runs`)
  return join(disks.directory, name)
}

async function listDisks({ directory, isRunning, fileSystem }: OfferedDisks): Promise<DiskList> {
  const entries = await readdir(directory, { withFileTypes: true })
  return entries
    .filter(entry => (entry.isFile() && !isRunning) || entry.isDirectory())
    .filter(({ name }) => !name.endsWith(PARTIAL_SUFFIX))
    .map(entry => ({
      name: entry.name,
      isTree: entry.isDirectory(),
      ...(entry.name === fileSystem && {
        fileSystemMiB: sizeMiBOf(join(directory, entry.name)),
        isProtected: isProtected(join(directory, entry.name))
      })
    }))
}

const sendJson = (response: ServerResponse, value: unknown): void => {
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(value))
}

/** The hash follows the data, so that a file is read once. */
async function sendHashed(response: ServerResponse, content: Readable, signal?: AbortSignal): Promise<void> {
  response.writeHead(200, { 'content-type': 'application/octet-stream', trailer: HASH_TRAILER })
  await pipeline(
    content,
    async function* (chunks: AsyncIterable<Buffer>) {
      const hash = createHash('sha256')
      for await (const chunk of chunks) {
        hash.update(chunk)
        yield chunk
      }
      response.addTrailers({ [HASH_TRAILER]: hash.digest('hex') })
    },
    response,
    { signal }
  )
}
