/** Connects to the unix sockets of a guest. */
import { closeSync, openSync } from 'node:fs'
import { connect, type Socket } from 'node:net'

/**
 * The path of a unix socket has at most 107 bytes, and directories may have longer ones. So QEMU creates its sockets by
 * a relative path, and this process reaches them through an open directory.
 *
 * @throws with the code ENOENT or ECONNREFUSED when nobody listens
 */
export async function connectSocket (directory: string, name: string): Promise<Socket> {
  const opened = openSync(directory, 'r')
  try {
    return await new Promise((resolve, reject) => {
      const socket = connect(`/proc/self/fd/${opened}/${name}`)
      socket.once('error', reject)
      socket.once('connect', () => {
        socket.off('error', reject)
        resolve(socket)
      })
    })
  } finally { closeSync(opened) }
}
