/** TCP ports at which QEMU receives a guest. It cannot tell which one it was given, so a free one is looked for. */
import { once } from 'node:events'
import { createServer } from 'node:net'

/** As libvirt uses them, so that the rules of firewalls fit. */
export const PORTS = { first: 49_152, count: 64 } as const

/** Those that a QEMU is about to take. */
const promised = new Set<number>()

/**
 * @param listen - is called once: QEMU 10 refuses a second `migrate-incoming` also when the first one failed
 * @throws when all are taken, or another program was quicker
 */
export async function listenAtFreePort (listen: (port: number) => Promise<unknown>): Promise<number> {
  const first = Math.floor(Math.random() * PORTS.count)
  for (let tried = 0; tried < PORTS.count; tried++) {
    const port = PORTS.first + (first + tried) % PORTS.count
    if (promised.has(port)) continue
    promised.add(port)
    try {
      if (!await isFree(port)) continue
      await listen(port)
      return port
    } finally { promised.delete(port) }
  }
  throw new Error(`the TCP ports ${PORTS.first} to ${PORTS.first + PORTS.count - 1} are all in use`)
}

async function isFree (port: number): Promise<boolean> {
  const server = createServer(socket => socket.destroy()).listen(port)
  try { await once(server, 'listening') } catch { return false }
  await once(server.close(), 'close')
  return true
}
