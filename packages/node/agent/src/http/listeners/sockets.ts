/**
 * The listeners of the API: a unix socket for its owner and group, TCP on a loopback address if configured, and HTTPS
 * when an admin opens it.
 */
import { chmodSync, lstatSync, unlinkSync } from 'node:fs'
import { connect, type Server } from 'node:net'
import { errorOf } from '@hivemind/api/internal'
import { EXIT, HivemindError, type HostPort, withPort } from '@hivemind/base'
import { isTransient } from '../../errors.ts'

/** Longest path of a unix socket: `sun_path` of Linux without its final zero. unix(7). */
const PATH_BYTES_MAX = 107

/**
 * Listen on a unix socket with mode 0660. A socket that a dead agent left is removed first.
 *
 * @throws {HivemindError} HIVE_API_LISTEN when another process listens there, or the path cannot be used for a socket
 */
export async function listenUnix(server: Server, path: string): Promise<void> {
  if (Buffer.byteLength(path) > PATH_BYTES_MAX) {
    throw listenError(
      `the socket path is ${Buffer.byteLength(path)} bytes long, at most ${PATH_BYTES_MAX} are allowed: ${path}`,
      'Choose a data directory with a shorter path.'
    )
  }
  await removeStaleSocket(path)
  // The umask protects the socket between bind and chmod. It also applies to what other threads create meanwhile.
  const before = process.umask(0o007)
  let listening: Promise<void>
  try {
    listening = startListening(server, () => server.listen(path), path)
  } finally {
    process.umask(before)
  }
  await listening
  chmodSync(path, 0o660)
}

/**
 * Whether nothing is at the path. Only then may its server be closed to listen anew, since closing deletes the path.
 */
export const isDeleted = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) === undefined

/**
 * Listen on a loopback address only: a bearer token must not cross a network unencrypted.
 *
 * @returns the port, which the system chooses for port 0
 * @throws {HivemindError} HIVE_API_LISTEN
 */
export async function listenTcp(server: Server, host: string, port: number): Promise<number> {
  if (!/^(127\.\d+\.\d+\.\d+|::1|localhost)$/.test(host)) {
    throw listenError(
      `the API would listen on ${host} without encryption; only loopback addresses are allowed`,
      'Use 127.0.0.1, with a TLS proxy in front of it.'
    )
  }
  await startListening(server, () => server.listen({ host, port }), `${host}:${port}`)
  const address = server.address()
  return typeof address === 'object' && address !== null ? address.port : port
}

/** @throws {HivemindError} HIVE_API_LISTEN */
export const listenHttps = (server: Server, { host, port }: HostPort): Promise<void> =>
  startListening(server, () => server.listen({ host, port }), withPort(host, port))

async function removeStaleSocket(path: string): Promise<void> {
  const found = lstatSync(path, { throwIfNoEntry: false })
  if (found === undefined) return
  if (!found.isSocket()) throw listenError(`${path} exists and is not a socket`, 'Move the file away.')
  if (await isListening(path)) throw listenError(`another process listens on ${path}`)
  unlinkSync(path)
}

/** Whether a process accepts connections on a socket. */
function isListening(path: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = connect(path)
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED' || error.code === 'ENOENT') resolve(false)
      else reject(listenError(`cannot check whether a process listens on ${path}: ${error.message}`, undefined, error))
    })
  })
}

function startListening(server: Server, listen: () => void, where: string): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const onError = (cause: Error): void => {
    const error = listenError(`cannot listen on ${where}: ${cause.message}`, undefined, cause)
    reject(isTransient(cause) ? new HivemindError({ ...error.details, exit: EXIT.failure }, { cause }) : error)
  }
  server.once('error', onError)
  server.once('listening', () => {
    server.off('error', onError)
    resolve()
  })
  listen()
  return promise
}

const listenError = (message: string, hint?: string, cause?: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_API_LISTEN', message, hint === undefined ? {} : { hint }), { cause })
