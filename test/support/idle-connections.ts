/** Connections to a test's own listener that do nothing but take a place. */
import { once } from 'node:events'
import { connect, type NetConnectOpts, type Socket } from 'node:net'

interface Test { teardown (undo: () => void): void }

export interface IdleOptions {
  /** What each connection sends before it stalls. */
  readonly opening?: string
  /** Whether a connection that the listener closes is opened again. Only for TCP, since it must read to notice. */
  readonly isRenewed?: boolean
}

const RENEWAL_MS = 1_000
/** Less than the backlog of any listener. */
const AT_ONCE = 100

/** Open connections, and hold them until the test ends. @returns them, oldest first */
export async function holdConnections (
  t: Test, to: NetConnectOpts, count: number, { opening = '', isRenewed = false }: IdleOptions = {}
): Promise<readonly Socket[]> {
  const sockets: Socket[] = []
  let isOver = false
  t.teardown(() => {
    isOver = true
    for (const socket of sockets) socket.destroy()
  })
  const open = (at: number): Socket => {
    const socket = connect(to).on('error', () => undefined) // Its `close` follows.
    if (opening !== '') socket.write(opening)
    if (isRenewed) socket.resume().once('close', () => setTimeout(() => isOver || open(at), RENEWAL_MS).unref())
    sockets[at] = socket
    return socket
  }
  for (let first = 0; first < count; first += AT_ONCE) {
    const opened = Array.from({ length: Math.min(AT_ONCE, count - first) }, (_, at) => open(first + at))
    await Promise.all(opened.map(socket => once(socket, 'connect').catch(unlessReset)))
  }
  return sockets
}

/** A listener may reset a connection before this end has seen it open. */
function unlessReset (error: NodeJS.ErrnoException): void { if (error.code !== 'ECONNRESET') throw error }
